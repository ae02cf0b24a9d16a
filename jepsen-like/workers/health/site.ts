// A live cluster with one worker of every kind, their servers, and clients that keep them busy.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { CacheError, connect } from "../../../src/sdk/index.js";
import { freePort } from "../../../test/support/port-block.js";
import { RedisProcess } from "../../../test/support/redis-server.js";
import { TestPostgres } from "../../../test/workers/origin/own-postgres.js";
import { boot } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import type { LinkShape } from "../../world/live/link-proxy.js";
import { LiveCluster } from "../../world/live/live-cluster.js";
import { LiveWorker } from "../../world/live/live-worker.js";
import { type Clients, type ServerName, schemaSql, type WorkerKind, workerKinds } from "./kinds.js";

type Servers = {
  readonly region: LiveCluster;
  readonly ports: Readonly<Record<ServerName, number>>;
};

/** The lease is long enough that a busy machine causes no failover by itself. */
export const leaseMs = 2000;
const pauseMs = 50;
const readyMsMax = 90_000;

export class Site implements AsyncDisposable {
  readonly cluster: LiveCluster;
  readonly clients: Clients;
  /** Successful requests. */
  requests = 0;
  readonly #servers: Servers;
  readonly #cleanups: (() => unknown)[];
  readonly #workers = new Map<WorkerKind, { worker: LiveWorker; httpPort: number }>();
  #started = 0;
  #loops: Promise<void>[] = [];
  #isLoaded = false;

  private constructor(
    cluster: LiveCluster,
    clients: Clients,
    servers: Servers,
    cleanups: (() => unknown)[],
  ) {
    this.cluster = cluster;
    this.clients = clients;
    this.#servers = servers;
    this.#cleanups = cleanups;
  }

  static async start(): Promise<Site> {
    const cleanups: (() => unknown)[] = [];
    const own = <T extends AsyncDisposable>(part: T): T => {
      cleanups.push(() => part[Symbol.asyncDispose]());
      return part;
    };
    try {
      const cluster = own(await LiveCluster.start({ nodes: 3, shards: 3, leaseMs }));
      const region = own(await LiveCluster.start({ nodes: 1, shards: 1, leaseMs }));
      const postgres = own(await TestPostgres.start({ max_connections: "100" }));
      const redis = own(await RedisProcess.start({}));
      const http = own(createServer((_request, response) => response.end("1")));
      await Promise.all([once(http.listen(0, "127.0.0.1"), "listening"), boot(cluster)]);
      await Promise.all([boot(region), postgres.sql(schemaSql)]);
      await createNamespaces(cluster, region);
      const endpoints = [...cluster.clientAddresses().values()];
      const cache = own(await connect({ endpoints, shared: false, timeoutMs: 2000 }));
      const ports = {
        postgres: postgres.port,
        redis: redis.port,
        http: (http.address() as AddressInfo).port,
        region: Number(region.network.clientAddressOf("n1").split(":")[1]),
      };
      return new Site(cluster, { cache, postgres }, { region, ports }, cleanups);
    } catch (error) {
      for (const cleanUp of cleanups.reverse()) await cleanUp();
      throw error;
    }
  }

  worker(kind: WorkerKind): LiveWorker {
    const running = this.#workers.get(kind);
    if (running === undefined) throw new HarnessFailure(`${kind.name} has no worker`);
    return running.worker;
  }

  /** Replaces a worker that has ended. It keeps the proxy, by which importers know their source. */
  async startWorker(kind: WorkerKind): Promise<void> {
    const httpPort = await freePort();
    const common = {
      cache: [...this.cluster.clientAddresses().values()],
      http: `127.0.0.1:${httpPort}`,
    };
    const worker = await LiveWorker.start({
      id: `${kind.name}-${++this.#started}`,
      directory: this.cluster.directory,
      serverPort: this.#servers.ports[kind.server],
      sharesLinkOf: this.#workers.get(kind)?.worker,
      fileOf: (port) => {
        const file = kind.file(port);
        return { ...file, config: { ...common, ...file.config } };
      },
    });
    this.#workers.set(kind, { worker, httpPort });
  }

  /** Changes the connections from a worker to its server. */
  setServerLink(kind: WorkerKind, shape: LinkShape): void {
    this.worker(kind).serverLink.setShape(shape);
    // A link worker goes on to the address that its target advertises.
    if (kind.server === "region") this.#servers.region.network.setClientLink("n1", shape);
  }

  isReady(kind: WorkerKind): Promise<boolean> {
    const url = `http://127.0.0.1:${this.#workers.get(kind)?.httpPort}/readyz`;
    return fetch(url, { signal: AbortSignal.timeout(3000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  async untilReady(kind: WorkerKind): Promise<void> {
    const deadline = performance.now() + readyMsMax;
    for (; !(await this.isReady(kind)); await delay(200)) {
      if (performance.now() < deadline && this.worker(kind).isRunning) continue;
      throw new HarnessFailure(`${kind.name} is not ready: ${this.worker(kind).output()}`);
    }
  }

  startLoad(): void {
    this.#isLoaded = true;
    this.#loops = workerKinds.map((kind) => this.#send(kind));
  }

  async stopLoad(): Promise<void> {
    this.#isLoaded = false;
    await Promise.all(this.#loops);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopLoad();
    for (const { worker } of this.#workers.values()) await worker[Symbol.asyncDispose]();
    for (const cleanUp of this.#cleanups.reverse()) await cleanUp();
  }

  async #send(kind: WorkerKind): Promise<void> {
    for (; this.#isLoaded; await delay(pauseMs)) {
      try {
        await kind.request(this.clients, this.requests + Math.floor(performance.now()));
        this.requests++;
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
      }
    }
  }
}

async function createNamespaces(cluster: LiveCluster, region: LiveCluster): Promise<void> {
  await cluster.operator.setCluster({ auto_split: "off" });
  for (const { name, server, settings } of workerKinds) {
    if (name === "default") continue;
    for (const { operator } of server === "region" ? [cluster, region] : [cluster]) {
      await operator.createNamespace(name, { max_bytes: "8mb", ...settings });
    }
  }
}
