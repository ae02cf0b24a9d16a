// `npm run demo:migration`: migrates four application instances from a real Redis to a cluster,
// cuts over and rolls back. It checks for stale reads, and measures hit ratio and database load.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import type { Redis } from "ioredis";
import { listImports } from "../../../src/workers/importer/index.js";
import { ProcessCluster } from "../../support/cluster.js";
import { log, readFlags, runMain } from "../../support/command-line.js";
import { firstLineOf } from "../../support/machine.js";
import { RedisProcess } from "../../support/redis-server.js";
import { rounded } from "../../support/samples.js";
import { exitCodes, verdictOf } from "../verdict.js";
import { type Address, Instance, Shop } from "./shop.js";

const instanceCount = 4;
/** Points by which the hit ratio may fall, and the factor by which loads may grow. */
const dropMax = 2;
const herdMax = 1.5;
/** The minimum reads per stage. With fewer, noise would move the hit ratio by a point. */
const readsMin = 3000;
const copyMsMax = 600_000;

type Stage = {
  readonly stage: string;
  readonly seconds: number;
  readonly reads: number;
  readonly hitRatio: number;
  readonly loads: number;
  readonly slowestMs: number;
};

const flags = readFlags({
  json: false,
  server: "redis-server",
  rows: 20000,
  nodes: 3,
  kill: false,
  lease: 0,
  "base-port": 9801,
});
const basePort = flags["base-port"];
const sourcePort = basePort + 190;
const children: ChildProcess[] = [];

function start(program: string, args: readonly string[]): ChildProcess {
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "inherit"] });
  children.push(child);
  return child;
}

class Migration {
  readonly shop = new Shop(flags.rows);
  readonly stages: Stage[] = [];
  readonly #cluster: ProcessCluster;
  readonly #instances: Instance[] = [];

  constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** Runs `work` under load, and keeps measuring until there are enough reads. */
  async stage(stage: string, work: () => Promise<unknown>): Promise<void> {
    const { tally } = this.shop;
    const [before, startedAt] = [{ ...tally }, performance.now()];
    this.shop.slowestMs = 0;
    await work();
    while (tally.reads - before.reads < readsMin) await delay(100);
    const [reads, loads] = [tally.reads - before.reads, tally.loads - before.loads];
    const hitRatio = Math.round((10_000 * (tally.hits - before.hits)) / reads) / 100;
    const seconds = rounded((performance.now() - startedAt) / 1000);
    const slowestMs = Math.round(this.shop.slowestMs);
    this.stages.push({ stage, seconds, reads, hitRatio, loads, slowestMs });
    log(`${stage}: ${hitRatio} % of ${reads} reads hit; slowest request ${slowestMs} ms`);
  }

  /** Replaces the instances one after the other, as a deployment does. */
  async deploy(addressOf: (instance: number) => Address | undefined): Promise<void> {
    for (let at = 0; at < instanceCount; at++) {
      const address = addressOf(at);
      await this.#instances[at]?.stop();
      if (address === undefined) continue;
      this.#instances[at] = await Instance.start(this.shop, address);
      await delay(1500);
    }
  }

  follow(): ChildProcess {
    return start(process.execPath, this.#args(`redis://127.0.0.1:${sourcePort}`, "--follow"));
  }

  async untilReplicated(importer: ChildProcess): Promise<void> {
    const until = performance.now() + copyMsMax;
    while ((await this.status())?.isComplete !== true) {
      if (importer.exitCode !== null) throw new Error("the importer has ended");
      if (performance.now() > until) throw new Error("the importer does not get done");
      await delay(200);
    }
  }

  async status() {
    return (await listImports(this.#cluster.client))[0]?.status;
  }

  /** Retries a command until it is accepted, and returns its duration in milliseconds. */
  async changePhase(verb: "switch" | "back"): Promise<number> {
    const startedAt = performance.now();
    // The demo's namespace evicts, unlike its source.
    const consent = verb === "switch" ? ["--allow-eviction"] : [];
    for (let tries = 1; ; tries++) {
      try {
        await promisify(execFile)(process.execPath, [...this.#args(verb), ...consent]);
        return Math.round(performance.now() - startedAt);
      } catch (error) {
        if (tries === 10) throw error;
        log((error as { stderr: string }).stderr.trim());
      }
    }
  }

  #args(...args: string[]): string[] {
    const endpoints = this.#cluster.addresses.join(",");
    return ["dist/cli/cachectl.js", "import", ...args, "--endpoints", endpoints];
  }
}

async function runStages(cluster: ProcessCluster, source: Redis) {
  const move = new Migration(cluster);
  const onSource = () => ({ port: sourcePort });
  const onCluster = (at: number): Address => {
    const port = basePort + 50 + (at % cluster.addresses.length);
    return at === instanceCount - 1 ? { port, endpoints: cluster.addresses } : { port };
  };
  await move.shop.warm(source);
  await move.deploy(onSource);
  await move.stage("Redis alone", () => delay(20_000));
  let importer = move.follow();
  await move.stage("first copy", () => move.untilReplicated(importer));
  await move.stage("instances move", () => move.deploy(onCluster));
  const replace = async (): Promise<void> => {
    const killed = importer;
    importer = move.follow();
    await delay(5000);
    killed.kill("SIGKILL");
    await delay(4000);
    await move.untilReplicated(importer);
  };
  if (flags.kill) await move.stage("importer killed", replace);
  const durations = { switchMs: 0, backMs: 0 };
  await move.stage("switch", async () => {
    durations.switchMs = await move.changePhase("switch");
  });
  await move.stage("cluster alone", () => delay(5000));
  if (flags.kill) await move.stage("importer killed again", replace);
  await move.stage("back", async () => {
    durations.backMs = await move.changePhase("back");
  });
  await move.stage("instances return", () => move.deploy(onSource));
  const { compared = 0, different = 0 } = (await move.status()) ?? {};
  await move.deploy(() => undefined);
  await move.shop.audit(source);
  return { move, facts: { ...durations, compared, different } };
}

async function main(): Promise<void> {
  process.once("exit", () => children.map((child) => child.kill("SIGKILL")));
  const server = /^.* v=\S+/.exec(firstLineOf(flags.server, ["--version"]) ?? "")?.[0];
  if (server === undefined) {
    process.stderr.write(`demo:migration: needs ${flags.server}; --server names another program\n`);
    process.exit(exitCodes.skipped);
  }
  await using redis = await RedisProcess.start({ port: sourcePort, program: flags.server });
  const leaseMs = flags.lease || undefined;
  await using cluster = await ProcessCluster.start({
    nodes: flags.nodes,
    shards: 12,
    basePort,
    leaseMs,
  });
  const { move, facts } = await runStages(cluster, redis.client());
  const { tally, findings } = move.shop;
  const [baseline, ...later] = move.stages;
  const perThousand = ({ loads, reads }: Stage) => rounded((1000 * loads) / reads);
  const lowest = Math.min(...later.map(({ hitRatio }) => hitRatio));
  const hitRatioDrop = Math.round(100 * Math.max(0, (baseline?.hitRatio ?? 0) - lowest)) / 100;
  const loadsAtOrigin = {
    total: tally.loads,
    perThousandReadsBefore: baseline ? perThousand(baseline) : 0,
    perThousandReadsMost: Math.max(...later.map(perThousand)),
  };
  const wrong = tally.wrong + facts.different;
  for (const finding of findings) log(finding);
  log(
    `${server}: ${wrong} wrong answers, ${tally.errors} errors; hit ratio -${hitRatioDrop} points`,
  );
  const { reads, writes, errors } = tally;
  const record = { server, stages: move.stages, reads, writes, errors, ...facts };
  const result = { ...record, wrong, hitRatioDrop, loadsAtOrigin };
  if (flags.json) process.stdout.write(`${JSON.stringify(result)}\n`);
  const isHerd =
    loadsAtOrigin.perThousandReadsMost > herdMax * loadsAtOrigin.perThousandReadsBefore;
  process.exitCode = verdictOf({
    isCorrect: wrong === 0,
    isDisrupted: !flags.kill && errors > 0,
    meetsTargets: hitRatioDrop <= dropMax && !isHerd,
  }).code;
}

runMain("demo:migration", main);
