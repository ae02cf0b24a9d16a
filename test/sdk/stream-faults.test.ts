// Load over request streams while nodes are randomly killed, paused and restarted: every operation
// settles once, by its deadline, and its effect matches its outcome.
import { expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { CacheError, connect, text } from "../../src/sdk/index.js";
import { onVirtualTime } from "../virtual-time.js";
import { FakeCluster } from "./fake-cluster.js";

onVirtualTime();

const counters = 8;
const workers = 48;
const faults = 14;
const timeoutMs = 900;

/** The results of the increments of one counter. */
type Tally = { done: number; unknown: number; readonly sums: number[] };

it("settles every operation once, by its deadline, with an accurate outcome", async () => {
  const random = new Random(Number(process.env["SEED"] ?? 1));
  await using cluster = await FakeCluster.start();
  const { endpoints } = cluster;
  await using client = await connect({ endpoints, tryTimeoutMs: 100, timeoutMs });
  const items = client.namespace("default", { codec: text });
  const tallies = Array.from(
    { length: counters },
    (): Tally => ({ done: 0, unknown: 0, sums: [] }),
  );
  let isStopped = false;
  let longestMs = 0;
  const work = async (_: unknown, worker: number): Promise<void> => {
    const tally = tallies[worker % counters] as Tally;
    while (!isStopped) {
      const startedAt = performance.now();
      try {
        const { value } = await items.increment(`n${worker % counters}`);
        tally.done++;
        tally.sums.push(value);
      } catch (error) {
        expect(error).toBeInstanceOf(CacheError);
        if ((error as CacheError).outcome === "indeterminate") tally.unknown++;
      }
      longestMs = Math.max(longestMs, performance.now() - startedAt);
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  };
  const load = Promise.all(Array.from({ length: workers }, work));
  for (let fault = 0; fault < faults; fault++) {
    const node = random.pick(cluster.nodes);
    const kills = random.chance(0.5);
    if (kills) await node.stop();
    else node.hung = true;
    const [successor] = cluster.nodes.filter((one) => one !== node);
    if (successor !== undefined && random.chance(0.6)) cluster.failOver(node.id, successor.id);
    await new Promise((resolve) => setTimeout(resolve, random.between(20, 250)));
    if (kills) await node.start();
    node.hung = false;
  }
  isStopped = true;
  await load;
  expect(longestMs).toBeLessThanOrEqual(timeoutMs + 100);
  for (const [at, { done, unknown, sums }] of tallies.entries()) {
    const total = Number((await items.get(`n${at}`)) ?? 0);
    expect(new Set(sums).size, "every sum is returned once").toBe(sums.length);
    expect(total).toBeGreaterThanOrEqual(done);
    expect(total).toBeLessThanOrEqual(done + unknown);
  }
  expect(tallies.reduce((sum, { done }) => sum + done, 0)).toBeGreaterThan(workers);
});
