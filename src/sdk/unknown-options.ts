// Rejects unknown options, since ignoring one would change a call's effect: `{ NX: true }` would
// overwrite. Also warns of TTLs so small that they were probably meant as seconds.

import { nearestName } from "../base/spelling.js";
import { invalid } from "../model/cache-error.js";
import { optionsProblem } from "./option-names.js";

/** A number below this was probably meant as seconds. */
const secondMs = 1000;
/** The warnings emitted so far. Each is emitted once; tests clear the set. */
export const warned: Set<string> = new Set();

/** By option, its names in other libraries, methods and releases, in lower case. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  ifAbsent: ["nx"],
  ifPresent: ["xx"],
  ifVersion: ["cas", "version"],
  keep: ["keepttl", "keeptags"],
  ttl: ["ex", "px", "expire", "expires", "expiry", "expiration", "expiresin", "maxage"],
  grace: ["stalettl", "swr", "stalewhilerevalidate"],
  hardTimeout: ["timeout", "timeoutms"],
  maxAttempts: ["attemptsmax", "retries"],
  endpoints: ["url", "host", "hosts", "nodes"],
  per: ["window", "windowms"],
  max: ["limit"],
};

/** @throws {CacheError} INVALID_ARGUMENT unless `options` is an object with only these names */
export function checkOptions(method: string, options: unknown, names: object): void {
  const problem = optionsProblem(method, options, names, likelyOption);
  if (problem !== undefined) throw invalid(problem);
}

/** Like {@link checkOptions}, for a method that returns a promise without being `async`. */
export function rejectedOptions(
  method: string,
  options: object,
  names: object,
): Promise<never> | undefined {
  const problem = optionsProblem(method, options, names, likelyOption);
  if (problem !== undefined) return Promise.reject(invalid(problem));
  warnOfSeconds(options);
  return undefined;
}

function likelyOption(name: string, known: readonly string[]): string | undefined {
  const synonym = known.find((one) => synonyms[one]?.includes(name.toLowerCase()));
  return synonym ?? nearestName(name, known, name.length < 6 ? 1 : 2);
}

function warnOfSeconds({ ttl }: { readonly ttl?: unknown }): void {
  if (typeof ttl !== "number" || ttl <= 0 || ttl >= secondMs || warned.has("ttl")) return;
  warned.add("ttl");
  const text = `ttl: ${ttl} means ${ttl} milliseconds; write "${ttl}s" for seconds`;
  process.emitWarning(text, "HoldfastWarning");
}
