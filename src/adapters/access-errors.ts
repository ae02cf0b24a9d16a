// Warns about authentication and authorization errors. Adapters fall back silently when the cache
// fails, but unlike an outage these errors persist until an operator acts.

import { CacheError } from "../sdk/index.js";

/** Creates a function that warns once per kind of access error, and ignores other errors. */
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
