// A split-brain test, and scenarios that demonstrate the documented data loss: of asynchronous
// writes, and after the last in-sync replica fails. Each requires that the loss occurs, that the
// cluster reports it, and that the checkers would flag it if it were unreported.

import { utf8 } from "../../../../src/base/bytes.js";
import type { LossRecord } from "../../../../src/core/control/state/control-state.js";
import { checkHistory } from "../../../../src/drill/checkers/history-checks.js";
import { Violation } from "../../../../src/drill/checkers/violation.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { slotOf } from "../../../../src/model/slot.js";
import { type CutOff, checkCutOff } from "../../../invariants/cut-off.js";
import { workloadNamespaces } from "../../workload.js";
import type { Directed } from "../directed.js";
import { awaitOldLeases, pickRoles, rolesOffLeader } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** The interval between probes of the partitioned node, in virtual milliseconds. */
const probeEveryMs = 10;

/**
 * A primary is partitioned from the leader while clients keep sending requests. It must stop
 * serving its epoch when its lease expires.
 */
function splitBrain(stage: Stage): void {
  const { shard, primary, leader } = pickRoles(stage);
  const { leaseMs } = stage.settings;
  const key = stage.keyIn(shard);
  stage.set(key);
  awaitOldLeases(stage);
  const { epoch } = stage.shard(shard);
  const from = stage.now;
  stage.cut([primary], [leader]);
  let written = 0;
  const probes: number[] = [];
  while (stage.now < from + 5 * leaseMs) {
    const probe = stage.begin({ key, action: { f: "get" }, at: [primary] });
    probes.push(probe.operation.client);
    stage.runFor(probeEveryMs);
    // Once another node serves, the old primary's responses would be stale.
    if (stage.cluster.primaryOf(shard) === primary || written++ % 20 > 0) continue;
    const value = stage.value();
    stage.begin({ key, action: { f: "set", value }, at: stage.others(primary) });
  }
  stage.assume(written > 20, "the successor served long enough");
  const shards = new Map([[shard, epoch]]);
  requireFenced(stage, { node: primary.id, shards, from, to: stage.now, leaseMs, probes });
  stage.reconnect([primary], [leader]);
}

function requireFenced(stage: Stage, cutOff: CutOff): void {
  const { history } = stage.cluster;
  const { from, shards } = cutOff;
  const within = history.operations.filter(
    ({ answer, ending, endedAt }) =>
      ending === "ok" && endedAt > from && answer?.epoch === shards.get(answer?.shard ?? -1),
  );
  stage.assume(within.length > 10, "it answered while its lease lasted");
  checkCutOff(history, [cutOff]);
}

/** A primary acknowledges an asynchronous write and dies before any replica has it. */
function asyncLoss(stage: Stage): void {
  const { shard, primary } = pickRoles(stage);
  const key = stage.keyIn(shard);
  const previous = stage.set(key, { namespace: "loose" });
  awaitOldLeases(stage);
  stage.cut([primary], stage.others(primary));
  const acked = stage.set(key, { namespace: "loose", at: [primary] });
  stage.kill(primary);
  stage.eventually("a successor", () => {
    const next = stage.cluster.primaryOf(shard);
    return next !== undefined && next !== primary && stage.serves(next, shard);
  });
  stage.reconnect([primary], stage.others(primary));
  const actual = stage.get(key, { namespace: "loose", at: stage.others(primary) });
  stage.assume(actual === previous, `the value before is shown, not ${acked}`);
  const write = stage.cluster.history.operations.find(
    ({ action }) => action.f === "set" && action.value === acked,
  );
  const version = write?.answer?.version ?? 0;
  const covers = ({ shard: of, keptThrough }: LossRecord): boolean =>
    of === shard && keptThrough < version;
  const isRecorded = stage.cluster.control.newest.losses.some(covers);
  stage.demand(isRecorded, "I20", "the loss is recorded");
  requireDetected(stage, "async", { losses: [] });
}

/** Every process dies at once: all replicas were in memory, so even in-sync writes are gone. */
function allReplicasLost(stage: Stage): void {
  const { shard } = pickRoles(stage);
  const key = stage.keyIn(shard);
  stage.set(key);
  const nodes = [...stage.cluster.nodes.values()];
  for (const node of nodes) stage.kill(node);
  for (const node of nodes) node.boot();
  requireGone(stage, shard, key);
}

/**
 * The primary is the last in-sync replica and dies: another replica is alive, but may not take
 * over.
 */
function lastInSyncLost(stage: Stage): void {
  const { shard, primary, backups } = rolesOffLeader(stage);
  const key = stage.keyIn(shard);
  stage.set(key);
  awaitOldLeases(stage);
  stage.cut([primary], backups);
  stage.eventually("the primary is alone in sync", () => stage.shard(shard).inSync.length === 1);
  stage.set(key, { at: [primary] });
  stage.kill(primary);
  stage.reconnect([primary], backups);
  primary.boot();
  requireGone(stage, shard, key);
}

function requireGone(stage: Stage, shard: number, key: string): void {
  stage.eventually("the shard is served again", () => {
    const next = stage.cluster.primaryOf(shard);
    return next !== undefined && stage.serves(next, shard);
  });
  const actual = stage.get(key);
  stage.assume(actual === undefined, `nothing is left, not ${actual}`);
  const colds = stage.cluster.coldStartsOf(slotOf(utf8(key)));
  stage.demand(colds.length > 0, "I20", "the cold start is in the history");
  const isRecorded = stage.cluster.control.newest.losses.some(
    (loss) => loss.shard === shard && !loss.clean && (loss.keptThrough === 0 || loss.standby),
  );
  stage.demand(isRecorded, "I20", "the loss is recorded as not clean");
  requireDetected(stage, "linearizability", { coldStarts: [] });
}

/** Without an explanation for the loss, the checkers must report it. */
function requireDetected(
  stage: Stage,
  by: Violation["invariant"],
  without: { readonly losses?: readonly LossRecord[]; readonly coldStarts?: readonly number[] },
): void {
  const { cluster } = stage;
  let result: string | undefined;
  try {
    checkHistory(cluster.history, workloadNamespaces, {
      coldStarts: (_namespace, key) =>
        without.coldStarts ?? cluster.coldStartsOf(slotOf(utf8(key))),
      clockSlackMs: 0,
      losses: without.losses ?? cluster.control.newest.losses,
    });
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    result = error.invariant;
  }
  stage.demand(result === by, by, `unexplained, it is found by ${by}, not by ${result}`);
}

/** The split-brain test and the data loss scenarios. */
export const limitScenarios: readonly Directed[] = [
  { name: "split-brain", rule: "§4 a primary that is cut off", script: splitBrain },
  { name: "async-loss", rule: "§5 async", script: asyncLoss },
  { name: "all-copies-lost", rule: "§10 I10, not promised", script: allReplicasLost },
  {
    name: "last-in-sync-lost",
    rule: "§10 I10, not promised",
    knobs: { shards: 6, settings: { ...settingsForLease(1000), copies: 2 } },
    script: lastInSyncLost,
  },
];

/** The probe with clock rates far beyond what the settings allow: it must find two primaries. */
export const splitBrainBeyondBound: Directed = {
  name: "split-brain-beyond-bound",
  rule: "§4 only bounded clock rates are assumed",
  knobs: { clockSpreadPct: 45 },
  script: splitBrain,
};
