// `npm run bench -- invalidation`: what an invalidation by tag costs over 64 shards with up to a
// million tagged items, and when every near cache has received it. Nothing is scanned, so the time
// should not depend on the item count.

// Imported first, so that the client runs with a node's engine flags.
import "../../src/server/engine-flags.js";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../cli/output/table.js";
import { clientId } from "../../src/model/ids.js";
import { slotOfText } from "../../src/model/slot.js";
import type { NearConnect } from "../../src/protocol/near/invalidation-follower.js";
import { ChannelPool } from "../../src/sdk/call/channel-pool.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import type { ClusterMap, NamespaceClient } from "../../src/sdk/index.js";
import { Router } from "../../src/sdk/map/router.js";
import { NearCache, nearTickMs } from "../../src/sdk/near/near-cache.js";
import { nearConnections } from "../../src/sdk/near/near-connection.js";
import { ProcessCluster, withRetries } from "../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { rounded, type Summary, summarize } from "../support/samples.js";

const full = { items: 100_000, invalidations: 300 };
const quick = { items: 5000, invalidations: 100 };
const growth = 10;
/** Warm-up invalidations before each measurement. */
const warmUps = 200;
const shardCount = 64;
const nearCaches = 8;
/** Milliseconds reserved for the invalidations once items are loaded. */
const measuringMs = 30_000;
/** The time allowed to subscribe to all shards. */
const subscribeMsMax = 30_000;
/** Each invalidation affects this share of all items. */
const tags = 1000;
const namespace = "tagged";
const targets = { nearP99Ms: 10, tenfold: 1.5 };

/** The result of invalidations with this many items. */
type Measurement = {
  readonly items: number;
  /** Until the receipt, which confirms all in-sync replicas. */
  readonly receipt: Summary;
  /** Until the last near cache has applied it for all shards with such items. */
  readonly near: Summary;
};

async function bench(spec: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const size = spec.quick ? quick : full;
  log("starting 3 nodes");
  const options = { nodes: 3, basePort: spec.basePort, memory: "768mb", shards: shardCount };
  await using cluster = await ProcessCluster.start(options);
  const { admin } = cluster.client;
  const { index } = await admin.createNamespace(namespace, { max_bytes: "512mb" });
  await admin.waitEffective(namespace, index);
  await using group = await NearCacheGroup.connect(cluster);
  const items = cluster.client.namespace(namespace);
  const parts: Measurement[] = [];
  let loaded = 0;
  /** Counts invalidated tags, so that each round uses a tag with live items. */
  let usedTags = 0;
  for (const count of [size.items, size.items * growth]) {
    log(`${count} items`);
    loaded = await load(items, loaded, count, budget);
    if (loaded < count) break;
    // Warm up, since the processes have not compiled this code path yet.
    await measure(items, group, { items: count, rounds: warmUps, from: usedTags });
    usedTags += warmUps;
    const { invalidations: rounds } = size;
    parts.push(await measure(items, group, { items: count, rounds, from: usedTags }));
    usedTags += rounds;
  }
  const [small, large] = parts;
  const ratio = small && large && rounded(large.receipt.p50Ms / small.receipt.p50Ms);
  const ratios = { nearP99Ms: parts.at(-1)?.near.p99Ms ?? null, tenfold: ratio ?? null };
  return {
    versions: { holdfast: holdfastVersion() },
    text: [partTable(parts), "", ratioTable(ratios)].join("\n"),
    record: { shards: shardCount, nearCaches, parts, ratios, targets },
  };
}

/** Writes items up to a count; fewer when there is no time left. */
async function load(
  items: NamespaceClient<Uint8Array>,
  from: number,
  to: number,
  budget: TimeBudget,
): Promise<number> {
  const value = Buffer.alloc(16, "v");
  let next = from;
  const write = async (): Promise<void> => {
    while (next < to && budget.fits(measuringMs)) {
      const at = next++;
      await withRetries(
        () => budget.fits(measuringMs),
        () => items.set(`item:${at}`, value, { tags: [`t${at % tags}`], timeoutMs: 10_000 }),
      );
    }
  };
  await Promise.all(Array.from({ length: 256 }, write));
  return next;
}

async function measure(
  items: NamespaceClient<Uint8Array>,
  nearCaches: NearCacheGroup,
  options: { readonly items: number; readonly rounds: number; readonly from: number },
): Promise<Measurement> {
  const receipts: number[] = [];
  const received: number[] = [];
  for (let round = 0; round < options.rounds; round++) {
    const first = (options.from + round) % tags;
    const tag = `t${first}`;
    const length = options.items / tags;
    const keys = Array.from({ length }, (_, at) => `item:${first + at * tags}`);
    const all = nearCaches.waitForTag(tag, keys);
    const startedAt = performance.now();
    await items.invalidateTags([tag]);
    receipts.push(performance.now() - startedAt);
    received.push((await all) - startedAt);
  }
  return { items: options.items, receipt: summarize(receipts), near: summarize(received) };
}

/** One near cache per simulated client, each with its own connections. */
class NearCacheGroup implements AsyncDisposable {
  readonly #pools: ChannelPool[] = [];
  readonly #caches: NearCache[] = [];
  readonly #router = new Router([], new NodeHealth(), { region: "", zone: "" });
  #ticks: NodeJS.Timeout | undefined;
  #tag = "";
  #shards: ReadonlySet<number | undefined> = new Set();
  #missing = 0;
  #done: (at: number) => void = () => undefined;

  /** Connects them and waits until each is subscribed to every shard. */
  static async connect({ client }: ProcessCluster): Promise<NearCacheGroup> {
    const group = new NearCacheGroup();
    const router = group.#router;
    router.updateMap(client.map, 0);
    const settings = { maxBytes: 2 ** 20, maxStalenessMs: 1000, namespaces: [namespace] };
    for (let one = 0; one < nearCaches; one++) {
      const pool = new ChannelPool();
      const connect = group.#instrument(nearConnections(pool));
      const common = { settings, router, connect, now: () => performance.now() };
      const near = new NearCache({ ...common, clientId: clientId(`bench-${one}`) });
      near.reconcile();
      group.#pools.push(pool);
      group.#caches.push(near);
    }
    // Stagger the requests, as independent applications would.
    let next = 0;
    group.#ticks = setInterval(() => {
      router.updateMap(client.map, performance.now());
      const near = group.#caches[next++ % nearCaches];
      // A near cache follows only the namespaces and primaries that are read.
      for (const { slots } of router.map.shards) {
        near?.beginRead(near.table.namespace(namespace), "", slots.lo);
      }
      near?.tick();
    }, nearTickMs / nearCaches);
    const deadline = performance.now() + subscribeMsMax;
    while (!group.#isComplete(router.map)) {
      if (performance.now() > deadline)
        throw new Error("some near cache does not follow all shards");
      await delay(20);
    }
    return group;
  }

  /** Whether every near cache could serve every shard. */
  #isComplete({ shards }: ClusterMap): boolean {
    return this.#caches.every(({ table: nearTable }) =>
      shards.every(({ slots }) => nearTable.isSubscribed(nearTable.namespace(namespace), slots.lo)),
    );
  }

  /**
   * Resolves with the time at which all have received a tag's invalidation in the shards of its
   * keys. Other shards may skip it.
   */
  waitForTag(tag: string, keys: readonly string[]): Promise<number> {
    this.#tag = tag;
    this.#shards = new Set(keys.map((key) => this.#router.shardOf(slotOfText(key))?.id));
    this.#missing = nearCaches * this.#shards.size;
    return new Promise((resolve) => {
      this.#done = resolve;
    });
  }

  /** Wraps the connections to count events after the near cache has processed them. */
  #instrument(connect: NearConnect): NearConnect {
    return (address, receive) =>
      connect(address, {
        ...receive,
        message: (response) => {
          receive.message(response);
          for (const { shard, events } of response.shards) {
            if (!this.#shards.has(shard)) continue;
            if (events.some(({ tag }) => tag === this.#tag)) this.#missing--;
          }
          if (this.#missing === 0) this.#done(performance.now());
        },
      });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#ticks);
    for (const near of this.#caches) near.close();
    for (const pool of this.#pools) pool.close();
  }
}

const rightAligned = (head: string) => ({ head, align: "right" as const });

function partTable(parts: readonly Measurement[]): string {
  const heads = ["ITEMS", "RECEIPT P50 ms", "P99", "ALL NEAR CACHES P50 ms", "P99", "RUNS"];
  const cells = parts.map(({ items, receipt, near }) => {
    return [items, receipt.p50Ms, receipt.p99Ms, near.p50Ms, near.p99Ms, near.samples];
  });
  return table(heads.map(rightAligned), cells);
}

function ratioTable(ratios: Record<keyof typeof targets, number | null>): string {
  const cells = Object.entries(targets).map(([name, target]) => {
    const value = ratios[name as keyof typeof targets];
    return [
      name,
      value ?? "not measured",
      `≤ ${target}`,
      value === null ? "" : value <= target ? "yes" : "NO",
    ];
  });
  return table(
    [{ head: "FIGURE" }, rightAligned("VALUE"), rightAligned("TARGET"), { head: "MET" }],
    cells,
  );
}

runBench("bench invalidation", bench);
