// Policies named after published algorithms match their hit ratios. The reference versions use
// arrays and exact counts, and follow the papers.
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { ArcAlgorithm } from "../../../../src/core/cache/eviction/arc.js";
import type { EvictionOrder } from "../../../../src/core/cache/eviction/eviction-order.js";
import type { ItemAccess } from "../../../../src/core/cache/eviction/item-access.js";
import { LiveOrder } from "../../../../src/core/cache/eviction/live-order.js";
import { SegmentedOrder } from "../../../../src/core/cache/eviction/segmented-order.js";
import type { EvictionPolicy } from "../../../../src/model/namespace-config.js";
import { backAndForth, loop, mixed, zipf } from "../../../support/traces/draws.js";
import { ItemArrays, OrderCache } from "../../../support/traces/order-cache.js";

const keys = 600;
const capacity = 100;

/** 20,000 requests for `keys` keys: skewed, looping, mixed, or scanning back and forth. */
const traces = new Map<string, readonly number[]>(
  Object.entries({
    popular: (random: Random) => zipf(random, keys, 0.9),
    loop: () => loop(0, keys),
    "popular and loop": (random: Random) =>
      mixed(random, zipf(random, keys / 2, 0.9), loop(keys / 2, keys / 2), 0.5),
    "back and forth": () => backAndForth(keys),
  }).map(([name, draws]) => [name, Array.from({ length: 20_000 }, draws(new Random(7)))]),
);

function hitsOf(requests: readonly number[], make: (items: ItemAccess) => EvictionOrder): number {
  const items = new ItemArrays(keys, undefined);
  const cache = new OrderCache(make(items), items, keys, capacity);
  return requests.filter((key) => cache.request(key)).length;
}

function hitsWith(policy: EvictionPolicy, requests: readonly number[]): number {
  return hitsOf(requests, (items) => new LiveOrder(items, policy));
}

/** Algorithm 1 of the S3-FIFO paper. */
function s3Fifo(requests: readonly number[]): number {
  const small: number[] = [];
  const main: number[] = [];
  const ghosts: number[] = [];
  const uses = new Map<number, number>();
  const evict = () => {
    for (;;) {
      const isSmall = small.length >= capacity / 10 || main.length === 0;
      const key = (isSmall ? small : main).shift() as number;
      const frequency = uses.get(key) as number;
      if (frequency <= (isSmall ? 1 : 0)) {
        uses.delete(key);
        if (isSmall) ghosts.push(key);
        if (ghosts.length > 0.9 * capacity) ghosts.shift();
        return;
      }
      main.push(key);
      uses.set(key, isSmall ? 0 : frequency - 1);
    }
  };
  return requests.filter((key) => {
    const frequency = uses.get(key);
    uses.set(key, frequency === undefined ? 0 : Math.min(3, frequency + 1));
    if (frequency !== undefined) return true;
    uses.delete(key);
    if (uses.size === capacity) evict();
    const ghost = ghosts.indexOf(key);
    if (ghost >= 0) ghosts.splice(ghost, 1);
    (ghost >= 0 ? main : small).push(key);
    uses.set(key, 0);
    return false;
  }).length;
}

/** W-TinyLFU with exact counts and the climbing window of Caffeine. */
function wTinyLfu(requests: readonly number[]): number {
  const window: number[] = [];
  const probation: number[] = [];
  const protectedKeys: number[] = [];
  const counts = new Map<number, number>();
  let [windowMax, protectedMax] = [0.01 * capacity, 0.8 * 0.99 * capacity];
  let [counted, hits, sampled, last, step] = [0, 0, 0, 0, -0.0625 * capacity];
  const count = (key: number) => {
    counts.set(key, Math.min(15, (counts.get(key) ?? 0) + 1));
    if (++counted < 10 * capacity) return;
    counted /= 2;
    for (const [one, frequency] of counts) counts.set(one, frequency >>> 1);
  };
  const climb = () => {
    const ratio = hits / sampled;
    if (ratio < last) step = -step;
    const by = Math.max(-windowMax, Math.min(protectedMax, step));
    windowMax += by;
    protectedMax -= by;
    step = Math.abs(ratio - last) >= 0.05 ? Math.sign(step) * 0.0625 * capacity : step * 0.98;
    [hits, sampled, last] = [0, 0, ratio];
    while (window.length > Math.max(1, windowMax)) probation.push(window.shift() as number);
    while (window.length + 1 <= windowMax)
      window.push((probation.shift() ?? protectedKeys.shift()) as number);
  };
  const use = (key: number): boolean => {
    const list = [window, probation, protectedKeys].find((one) => one.includes(key));
    if (list === undefined) return false;
    list.splice(list.indexOf(key), 1);
    (list === window ? window : protectedKeys).push(key);
    while (protectedKeys.length > protectedMax) probation.push(protectedKeys.shift() as number);
    return true;
  };
  const add = (key: number) => {
    window.push(key);
    if (window.length <= Math.max(1, windowMax)) return;
    const newcomer = window.shift() as number;
    const isFull = window.length + probation.length + protectedKeys.length === capacity;
    const victim = isFull ? (probation[0] ?? (protectedKeys[0] as number)) : -1;
    if (isFull && (counts.get(newcomer) ?? 0) <= (counts.get(victim) ?? 0)) return;
    if (isFull) (probation.length > 0 ? probation : protectedKeys).shift();
    probation.push(newcomer);
  };
  return requests.filter((key) => {
    count(key);
    const isFull = window.length + probation.length + protectedKeys.length >= capacity;
    const isHit = use(key);
    if (!isHit) add(key);
    if (isFull) sampled++;
    if (isFull && isHit) hits++;
    if (sampled === 10 * capacity) climb();
    return isHit;
  }).length;
}

/** Figure 4 of the ARC paper. */
function arc(requests: readonly number[]): number {
  const [t1, t2, b1, b2]: number[][] = [[], [], [], []];
  if (t1 === undefined || t2 === undefined || b1 === undefined || b2 === undefined) return 0;
  let p = 0;
  const take = (list: number[], key: number) =>
    list.includes(key) && list.splice(list.indexOf(key), 1).length > 0;
  const replace = (isInB2: boolean) => {
    const isFirst = t1.length > 0 && (t1.length > p || (isInB2 && t1.length === p));
    (isFirst ? b1 : b2).push((isFirst ? t1 : t2).shift() as number);
  };
  return requests.filter((key) => {
    if (take(t1, key) || take(t2, key)) {
      t2.push(key);
      return true;
    }
    if (b1.includes(key)) {
      p = Math.min(capacity, p + Math.max(1, b2.length / b1.length));
      replace(false);
      take(b1, key);
      t2.push(key);
      return false;
    }
    if (b2.includes(key)) {
      p = Math.max(0, p - Math.max(1, b1.length / b2.length));
      replace(true);
      take(b2, key);
      t2.push(key);
      return false;
    }
    if (t1.length + b1.length === capacity) {
      if (t1.length < capacity) {
        b1.shift();
        replace(false);
      } else t1.shift();
    } else if (t1.length + t2.length + b1.length + b2.length >= capacity) {
      if (t1.length + t2.length + b1.length + b2.length === 2 * capacity) b2.shift();
      replace(false);
    }
    t1.push(key);
    return false;
  }).length;
}

describe.each([...traces])("on a trace of kind %s", (_, requests) => {
  /** One percentage point of hit ratio. */
  const point = requests.length / 100;

  it("s3fifo hits as often as S3-FIFO", () => {
    expect(Math.abs(hitsWith("s3fifo", requests) - s3Fifo(requests))).toBeLessThan(0.2 * point);
  });

  it("tinylfu hits as often as W-TinyLFU", () => {
    expect(hitsWith("tinylfu", requests)).toBeGreaterThan(wTinyLfu(requests) - point);
  });

  it("the default hits as often as ARC where ARC is its best rule", () => {
    const hits = hitsOf(requests, (items) => {
      const needs = { ghosts: true, sketch: false };
      return new SegmentedOrder(items, needs, (own) => new ArcAlgorithm(own.segments, own.ghosts));
    });
    expect(Math.abs(hits - arc(requests))).toBeLessThan(0.5 * point);
  });

  it("the default is at most a point behind the best of them", () => {
    const best = Math.max(
      hitsWith("lru", requests),
      ...[s3Fifo, wTinyLfu, arc].map((one) => one(requests)),
    );
    expect(hitsWith("adaptive", requests)).toBeGreaterThan(best - point);
  });
});
