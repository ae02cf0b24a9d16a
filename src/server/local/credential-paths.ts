// The paths of the credential files of a local development cluster with TLS.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { TlsPaths } from "../../platform/tls-material.js";

export function credentialsFolder(data: string): string {
  return join(data, "credentials");
}

/** Whether the cluster in this directory was created with credentials. */
export function isSecured(data: string): boolean {
  return existsSync(join(credentialsFolder(data), "ca.pem"));
}

/** The paths of a node's TLS files. */
export function tlsPathsOf(data: string, directory: string): TlsPaths {
  const [cert, key] = [join(directory, "node.pem"), join(directory, "node.key")];
  return { cert, key, ca: join(credentialsFolder(data), "ca.pem") };
}
