// Seeded random traces from one request generator, or several mixed or alternating ones, with
// random sizes. They test a policy on workloads that it was not tuned for.

import { Random } from "../../../src/base/random.js";
import {
  backAndForth,
  bursts,
  byRecency,
  type Draw,
  drifting,
  fresh,
  inTurn,
  loop,
  mixed,
  passes,
  spaced,
  tokens,
  zipf,
} from "./draws.js";
import { type Trace, traceOf } from "./trace.js";

/** Different sources have disjoint keys. */
const sourcesMax = 8;

/** A log-uniformly distributed integer. */
function scaled(random: Random, min: number, max: number): number {
  return Math.round(min * (max / min) ** random.float());
}

/** A number from `min` to `max`. */
function within(random: Random, min: number, max: number): number {
  return min + (max - min) * random.float();
}

/** One source of requests for about this many keys. */
function source(random: Random, keys: number): Draw {
  const skew = within(random, 0.5, 1.2);
  switch (random.between(0, 10)) {
    case 0:
    case 1:
      return zipf(random, keys, skew);
    case 2:
    case 3:
      return loop(0, keys);
    case 4:
      return backAndForth(keys);
    case 5:
      return byRecency(random, keys, skew, within(random, 0.01, 0.2));
    case 6:
      return spaced(random, random.between(2, 10), keys);
    case 7:
      return passes(0, keys, random.between(2, 5));
    case 8:
      return bursts(random, zipf(random, keys, skew), within(random, 0.2, 0.7));
    case 9:
      return drifting(random, skew, scaled(random, 5, 200), 1);
    default:
      return tokens(random, keys);
  }
}

/** The requests of a mix: of one source, of several at once, or of several in turn. */
function mix(random: Random): Draw {
  let sources = 0;
  const next = () => {
    const draw = random.chance(0.1) ? fresh(0) : source(random, scaled(random, 200, 6000));
    const number = sources++;
    return () => draw() * sourcesMax + number;
  };
  const first = () => {
    const draw = source(random, scaled(random, 200, 6000));
    const number = sources++;
    return () => draw() * sourcesMax + number;
  };
  switch (random.between(0, 3)) {
    case 0:
      return first();
    case 1:
      return mixed(random, first(), next(), within(random, 0.1, 0.7));
    case 2:
      return inTurn(scaled(random, 500, 20_000), first(), next());
    default:
      return mixed(
        random,
        first(),
        inTurn(scaled(random, 500, 20_000), next(), next()),
        within(random, 0.2, 0.7),
      );
  }
}

/** The trace of a seed, with 10,000 to 150,000 requests. */
export function mixTrace(seed: number): Trace {
  const random = new Random(seed);
  const requests = new Int32Array(scaled(random, 10_000, 150_000));
  const draw = mix(random);
  const numbers = new Map<number, number>();
  for (let i = 0; i < requests.length; i++) {
    const key = draw();
    let number = numbers.get(key);
    if (number === undefined) {
      number = numbers.size;
      numbers.set(key, number);
    }
    requests[i] = number;
  }
  return traceOf(`mix-${seed}`, requests, Array.from(numbers.keys(), String));
}
