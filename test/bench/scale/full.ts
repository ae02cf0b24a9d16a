// `npm run bench -- scale --full`: complete nodes in three regions, in the simulator. Under traffic
// it adds a node, restarts ten and loses a zone. It reports frames and simulated time, so the
// results do not depend on the machine. Invariants are checked after each phase.

import { table } from "../../../cli/output/table.js";
import { workloadNamespaces } from "../../../jepsen-like/scenarios/workload.js";
import type { SimNode } from "../../../jepsen-like/world/sim/sim-node.js";
import { checkHistory } from "../../../src/drill/checkers/history-checks.js";
import { defaultShardCount } from "../../../src/model/first-shards.js";
import { settingsForLease } from "../../../src/model/settings.js";
import { type BenchOptions, type BenchResult, log } from "../../support/command-line.js";
import type { Count } from "../../support/frame-counts.js";
import { holdfastVersion } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";
import { SimFleet } from "../../support/sim-fleet.js";
import { startTraffic, trafficNamespaces } from "./traffic.js";

/** The largest runs only with `--only`, since it may take more than ten minutes. */
export const fullSizes: readonly string[] = ["30", "100", "300"];

/** Counts are what was sent per simulated second. */
type PhaseResult = {
  readonly phase: string;
  readonly seconds: number;
  /** The longest period in which some shard was not served. */
  readonly unservedSeconds: number;
  readonly perNode: Count;
  readonly leader: Count;
  /** The node with the most frames after the leader. */
  readonly busiestOther: Count;
  readonly perNodeByKind: Readonly<Record<string, Count>>;
  readonly raftEntries: number;
  readonly requests: number;
  readonly failedRequests: number;
};

type SizeResult = { readonly nodes: number; readonly shards: number; phases: PhaseResult[] };

const home = "eu";
const zones = 3;
const restarts = 10;
const steadyMs = 3000;
const sampleMs = 50;
const progressSeconds = 10;

const phases: Readonly<Record<string, (fleet: SimFleet) => Promise<void>>> = {
  idle: (fleet) => fleet.runFor(steadyMs),
  traffic: (fleet) => {
    startTraffic(fleet.cluster);
    return fleet.runFor(steadyMs);
  },
  "add a node": (fleet) => {
    fleet.addNode();
    return fleet.until("the new node's share", () => fleet.isSettled());
  },
  "restart ten": restartNodes,
  "lose a zone": loseZone,
};

/** Restarts nodes of all regions at once, from one zone of each, as a large upgrade would. */
async function restartNodes(fleet: SimFleet): Promise<void> {
  const { cluster } = fleet;
  const zoneOf = (node?: SimNode) => node && cluster.control.newest.nodes.get(node.id)?.zone;
  const nodes = [...cluster.nodes.values()];
  const zone = zoneOf(nodes.find((node) => zoneOf(node) !== zoneOf(cluster.leader())));
  const inZone = nodes.filter((node) => zoneOf(node) === zone);
  const stride = Math.floor(inZone.length / restarts);
  const chosen = inZone.filter((_, at) => at % stride === 0).slice(0, restarts);
  for (const node of chosen) node.terminate();
  await fleet.until("the nodes' exit", () => chosen.every(({ running }) => running === undefined));
  for (const node of chosen) node.boot();
  await fleet.until("the nodes' return", () => fleet.isServed() && fleet.isReplicated());
}

/** Kills the leader's zone, which is the worst case: failovers must wait for an election. */
async function loseZone(fleet: SimFleet): Promise<void> {
  const { cluster } = fleet;
  const records = [...cluster.control.newest.nodes.values()];
  const lost = records.find(({ id }) => id === cluster.leader()?.id);
  if (lost?.region !== home) throw new Error("the home region has no leader");
  for (const { id, region, zone } of records) {
    if (region === home && zone === lost.zone) cluster.nodes.get(id)?.kill();
  }
  await fleet.until("rebuilt replicas", () => fleet.isServed() && fleet.isReplicated());
}

/** As `cachectl size` plans it: the home region has two replicas, and so half of the nodes. */
function fleetOf(nodes: number): SimFleet {
  const remote = Array.from({ length: nodes / 2 }, (_, at) => (at % 2 === 0 ? "us" : "ap"));
  const of = [...remote.map(() => home), ...remote, home];
  return new SimFleet({
    nodes,
    shards: defaultShardCount(nodes / 2),
    // Setting a home region chooses this lease.
    settings: { ...settingsForLease(3000), home },
    zones: of.map((_, at) => `zone-${at % zones}`),
    regions: { of, distanceMs: { "eu us": 40, "ap eu": 100, "ap us": 60 }, settings: {} },
  });
}

async function measureSize(nodes: number): Promise<SizeResult> {
  using fleet = fleetOf(nodes);
  log(`${nodes} nodes: start`);
  logProgress(fleet);
  await fleet.boot(trafficNamespaces);
  await fleet.until("a quiet control plane", unchangedFor(fleet, 1500));
  const results: PhaseResult[] = [];
  for (const [phase, run] of Object.entries(phases)) {
    log(`${nodes} nodes: ${phase}`);
    const result = await measurePhase(fleet, run);
    log(`  took ${result.seconds} simulated s; ${result.failedRequests} requests failed`);
    results.push({ phase, ...result });
    fleet.cluster.checkAtEnd();
    // No phase may lose a shard, so the checker is given no cold start to excuse a missing write.
    const facts = { coldStarts: () => [], clockSlackMs: 0 };
    checkHistory(fleet.cluster.history, workloadNamespaces, facts);
  }
  return { nodes, shards: fleet.cluster.shardCount, phases: results };
}

/** Logs at intervals of real time, since a simulated second can take many real ones. */
function logProgress({ cluster, clock }: SimFleet): void {
  let loggedAt = process.uptime();
  const check = (): void => {
    clock.after(1, check);
    if (process.uptime() - loggedAt < progressSeconds) return;
    loggedAt = process.uptime();
    const simulated = `${(cluster.now / 1000).toFixed(1)} s simulated in ${Math.round(loggedAt)} s`;
    const megabytes = Math.round(process.memoryUsage.rss() / 1e6);
    log(`  ${simulated}, ${cluster.control.newest.appliedIndex} Raft entries, ${megabytes} MB`);
  };
  check();
}

/** A condition that holds once the control state has not changed for this long. */
function unchangedFor({ cluster }: SimFleet, ms: number): () => boolean {
  let [state, since] = [cluster.control.newest, cluster.now];
  return () => {
    if (state !== cluster.control.newest) [state, since] = [cluster.control.newest, cluster.now];
    return cluster.now - since >= ms;
  };
}

async function measurePhase(
  fleet: SimFleet,
  run: (fleet: SimFleet) => Promise<void>,
): Promise<Omit<PhaseResult, "phase">> {
  const { cluster } = fleet;
  const [from, { appliedIndex }] = [cluster.now, cluster.control.newest];
  const stopWatching = watchOutages(fleet);
  const counts = await fleet.count(() => run(fleet));
  const seconds = (cluster.now - from) / 1000;
  const rateOf = (count: Count | undefined, nodes = cluster.nodes.size): Count => ({
    frames: rounded((count?.frames ?? 0) / nodes / seconds),
    bytes: Math.round((count?.bytes ?? 0) / nodes / seconds),
  });
  const leader = counts.bySender.get(cluster.leader()?.id ?? "");
  const others = [...counts.bySender.values()].filter((count) => count !== leader);
  const unservedSeconds = rounded(stopWatching() / 1000);
  const raftEntries = cluster.control.newest.appliedIndex - appliedIndex;
  const requests = cluster.history.operations.filter(({ invokedAt }) => invokedAt >= from);
  // A request that has not succeeded by then has reached its deadline.
  const deadline = cluster.now + 3000;
  const failed = (): number => requests.filter(({ ending }) => ending !== "ok").length;
  await fleet.until("pending requests", () => failed() === 0 || cluster.now > deadline);
  return {
    seconds: rounded(seconds),
    unservedSeconds,
    perNode: rateOf(counts.total),
    leader: rateOf(leader, 1),
    busiestOther: rateOf(others.sort((a, b) => b.frames - a.frames)[0], 1),
    perNodeByKind: Object.fromEntries([...counts.byKind].map(([kind, one]) => [kind, rateOf(one)])),
    raftEntries,
    requests: requests.length,
    failedRequests: failed(),
  };
}

/** The returned function stops sampling, and returns the longest outage in milliseconds. */
function watchOutages(fleet: SimFleet): () => number {
  let [currentMs, longestMs] = [0, 0];
  const sample = (): void => {
    currentMs = fleet.isServed() ? 0 : currentMs + sampleMs;
    longestMs = Math.max(longestMs, currentMs);
    cancel = fleet.clock.after(sampleMs, sample);
  };
  let cancel = fleet.clock.after(sampleMs, sample);
  return () => {
    cancel();
    return longestMs;
  };
}

function sizeText({ nodes, shards, phases }: SizeResult): string {
  const heads = [
    "SECONDS",
    "UNSERVED",
    "PER NODE",
    "KB",
    "LEADER",
    "KB",
    "NEXT",
    "ENTRIES",
    "FAILED",
  ];
  const cells = ({ frames, bytes }: Count) => [Math.round(frames), (bytes / 1000).toFixed(1)];
  const rows = phases.map((one) => [
    one.phase,
    one.seconds,
    one.unservedSeconds,
    ...cells(one.perNode),
    ...cells(one.leader),
    Math.round(one.busiestOther.frames),
    one.raftEntries,
    `${one.failedRequests} of ${one.requests}`,
  ]);
  const columns = [{ head: "PHASE" }, ...heads.map((head) => ({ head, align: "right" as const }))];
  return `${nodes} nodes, ${shards} shards\n${table(columns, rows)}`;
}

export async function benchFull({ only, quick }: BenchOptions): Promise<BenchResult> {
  const sizes: SizeResult[] = [];
  for (const nodes of only ?? fullSizes.slice(0, quick ? 1 : 2)) {
    sizes.push(await measureSize(Number(nodes)));
  }
  const head = "Frames and kilobytes sent per simulated second, Raft entries, and failed requests";
  return {
    versions: { Holdfast: holdfastVersion() },
    text: [head, ...sizes.map(sizeText)].join("\n\n"),
    record: { sizes },
  };
}
