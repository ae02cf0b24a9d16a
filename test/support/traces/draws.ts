// Request generators, one per access pattern, from which traces are built.

import type { Random } from "../../../src/base/random.js";

/** Returns the number of the next requested key. */
export type Draw = () => number;

/** The key count of generators without a size parameter. */
export const popularKeys = 10_000;

/** Ranks 0 to `keys` − 1 with probability ∝ 1 / (rank + 1)^skew. */
export function zipf(random: Random, keys: number, skew: number): Draw {
  const sums = new Float64Array(keys);
  let sum = 0;
  for (let rank = 0; rank < keys; rank++) {
    sum += (rank + 1) ** -skew;
    sums[rank] = sum;
  }
  return () => {
    const at = random.float() * sum;
    let low = 0;
    let high = keys - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((sums[middle] as number) > at) high = middle;
      else low = middle + 1;
    }
    return low;
  };
}

/** Cycles through the keys from `first` on. */
export function loop(first: number, keys: number): Draw {
  let at = -1;
  return () => {
    at = (at + 1) % keys;
    return first + at;
  };
}

/** Keys that are requested only once. */
export function fresh(first: number): Draw {
  let next = first;
  return () => next++;
}

/** Picks keys by recency, with a Zipf stack depth up to `keys`. `newShare` of them are new. */
export function byRecency(random: Random, keys: number, skew: number, newShare: number): Draw {
  const stack: number[] = [];
  const depth = zipf(random, keys, skew);
  let next = 0;
  return () => {
    const at = depth();
    const isRepeat = at < stack.length && !random.chance(newShare);
    const key = isRepeat ? (stack.splice(stack.length - 1 - at, 1)[0] as number) : next++;
    stack.push(key);
    if (stack.length > keys) stack.shift();
    return key;
  };
}

/** A drifting Zipf distribution: every `every` requests, the ranks shift by `by` keys. */
export function drifting(random: Random, skew: number, every: number, by: number): Draw {
  const rank = zipf(random, popularKeys, skew);
  let count = 0;
  return () => {
    // The multiplier scatters the ranks, so each shift changes every key's popularity.
    const offset = Math.floor(count++ / every) * by;
    return offset + ((rank() * 7919) % popularKeys);
  };
}

/** Every key is requested `times` times, about `distance` requests apart. */
export function spaced(random: Random, times: number, distance: number): Draw {
  const due: number[][] = [];
  let now = 0;
  let next = 0;
  const plan = (key: number, left: number): void => {
    if (left === 0) return;
    const at = now + Math.max(1, Math.round(distance * (0.5 + random.float())));
    due[at] ??= [];
    due[at]?.push(key, left);
  };
  const ready: number[] = [];
  return () => {
    now++;
    const here = due[now];
    if (here !== undefined) ready.push(...here);
    delete due[now];
    const left = ready.pop();
    const key = ready.pop();
    if (key === undefined || left === undefined) {
      plan(next, times - 1);
      return next++;
    }
    plan(key, left - 1);
    return key;
  };
}

/** Mixes two sources, taking `share` of the requests from the second. */
export function mixed(random: Random, one: Draw, two: Draw, share: number): Draw {
  return () => (random.chance(share) ? two() : one());
}

/** Alternates between the sources, `length` requests at a time. */
export function inTurn(length: number, ...draws: Draw[]): Draw {
  let count = 0;
  return () => (draws[Math.floor(count++ / length) % draws.length] as Draw)();
}

/** Repeats the previous key with probability `again`, so that requests come in bursts. */
export function bursts(random: Random, draw: Draw, again: number): Draw {
  let last = 0;
  return () => {
    if (!random.chance(again)) last = draw();
    return last;
  };
}

/** Scans blocks of `keys` keys, `times` times each, like a batch job over all rows. */
export function passes(first: number, keys: number, times: number): Draw {
  let count = 0;
  return () => {
    const block = Math.floor(count / (keys * times));
    return first + block * keys + (count++ % keys);
  };
}

/** Concurrent user sessions of two to seven requests each. Users rarely return. */
export function sessions(random: Random, concurrency: number): Draw {
  const user = zipf(random, 200_000, 0.5);
  const open: { readonly key: number; left: number }[] = [];
  return () => {
    while (open.length < concurrency) open.push({ key: user(), left: random.between(2, 7) });
    const at = random.between(0, concurrency - 1);
    const one = open[at] as (typeof open)[number];
    if (--one.left === 0) open.splice(at, 1);
    return one.key;
  };
}

/** Login tokens, each written once, read one to five times and then abandoned. */
export function tokens(random: Random, distance: number): Draw {
  const due = new Map<number, number[]>();
  const ready: number[] = [];
  let now = 0;
  let next = 0;
  return () => {
    ready.push(...(due.get(++now) ?? []));
    due.delete(now);
    const reused = ready.pop();
    if (reused !== undefined) return reused;
    let at = now;
    for (let left = random.between(1, 5); left > 0; left--) {
      at += 1 + Math.floor(-Math.log(1 - random.float()) * distance);
      due.set(at, [...(due.get(at) ?? []), next]);
    }
    return next++;
  };
}

/** Scans the keys alternately in ascending and descending order. */
export function backAndForth(keys: number): Draw {
  let at = -1;
  return () => {
    at = (at + 1) % (2 * keys);
    return at < keys ? at : 2 * keys - 1 - at;
  };
}
