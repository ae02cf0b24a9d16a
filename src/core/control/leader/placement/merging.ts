// Drives a shard merge (PROTOCOL §7): moves one shard to the other's nodes, pauses both, and
// proposes the merge once their primaries confirm the pause.

import { after, type Duration, type Instant } from "../../../../base/time.js";
import {
  expectationOf,
  hasMember,
  type Member,
  type Shard,
  sameMember,
} from "../../../../model/shard-map.js";
import type { Command, MergeShards, MoveItem } from "../../commands/command.js";
import { mergeBlocker } from "../../commands/merges.js";
import {
  activeMerge,
  type MergeOperation,
  movesByShard,
  pauseOf,
  shardsPausedBy,
} from "../../state/operation.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { releaseOf } from "./hand-over.js";

/** A merge is abandoned after this long without any of its shards moving. */
const mergeTimeoutMs: Duration = 10_000;
/** How long the shards serve between two attempts to pause. */
const cooldownMs: Duration = 1000;
/** A merge is also abandoned after this many moves per replica, since something is undoing them. */
const movesPerReplicaMax = 4;

type Attempt = { readonly id: number; moves: number; movedAt: Instant; pausedAt?: Instant };

/** Manages merges for one leader term. */
export class MergePlanner {
  #attempt: Attempt | undefined;

  /** Proposes the next step of the merge that is in progress. */
  plan(cluster: LeaderView, proposals: ProposalTracker): void {
    const { shards, inProgress } = cluster.state;
    const merge = activeMerge(inProgress);
    if (merge === undefined) return;
    const paused = shardsPausedBy(merge, shards);
    if (paused.some(({ id }) => proposals.isShardBusy(id))) return;
    const command = this.#nextCommand(merge, paused, cluster);
    if (command !== undefined) proposals.propose(command, { shards: paused.map(idOf), nodes: [] });
  }

  #nextCommand(
    merge: MergeOperation,
    shards: readonly Shard[],
    cluster: LeaderView,
  ): Command | undefined {
    const { state, time, roster } = cluster;
    const { id } = merge;
    if (this.#attempt?.id !== id) this.#attempt = { id, moves: 0, movedAt: time.now };
    const attempt = this.#attempt;
    const pausing = shards.filter((shard) => pauseOf(state.inProgress, shard) !== undefined);
    const isActive = (member: Member) =>
      roster.active.some((one) => sameMember(one.member, member));
    const isEligible = shards.every(({ inSync }) => inSync.every(isActive));
    const blocker = mergeBlocker(state, merge) ?? (isEligible ? undefined : "a node is not ready");
    if (pausing.length > 0) {
      attempt.pausedAt = time.now;
      const areAllPaused = blocker === undefined && pausing.length === shards.length;
      return areAllPaused ? mergeCommand(shards, cluster) : abortCommand(pausing, blocker, cluster);
    }
    const moves = movesByShard(state.inProgress);
    if (shards.some((shard) => moves.has(shard.id))) {
      attempt.movedAt = time.now;
      return undefined;
    }
    const hasTooManyMoves = attempt.moves > movesPerReplicaMax * state.settings.copies;
    if (hasTooManyMoves || time.hasPassed(after(attempt.movedAt, mergeTimeoutMs))) {
      return { kind: "cancel-operation", id, reason: blocker ?? "the shards were not released" };
    }
    if (!isEligible || shards.some(({ pendingOp }) => pendingOp !== undefined)) return undefined;
    const reason = `operation ${id} merges it`;
    if (blocker !== undefined) {
      const items = nextMove(shards, cluster);
      if (items.length === 0) return undefined;
      attempt.moves++;
      return { kind: "begin-moves", items, together: false, parent: id, reason };
    }
    const { pausedAt } = attempt;
    if (pausedAt !== undefined && !time.hasPassed(after(pausedAt, cooldownMs))) return undefined;
    const items = shards.flatMap((shard) => {
      return shard.primary === undefined
        ? []
        : [{ expect: expectationOf(shard), to: shard.primary }];
    });
    return { kind: "begin-hand-over", items, reason };
  }
}

function idOf({ id }: Shard): Shard["id"] {
  return id;
}

/** The command that merges the shards; undefined while one of them is not released. */
function mergeCommand(shards: readonly Shard[], { roster }: LeaderView): Command | undefined {
  const items: MergeShards["items"][number][] = [];
  for (const shard of shards) {
    const primary = roster.current(shard.primary);
    const released = primary && releaseOf(shard, shard.pendingOp ?? 0, primary);
    if (released?.time === undefined) return undefined;
    const { lastSequence, time } = released;
    items.push({ expect: expectationOf(shard), lastSequence, time });
  }
  return { kind: "merge", items };
}

/**
 * Aborts the pauses if the other shards cannot pause too. A shard without a primary is left to
 * failover.
 */
function abortCommand(
  pausing: readonly Shard[],
  blocker: string | undefined,
  { roster }: LeaderView,
): Command | undefined {
  const served = pausing.filter((shard) => roster.isServed(shard));
  if (served.length === 0) return undefined;
  const items = served.map((shard) => ({ expect: expectationOf(shard) }));
  return { kind: "abort-hand-over", items, reason: blocker ?? "another shard did not pause" };
}

/**
 * The next move that colocates the second shard with the first: replicas first, then the primary.
 */
function nextMove([shard, other]: readonly Shard[], { state }: LeaderView): readonly MoveItem[] {
  if (shard?.primary === undefined || other?.primary === undefined) return [];
  const regionOf = ({ node }: Member) => state.nodes.get(node)?.region;
  const to = shard.inSync.find((member) => !hasMember(other.inSync, member));
  if (to === undefined) {
    const isColocated = sameMember(shard.primary, other.primary);
    return isColocated ? [] : [{ shard: other.id, from: other.primary, to: shard.primary }];
  }
  const spare = other.inSync.filter((member) => !hasMember(shard.inSync, member));
  const from = spare.find((member) => regionOf(member) === regionOf(to)) ?? spare[0];
  return from === undefined ? [] : [{ shard: other.id, from, to }];
}
