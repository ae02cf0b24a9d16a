// Authenticates the caller of an HTTP request from its Authorization header or client certificate.

import type { IncomingMessage } from "node:http";
import { type AccessGuard, anonymous, type Caller } from "./guard.js";
import { certificateOf, credentialsFrom } from "./presented-credentials.js";

/** @throws {CacheError} UNAUTHENTICATED when its credentials are missing or wrong */
export function authenticateRequest(
  { headers, socket }: IncomingMessage,
  guard: AccessGuard,
): Caller {
  if (guard.isOpen) return anonymous;
  const address = socket.remoteAddress ?? "";
  const presented = credentialsFrom(address, headers.authorization, () => certificateOf(socket));
  return guard.authenticate(presented);
}
