// Authenticates the caller of an HTTP request from its Authorization header or client certificate.

import type { IncomingMessage } from "node:http";
import { type AccessGuard, anybody, type Caller } from "./guard.js";
import { certificateOf, shownBy } from "./shown-credentials.js";

/** @throws {CacheError} UNAUTHENTICATED when its credentials are missing or wrong */
export function callerOfRequest({ headers, socket }: IncomingMessage, guard: AccessGuard): Caller {
  if (guard.isOpen) return anybody;
  const address = socket.remoteAddress ?? "";
  const shown = shownBy(address, headers.authorization, () => certificateOf(socket));
  return guard.authenticate(shown);
}
