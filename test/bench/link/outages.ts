// The outages of the link benchmark: a region that is killed under load, and the backlog of a
// partition.

import { setTimeout as delay } from "node:timers/promises";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { rounded } from "../../support/samples.js";
import { itemsOf, type LinkedBench, type Region } from "./linked-bench.js";

const callers = 16;
const keysEach = 20;
const waitMsMax = 90_000;

async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  for (const deadline = performance.now() + waitMsMax; !(await condition()); await delay(10)) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${what}`);
  }
}

/** An application whose callers each read, update and invalidate their own rows. */
class Application {
  /** The database. */
  readonly rows = new Array<number>(callers * keysEach).fill(0);
  readonly counts = { calls: 0, errors: 0, stale: 0 };
  /** When each caller first completed a call after a failover. */
  readonly resumedAt = new Map<number, number>();
  /** The versions whose invalidation is acknowledged. */
  readonly #ackedVersions = [...this.rows];
  isStopped = false;

  async read(cache: CacheClient, id: number): Promise<void> {
    const minVersion = this.#ackedVersions[id] ?? 0;
    const items = cache.namespace("rows", { codec: text });
    const row = await items.getOrLoad(`row ${id}`, () => `${this.rows[id]}`, { strict: true });
    if (Number(row) < minVersion) this.counts.stale++;
  }

  async readAll(cache: CacheClient): Promise<void> {
    await Promise.all(this.rows.map((_, id) => this.read(cache, id)));
  }

  async run(cache: CacheClient, caller: number): Promise<void> {
    for (let turn = 0; !this.isStopped; turn++, await delay(5)) {
      const id = caller * keysEach + (turn % keysEach);
      try {
        await (turn % 7 === 0 ? this.#change(cache, id) : this.read(cache, id));
        this.counts.calls++;
        if (cache.activeCluster === 0 || this.resumedAt.has(caller)) continue;
        this.resumedAt.set(caller, performance.now());
      } catch {
        this.counts.errors++;
      }
    }
  }

  async #change(cache: CacheClient, id: number): Promise<void> {
    const items = cache.namespace("rows", { codec: text });
    const version = (this.rows[id] ?? 0) + 1;
    this.rows[id] = version;
    await (id % 2 === 0 ? items.delete(`row ${id}`) : items.set(`row ${id}`, `${version}`));
    this.#ackedVersions[id] = version;
  }
}

/**
 * Kills all nodes and the worker of `home` under load, and starts them again. They return empty, so
 * the run then also freezes them: a cluster that resumes still has its old values.
 */
export async function regionLoss(bench: LinkedBench, home: Region, other: Region) {
  const fallback = [{ endpoints: bench.route(home, other), endpointsOnly: true }];
  await using cache = await connect({ endpoints: home.cluster.addresses, fallback });
  const nodes = home.cluster.addresses.map((_, at) => home.cluster.program(`n${at + 1}`));
  const signal = (name: string) => nodes.map(({ pid }) => process.kill(pid as number, name));
  const outages = [
    [() => Promise.all(nodes.map((node) => node.kill())), () => nodes.map((node) => node.start())],
    [() => signal("SIGSTOP"), () => signal("SIGCONT")],
  ] as const;
  const app = new Application();
  const running = Array.from({ length: callers }, (_, caller) => app.run(cache, caller));
  const seconds: number[] = [];
  try {
    for (const [begin, end] of outages) {
      const warm = itemsOf(other.cluster, "rows");
      await Promise.all(
        app.rows.map((_, id) => warm.getOrLoad(`row ${id}`, () => `${app.rows[id]}`)),
      );
      await delay(2000);
      app.resumedAt.clear();
      const startedAt = performance.now();
      await Promise.all([begin(), bench.killWorker(home)]);
      await until("the failover", () => app.resumedAt.size === callers)
        .then(() => app.readAll(cache))
        .finally(end);
      seconds.push(rounded((Math.max(...app.resumedAt.values()) - startedAt) / 1000));
      await home.cluster.untilHealthy();
      bench.startWorker(home);
      await until("the failback", () => cache.activeCluster === 0);
      await app.readAll(cache);
      await bench.untilIdle();
    }
  } finally {
    app.isStopped = true;
    await Promise.all(running);
  }
  return { seconds, ...app.counts };
}

/** Keys of 200 bytes per second at a round trip of 280 ms, from the first delivery to the last. */
export async function backlogRate(bench: LinkedBench, from: Region, to: Region, count: number) {
  const keys = Array.from({ length: count }, (_, at) => `/search/${at}?filter=`.padEnd(200, "x"));
  const samples = keys.filter((_, at) => at % 250 === 0 || at === count - 1);
  const [source, target] = [itemsOf(from.cluster, "rows"), itemsOf(to.cluster, "rows")];
  await target.setMany(samples.map((key) => [key, "old"]));
  bench.partition(to);
  for (let at = 0; at < count; at += 1000) await source.invalidateKeys(keys.slice(at, at + 1000));
  const hasBacklog = async (isTarget: boolean): Promise<boolean> => {
    const links = await from.cluster.client.admin.links();
    return links.some((link) => (link.name === to.name) === isTarget && link.pending > 0);
  };
  await until(
    "the other links",
    async () => (await hasBacklog(true)) && !(await hasBacklog(false)),
  );
  bench.partition(undefined, 140);
  await until("the first delivery", async () =>
    (await target.getMany(samples)).includes(undefined),
  );
  const startedAt = performance.now();
  await until("the backlog", async () => !(await hasBacklog(true)));
  const seconds = (performance.now() - startedAt) / 1000;
  bench.partition(undefined);
  if ((await target.getMany(samples)).includes("old")) throw new Error("the link has lost keys");
  return Math.round(count / seconds);
}
