// Scenarios for the limits of the restart rules (PROTOCOL §12): what still ends a wait, and what a
// crash or a full disk costs. The random scenario `restarts` covers the stops that lose nothing.

import { settingsForLease } from "../../../../src/model/settings.js";
import { shardWaits } from "../../../../src/service/admin/shard-waits.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { stopAll } from "./restarts.js";

export const withCopies = (copies: number) => ({ settings: { ...settingsForLease(1000), copies } });
const single = { nodes: 1, voters: 1, shards: 1, ...withCopies(1) };
const returnWaitMs = 20_000;

export function stop(stage: Stage, node: SimNode): void {
  node.terminate();
  stage.until(`the exit of ${node.id}`, () => node.running === undefined, 30_000);
}

function startLoading(stage: Stage, node: SimNode): void {
  node.boot();
  stage.until("its registration", () => node.running?.driver.member !== undefined);
}

export function startAll(stage: Stage): void {
  stage.cluster.bootAll();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
}

/** Writes 300 kB of unevictable items. Returns a function that counts those that exist. */
export function writeSessions(stage: Stage): () => number {
  const namespace = "sessions";
  const keys = Array.from({ length: 100 }, (_, at) => `session-${at}`);
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    const config = { eviction: "none", max_bytes: "8mb", write_concern: "insync" };
    admin.createNamespace({ name: namespace, config }, options, done);
  });
  stage.runFor(300);
  for (const key of keys)
    call(stage, stage.node(1), setRequest(key, key.padEnd(3000), { namespace }));
  const read = (key: string) => call(stage, stage.node(1), getRequest(key, undefined, namespace));
  return () => keys.filter((key) => statusText(read(key)) === "HIT").length;
}

const crashLoop: Directed = {
  name: "restart-crash-loop",
  rule: "§12 failed starts keep the checkpoint until they have used up return_wait",
  knobs: single,
  script(stage) {
    const node = stage.node(1);
    stage.changeSettings({ returnWaitMs });
    for (const [crashes, gapMs, isKept] of [
      [8, 1000, true],
      [1, 2 * returnWaitMs, true],
      [7, 3000, false],
    ] as const) {
      const value = stage.set("key");
      stop(stage, node);
      for (let left = crashes; left > 0; left--) {
        startLoading(stage, node);
        stage.kill(node);
        stage.runFor(gapMs);
      }
      startAll(stage);
      const text = `after ${crashes} crashes ${gapMs} ms apart`;
      stage.demand((stage.get("key") === value) === isKept, "I57", `wrong contents ${text}`);
      const { losses } = stage.cluster.control.newest;
      stage.demand(losses.length > 0 !== isKept, "I20", `wrong loss report ${text}`);
    }
  },
};

const slowLoad: Directed = {
  name: "restart-slow-load",
  rule: "§12 a load that progresses is never cut off",
  knobs: single,
  script(stage) {
    stage.changeSettings({ returnWaitMs: 2000 });
    const value = stage.set("key");
    stopAll(stage);
    stage.node(1).disk.partMsMax = 15_000;
    stage.cluster.bootAll();
    stage.eventually("the load", () => stage.isHealthy(), 200_000);
    stage.demand(stage.get("key") === value, "I57", "the item is lost");
  },
};

const stopInActivation: Directed = {
  name: "restart-stopped-in-activation",
  rule: "§12 a stop keeps the checkpoint before its activation, and saves it again afterwards",
  knobs: single,
  script(stage) {
    const node = stage.node(1);
    const value = stage.set("key");
    for (const phase of ["some", "all"]) {
      stop(stage, node);
      node.disk.partMsMax = 100;
      node.boot();
      stage.until("the load", () => node.disk.checkpointRead === phase);
      // The entry that is being written commits only after the seal.
      node.disk.hang(phase === "all" ? 3100 : 0);
      stop(stage, node);
      startAll(stage);
      stage.demand(stage.get("key") === value, "I57", `lost after reading ${phase} of the file`);
    }
  },
};

const smallMemory: Directed = {
  name: "restart-with-too-little-memory",
  rule: "§12 a last replica that does not fit is awaited, but only for return_wait",
  knobs: single,
  script(stage) {
    const node = stage.node(1);
    stage.changeSettings({ returnWaitMs });
    const count = writeSessions(stage);
    for (const isCorrected of [true, false]) {
      stop(stage, node);
      node.itemBytesMax = 200_000;
      startLoading(stage, node);
      stage.runFor(0.9 * returnWaitMs);
      const { checkpointProblem = "" } = stage.running(node).driver;
      stage.demand(checkpointProblem.includes("--memory"), "I57", "the node names no shortage");
      if (isCorrected) stop(stage, node);
      node.itemBytesMax = undefined;
      startAll(stage);
      stage.demand(count() === (isCorrected ? 100 : 0), "I57", "the wrong sessions exist");
    }
  },
};

const readErrors: Directed = {
  name: "restart-with-read-errors",
  rule: "§12 a last replica that cannot be read is tried again, but only for return_wait",
  knobs: single,
  script(stage) {
    const node = stage.node(1);
    stage.changeSettings({ returnWaitMs });
    const count = writeSessions(stage);
    for (const isRepaired of [true, false]) {
      stop(stage, node);
      node.disk.failsCheckpointReads = true;
      startLoading(stage, node);
      stage.runFor(0.9 * returnWaitMs);
      const { checkpointProblem = "" } = stage.running(node).driver;
      stage.demand(checkpointProblem.includes("EIO"), "I57", "the node names no read error");
      node.disk.failsCheckpointReads = !isRepaired;
      startAll(stage);
      stage.demand(count() === (isRepaired ? 100 : 0), "I57", "the wrong sessions exist");
    }
  },
};

const fullDisk: Directed = {
  name: "restart-with-a-full-disk",
  rule: "§12 a node saves the replicas that fit, and its stop fails if others were in sync",
  knobs: { ...single, shards: 4 },
  script(stage) {
    const node = stage.node(1);
    const count = writeSessions(stage);
    node.disk.checkpointRoom = { roomBytes: 200_000, isQuota: stage.cluster.random.chance(0.5) };
    stop(stage, node);
    stage.demand(node.stopResult?.failure !== undefined, "I57", "the stop reports no failure");
    startAll(stage);
    const kept = count();
    stage.demand(kept > 0 && kept < 100, "I57", `${kept} of 100 sessions exist`);
  },
};

const lastNodeKilled: Directed = {
  name: "restart-last-node-killed",
  rule: "§12 a node whose exit ends the quorum stays in its in-sync sets",
  knobs: withCopies(3),
  script(stage) {
    const [first, second, last] = [stage.node(1), stage.node(2), stage.node(3)];
    const value = stage.set(stage.keyIn(0));
    stop(stage, first);
    second.disk.partMsMax = 200;
    second.terminate();
    stage.runFor(1000);
    stage.begin({ key: stage.keyIn(0, "other"), action: { f: "set", value: "v" }, at: [last] });
    stage.until("its exit", () => second.running === undefined);
    stage.kill(last);
    startAll(stage);
    stage.demand(stage.get(stage.keyIn(0)) === value, "I57", "the second checkpoint was not used");
  },
};

const lastWrites: Directed = {
  name: "restart-awaits-async-writes",
  rule: "§12 a backup that sealed without a proof is promoted only after return_wait",
  knobs: { nodes: 4, shards: 1, ...withCopies(3) },
  script(stage) {
    stage.changeSettings({ returnWaitMs });
    stage.drop({ replication: ({ kind }) => kind === "sealing" }, "strip");
    for (const course of ["late", "interrupted", "drained", "absent"]) {
      const primary = stage.primary(0);
      const others = stage.others(primary);
      for (const node of others) node.close();
      stage.until("their exits", () => others.every(({ running }) => !running));
      const reply = call(stage, primary, setRequest(course, "v", { writeConcern: "async" }));
      stage.assume(statusText(reply) === "STORED", "the primary's lease outlasts its backups");
      stop(stage, primary);
      for (const node of others) node.boot();
      stage.runFor(5000);
      requireWaitReport(stage, primary);
      if (course === "interrupted") {
        startLoading(stage, primary);
        stage.kill(primary);
        stage.runFor(5000);
      }
      primary.disk.partMsMax = 100;
      if (course !== "absent") startLoading(stage, primary);
      if (course === "drained") stage.drain(primary);
      const isPresent = () => statusText(call(stage, stage.leader(), getRequest(course))) === "HIT";
      const { epoch } = stage.shard(0);
      stage.eventually("a primary", () => stage.shard(0).epoch > epoch, returnWaitMs);
      primary.disk.partMsMax = 3;
      stage.runFor(2000);
      stage.demand(isPresent() === (course !== "absent"), "I57", `the ${course} node's last write`);
      if (course === "drained") stage.setNodeState(primary, "ACTIVE");
      startAll(stage);
    }
  },
};

function requireWaitReport(stage: Stage, { id }: SimNode): void {
  const { coldStartDeadlines } = stage.running(stage.leader()).driver.asLeader;
  const waits = Array.from(coldStartDeadlines.keys(), (shard) => ({ shard, inMs: 1000 }));
  const [report = ""] = shardWaits(stage.cluster.control.newest, waits);
  stage.demand(report.includes(`1 s more for ${id}`), "I57", `the shard does not await ${id}`);
}

const stoppedOrCrashed: Directed = {
  name: "restart-awaits-only-stopped-nodes",
  rule: "§12 a shard waits for a stopped node, and says so, but not for one that crashed",
  knobs: { nodes: 5, voters: 3, shards: 10, ...withCopies(1) },
  script(stage) {
    const { control } = stage.cluster;
    const shardOn = ({ id }: SimNode) => stage.shardWhere(({ primary }) => primary?.node === id);
    const [crashed, late] = [stage.node(4), stage.node(5)];
    stage.changeSettings({ returnWaitMs });
    const lost = shardOn(crashed);
    stage.kill(crashed);
    stage.runFor(1500);
    stop(stage, stage.node(3));
    stage.node(3).boot();
    stage.eventually("a cold start", () => stage.shard(lost.id).epoch > lost.epoch, 8000);
    startAll(stage);

    const { id, coldEpoch } = shardOn(late);
    for (const node of stage.others(late)) node.close();
    stage.runFor(2000);
    stop(stage, late);
    for (const node of stage.others(late)) node.boot();
    stage.runFor(returnWaitMs);
    stage.demand(stage.shard(id).coldEpoch === coldEpoch, "I57", "the shard did not wait");
    const [report = ""] = shardWaits(control.newest, undefined);
    stage.demand(report.includes(late.id), "I22", "the wait is not reported");
    stage.eventually("the end of the wait", () => stage.shard(id).coldEpoch > coldEpoch, 6000);
  },
};

const witnessQuorum: Directed = {
  name: "restart-beside-witnesses",
  rule: "§12 return_wait does not pass while only witnesses run",
  knobs: {
    nodes: 5,
    voters: 5,
    ...withCopies(2),
    regions: {
      of: ["w", "w", "w", "eu", "eu"],
      witness: "w",
      distanceMs: {},
      settings: { returnWaitMs },
    },
  },
  script(stage) {
    const value = stage.set("key");
    for (const node of stage.region("eu")) stop(stage, node);
    stage.runFor(1.2 * returnWaitMs);
    stage.node(4).boot();
    stage.runFor(0.5 * returnWaitMs);
    startAll(stage);
    stage.demand(stage.get("key") === value, "I57", "the last node was not awaited");
  },
};

export const plannedStopScenarios: readonly Directed[] = [
  crashLoop,
  slowLoad,
  stopInActivation,
  smallMemory,
  readErrors,
  fullDisk,
  lastNodeKilled,
  lastWrites,
  stoppedOrCrashed,
  witnessQuorum,
];
