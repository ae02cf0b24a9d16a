// Reports failed loads that no caller learns of. Edge runtimes have no process warnings, but
// collect console output. The state outlives clients, because they often serve only one request.

import type { CacheError } from "./fetch-error.js";

const warningsMax = 100;
const warned = new Set<string>();

/** Warns once per namespace and error code. */
export function warnNotStored(namespace: string, { code, message }: CacheError): void {
  warnOnce(`store a value in namespace ${namespace}, so every call loads it again`, message, code);
}

/** Warns once per namespace. */
export function warnNotRefreshed(namespace: string, error: unknown): void {
  warnOnce(`refresh a value in namespace ${namespace}, so the old one is served`, error);
}

function warnOnce(what: string, reason: unknown, code = ""): void {
  if (warned.has(what + code) || warned.size >= warningsMax) return;
  warned.add(what + code);
  // biome-ignore lint/suspicious/noConsole: it is the only log that every runtime has
  console.warn(`HoldfastWarning: getOrLoad cannot ${what}: ${String(reason)}`);
}
