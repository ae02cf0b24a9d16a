// `npm run bench -- clients`: what a thousand clients with near caches cost three nodes while they
// are idle, during writes of keys that they have not read, and during invalidations.

import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { limits } from "../../../src/model/limits.js";
import { text } from "../../../src/sdk/index.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, residentBytes } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";
import {
  concurrently,
  cpuOf,
  type Items,
  keyPerPrimary,
  longTimeout,
  pacedSets,
  startReaders,
  sum,
  warmUp,
} from "./load.js";
import type { ReadCounts } from "./readers.js";
import { benchWriteLatency } from "./write-latency.js";

const full = { measureMs: 8000, invalidations: 10_000 };
const quick = { measureMs: 3000, invalidations: 2000 };
const targets = { idleCpuPercent: 25, setCpuRatio: 3, rssGrowthMb: 50, staleReads: 0 };
/** Streams close after ten seconds without a read, and the expiry of their last proof. */
const untilIdleMs = 13_000;
/** The time over which the clients begin to read. */
const rampMs = 4000;
/** How often the keys that the clients read are replaced. */
const replaceMs = 10_000;
/** Real clients have machines of their own, so these must not starve the nodes. */
const readerNiceness = 5;

async function bench(spec: BenchOptions): Promise<BenchResult> {
  if (spec.only?.has("writes")) return benchWriteLatency(spec);
  const { measureMs, invalidations } = spec.quick ? quick : full;
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort: spec.basePort });
  const pids = (await cluster.untilHealthy()).nodes.map(({ pid }) => pid ?? 0);
  const items = cluster.client.namespace("default", { codec: text });
  const keys = keyPerPrimary(cluster.client.map);
  const values = new Values(items, keys);
  await values.replace();
  await warmUp(items);
  await pacedSets(items, measureMs / 2);
  const alone = await cpuOf(pids, () => pacedSets(items, measureMs));

  log(`connecting ${spec.clients} clients`);
  const readers = await startReaders(cluster.addresses, spec.clients, keys, readerNiceness);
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

function resultTable(figures: typeof targets, details: Readonly<Record<string, number>>): string {
  const rows = Object.entries(figures).map(([name, value]) => {
    const target = targets[name as keyof typeof targets];
    return [name, value, `≤ ${target}`, value <= target ? "yes" : "NO"];
  });
  const heads = ["FIGURE", "VALUE", "TARGET", "MET"].map((head) => ({ head }));
  return table(heads, [...rows, ...Object.entries(details).map((row) => [...row, "", ""])]);
}

runBench("bench clients", bench, ["writes"]);
