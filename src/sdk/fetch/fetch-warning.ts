// Reports loaded values that are never cached. Edge runtimes have no process warnings, but collect
// console output. The state outlives clients, because they often serve only one request.

import type { CacheError } from "./fetch-error.js";

const warningsMax = 100;
const warned = new Set<string>();

/** Warns once per namespace and error code. */
export function warnNotStored(namespace: string, { code, message }: CacheError): void {
  const kind = `${code} ${namespace}`;
  if (warned.has(kind) || warned.size >= warningsMax) return;
  warned.add(kind);
  const what = `getOrLoad cannot store a value in namespace ${namespace}`;
  // biome-ignore lint/suspicious/noConsole: it is the only log that every runtime has
  console.warn(`HoldfastWarning: ${what}, so every call loads it again: ${message}`);
}
