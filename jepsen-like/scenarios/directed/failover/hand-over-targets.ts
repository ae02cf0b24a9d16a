// Scenarios for handovers to a node that has died, but still counts as live (PROTOCOL §7).

import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { rolesOfShard } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

type Roles = { readonly shard: number; readonly primary: SimNode; readonly target: SimNode };

/** An idle shard whose only backup is not the Raft leader. */
function pickRoles(stage: Stage): Roles {
  const leader = stage.leader();
  const { id } = stage.shardWhere(({ backups }) => backups[0]?.node !== leader.id);
  const { primary, backups } = rolesOfShard(stage, id);
  stage.set(stage.keyIn(id));
  stage.runFor(200);
  return { shard: id, primary, target: backups[0] };
}

/** Waits for the end of the handover. Only the epoch of its abort may interrupt the primary. */
function requireUndisturbed(stage: Stage, { shard, primary }: Roles): void {
  stage.until("the handover", () => stage.shard(shard).pendingOp !== undefined);
  stage.eventually("the end of the handover", () => {
    if (stage.shard(shard).pendingOp === undefined) return true;
    stage.demand(stage.serves(primary, shard), "I22", "the shard pauses for a dead node");
    return false;
  });
  stage.demand(stage.primary(shard) === primary, "I22", "the shard goes to a dead node");
  stage.eventually("the primary's return", () => stage.serves(primary, shard), 100);
  stage.runFor(2 * stage.fullLeaseMs);
  const hasLoss = stage.cluster.control.newest.losses.some((loss) => loss.shard === shard);
  stage.demand(!hasLoss, "I20", "a healthy shard has a loss record");
}

function toDeadNode(leaseMs: number): Directed {
  return {
    name: `hand-over-to-a-dead-node-${leaseMs}`,
    rule: "§7 a shard is served until the target of its handover has responded",
    knobs: { shards: 6, settings: { ...settingsForLease(leaseMs), copies: 2 } },
    script(stage) {
      const roles = pickRoles(stage);
      stage.kill(roles.target);
      stage.handOver(roles.shard, roles.target);
      requireUndisturbed(stage, roles);
    },
  };
}

const lateResponse: Directed = {
  name: "hand-over-after-a-late-response",
  rule: "§7 a response counts only for handovers that began before its query",
  knobs: { shards: 6, settings: { ...settingsForLease(1000), copies: 2 } },
  script(stage) {
    const roles = pickRoles(stage);
    const { shard, target } = roles;
    const responses = stage.hold({ from: target, lease: ({ kind }) => kind === "position-answer" });
    const { epoch } = stage.shard(shard);
    stage.handOver(shard, target);
    stage.until("the abort", () => stage.shard(shard).epoch > epoch);
    stage.runFor(200);
    stage.kill(target);
    stage.handOver(shard, target);
    stage.until("another handover", () => stage.shard(shard).pendingOp !== undefined);
    stage.runFor(50);
    responses.release();
    requireUndisturbed(stage, roles);
  },
};

/** With the longer lease, the handover times out before its target is fenced. */
export const handOverTargetScenarios: readonly Directed[] = [
  toDeadNode(1000),
  toDeadNode(4000),
  lateResponse,
];
