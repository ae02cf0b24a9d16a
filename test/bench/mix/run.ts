// `npm run bench -- mix`: the server CPU time of typical application workloads, and the latency at
// a fixed request rate, compared with Redis and Valkey in the same topology. `--only` takes parts
// and single workloads; `--idle N` measures the cost of N idle connections instead. The part
// `baseline` adds the last release as a peer, since separate runs differ more than most changes do.

import { table } from "../../../cli/output/table.js";
import { latestRelease } from "../../compat/releases.js";
import { shippedBuildOf } from "../../compat/upgrade/release-build.js";
import { ProcessCluster, type ProcessClusterOptions } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { redisPrograms } from "../../support/redis-server.js";
import type { Summary } from "../../support/samples.js";
import { idleBytesMax, measureIdle } from "./idle.js";
import {
  jobDatabase,
  jobLoad,
  respLoad,
  routedLoad,
  type SdkWorkload,
  type Subject,
  sdkLoad,
  sdkWorkloads,
} from "./loads.js";
import {
  cpuPerOperation,
  type Latencies,
  measureLatency,
  type RunLengths,
  requestsPerSecond,
} from "./measure.js";
import { Peer, portsPerPeer, proxyProgram } from "./peer.js";
import { common, forwarded, other, type Workload } from "./workloads.js";

const full = { turnMs: 250, warmUpMsMax: 15_000, turns: 5, latencySeconds: 10 };
const quick = { turnMs: 120, warmUpMsMax: 6000, turns: 3, latencySeconds: 3 };
const pipelineDepth = 16;
/** The ports of the first node's proxy listener and of the other servers, after the base port. */
const [proxyOffset, peerOffset] = [50, 180];
const baseline = { name: "Last release", portOffset: 10 };
/** A node that shares its cores with the load must not lose its lease. */
const leaseMs = 10_000;

/** Shows how the cost of a tag invalidation depends on the number of shards. */
const manyShards = { name: "sdk-invalidate-tag-256", shards: 256 };

/** The workloads of each part. */
const parts = {
  common: [...Object.keys(common), "bullmq-job"],
  other: Object.keys(other),
  proxy: Object.keys(forwarded),
  sdk: [...Object.keys(sdkWorkloads), manyShards.name],
  latency: ["latency-1-node", "latency-3-nodes"],
};

/** Microseconds per operation, with Holdfast first. */
type CpuRow = {
  readonly name: string;
  readonly depth: number;
  readonly us: readonly number[];
  readonly isSettled: boolean;
};
type LatencyRow = Latencies & { readonly name: string };

/** The newest installed version of each of Redis and Valkey. */
function peerPrograms(): ReturnType<typeof redisPrograms> {
  const programs = redisPrograms().sort((a, b) => b.major - a.major);
  return ["Redis", "Valkey"].flatMap(
    (vendor) => programs.find(({ name }) => name.startsWith(vendor)) ?? [],
  );
}

function subjectOf(
  name: string,
  port: number,
  pids: readonly number[],
  primaries: readonly number[] = [],
): Subject {
  return { name, port, primaries, pids, fixtures: new Set(), operations: 0 };
}

function holdfastOf(cluster: ProcessCluster, basePort: number): Subject {
  const pids = cluster.addresses.map((_, at) => cluster.program(`n${at + 1}`).pid ?? 0);
  return subjectOf("Holdfast", basePort + proxyOffset, pids);
}

function startLastRelease(
  options: ProcessClusterOptions & { basePort: number },
): Promise<ProcessCluster> {
  const release = shippedBuildOf(latestRelease.commit);
  const basePort = options.basePort + baseline.portOffset;
  return ProcessCluster.start({ ...options, basePort, release });
}

class Mix {
  readonly cpu: CpuRow[] = [];
  readonly latency: LatencyRow[] = [];
  readonly #options: BenchOptions;
  readonly #effort: RunLengths;
  readonly #selected: ReadonlySet<string>;

  constructor(options: BenchOptions) {
    const { only } = options;
    const selectsAll = only === undefined || [...only].every((name) => name === "baseline");
    this.#options = options;
    this.#effort = options.quick ? quick : full;
    this.#selected = new Set(
      Object.entries(parts).flatMap(([part, names]) =>
        names.filter((name) => selectsAll || only.has(part) || only.has(name)),
      ),
    );
  }

  async run(): Promise<void> {
    const single = [...parts.common, ...parts.other];
    await this.#withServers({ nodes: 1 }, single, async (all, clusters) => {
      await this.#runCommands(all, common);
      await this.#runJobs(all, clusters);
      await this.#runCommands(all, other);
    });
    const clustered = [...parts.proxy, ...Object.keys(sdkWorkloads)];
    await this.#withServers({ nodes: 3 }, clustered, async (all, clusters) => {
      await this.#runCommands(all.filter(servesAllKeys), forwarded);
      for (const [name, workload] of Object.entries(sdkWorkloads)) {
        await this.#runSdk(name, workload, all, clusters);
      }
    });
    await this.#withServers(
      { nodes: 3, shards: manyShards.shards },
      [manyShards.name],
      (all, clusters) =>
        this.#runSdk(manyShards.name, sdkWorkloads["sdk-invalidate-tag"], all, clusters),
    );
    await this.#runLatency("latency-1-node", 1);
    await this.#runLatency("latency-3-nodes", 3);
  }

  /** Starts the servers if any of these workloads is selected. */
  async #withServers(
    size: { readonly nodes: number; readonly shards?: number },
    names: readonly string[],
    measure: (subjects: readonly Subject[], clusters: readonly ProcessCluster[]) => Promise<void>,
  ): Promise<void> {
    if (!names.some((name) => this.#selected.has(name))) return;
    const { basePort, only } = this.#options;
    const options = { ...size, basePort, leaseMs, memory: "1gb" };
    await using cluster = await ProcessCluster.start(options);
    await using released = only?.has("baseline") ? await startLastRelease(options) : undefined;
    const subjects = [holdfastOf(cluster, basePort)];
    if (released) subjects.push(holdfastOf(released, basePort + baseline.portOffset));
    const peers: Peer[] = [];
    try {
      for (const { program, name } of peerPrograms()) {
        const firstPort = basePort + peerOffset + peers.length * portsPerPeer;
        const peer = new Peer();
        peers.push(peer);
        await peer.start(program, firstPort, size.nodes);
        const primaries = peer.primaries.map(({ port }) => port);
        subjects.push(subjectOf(name, peer.port ?? 0, peer.pids, primaries));
      }
      await measure(subjects, released ? [cluster, released] : [cluster]);
    } finally {
      for (const peer of peers) await peer[Symbol.asyncDispose]();
    }
  }

  async #runCommands(subjects: readonly Subject[], all: Record<string, Workload>): Promise<void> {
    for (const [name, workload] of Object.entries(all)) {
      for (const depth of workload.isNeverPipelined ? [1] : [pipelineDepth, 1]) {
        await this.#measure(name, depth, subjects, (one) => respLoad(one, workload, depth));
      }
    }
  }

  #runSdk(
    name: string,
    workload: SdkWorkload,
    all: readonly Subject[],
    clusters: readonly ProcessCluster[],
  ): Promise<void> {
    return this.#measure(name, 1, all, (one) => {
      const cluster = clusters[all.indexOf(one)];
      return cluster ? sdkLoad(cluster.client, workload) : routedLoad(one, workload);
    });
  }

  async #runJobs(subjects: readonly Subject[], clusters: readonly ProcessCluster[]): Promise<void> {
    if (!this.#selected.has("bullmq-job")) return;
    const settings = {
      redis_db: `${jobDatabase}`,
      one_slot: "true",
      eviction: "none",
      write_concern: "insync",
    };
    for (const { admin } of clusters.map(({ client }) => client)) {
      const { index } = await admin.createNamespace("jobs", { ...settings, max_bytes: "64mb" });
      await admin.waitEffective("jobs", index);
    }
    await this.#measure("bullmq-job", 1, subjects, jobLoad, 5);
  }

  /** @param warmUp a factor for the time that compiling may take */
  async #measure(
    name: string,
    depth: number,
    subjects: readonly Subject[],
    open: Parameters<typeof cpuPerOperation>[1],
    warmUp = 1,
  ): Promise<void> {
    if (!this.#selected.has(name)) return;
    const effort = { ...this.#effort, warmUpMsMax: warmUp * this.#effort.warmUpMsMax };
    const { us, isSettled } = await cpuPerOperation(subjects, open, effort);
    log(`${name}, depth ${depth}: ${us.join(", ")} µs`);
    this.cpu.push({ name, depth, us, isSettled });
  }

  /** Starts its own servers, which must be cold. */
  #runLatency(name: string, nodes: number): Promise<void> {
    return this.#withServers({ nodes }, [name], async (all) => {
      log(name);
      const measured = await measureLatency(all.filter(servesAllKeys), this.#effort, nodes > 1);
      this.latency.push({ name, ...measured });
    });
  }
}

function servesAllKeys({ port }: Subject): boolean {
  return port !== 0;
}

/** Explains the marks and gaps in the tables. */
function footnotes({ cpu, latency }: Mix, peers: number): string[] {
  const notes: string[] = [];
  if ([...cpu, ...latency].some(({ isSettled }) => !isSettled)) {
    notes.push("~ Compilation had not settled when the warm-up reached its limit.");
  }
  if (peers === 0) notes.push("Skipped all comparisons: redis-server is not installed.");
  else if (proxyProgram === undefined) {
    notes.push("Comparisons through a proxy are skipped: install twemproxy (Debian: nutcracker).");
  }
  return notes;
}

const percentiles = ({ p50Ms, p99Ms }: Summary): string => `${p50Ms} / ${p99Ms}`;
const right = (head: string) => ({ head: head.toUpperCase(), align: "right" }) as const;

async function bench(options: BenchOptions): Promise<BenchResult> {
  if (options.idle > 0) return benchIdle(options);
  const peers = peerPrograms().map(({ name }) => name);
  const compared = options.only?.has("baseline") ? [baseline.name, ...peers] : peers;
  // Each server has a listener that kills it when this process exits.
  process.setMaxListeners(64);
  const mix = new Mix(options);
  await mix.run();
  const cpu = table(
    [
      { head: "CPU PER OPERATION" },
      ...["pipeline", "µs", ...compared.map((n) => `× ${n}`)].map(right),
    ],
    mix.cpu.map(({ name, depth, isSettled, us: [own = 0, ...theirs] }) => [
      ...[isSettled ? name : `${name} ~`, `${depth}`, own.toFixed(1)],
      ...compared.map((_, at) => (theirs[at] === undefined ? "" : (own / theirs[at]).toFixed(1))),
    ]),
  );
  const latency = table(
    [{ head: `P50 / P99 MS AT ${requestsPerSecond}/S` }, ...["Holdfast", ...compared].map(right)],
    mix.latency.flatMap(({ name, cold, warm, isSettled }) => [
      [`${name}, cold`, ...cold.map(percentiles)],
      [`${name}, warm${isSettled ? "" : " ~"}`, ...warm.map(percentiles)],
    ]),
  );
  const tables = [mix.cpu.length > 0 ? [cpu] : [], mix.latency.length > 0 ? [latency] : []];
  return {
    versions: {
      holdfast: holdfastVersion(),
      ...Object.fromEntries(peers.map((n) => n.split(" "))),
    },
    text: [...tables.flat(), ...footnotes(mix, peers.length)].join("\n\n"),
    record: { servers: ["Holdfast", ...compared], cpu: mix.cpu, latency: mix.latency },
  };
}

async function benchIdle({ idle, basePort, quick: isQuick }: BenchOptions): Promise<BenchResult> {
  log(`starting one node, and ${idle} idle connections`);
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort, leaseMs });
  const subject = holdfastOf(cluster, basePort);
  await using load = await respLoad(subject, common.get, 1);
  const numbers = Array.from({ length: isQuick ? 15_000 : 100_000 }, (_, at) => at);
  const run = await load.plan(numbers);
  const { port, pids } = subject;
  const options = { connections: idle, port, pid: pids[0] ?? 0, rounds: isQuick ? 1 : 3 };
  const cost = await measureIdle(options, async () => {
    const start = performance.now();
    await run();
    return (1000 * numbers.length) / (performance.now() - start);
  });
  const { bytesEach, othersRatio } = cost;
  const lines = [
    ["bytes each", `${bytesEach}`, `≤ ${idleBytesMax}`, bytesEach <= idleBytesMax ? "yes" : "no"],
    ["GET of others, to without them", `${othersRatio}`, "1", othersRatio > 0.9 ? "yes" : "no"],
  ];
  const heads = [`${idle} IDLE CONNECTIONS`, "VALUE", "TARGET", "MET"].map((head) => ({ head }));
  return {
    versions: { holdfast: holdfastVersion() },
    text: table(heads, lines),
    record: { idle: cost },
  };
}

runBench("bench mix", bench, ["baseline", ...Object.keys(parts), ...Object.values(parts).flat()]);
