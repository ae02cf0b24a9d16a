// Groups a namespace's sampled items by age, key pattern and tag pattern.

import { byteText, utf8 } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import type { SampledItem, Steps } from "../../model/statistics/item-sample.js";
import type {
  ItemGroup,
  LargeItem,
  MemoryContents,
  PatternGroup,
} from "../../model/statistics/memory-report.js";
import { NamePatterns } from "./name-patterns.js";

const minuteMs = 60_000;
/** The upper bounds of the age buckets, in minutes; 0 means unbounded. */
const ageBounds = [1, 10, 60, 24 * 60, 7 * 24 * 60, 0].map((minutes) => minutes * minuteMs);
const patternsMax = 20;
const itemsPerStep = 32;

export type ContentsRequest = {
  /** The namespace's exact totals, which the sample is scaled to. */
  readonly items: number;
  readonly bytes: number;
  /** Only keys with this prefix are counted. */
  readonly prefix: Uint8Array;
};

/** Accumulates the totals of one group of items. */
class Tally {
  readonly #sums = { items: 0, bytes: 0, unreadBytes: 0, unobservedBytes: 0, lastingBytes: 0 };

  get bytes(): number {
    return this.#sums.bytes;
  }

  add({ items, bytes, use, ttlMs }: SampledItem): void {
    const sums = this.#sums;
    sums.items += items;
    sums.bytes += bytes;
    if (use === "unread") sums.unreadBytes += bytes;
    if (use === "unobserved") sums.unobservedBytes += bytes;
    if (ttlMs === 0) sums.lastingBytes += bytes;
  }

  group(): ItemGroup {
    const { items, bytes, unreadBytes, unobservedBytes, lastingBytes } = this.#sums;
    return {
      items: Math.round(items),
      bytes: Math.round(bytes),
      unreadBytes: Math.round(unreadBytes),
      unobservedBytes: Math.round(unobservedBytes),
      lastingBytes: Math.round(lastingBytes),
    };
  }
}

export function* contentsOf(
  sample: readonly SampledItem[],
  request: ContentsRequest,
): Steps<MemoryContents> {
  const { prefix } = request;
  // A sample is slightly older than the totals, and may lack a shard.
  const factorOf = (field: "items" | "bytes") =>
    request[field] / (sample.reduce((sum, item) => sum + item[field], 0) || 1);
  const factors = { items: factorOf("items"), bytes: factorOf("bytes") };
  const [live, dead] = [new Tally(), new Tally()];
  const ages = ageBounds.map((belowMs) => ({ belowMs, tally: new Tally() }));
  const items: SampledItem[] = [];
  const largest: SampledItem[] = [];
  let sampledItems = 0;
  for (const [at, sampled] of sample.entries()) {
    if (at % itemsPerStep === 0) yield;
    if (!prefix.every((byte, index) => sampled.key[index] === byte)) continue;
    sampledItems++;
    const weights = { items: sampled.items * factors.items, bytes: sampled.bytes * factors.bytes };
    const item = { ...sampled, ...weights };
    (item.use === "dead" ? dead : live).add(item);
    if (item.use === "dead") continue;
    items.push(item);
    ages.find(({ belowMs }) => belowMs === 0 || item.ageMs < belowMs)?.tally.add(item);
    if (item.size <= (largest[limits.largestItemsMax - 1]?.size ?? 0)) continue;
    largest.push(item);
    largest.sort((a, b) => b.size - a.size).splice(limits.largestItemsMax);
  }
  return {
    sampledItems,
    live: live.group(),
    deadBytes: dead.group().bytes,
    ages: ages.map(({ belowMs, tally }) => ({ belowMs, ...tally.group() })),
    prefixes: yield* groupsOf(items, byteText(prefix), (item) => [restOfKey(item, prefix.length)]),
    tags: yield* groupsOf(items, "", ({ tags }) => tags.map((tag) => byteText(utf8(tag)))),
    largest: largest.map(largeItemOf),
  };
}

function restOfKey({ key, keyLength }: SampledItem, from: number): string {
  const rest = byteText(key.subarray(from, limits.sampledKeyBytesMax));
  return keyLength > limits.sampledKeyBytesMax ? `${rest}*` : rest;
}

/** The largest groups by the patterns of the items' names, which all follow `prefix`. */
function* groupsOf(
  items: readonly SampledItem[],
  prefix: string,
  namesOf: (item: SampledItem) => readonly string[],
): Steps<PatternGroup[]> {
  const patterns = new NamePatterns();
  for (const [at, item] of items.entries()) {
    if (at % itemsPerStep === 0) yield;
    for (const name of namesOf(item)) patterns.count(name, item.bytes);
  }
  const tallies = new Map<string, Tally>();
  for (const [at, item] of items.entries()) {
    if (at % itemsPerStep === 0) yield;
    for (const pattern of new Set(namesOf(item).map((name) => patterns.patternOf(name)))) {
      const tally = tallies.get(pattern) ?? new Tally();
      tally.add(item);
      tallies.set(pattern, tally);
    }
  }
  return [...tallies]
    .sort((a, b) => b[1].bytes - a[1].bytes)
    .slice(0, patternsMax)
    .map(([pattern, tally]) => ({
      pattern: Uint8Array.from(prefix + pattern, (byte) => byte.charCodeAt(0)),
      ...tally.group(),
    }));
}

function largeItemOf({ key, keyLength, size, ageMs, ttlMs, use }: SampledItem): LargeItem {
  return { key: key.slice(), keyLength, bytes: size, ageMs, ttlMs, unread: use === "unread" };
}
