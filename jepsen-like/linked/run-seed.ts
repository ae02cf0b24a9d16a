// The live form of the scenario `linked`: one round for each fault, during which prices change.
// Once the links have delivered, no region may serve an old value or have lost a write.

import { setTimeout as delay } from "node:timers/promises";
import { Random } from "../../src/base/random.js";
import { demand, Violation } from "../../src/drill/checkers/violation.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import type { SeedOptions, WorkerReport } from "../workers/run-seed.js";
import type { LinkProxy } from "../world/live/link-proxy.js";
import { Region } from "./regions.js";
import { Shop } from "./shop.js";

type Run = {
  readonly eu: Region;
  readonly us: Region;
  /** The application in `us`, which falls back to `eu`, and its connection to `us`. */
  readonly usClient: CacheClient;
  readonly usProxy: LinkProxy;
  readonly shop: Shop;
  readonly random: Random;
};

/** Injects a fault while `source` changes the prices, and returns a function that ends it. */
type Fault = (run: Run, source: Region, target: Region) => Promise<() => unknown>;

/** Generous, since the machine may be busy. */
const waitMsMax = 60_000;
/** For how long the values of a failed-over client may be old, once nobody builds on them. */
const cappedMs = 10_500;

const faults: Readonly<Record<string, Fault>> = {
  async stall(_run, source) {
    source.worker.serverLink.setShape({ kind: "blackhole" });
    return () => source.healNetwork();
  },
  async cut(_run, source) {
    source.worker.serverLink.setShape({ kind: "cut" });
    return () => source.healNetwork();
  },
  async freeze(_run, { worker }) {
    worker.pause();
    return () => worker.resume();
  },
  async kill(_run, source, target) {
    await source.worker.kill();
    return () => source.startWorker(target);
  },
  async failover({ usClient, usProxy, shop }) {
    usProxy.setShape({ kind: "cut" });
    await until("a failover", async () => usClient.activeCluster === 1);
    return async () => {
      const hits = shop.hits;
      for (let read = 0; read < 5; read++) await shop.readPage(usClient, "us", 0);
      demand(shop.hits > hits, "I52", () => "a client that has failed over gets no hits");
      usProxy.setShape({ kind: "open" });
    };
  },
};

export const linkedFaultNames: readonly string[] = Object.keys(faults);

/** @throws when the run itself failed and says nothing about the links */
export async function runLinkedSeed(options: SeedOptions): Promise<WorkerReport> {
  const { seed, basePort, log } = options;
  const random = new Random(seed);
  await using eu = await Region.start("eu", basePort);
  await using us = await Region.start("us", basePort);
  await Promise.all([eu.startWorker(us), us.startWorker(eu)]);
  const usProxy = await us.openProxy();
  const endpoints = [`127.0.0.1:${usProxy.port}`];
  const fallback = [{ endpoints: [eu.address] }];
  const usClient = await connect({ endpoints, endpointsOnly: true, fallback, shared: false });
  const run: Run = { eu, us, usClient, usProxy, shop: new Shop(random.fork()), random };
  const injected: string[] = [];
  try {
    await untilDelivered(run);
    for (const name of options.faults) {
      log(`  ${name}`);
      await runRound(run, name);
      injected.push(name);
    }
    return { requests: run.shop.requests, injected, violation: undefined };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    log(`the logs stay in ${eu.cluster.keepData()} and ${us.cluster.keepData()}`);
    return { requests: run.shop.requests, injected, violation: error };
  } finally {
    await usClient.close();
    usProxy.close();
  }
}

async function runRound(run: Run, name: string): Promise<void> {
  const { eu, us, usClient, shop, random } = run;
  await until("the client's return", async () => usClient.activeCluster === 0);
  const [source, target] = random.chance(0.5) ? [eu, us] : [us, eu];
  const stop = new AbortController();
  const load = [
    shop.visit(eu.client, "eu", stop.signal),
    shop.visit(usClient, "us", stop.signal),
    shop.count(eu, stop.signal),
    shop.count(us, stop.signal),
  ];
  try {
    const end = await faults[name]?.(run, source, target);
    await delay(300);
    await shop.changePrices(source);
    await delay(500 + random.float() * 1500);
    await end?.();
    await untilDelivered(run);
  } finally {
    stop.abort();
    await Promise.all(load);
  }
  if (name === "failover") await delay(cappedMs);
  for (const region of [eu, us]) {
    demand(!region.worker.hasCrashed, "crash", () => `the worker in ${region.name} has ended`);
    await shop.check(region, name);
  }
}

async function untilDelivered({ eu, us }: Run): Promise<void> {
  const hasDelivered = async ({ client }: Region): Promise<boolean> => {
    if (!(await client.admin.links()).some(({ isConnected }) => isConnected)) return false;
    await client.namespace("shop").invalidateTags(["unused"], { wait: "all", timeoutMs: 10_000 });
    return true;
  };
  await Promise.all([eu, us].map((one) => until("a delivery", () => hasDelivered(one))));
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + waitMsMax;
  while (!(await holds().catch(() => false))) {
    demand(performance.now() < deadline, "I22", () => `timed out waiting for ${what}`);
    await delay(50);
  }
}
