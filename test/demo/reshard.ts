// `npm run demo:reshard`: a cluster grows, removes a node, splits its hottest shard and replaces a
// dead voter, while clients read and write. Reports the impact on clients, and exits with 0 only if
// there was none.

// Imported first, so that the client runs with a node's engine flags.
import "../../src/server/engine-flags.js";
import { setTimeout as delay } from "node:timers/promises";
import { slotOfText } from "../../src/model/slot.js";
import { type CacheClient, text } from "../../src/sdk/index.js";
import { ProcessCluster } from "../support/cluster.js";
import { log, readFlags, runMain } from "../support/command-line.js";
import { type Summary, summarize } from "../support/samples.js";
import { ShardLoad } from "../support/shard-load.js";
import { verdictOf } from "./verdict.js";

/** The cost of one step for the clients. */
type Step = {
  readonly name: string;
  readonly seconds: number;
  readonly errors: number;
  readonly writePauseMs: { readonly p50: number; readonly p99: number; readonly max: number };
};

/** Longest write pause that a planned change may cause, and points of hit ratio it may cost. */
const pauseTargetMs = 50;
const hitTarget = 0.01;

/**
 * Only one in this many shards is written, so that a small machine shows pauses, not CPU queueing.
 */
const writtenShardStride = 8;
/** Milliseconds between operations of one shard. */
const writePauseMs = 5;
const readPauseMs = 50;
/** Milliseconds between reads of preloaded items. */
const itemReadPauseMs = 3;
const pauseMs = 2000;
/** Unmeasured warm-up time for JIT compilation. */
const warmUpMs = 10_000;
const stepMsMax = 120_000;
/** Read-only items, which would reveal a replica that started empty. */
const itemCount = 5000;
/** Every nth read is of the same item, which makes its shard the hottest. */
const hotEvery = 4;
const hotItem = "item-0";

/** Reads preloaded keys and tracks the hit ratio. */
class HitMeter {
  readonly #cache;
  readonly #stop = new AbortController();
  #reads = 0;
  #hits = 0;
  #running: Promise<void> = Promise.resolve();

  constructor(client: CacheClient) {
    this.#cache = client.namespace("default", { codec: text });
  }

  async fill(): Promise<void> {
    const keys = Array.from({ length: itemCount }, (_, at) => `item-${at}`);
    while (keys.length > 0) {
      const batch = keys.splice(0, 100);
      await Promise.all(batch.map((key) => this.#cache.set(key, key.padEnd(200, "."))));
    }
  }

  start(): void {
    this.#running = this.#read();
  }

  /** The share of hits since the last call. */
  take(): number {
    const ratio = this.#reads === 0 ? 1 : this.#hits / this.#reads;
    this.#reads = 0;
    this.#hits = 0;
    return Math.round(ratio * 10_000) / 10_000;
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #read(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const isHot = this.#reads % hotEvery === 0;
      const key = isHot ? hotItem : `item-${Math.floor(Math.random() * itemCount)}`;
      const cached = await this.#cache.get(key).catch(() => undefined);
      this.#reads++;
      if (cached !== undefined) this.#hits++;
      await delay(itemReadPauseMs);
    }
  }
}

/** Waits for the end of an operation. */
async function untilDone({ admin }: CacheClient, id: number): Promise<void> {
  const deadline = performance.now() + stepMsMax;
  for (;;) {
    const [operation] = await admin.operations({ ids: [id] });
    if (operation?.phase === "done") return;
    const hasFailed = operation?.underWay === false || performance.now() > deadline;
    if (hasFailed) throw new Error(`operation ${id}: ${JSON.stringify(operation)}`);
    await delay(50);
  }
}

/** The shard that is read most. */
async function hottestShard(client: CacheClient): Promise<number> {
  const slot = slotOfText(hotItem);
  const shards = await client.admin.shards();
  const hottest = shards.find(({ record: { slots } }) => slots.lo <= slot && slot <= slots.hi);
  if (hottest === undefined) throw new Error(`no shard has slot ${slot}`);
  return hottest.record.id;
}

/** Splits the most frequently read shard. */
async function splitHottest(client: CacheClient): Promise<void> {
  const shard = await hottestShard(client);
  await untilDone(client, (await client.admin.splitShard({ shard })).id);
}

/** Replaces a voter, and waits until all nodes have applied the change. */
async function replaceVoter(
  { admin }: CacheClient,
  dead: string,
  successor: string,
): Promise<void> {
  await admin.changeVoters({ add: [successor], remove: [dead] }, { timeoutMs: 15_000 });
  const deadline = performance.now() + stepMsMax;
  for (;;) {
    const { leader, nodes } = await admin.status();
    const address = nodes.find(({ id }) => id === leader)?.address;
    const view = address === undefined ? undefined : await admin.raftStatus(address);
    if (view?.voters.includes(successor) && !view.voters.includes(dead)) return;
    if (performance.now() > deadline) throw new Error(`${successor} has no vote`);
    await delay(50);
  }
}

async function demo(basePort: number, isQuick: boolean) {
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
  const { client } = cluster;
  // Otherwise all five nodes would get votes, and none would be left to replace a voter.
  await client.admin.setCluster({ auto_voters: "off" });
  // If the second join is slow, an automatic rebalance would conflict with the demo's own.
  await client.admin.setCluster({ auto_balance: "off" });
  const meter = new HitMeter(client);
  await meter.fill();
  const hottest = await hottestShard(client);
  const shards = (await client.admin.shards())
    .map(({ record }) => record.id)
    .filter((id) => id % writtenShardStride === 0 || id === hottest);
  const load = await ShardLoad.start(cluster, { shards, writePauseMs, readPauseMs });
  meter.start();
  const errorCount = () =>
    load.writers.reduce(
      (sum, { errors }) => sum + [...errors.values()].reduce((a, b) => a + b, 0),
      0,
    );
  const steps: Step[] = [];
  const step = async (name: string, work: () => Promise<void>): Promise<void> => {
    const [from, before] = [performance.now(), errorCount()];
    await work();
    const to = performance.now();
    const pauses = load.writers.map((writer) => writer.longestPause({ from, to }));
    const { p50Ms: p50, p99Ms: p99, maxMs: max }: Summary = summarize(pauses);
    const seconds = Math.round((to - from) / 100) / 10;
    const errors = errorCount() - before;
    steps.push({ name, seconds, errors, writePauseMs: { p50, p99, max } });
    log(`${name}: ${seconds} s, ${errors} errors, write pause ${p50}/${p99}/${max} ms`);
  };
  log("warming up");
  await delay(isQuick ? 0 : warmUpMs);
  await step("at rest", () => delay(isQuick ? pauseMs / 10 : pauseMs));
  const before = meter.take();
  await step("grow 3 to 5 nodes", async () => {
    await cluster.join("n4");
    await cluster.join("n5");
    await untilDone(client, (await client.admin.rebalance()).id);
  });
  await step("drain n2", async () => {
    await untilDone(
      client,
      (await client.admin.setNodeState({ node: "n2", state: "DRAINING" })).id,
    );
  });
  await step("split the hottest shard", () => splitHottest(client));
  await step("replace the dead voter n2", async () => {
    cluster.program("n2").kill();
    await replaceVoter(client, "n2", "n4");
  });
  const during = meter.take();
  await meter.stop();
  const { writes: acked, lost } = await load.stop();
  return { steps, acked, lost, hitRatio: { before, during } };
}

async function main(): Promise<void> {
  const flags = readFlags({ json: false, quick: false, "base-port": 9601 });
  const result = await demo(flags["base-port"], flags.quick);
  const { steps, lost, hitRatio } = result;
  const verdict = verdictOf({
    isCorrect: lost === 0,
    isDisrupted: steps.some(({ errors }) => errors > 0),
    meetsTargets:
      steps.every(({ writePauseMs }) => writePauseMs.p99 <= pauseTargetMs) &&
      hitRatio.before - hitRatio.during <= hitTarget,
  });
  process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : verdict.text);
  process.exitCode = verdict.code;
}

runMain("demo:reshard", main);
