// The readers, writes and CPU measurement that the parts of the clients benchmark share.

import { availableParallelism, setPriority } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { slotOfText } from "../../../src/model/slot.js";
import type { ClusterMap, NamespaceClient } from "../../../src/sdk/index.js";
import { processCpuUs } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";
import { Subprocess } from "../../support/subprocess.js";
import type { ReadersApi } from "./readers.js";

export type Items = NamespaceClient<string>;

export const longTimeout = { timeoutMs: 30_000 };
const setsPerSecond = 1000;
const warmUpSets = 20_000;
const program = fileURLToPath(new URL("./readers.ts", import.meta.url));

export function startReaders(
  endpoints: readonly string[],
  clients: number,
  keys: readonly string[],
  niceness: number,
): Promise<Subprocess<ReadersApi>[]> {
  const length = Math.min(availableParallelism(), Math.ceil(clients / 125));
  const starting = Array.from({ length }, async (_, at) => {
    const readers = await Subprocess.start<ReadersApi>(program);
    setPriority(readers.pid, niceness);
    await readers.call("connect", endpoints, Math.floor((clients + at) / length), keys);
    return readers;
  });
  return Promise.all(starting);
}

export function keyPerPrimary({ shards, slotTable }: ClusterMap): string[] {
  const keys = Array.from({ length: 1000 }, (_, at) => `shared:${at}`);
  const primaryOf = (key: string) => shards[slotTable[slotOfText(key)] ?? 0]?.primary?.node;
  return [...new Map(keys.map((key) => [primaryOf(key), key])).values()];
}

function setUnread(items: Items, at: number): Promise<unknown> {
  return items.set(`unread:${at}`, "value", longTimeout);
}

export function warmUp(items: Items): Promise<void> {
  return concurrently(warmUpSets, 32, (at) => setUnread(items, at));
}

/** Returns the latency of each set in milliseconds. */
export async function pacedSets(items: Items, ms: number): Promise<number[]> {
  const timedSet = async (at: number): Promise<number> => {
    const sentAt = performance.now();
    await setUnread(items, at);
    return performance.now() - sentAt;
  };
  const startedAt = performance.now();
  const sets: Promise<number>[] = [];
  for (let elapsed = 0; elapsed < ms; await delay(1)) {
    elapsed = Math.min(ms, performance.now() - startedAt);
    while (sets.length < (elapsed * setsPerSecond) / 1000) sets.push(timedSet(sets.length));
  }
  return Promise.all(sets);
}

export async function concurrently(
  count: number,
  width: number,
  action: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await action(next++);
  };
  await Promise.all(Array.from({ length: width }, work));
}

/** The CPU time of all nodes during some work, also as a percentage of one core. */
export async function cpuOf(
  pids: readonly number[],
  work: () => Promise<unknown>,
): Promise<{ readonly us: number; readonly percent: number }> {
  const [startedAt, before] = [performance.now(), sum(pids.map(processCpuUs))];
  await work();
  const us = sum(pids.map(processCpuUs)) - before;
  return { us, percent: rounded(us / 10 / (performance.now() - startedAt)) };
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
