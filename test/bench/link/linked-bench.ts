// Three linked clusters of real processes, with delayed connections between the regions, and one
// PostgreSQL whose replica in `ap` lags.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { stringify } from "yaml";
import { LinkProxy } from "../../../jepsen-like/world/live/link-proxy.js";
import { text } from "../../../src/sdk/index.js";
import { ProcessCluster, withRetries } from "../../support/cluster.js";
import { mainModuleOf } from "../../support/node-program.js";
import { TestPostgres } from "../../workers/origin/own-postgres.js";

export type Region = {
  readonly name: string;
  readonly cluster: ProcessCluster;
  /** The database that the region's loaders read. */
  readonly readPool: pg.Pool;
};

const names = ["eu", "us", "ap"] as const;
const roundTripsMs: Readonly<Record<string, number>> = { "eu us": 80, "ap us": 140, "ap eu": 200 };

export function oneWayMs(from: Region, to: Region): number {
  return (roundTripsMs[[from.name, to.name].sort().join(" ")] ?? 0) / 2;
}

export function itemsOf({ client }: ProcessCluster, namespace: "pages" | "rows") {
  return client.namespace(namespace, { codec: text });
}

/** @param isLinked false for the baseline cluster */
async function startCluster(basePort: number, nodes: number, isLinked: boolean) {
  const cluster = await ProcessCluster.start({ nodes, basePort, shards: 6 });
  const { admin } = cluster.client;
  while ((await admin.cluster()).version < 4) await delay(50);
  const settings = { ttl_max: "1h" };
  await admin.createNamespace("pages", { ...settings, link: isLinked ? "writes" : "none" });
  await admin.createNamespace("rows", { ...settings, link: isLinked ? "deletes" : "none" });
  return cluster;
}

export class LinkedBench implements AsyncDisposable {
  readonly regions: readonly Region[];
  readonly unlinked: ProcessCluster;
  readonly primary: TestPostgres;
  readonly replica: TestPostgres;
  readonly #proxies: { from: Region; to: Region; proxy: LinkProxy; port: number }[] = [];
  readonly #workers = new Map<Region, ChildProcess>();

  private constructor(clusters: ProcessCluster[], primary: TestPostgres, replica: TestPostgres) {
    this.primary = primary;
    this.replica = replica;
    this.unlinked = clusters[names.length] as ProcessCluster;
    this.regions = names.map((name, at) => {
      const readPool = new pg.Pool({ connectionString: (name === "ap" ? replica : primary).url });
      readPool.on("error", () => undefined);
      return { name, cluster: clusters[at] as ProcessCluster, readPool };
    });
  }

  /** @param nodes the number of nodes per cluster */
  static async start(basePort: number, nodes: number): Promise<LinkedBench> {
    const primary = await TestPostgres.start();
    await primary.sql(`CREATE TABLE rows (id int PRIMARY KEY, version int);
      INSERT INTO rows SELECT i, 0 FROM generate_series(0, 999) i`);
    const replica = await primary.replica({ recovery_min_apply_delay: "300ms" });
    const starting = [0, 1, 2, 3].map((at) =>
      startCluster(basePort + 10 * at, nodes, at < names.length),
    );
    const bench = new LinkedBench(await Promise.all(starting), primary, replica);
    for (const region of bench.regions) await bench.#link(region, basePort + 180);
    bench.partition(undefined);
    await bench.untilIdle();
    return bench;
  }

  async #link(from: Region, firstPort: number): Promise<void> {
    const replicasOf = ({ name }: Region) => (name === "ap" ? [this.replica.url] : []);
    const targets: Record<string, object> = {};
    for (const to of this.regions.filter((one) => one !== from)) {
      const endpoints: string[] = [];
      for (const address of to.cluster.addresses) {
        const port = firstPort + this.#proxies.length;
        const proxy = await LinkProxy.listen(port, Number(address.split(":")[1]));
        this.#proxies.push({ from, to, proxy, port });
        endpoints.push(`127.0.0.1:${port}`);
      }
      targets[to.name] = {
        cache: endpoints.join(),
        endpoints_only: true,
        replicas: replicasOf(to),
      };
    }
    const own = { cache: from.cluster.addresses.join(), replicas: replicasOf(from) };
    const state = from.cluster.folderOf("link.json");
    const config = stringify({ ...own, state, database: this.primary.url, targets });
    writeFileSync(from.cluster.folderOf("link.yaml"), config);
    this.startWorker(from);
  }

  startWorker(region: Region): void {
    const main = mainModuleOf(join(import.meta.dirname, "../../.."));
    const args = [main, "link", "--config", region.cluster.folderOf("link.yaml")];
    const stdio = ["ignore", "ignore", "inherit", "ipc"] as const;
    this.#workers.set(region, spawn(process.execPath, args, { stdio: [...stdio] }));
  }

  async killWorker(region: Region): Promise<void> {
    const worker = this.#workers.get(region);
    this.#workers.delete(region);
    if (worker?.kill("SIGKILL")) await once(worker, "exit");
  }

  /** The addresses at which one region reaches another's nodes. */
  route(from: Region, to: Region): string[] {
    const proxies = this.#proxies.filter((one) => one.from === from && one.to === to);
    return proxies.map(({ port }) => `127.0.0.1:${port}`);
  }

  /** Cuts the links from and to a region, and restores all others, by default with their delay. */
  partition(region: Region | undefined, delayMs?: number): void {
    for (const { from, to, proxy } of this.#proxies) {
      const isCut = from === region || to === region;
      proxy.setShape(
        isCut ? { kind: "cut" } : { kind: "delay", delayMs: delayMs ?? oneWayMs(from, to) },
      );
    }
  }

  /** Resolves once every link has delivered everything. */
  async untilIdle(): Promise<void> {
    const deadline = performance.now() + 90_000;
    const confirm = async ({ cluster }: Region): Promise<void> => {
      await delay(100);
      while ((await cluster.client.admin.links()).length < names.length - 1) await delay(50);
      await itemsOf(cluster, "rows").invalidateTags(["none"], { wait: "all", timeoutMs: 10_000 });
    };
    const canRetry = () => performance.now() < deadline;
    await Promise.all(this.regions.map((one) => withRetries(canRetry, () => confirm(one))));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.regions.map((region) => this.killWorker(region)));
    for (const { proxy } of this.#proxies) proxy.close();
    await Promise.all(this.regions.map(({ readPool }) => readPool.end()));
    const clusters = [this.unlinked, ...this.regions.map(({ cluster }) => cluster)];
    await Promise.all([...clusters, this.replica].map((one) => one[Symbol.asyncDispose]()));
    await this.primary[Symbol.asyncDispose]();
  }
}
