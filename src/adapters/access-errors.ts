// Adapters go on without the cache when it fails. Missing credentials or roles do not end by
// themselves as an outage does, so they must not pass silently.

import { CacheError } from "../sdk/index.js";

/** Makes a function that warns once of each kind of access error, and ignores other errors. */
export function accessWarner(namespace: string): (error: unknown) => void {
  const warned = new Set<string>();
  return (error) => {
    if (!(error instanceof CacheError) || warned.has(error.code)) return;
    if (error.code !== "UNAUTHENTICATED" && error.code !== "PERMISSION_DENIED") return;
    warned.add(error.code);
    const text = `cannot use the namespace ${namespace}: ${error.code}: ${error.message}`;
    process.emitWarning(text, "HoldfastWarning");
  };
}
