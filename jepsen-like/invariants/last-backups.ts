// Checks that no shard starts empty while the process of its last backup still has the items
// (invariant I60). It follows that backup itself, so it also fails a cluster that names no standby.

import type { ControlState } from "../../src/core/control/state/control-state.js";
import { hasItemsIn } from "../../src/core/control/state/durable-namespaces.js";
import { handOverOf } from "../../src/core/control/state/operation.js";
import { isEligible } from "../../src/core/control/state/registry.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { NodeId, ShardId } from "../../src/model/ids.js";
import { hasMember, type Member, type Shard, sameMember } from "../../src/model/shard-map.js";
import type { RunningNode, SimNode } from "../world/sim/sim-node.js";
import { type ObservedCluster, reaches } from "./cold-starts.js";

/** The last backup that left a shard's in-sync set under the current primary. */
type LastBackup = {
  epoch: number;
  readonly since: number;
  readonly primary: Member;
  readonly backup: Member;
  /** The keeper if it was a sound choice, and otherwise every node that could have been one. */
  keepers: readonly Member[];
};

/** All nodes must make the same choice, so an earlier cluster version keeps its own. */
const keeperChoiceSince = 11;

export class LastBackups {
  readonly #cluster: ObservedCluster;
  readonly #shards = new Map<ShardId, LastBackup>();

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster;
  }

  onStateChange(state: ControlState, before: ControlState): void {
    for (const shard of state.shards) {
      const earlier = before.shards[shard.id];
      const last = this.#shards.get(shard.id);
      const isEmptied = shard.coldEpoch > before.appliedIndex && shard.beginning === "cold";
      if (last !== undefined && isEmptied) this.#check(shard.id, last, before);
      if (earlier?.standby !== undefined) checkNoSplitBegins(shard, earlier, state);
      if (last !== undefined && !remains(last, shard, state, before)) this.#shards.delete(shard.id);
      if (earlier !== undefined && earlier !== shard) this.#follow(shard, earlier, state);
    }
  }

  /** A backup that is, or must be, resynchronized no longer has all items. */
  stepEnded({ driver }: RunningNode): void {
    for (const [id, { backup, primary }] of this.#shards) {
      if (!sameMember(driver.member, backup) && !sameMember(driver.member, primary)) continue;
      const own = this.#processOf(backup)?.running?.driver.shard(id)?.replica;
      const floor = driver.shard(id)?.replica.records.floor ?? 0;
      if (own?.position().complete !== true || floor > own.acked()) this.#shards.delete(id);
    }
  }

  #follow(shard: Shard, earlier: Shard, state: ControlState): void {
    const { primary, inSync, standby } = shard;
    const left = earlier.inSync.filter((one) => !hasMember(inSync, one));
    const backup = standby?.member ?? left.find((one) => hasMember(shard.backups, one));
    if (inSync.length !== 1 || earlier.inSync.length < 2 || !primary || !backup) return;
    const others = [...state.nodes.values()]
      .filter(({ id }) => id !== primary.node && id !== backup.node)
      .map(({ id, incarnation }) => ({ node: id, incarnation }));
    // Any other backup of the shard has stalled too, so it is a poor keeper.
    const isListed = (one: Member): boolean => hasMember(shard.backups, one);
    const isPoor = standby && isListed(standby.keeper) && state.clusterVersion >= keeperChoiceSince;
    const better = isPoor ? others.filter((one) => !isListed(one)) : [];
    const keepers = standby === undefined ? others : [standby.keeper, ...better];
    const last = { epoch: shard.epoch, since: this.#cluster.now, primary, backup, keepers };
    if (remains(last, shard, state, state)) this.#shards.set(shard.id, last);
  }

  #check(id: ShardId, last: LastBackup, { settings }: ControlState): void {
    const cluster = this.#cluster;
    const [leader, backup] = [cluster.leader(), this.#processOf(last.backup)];
    // A scenario may drop individual messages on a connected link.
    if (leader === undefined || backup === undefined || cluster.network.intercept) return;
    const recentMs = 3 * settings.leaseWaitMs;
    const isNear = (one: SimNode, other: SimNode): boolean =>
      reaches(cluster, one, other, recentMs);
    const keeper = last.keepers
      .map((member) => this.#processOf(member))
      .find((node) => {
        if (node === undefined || !this.#couldKeepNotes(node, last)) return false;
        return isNear(node, backup) && isNear(node, leader) && isNear(backup, leader);
      });
    demand(keeper === undefined, "I60", () => {
      const reason = `${backup.id} has its items, and ${keeper?.id} could keep notes`;
      return `shard ${id} starts empty although ${reason}`;
    });
  }

  /** Whether no injected fault has affected the node, or its links to the primary, meanwhile. */
  #couldKeepNotes({ id, running }: SimNode, { primary, since }: LastBackup): boolean {
    const { network } = this.#cluster;
    const openSince = (from: NodeId, to: NodeId): number => network.openSince(from, to);
    const times = [openSince(id, primary.node), openSince(primary.node, id)];
    return Math.max(running?.process.awakeSince ?? Number.POSITIVE_INFINITY, ...times) <= since;
  }

  #processOf(member: Member): SimNode | undefined {
    const node = this.#cluster.nodes.get(member.node);
    const driver = node?.running?.driver;
    return sameMember(driver?.member, member) && driver?.leaving === false ? node : undefined;
  }
}

/** A split ends the standby. That is excused only if the shard was already pausing for it. */
function checkNoSplitBegins(shard: Shard, earlier: Shard, { operations }: ControlState): void {
  if (shard.pendingOp === earlier.pendingOp || shard.standby?.since !== earlier.standby?.since)
    return;
  const isSplitting = sameMember(handOverOf(operations, shard)?.to, shard.primary);
  demand(
    !isSplitting,
    "I60",
    () => `shard ${shard.id} pauses for a split although it has a standby`,
  );
}

/** Whether the backup must still be able to take over. Forgets the keepers that were fenced. */
function remains(
  last: LastBackup,
  shard: Shard,
  state: ControlState,
  before: ControlState,
): boolean {
  const isAbort = state.history.some(
    ({ kind, index, shards }) =>
      kind === "hand-over-aborted" && index === shard.epoch && shards.includes(shard.id),
  );
  if (isAbort && shard.ordinal === (before.shards[shard.id]?.ordinal ?? 0) + 1)
    last.epoch = shard.epoch;
  if (shard.epoch !== last.epoch || shard.inSync.length > 1) return false;
  last.keepers = last.keepers.filter((keeper) => isEligible(state.nodes, keeper));
  // A primary that returns from its fence begins a new epoch.
  const hasReturned =
    !isEligible(before.nodes, last.primary) && isEligible(state.nodes, last.primary);
  const isStopped = state.nodes.get(last.backup.node)?.leftAt !== undefined;
  return !hasReturned && !isStopped && getsStandby(shard, state);
}

function getsStandby({ slots }: Shard, state: ControlState): boolean {
  const { copies, home } = state.settings;
  if (copies < 2 || home !== "") return false;
  return [...state.namespaces.values()].every((namespace) => {
    const { durable, writePolicy } = namespace.config;
    const isJournaled = durable || writePolicy === "write_behind" || namespace.mayHaveBacklog;
    return !isJournaled || !hasItemsIn(namespace, slots);
  });
}
