// Synthetic traces, one per access pattern, including patterns that no available real trace has.
// The same name gives the same trace.

import { Random } from "../../../src/base/random.js";
import {
  bursts,
  byRecency,
  type Draw,
  drifting,
  fresh,
  inTurn,
  loop,
  mixed,
  passes,
  popularKeys,
  sessions,
  spaced,
  tokens,
  zipf,
} from "./draws.js";
import { type Trace, traceOf } from "./trace.js";

type Family = (random: Random) => Draw;

const requestsPerFamily = 200_000;
const far = 10_000_000;

/** tidy: flat table, one row per family */
const families: Readonly<Record<string, Family>> = {
  "zipf-0.6": (random) => zipf(random, popularKeys, 0.6),
  "zipf-0.8": (random) => zipf(random, popularKeys, 0.8),
  "zipf-1.0": (random) => zipf(random, popularKeys, 1),
  "zipf-1.2": (random) => zipf(random, popularKeys, 1.2),
  uniform: (random) => zipf(random, popularKeys, 0),
  loop: () => loop(0, popularKeys),
  "loops-of-three": () => inTurn(20_000, loop(0, 600), loop(far, 2000), loop(2 * far, 6000)),
  "loop-and-zipf": (random) => mixed(random, zipf(random, popularKeys, 0.9), loop(far, 8000), 0.5),
  "scans-and-zipf": (random) =>
    inTurn(5000, zipf(random, popularKeys, 0.9), zipf(random, popularKeys, 0.9), fresh(far)),
  "one-hit-wonders": (random) => mixed(random, zipf(random, popularKeys, 0.9), fresh(far), 0.4),
  "drift-slow": (random) => drifting(random, 1, 100, 1),
  "drift-fast": (random) => drifting(random, 1, 10, 1),
  "drift-jumps": (random) => drifting(random, 0.9, 20_000, 3000),
  "recency-strong": (random) => byRecency(random, 4000, 1.1, 0.05),
  "recency-weak": (random) => byRecency(random, 4000, 0.7, 0.05),
  "thrice-near": (random) => spaced(random, 3, 200),
  "thrice-middle": (random) => spaced(random, 3, 1500),
  "ten-times-middle": (random) => spaced(random, 10, 1500),
  "twice-far": (random) => spaced(random, 2, 8000),
  bursts: (random) => bursts(random, zipf(random, popularKeys, 0.7), 0.5),
  "bursts-of-fresh": (random) =>
    mixed(random, zipf(random, popularKeys, 0.9), bursts(random, fresh(far), 0.67), 0.5),
  "phases-short": (random) =>
    inTurn(10_000, zipf(random, popularKeys, 1), loop(far, 1500), byRecency(random, 2000, 1, 0.1)),
  "phases-long": (random) =>
    inTurn(50_000, zipf(random, popularKeys, 1), loop(far, 1500), byRecency(random, 2000, 1, 0.1)),
  "recency-and-scan": (random) => inTurn(4000, byRecency(random, 3000, 0.9, 0.1), fresh(far)),
  "two-passes": (random) => mixed(random, zipf(random, 2000, 0.9), passes(far, 700, 2), 0.6),
  sessions: (random) => sessions(random, 1500),
  tokens: (random) => tokens(random, 6000),
};

/** Names of the families. */
export const familyNames: readonly string[] = Object.keys(families);

/**
 * A family's trace, or undefined for an unknown name. Interleaves `scale` instances with disjoint
 * keys, which multiplies the keys, reuse distances and requests.
 */
export function familyTrace(name: string, scale = 1): Trace | undefined {
  const family = families[name];
  if (family === undefined) return undefined;
  const seed = familyNames.indexOf(name) + 1;
  const draws = Array.from({ length: scale }, (_, copy) => family(new Random(seed + 1000 * copy)));
  const numbers = new Map<number, number>();
  const requests = new Int32Array(requestsPerFamily * scale);
  for (let i = 0; i < requests.length; i++) {
    const copy = i % scale;
    const key = (draws[copy] as Draw)() * scale + copy;
    let number = numbers.get(key);
    if (number === undefined) {
      number = numbers.size;
      numbers.set(key, number);
    }
    requests[i] = number;
  }
  return traceOf(name, requests, Array.from(numbers.keys(), String));
}
