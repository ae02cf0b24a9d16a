// `npm run bench:clients`: what a thousand clients with near caches cost three nodes while they are
// idle, during writes of keys that they have not read, and during invalidations.

import { availableParallelism, setPriority } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { table } from "../../../cli/output/table.js";
import { limits } from "../../../src/model/limits.js";
import { slotOfText } from "../../../src/model/slot.js";
import { type ClusterMap, type NamespaceClient, text } from "../../../src/sdk/index.js";
import { BenchCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, processCpuUs, residentBytes } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";
import { Subprocess } from "../../support/subprocess.js";
import type { ReadCounts, ReadersApi } from "./readers.js";

type Items = NamespaceClient<string>;

const full = { measureMs: 8000, invalidations: 10_000 };
const quick = { measureMs: 3000, invalidations: 2000 };
const targets = { idleCpuPercent: 25, setCpuRatio: 3, rssGrowthMb: 50, staleReads: 0 };
const setsPerSecond = 1000;
const warmUpSets = 20_000;
/** Streams close after ten seconds without a read, and the expiry of their last proof. */
const untilIdleMs = 13_000;
/** The time over which the clients begin to read. */
const rampMs = 4000;
/** How often the keys that the clients read are replaced. */
const replaceMs = 10_000;
const longTimeout = { timeoutMs: 30_000 };
const program = fileURLToPath(new URL("./readers.ts", import.meta.url));

async function bench(spec: BenchOptions): Promise<BenchResult> {
  const { measureMs, invalidations } = spec.quick ? quick : full;
  log("starting 3 nodes");
  await using cluster = await BenchCluster.start({ nodes: 3, basePort: spec.basePort });
  const pids = (await cluster.untilHealthy()).nodes.map(({ pid }) => pid ?? 0);
  const items = cluster.client.namespace("default", { codec: text });
  const keys = keyPerPrimary(cluster.client.map);
  const values = new Values(items, keys);
  await values.replace();
  await concurrently(warmUpSets, 32, (at) => setUnread(items, at));
  await pacedSets(items, measureMs / 2);
  const alone = await cpuOf(pids, () => pacedSets(items, measureMs));

  log(`connecting ${spec.clients} clients`);
  const readers = await startReaders(cluster.addresses, spec.clients, keys);
  await delay(untilIdleMs);
  const idle = await cpuOf(pids, () => delay(measureMs));

  log("setting unread keys");
  await Promise.all(readers.map((one) => one.call("startReading", keys, rampMs)));
  await delay(2 * rampMs);
  await values.replace();
  const stop = new AbortController();
  const replacing = values.replaceUntil(stop.signal);
  await pacedSets(items, measureMs / 2);
  const shared = await cpuOf(pids, () => pacedSets(items, measureMs));

  log(`invalidating ${invalidations} tags`);
  const before = pids.map(residentBytes);
  await concurrently(invalidations, 8, (at) => items.invalidateTags([`order:${at}`], longTimeout));
  const growth = pids.map((pid, at) => residentBytes(pid) - (before[at] ?? 0));
  stop.abort();
  await replacing;
  const counts = await Promise.all(readers.map((one) => one.call("stopReading")));
  await Promise.all(readers.map((one) => one[Symbol.asyncDispose]()));

  const figures = {
    idleCpuPercent: idle.percent,
    setCpuRatio: rounded(shared.us / alone.us),
    rssGrowthMb: rounded(Math.max(...growth) / 2 ** 20),
    staleReads: sum(counts.map((one) => values.staleReadsIn(one))),
  };
  const details = {
    clients: spec.clients,
    invalidations,
    setCpuPercentAlone: alone.percent,
    setCpuPercent: shared.percent,
    reads: sum(counts.map(({ reads }) => reads)),
    nearHits: sum(counts.map(({ hits }) => hits)),
    readErrors: sum(counts.map(({ errors }) => errors)),
  };
  return {
    versions: { holdfast: holdfastVersion() },
    text: resultTable(figures, details),
    record: { ...figures, ...details, targets },
  };
}

/** Writes increasing numbers to the keys that the clients read. */
class Values {
  readonly #items: Items;
  readonly #keys: readonly string[];
  /** When all keys had each number. */
  readonly #writtenAt: number[] = [];

  constructor(items: Items, keys: readonly string[]) {
    this.#items = items;
    this.#keys = keys;
  }

  async replace(): Promise<void> {
    const options = { writeConcern: "insync", ...longTimeout } as const;
    const value = `${this.#writtenAt.length}`;
    await Promise.all(this.#keys.map((key) => this.#items.set(key, value, options)));
    this.#writtenAt.push(Date.now());
  }

  async replaceUntil(signal: AbortSignal): Promise<void> {
    while (await delay(replaceMs, true, { signal }).catch(() => false)) await this.replace();
  }

  staleReadsIn({ readAt }: ReadCounts): number {
    const stale = this.#writtenAt.flatMap((writtenAt, value) =>
      (readAt[value - 1] ?? []).filter((at) => at > writtenAt + limits.nearStalenessMs),
    );
    return stale.length;
  }
}

function startReaders(
  endpoints: readonly string[],
  clients: number,
  keys: readonly string[],
): Promise<Subprocess<ReadersApi>[]> {
  const length = Math.min(availableParallelism(), Math.ceil(clients / 125));
  const starting = Array.from({ length }, async (_, at) => {
    const readers = await Subprocess.start<ReadersApi>(program);
    // Real clients have machines of their own, so these must not starve the nodes.
    setPriority(readers.pid, 5);
    await readers.call("connect", endpoints, Math.floor((clients + at) / length), keys);
    return readers;
  });
  return Promise.all(starting);
}

function keyPerPrimary({ shards, slotTable }: ClusterMap): string[] {
  const keys = Array.from({ length: 1000 }, (_, at) => `shared:${at}`);
  const primaryOf = (key: string) => shards[slotTable[slotOfText(key)] ?? 0]?.primary?.node;
  return [...new Map(keys.map((key) => [primaryOf(key), key])).values()];
}

function setUnread(items: Items, at: number): Promise<unknown> {
  return items.set(`unread:${at}`, "value", longTimeout);
}

async function pacedSets(items: Items, ms: number): Promise<void> {
  const startedAt = performance.now();
  const sets: Promise<unknown>[] = [];
  for (let elapsed = 0; elapsed < ms; await delay(1)) {
    elapsed = Math.min(ms, performance.now() - startedAt);
    while (sets.length < (elapsed * setsPerSecond) / 1000) sets.push(setUnread(items, sets.length));
  }
  await Promise.all(sets);
}

async function concurrently(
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
async function cpuOf(
  pids: readonly number[],
  work: () => Promise<unknown>,
): Promise<{ readonly us: number; readonly percent: number }> {
  const [startedAt, before] = [performance.now(), sum(pids.map(processCpuUs))];
  await work();
  const us = sum(pids.map(processCpuUs)) - before;
  return { us, percent: rounded(us / 10 / (performance.now() - startedAt)) };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

function resultTable(figures: typeof targets, details: Readonly<Record<string, number>>): string {
  const rows = Object.entries(figures).map(([name, value]) => {
    const target = targets[name as keyof typeof targets];
    return [name, value, `≤ ${target}`, value <= target ? "yes" : "NO"];
  });
  const heads = ["FIGURE", "VALUE", "TARGET", "MET"].map((head) => ({ head }));
  return table(heads, [...rows, ...Object.entries(details).map((row) => [...row, "", ""])]);
}

runBench("bench:clients", bench);
