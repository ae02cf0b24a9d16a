// Drives planned changes of primary (handovers) for moves and drains (PROTOCOL §7). The leader
// waits for the target to respond, repeats its request until the primary confirms that it has
// stopped serving (Release), then proposes the new primary (Transfer). On a timeout it aborts.

import { appendTo } from "../../../../base/maps.js";
import { after, type Duration, distantPast, type Instant } from "../../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../../model/ids.js";
import { limits } from "../../../../model/limits.js";
import {
  expectationOf,
  hasMember,
  type Member,
  type Shard,
  type ShardExpectation,
  sameMember,
} from "../../../../model/shard-map.js";
import type { BeginHandOver, Split, Transfer } from "../../commands/command.js";
import type { PositionQuery, ReleasedShard, ReleaseRequest } from "../../lease/message.js";
import type { NodeRecord } from "../../state/control-state.js";
import {
  activeMerge,
  type HandOverRecord,
  handOverOf,
  type MoveRecord,
  movesByShard,
  type SplitOperation,
  splitsByShard,
} from "../../state/operation.js";
import { primaryCounts } from "../candidates.js";
import type { ProposalTracker } from "../proposals.js";
import { Failback } from "../regions/failback.js";
import type { LeaderView, RosterEntry } from "../roster.js";
import { departureBatchSize } from "./departures.js";
import { TargetChecks } from "./target-checks.js";

/** A handover without a release after this time is aborted. */
const handOverTimeoutMs: Duration = 3000;
/** The backoff after a shard's handover is aborted. */
const handOverPauseMs: Duration = 1000;

type ReleaseItem = ReleaseRequest["items"][number];

/** The actions found by one pass over all shards. */
type PlannedActions = {
  /** Grouped by reason. */
  readonly begin: Map<string, BeginHandOver["items"][number][]>;
  readonly transfer: Transfer["items"][number][];
  readonly split: Omit<Split, "kind">[];
  readonly abort: { readonly expect: ShardExpectation }[];
  readonly requests: Map<NodeId, ReleaseItem[]>;
};

/** The inputs for deciding whether to hand a shard over, and to which node. */
type HandOverInput = {
  readonly primary: RosterEntry;
  readonly load: Map<NodeId, number>;
  /** How many shards each node is handing over. */
  readonly releasing: Map<NodeId, number>;
  /** The number of primaries on each node, including those being handed over. */
  readonly led: ReadonlyMap<NodeId, number>;
  readonly move: MoveRecord | undefined;
  readonly split: SplitOperation | undefined;
  /** The region where primaries belong, once all its nodes are up. */
  readonly home: string | undefined;
};

/**
 * Manages handovers for one leader term. Its fields affect only timing, so a new leader can start
 * without them. Safety rests on the Raft log and on the primary's release ({@link releaseOf}).
 */
export class HandOvers {
  readonly targets: TargetChecks;
  readonly #failback = new Failback();
  /**
   * When this leader first saw each handover, by operation ID. Invariant: it is never renewed. The
   * shard accepts no writes during a handover, so retries must not postpone the timeout.
   */
  readonly #firstSeen = new Map<number, Instant>();
  /** When each release was last requested. Requests may be lost, and repeating one is harmless. */
  readonly #requestedAt = new Map<number, Instant>();
  /**
   * Invariant: after an abort, this planner begins no handover of the shard before this time, so
   * that the queued writes can run between attempts.
   */
  readonly #pausedUntil = new Map<ShardId, Instant>();
  /** Nodes that are still handing shards over, as of the last planning pass. */
  #handingOver: ReadonlySet<NodeId> = new Set();

  constructor(term: Term) {
    this.targets = new TargetChecks(term);
  }

  /**
   * Whether the node is still handing over shards. Its other shutdown work comes afterwards, since
   * only handovers make clients wait.
   */
  isHandingOver(node: NodeId): boolean {
    return this.#handingOver.has(node);
  }

  /** Proposes any due changes, and returns the requests to send. */
  plan(
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): readonly { readonly to: NodeId; readonly message: ReleaseRequest | PositionQuery }[] {
    const actions: PlannedActions = {
      begin: new Map(),
      transfer: [],
      split: [],
      abort: [],
      requests: new Map(),
    };
    const load = primariesByNode(cluster);
    const releasing = releasesByNode(cluster, proposals);
    const primaries = primaryCounts(cluster.state.shards);
    const moves = movesByShard(cluster.state.inProgress);
    const splits = splitsByShard(cluster.state.inProgress);
    const home = this.#failback.targetRegion(cluster);
    for (const shard of cluster.state.shards) {
      if (proposals.isShardBusy(shard.id)) continue;
      const primary = cluster.roster.current(shard.primary);
      if (primary?.live !== true) continue;
      const operation = handOverOf(cluster.state.operations, shard);
      if (operation !== undefined) {
        const isOver = this.#advance(shard, { operation, primary }, cluster, actions);
        const { id } = primary.record;
        if (isOver) releasing.set(id, (releasing.get(id) ?? 0) - 1);
      } else {
        const [move, split] = [moves.get(shard.id), splits.get(shard.id)];
        const input = { primary, load, releasing, led: primaries, move, split, home };
        this.#begin(shard, input, cluster, actions);
      }
    }
    this.#pruneEnded(cluster);
    this.#handingOver = new Set(
      cluster.roster.all
        .filter(({ member }) => cluster.roster.isLeaving(member))
        .filter(
          ({ record }) => (releasing.get(record.id) ?? 0) > 0 || awaitsDrain(record, primaries),
        )
        .map(({ record }) => record.id),
    );
    propose(actions, proposals);
    const requests = Array.from(actions.requests, ([to, items]) => {
      return { to, message: { kind: "release-request", items } as const };
    });
    return [...this.targets.takeQueries(), ...requests];
  }

  /** Returns whether the handover ends now, so that the next may begin in the same batch. */
  #advance(
    shard: Shard,
    { operation, primary }: { operation: HandOverRecord; primary: RosterEntry },
    cluster: LeaderView,
    actions: PlannedActions,
  ): boolean {
    const { roster, state, time } = cluster;
    const { id, to } = operation;
    const expect = expectationOf(shard);
    const since = this.#firstSeen.get(id) ?? time.now;
    this.#firstSeen.set(id, since);
    // ⚑ release-first
    const released = releaseOf(shard, id, primary);
    const inSync = hasMember(shard.inSync, to);
    const ready = inSync && roster.isLive(to);
    const timeoutMs = ready ? handOverTimeoutMs : state.settings.leaseMs;
    // ⚑ hand-over-ends
    const cannotSucceed = !inSync || time.hasPassed(after(since, timeoutMs));
    // Shards that pause for a merge continue together; see merging.ts.
    const isMerged = sameMember(to, shard.primary) && activeMerge(state.inProgress) !== undefined;
    // A stopping node cannot keep its shard, so asking the target would only lengthen the pause.
    const isUnchecked = sameMember(to, shard.primary) || primary.heartbeat?.leaving === true;
    // The shard is served until its target has responded.
    // ⚑ target-responds-first
    const hasResponded = isUnchecked || this.targets.confirm(operation, cluster);
    if (ready && hasResponded && released !== undefined && !isMerged) {
      const { lastSequence } = released;
      // A primary releases a shard to itself in order to split it.
      if (sameMember(to, shard.primary)) actions.split.push({ expect, lastSequence });
      else actions.transfer.push({ expect, to, lastSequence });
      return true;
    }
    if (cannotSucceed) {
      actions.abort.push({ expect });
      this.#pausedUntil.set(shard.id, after(time.now, handOverPauseMs));
      return true;
    }
    // ⚑ release-awaits-the-target
    if (!hasResponded) return false;
    if (
      time.hasPassed(after(this.#requestedAt.get(id) ?? distantPast, state.settings.heartbeatMs))
    ) {
      this.#requestedAt.set(id, time.now);
      appendTo(actions.requests, primary.record.id, {
        shard: shard.id,
        epoch: shard.epoch,
        operation: id,
        to,
      });
    }
    return false;
  }

  #begin(
    shard: Shard,
    { primary, load, releasing, led, move, split, home }: HandOverInput,
    cluster: LeaderView,
    actions: PlannedActions,
  ): void {
    const pausedUntil = this.#pausedUntil.get(shard.id);
    if (pausedUntil !== undefined && !cluster.time.hasPassed(pausedUntil)) return;
    const successor = successorOfMove(shard, move, cluster);
    const isDraining = primary.record.state === "DRAINING";
    const from = primary.record.id;
    const inProgress = releasing.get(from) ?? 0;
    const isLeaving = primary.heartbeat?.leaving === true;
    if (
      inProgress >=
      (isLeaving ? departureBatchSize(led.get(from) ?? 0) : limits.handOversPerNodeMax)
    )
      return;
    const isRemote = home !== undefined && move === undefined && primary.record.region !== home;
    const failbackTarget =
      isRemote && !isDraining ? chooseTarget(shard, cluster, load, home) : undefined;
    const target =
      successor ?? failbackTarget ?? (isDraining ? chooseTarget(shard, cluster, load) : undefined);
    if (target !== undefined) {
      releasing.set(from, inProgress + 1);
      load.set(target.node, (load.get(target.node) ?? 0) + 1);
      const reason =
        successor !== undefined
          ? `operation ${move?.id} moves it`
          : failbackTarget !== undefined
            ? "failback to the home region"
            : "its node is draining";
      this.#add(shard, target, reason, actions);
    } else if (!isDraining && mayBeSplit(shard, split, move)) {
      releasing.set(from, inProgress + 1);
      // A handover to the primary itself: the released shard is then split.
      this.#add(shard, primary.member, `operation ${split?.id} splits it`, actions);
    }
  }

  #add(shard: Shard, target: Member, reason: string, actions: PlannedActions): void {
    appendTo(actions.begin, reason, { expect: expectationOf(shard), to: target });
  }

  #pruneEnded({ state, time }: LeaderView): void {
    for (const id of this.#firstSeen.keys()) {
      if (state.operations.get(id)?.phase === "releasing") continue;
      this.#firstSeen.delete(id);
      this.#requestedAt.delete(id);
      this.targets.forget(id);
    }
    for (const [shard, until] of this.#pausedUntil) {
      if (time.now >= until) this.#pausedUntil.delete(shard);
    }
  }
}

/** A split waits while any replica is catching up, since the transfer would have to restart. */
function mayBeSplit(
  shard: Shard,
  split: SplitOperation | undefined,
  move: MoveRecord | undefined,
): boolean {
  // A split ends the standby, which is the shard's only other replica.
  // ⚑ split-awaits-the-standby
  if (shard.standby !== undefined) return false;
  return split !== undefined && move?.phase !== "moving" && shard.joining.length === 0;
}

function propose(
  { begin, transfer, split, abort }: PlannedActions,
  proposals: ProposalTracker,
): void {
  const scope = (items: readonly { readonly expect: ShardExpectation }[]) => ({
    shards: items.map(({ expect }) => expect.shard),
    nodes: [],
  });
  if (transfer.length > 0)
    proposals.propose({ kind: "transfer", items: transfer }, scope(transfer));
  for (const one of split) proposals.propose({ kind: "split", ...one }, scope([one]));
  for (const [reason, items] of begin) {
    proposals.propose({ kind: "begin-hand-over", items, reason }, scope(items));
  }
  if (abort.length > 0) {
    const reason = "the target is down or out of sync, or the release timed out";
    proposals.propose({ kind: "abort-hand-over", items: abort, reason }, scope(abort));
  }
}

/** The target of the shard's move, once it is in sync and the move concerns the primary. */
function successorOfMove(
  shard: Shard,
  move: MoveRecord | undefined,
  { roster }: LeaderView,
): Member | undefined {
  if (move === undefined || !sameMember(shard.primary, move.from)) return undefined;
  const isSuccessor =
    hasMember(shard.inSync, move.to) &&
    roster.active.some(({ member }) => sameMember(member, move.to));
  return isSuccessor ? move.to : undefined;
}

function releasesByNode({ state }: LeaderView, proposals: ProposalTracker): Map<NodeId, number> {
  const counts = new Map<NodeId, number>();
  for (const shard of state.shards) {
    const node = shard.primary?.node;
    const hasBegun = handOverOf(state.operations, shard) !== undefined;
    // The shard's current proposal starts or ends its handover.
    if (node === undefined || hasBegun === proposals.isShardBusy(shard.id)) continue;
    counts.set(node, (counts.get(node) ?? 0) + 1);
  }
  return counts;
}

/** Whether the node has primaries and is not draining yet. */
function awaitsDrain({ id, state }: NodeRecord, primaries: ReadonlyMap<NodeId, number>): boolean {
  return state === "ACTIVE" && primaries.has(id);
}

/** The number of primaries per node, including incoming handovers. */
function primariesByNode({ state }: LeaderView): Map<NodeId, number> {
  return primaryCounts(
    state.shards.map((shard) => {
      const operation = handOverOf(state.operations, shard);
      return operation === undefined ? shard : { ...shard, primary: operation.to };
    }),
  );
}

/** The in-sync member whose active node has the fewest primaries, optionally within one region. */
function chooseTarget(
  shard: Shard,
  { roster }: LeaderView,
  load: ReadonlyMap<NodeId, number>,
  region?: string,
): Member | undefined {
  let best: Member | undefined;
  for (const { member, record } of roster.active) {
    if (region !== undefined && record.region !== region) continue;
    if (!hasMember(shard.inSync, member) || sameMember(member, shard.primary)) continue;
    if (best === undefined || (load.get(member.node) ?? 0) < (load.get(best.node) ?? 0)) {
      best = member;
    }
  }
  return best;
}

/** The Release that this leader itself received from the shard's current primary ⚑. */
export function releaseOf(
  shard: Shard,
  operation: number,
  primary: RosterEntry,
): ReleasedShard | undefined {
  // ⚑ release-of-this-epoch
  return primary.heartbeat?.released.find(
    (one) => one.shard === shard.id && one.epoch === shard.epoch && one.operation === operation,
  );
}
