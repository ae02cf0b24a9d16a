// `npm run demo:memory`: three real nodes, one namespace with too much memory and one with too
// little. Shows the report, what it costs, a step of `balance=auto`, and whether the advised move
// achieves the predicted hit ratio. Takes about ten minutes, most of it waiting for the step.
// `--quick` uses fewer items and does not wait.

import { setTimeout as delay } from "node:timers/promises";
import { memoryText } from "../../cli/output/memory-text.js";
import { Random } from "../../src/base/random.js";
import { text } from "../../src/sdk/index.js";
import { ProcessCluster } from "../support/cluster.js";
import { log, readFlags, runMain } from "../support/command-line.js";
import { processCpuUs } from "../support/machine.js";
import { zipf } from "../support/traces/draws.js";

const flags = readFlags({ quick: false, "base-port": 9401 });
const [archived, readCount, windowMs, stepMsMax] = flags.quick
  ? [500, 1000, 100, 0]
  : [20_000, 12_000, 90_000, 600_000];
const basePort = flags["base-port"];

runMain("demo:memory", async () => {
  await using cluster = await ProcessCluster.start({
    nodes: 3,
    basePort,
    shards: 12,
    leaseMs: 10_000,
  });
  const { admin } = cluster.client;

  async function create(name: string, config: Record<string, string>) {
    const { index } = await admin.createNamespace(name, config);
    await admin.waitEffective(name, index, { timeoutMs: 60_000 });
    return cluster.client.namespace(name, { codec: text });
  }

  const balanced = { balance: "auto", balance_min_bytes: "64kb" };
  const pages = await create("pages", { max_bytes: "4mb", ...balanced });
  const users = await create("users", { max_bytes: "512kb", ...balanced });
  const archive = await create("archive", { max_bytes: "16mb", eviction: "none" });
  const random = new Random(1);
  const [pageOf, userOf] = [zipf(random, 200, 0.9), zipf(random, 3000, 0.6)];
  const longTimeout = { timeoutMs: 60_000 };

  async function inBatches(count: number, work: (at: number) => Promise<unknown>): Promise<void> {
    for (let from = 0; from < count; from += 50) {
      await Promise.all(Array.from({ length: 50 }, (_, at) => work(from + at)));
    }
  }

  /** Returns the hit ratio of `users`. */
  async function runTraffic(reads: number): Promise<number> {
    let misses = 0;
    await inBatches(reads, async (at) => {
      const [user, page] = [`user:${userOf()}:profile`, `/products/${pageOf()}`];
      if ((await users.get(user, longTimeout)) === undefined) {
        misses++;
        await users.set(user, "u".repeat(900), { ttl: "1h", ...longTimeout });
      }
      if (at % 4 > 0 || (await pages.get(page, longTimeout)) !== undefined) return;
      await pages.set(page, "p".repeat(4000), { tags: [`product:${at}`], ...longTimeout });
    });
    return 1 - misses / reads;
  }

  /** The CPU milliseconds that each node uses during `work`. */
  async function cpuMsDuring(work: () => Promise<unknown>): Promise<number[]> {
    const used = () => ["n1", "n2", "n3"].map((id) => processCpuUs(cluster.program(id).pid ?? 0));
    const before = used();
    await work();
    return used().map((us, at) => Math.round((us - (before[at] ?? 0)) / 1000));
  }

  log("filling");
  await inBatches(archived, (at) => archive.set(`order:${at}`, "o".repeat(100), longTimeout));
  await archive.set("export:2025", "e".repeat(900_000), longTimeout);
  log("reading");
  const hitRatio = await runTraffic(readCount);
  const report = await admin.memory.report(longTimeout);
  console.log(memoryText(report, { isSingle: false, prefix: undefined }));

  log("waiting for balance=auto, and measuring what reports cost meanwhile");
  const idleMs = await cpuMsDuring(() => delay(windowMs));
  const askedMs = await cpuMsDuring(async () => {
    for (
      const end = Date.now() + windowMs;
      Date.now() < end;
      await delay(Math.min(5000, windowMs))
    ) {
      await admin.memory.report(longTimeout);
    }
  });
  const reportsCorePct = askedMs.map((ms, at) => (100 * (ms - (idleMs[at] ?? 0))) / windowMs);
  console.log(JSON.stringify({ idleMs, askedMs, reportsCorePct }));
  const sizeOfUsers = async () => (await admin.namespace("users", longTimeout)).config.maxBytes;
  const end = Date.now() + stepMsMax;
  while ((await sizeOfUsers()) === 2 ** 19 && Date.now() < end) await delay(5000);
  const steppedBytes = (await sizeOfUsers()) - 2 ** 19;

  const doubled = report.namespaces.find(({ namespace }) => namespace === "users")?.curve[3];
  await admin.memory.move(
    { from: "pages", to: "users", bytes: 2 ** 19 - steppedBytes },
    longTimeout,
  );
  // Start from empty, as when the curve was measured.
  await admin.flushNamespace("users", longTimeout);
  const realHitRatio = await runTraffic(readCount);
  console.log(
    JSON.stringify({ hitRatio, steppedBytes, promised: doubled?.hitRatio, realHitRatio }),
  );
});
