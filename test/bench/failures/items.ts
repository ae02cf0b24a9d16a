// The cached items. The first `rowCount` belong to database rows that change; the others are never
// updated, so they show how much of the cache was kept.

import type { Cluster } from "ioredis";
import { until } from "./until.js";

export const keyCount = 20_000;
export const rowCount = 2000;
/** Hash tags let the preload and the final count use MSET and MGET. */
const tagCount = 1000;
const concurrentBatches = 5;
const countMsMax = 16_000;
const padding = "x".repeat(200);

export function keyOf(index: number): string {
  return `item:{${index % tagCount}}:${index}`;
}

export function itemValue(version: number, origin: "preloaded" | "filled"): string {
  return `${version} ${origin} ${padding}`;
}

export function versionOf(value: string): number {
  return Number.parseInt(value, 10);
}

export function preload(client: Cluster): Promise<void> {
  const value = itemValue(0, "preloaded");
  return inBatches(0, (keys) =>
    until("the preload", () => client.mset(keys.flatMap((key) => [key, value]))),
  );
}

/** The percentage of the unchanged items that still have their preloaded value, rounded down. */
export async function keptPercent(client: Cluster): Promise<number> {
  const deadline = performance.now() + countMsMax;
  const preloaded = itemValue(0, "preloaded");
  let kept = 0;
  await inBatches(rowCount, async (keys) => {
    const read = async () => (performance.now() < deadline ? client.mget(keys) : []);
    const values = await read()
      .catch(read)
      .catch(() => []);
    kept += values.filter((value) => value === preloaded).length;
  });
  return Math.floor((1000 * kept) / (keyCount - rowCount)) / 10;
}

/** Calls `work` for each hash tag, with its keys from the index `first` on. */
async function inBatches(first: number, work: (keys: string[]) => Promise<unknown>): Promise<void> {
  const keysOf = (tag: number): string[] =>
    Array.from({ length: (keyCount - first) / tagCount }, (_, at) =>
      keyOf(first + at * tagCount + tag),
    );
  for (let tag = 0; tag < tagCount; tag += concurrentBatches) {
    await Promise.all(Array.from({ length: concurrentBatches }, (_, at) => work(keysOf(tag + at))));
  }
}
