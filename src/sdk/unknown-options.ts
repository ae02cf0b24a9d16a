// Emits process warnings for unknown options, which JavaScript callers would not otherwise notice,
// and for TTLs so small that they were probably meant as seconds.

import { invalid } from "../model/cache-error.js";

/** The set of all option names of a type. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

/** A number below this was probably meant as seconds. */
const secondMs = 1000;
/** The maximum number of distinct warnings. Each is emitted once. */
const warningsMax = 100;
/** The warnings emitted so far. Tests clear it. */
export const warned: Set<string> = new Set();

/** Advice for options that callers expect because other methods have them. */
const alternatives: Readonly<Record<string, string>> = {
  "getOrLoad timeoutMs":
    "use hardTimeout to limit the load, or softTimeout to limit the wait " +
    "before a stale value is returned",
};

/** Warns about options passed to a method that are not among the known ones. */
export function warnUnknownOptions(method: string, options: object | null, names: object): void {
  if (typeof options !== "object" || options === null) return;
  for (const name in options) {
    if (name in names) continue;
    const key = `${method} ${name}`;
    const advice = alternatives[key] ?? `valid options: ${Object.keys(names).join(", ")}`;
    warnOnce(key, `${method} ignores the option ${name}; ${advice}`);
  }
  const { ttl } = options as { readonly ttl?: unknown };
  if (typeof ttl !== "number" || ttl <= 0 || ttl >= secondMs) return;
  warnOnce("ttl", `ttl: ${ttl} means ${ttl} milliseconds; write "${ttl}s" for seconds`);
}

/**
 * For a misspelling that would change the call's effect if it were ignored.
 * @throws {CacheError} INVALID_ARGUMENT with the correct name
 */
export function refuseOption(options: object, wrong: string, correct: string): void {
  if (wrong in options) throw invalid(`there is no option ${wrong}; use ${correct}`);
}

function warnOnce(key: string, text: string): void {
  if (warned.has(key) || warned.size >= warningsMax) return;
  warned.add(key);
  process.emitWarning(text, "HoldfastWarning");
}
