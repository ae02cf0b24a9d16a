// `npm run bench -- wide`: the CPU time of every feature, through every interface, on small and
// large inputs, in alternating turns with Redis. `--only` takes cases, and parts of their names
// such as `three`, `grpc` or `2mb`. The part `baseline` adds the last release, or the build that
// BASELINE names. Linux only.

import { resolve } from "node:path";
import { table } from "../../../cli/output/table.js";
import { latestRelease } from "../../compat/releases.js";
import { shippedBuildOf } from "../../compat/upgrade/release-build.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, repoRoot } from "../../support/machine.js";
import { newestRedis } from "../../support/redis-server.js";
import { median } from "../../support/samples.js";
import { cases } from "./cases.js";
import { enableProfiles, profile } from "./cpu.js";
import { viaFetch, viaGrpc, viaHttp, viaSdk } from "./holdfast-clients.js";
import type { Job, Open, Servers, Stage } from "./job.js";
import { startDatabase } from "./origin-jobs.js";
import { endPrograms } from "./programs.js";
import { viaConnections, viaPipeline } from "./redis-clients.js";
import { stages, startHoldfast, startRedis } from "./servers.js";
import { type Cost, Subject } from "./subject.js";

/** The clients of Holdfast and of Redis. An interface that batches is compared with a pipeline. */
const interfaces: Readonly<Record<string, readonly [Open, Open]>> = {
  sdk: [viaSdk, viaPipeline],
  fetch: [viaFetch, viaConnections],
  grpc: [viaGrpc, viaConnections],
  batch: [viaGrpc, viaPipeline],
  http: [viaHttp, viaConnections],
  resp: [viaConnections, viaConnections],
  pipe: [viaPipeline, viaPipeline],
  ctl: [viaSdk, viaPipeline],
};
/** CPU milliseconds per process. */
const full = { turnMs: 300, warmUpMsMax: 3000, turns: 4 };
const quick = { turnMs: 100, warmUpMsMax: 300, turns: 1 };
const [redisOffset, baselineOffset] = [180, 200];

/** The costs are those of Holdfast, Redis and the baseline. */
type Row = { name: string; isSum: boolean; isSettled: boolean; costs: Cost[] };

const mean = (all: number[]) => all.reduce((a, b) => a + b) / all.length;
const short = (value: number) => Number(value.toPrecision(3));
const usOf = ({ costs, isSum }: Row) =>
  costs.map(({ servers, client }) => short(isSum ? servers + client : servers));

function ratioOf(row: Row, side = 0): number {
  const us = usOf(row);
  return short((us[side] ?? Number.NaN) / (us[1] ?? Number.NaN));
}

async function measure(name: string, sides: Servers[], options: BenchOptions): Promise<Row> {
  const job = cases[name] as Job;
  const { turnMs, warmUpMsMax, turns } = options.quick ? quick : full;
  const [holdfast, redis] = interfaces[`${name.split(".")[1]}`] as [Open, Open];
  const subjects = sides.map(
    (side) => new Subject(side, job, side.build ? holdfast : redis, turnMs),
  );
  const own = subjects[0] as Subject;
  const { nodes, processes = nodes } = own.side.stage;
  try {
    for (const subject of subjects) await subject.prepare();
    const settled: boolean[] = [];
    for (const subject of subjects) settled.push(await subject.warmUp(warmUpMsMax * processes));
    const samples = subjects.map((): Cost[] => []);
    for (let left = options.runs ?? (job.isOnce ? 1 : turns); left > 0; left--) {
      for (const [at, subject] of subjects.entries()) samples[at]?.push(await subject.turn());
    }
    if (options.profile) {
      await profile(name, own.side.pids, async () => {
        for (let left = job.isOnce ? 1 : 9; left > 0; left--) await own.turn();
      });
    }
    // A median would omit the occasional full garbage collection.
    const costs = samples.map((all) => ({
      servers: mean(all.map(({ servers }) => servers)),
      client: mean(all.map(({ client }) => client)),
    }));
    return { name, isSum: job.isSum === true, isSettled: settled[0] === true, costs };
  } finally {
    for (const subject of subjects) await subject.cleanUp();
  }
}

async function runStage(stage: Stage, names: string[], options: BenchOptions): Promise<Row[]> {
  const { basePort, only } = options;
  const rows: Row[] = [];
  try {
    const holdfast = await startHoldfast(stage, repoRoot, basePort);
    await using redis = await startRedis(holdfast, basePort + redisOffset);
    const sides = [holdfast, redis];
    if (only?.has("baseline")) {
      const build = resolve(process.env["BASELINE"] ?? shippedBuildOf(latestRelease.commit));
      sides.push(await startHoldfast(stage, build, basePort + baselineOffset));
    }
    await using _ = stage.hasDatabase ? await startDatabase(sides) : undefined;
    for (const name of names) {
      try {
        const row = await measure(name, sides, options);
        log(`${name}: ${usOf(row).join(", ")} µs`);
        rows.push(row);
      } catch (error) {
        // The other cases still run, since all of them take 20 minutes.
        log(`${name} FAILED: ${error}`);
        process.exitCode = 1;
      }
    }
  } finally {
    await endPrograms();
  }
  return rows;
}

function cellsOf(row: Row): (string | number)[] {
  const { name, isSum, isSettled, costs } = row;
  const [own, peer, baseline] = usOf(row) as [number, number, number?];
  const [ownClient, peerClient] = costs.map(({ client }) => client) as [number, number];
  return [
    ...[`${name}${isSum ? " +" : ""}${isSettled ? "" : " ~"}`, own, peer, ratioOf(row)],
    name.includes(".sdk.") && !isSum ? short(ownClient / peerClient) : "",
    ...(baseline === undefined ? [] : [short(own / baseline)]),
  ];
}

async function bench(options: BenchOptions): Promise<BenchResult> {
  const peer = newestRedis();
  if (peer === undefined) throw new Error("redis-server is not installed");
  if (options.profile) await enableProfiles(options.profile);
  // Each server has a listener that kills it when this process exits.
  process.setMaxListeners(64);
  const parts = [...(options.only ?? [])].filter((part) => part !== "baseline");
  const isChosen = (name: string) =>
    parts.length === 0 || parts.some((part) => name === part || name.split(".").includes(part));
  const rows: Row[] = [];
  for (const [prefix, stage] of Object.entries(stages)) {
    const names = Object.keys(cases).filter((one) => one.startsWith(`${prefix}.`) && isChosen(one));
    if (names.length > 0) rows.push(...(await runStage(stage, names, options)));
  }
  const hasBaseline = options.only?.has("baseline") === true;
  const heads = ["µs", "REDIS µs", "RATIO", "CLIENT RATIO"];
  if (hasBaseline) heads.push("× BASELINE");
  const columns = heads.map((head) => ({ head, align: "right" }) as const);
  const medianOf = (side: number) => short(median(rows.map((row) => ratioOf(row, side))));
  const text = [
    table([{ head: "SERVERS' CPU PER CALL" }, ...columns], rows.map(cellsOf)),
    `Median ratio: ${medianOf(0)}${hasBaseline ? `, and ${medianOf(2)} for the baseline` : ""}.`,
    "+ Includes the client. ~ Compilation had not settled when the warm-up reached its limit.",
  ].join("\n\n");
  return { versions: { Holdfast: holdfastVersion(), peer: peer.name }, text, record: { rows } };
}

const names = Object.keys(cases);
runBench("bench wide", bench, [
  ...new Set(["baseline", ...names, ...names.flatMap((name) => name.split("."))]),
]);
