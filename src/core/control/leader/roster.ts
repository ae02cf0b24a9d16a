// The leader's snapshot of all nodes: last heartbeat, health, and whether any action is needed.

import type { Instant } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import { type Member, type Shard, sameMember } from "../../../model/shard-map.js";
import type { LeaseGrantor } from "../lease/grantor.js";
import type { Heartbeat } from "../lease/message.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import { holdsItems } from "../state/registry.js";
import type { FailureDetector } from "./detector.js";
import type { PlanTime } from "./plan-time.js";

export type RosterEntry = {
  readonly record: NodeRecord;
  readonly member: Member;
  /** The last heartbeat of the current incarnation in this leader term. */
  readonly heartbeat: Heartbeat | undefined;
  /** Sent a heartbeat within a lease, and is not fenced or about to be: may be given work. */
  readonly live: boolean;
  /** Fenced, but sent a heartbeat after the fence and within a lease. */
  readonly returned: boolean;
  /** Unresponsive for a lease duration, but not yet fenced. */
  readonly missing: boolean;
  /** The node relinquished its lease, and no later heartbeat was confirmed. */
  readonly gaveUp: boolean;
};

/** A snapshot of all nodes. */
export class Roster {
  readonly #entries = new Map<NodeId, RosterEntry>();
  /** Every node, in the order of the control state. */
  readonly all: readonly RosterEntry[];
  readonly live: readonly RosterEntry[];
  /** Nodes that may be given shards: live, and not being drained. */
  readonly active: readonly RosterEntry[];

  constructor(state: ControlState, detector: FailureDetector, grantor: LeaseGrantor) {
    for (const record of state.nodes.values()) {
      this.#entries.set(record.id, entryOf(record, state.settings.leaseMs, detector, grantor));
    }
    this.all = [...this.#entries.values()];
    this.live = this.all.filter((entry) => entry.live);
    this.active = this.live.filter(
      ({ record, heartbeat }) =>
        record.state === "ACTIVE" && heartbeat?.leaving === false && holdsItems(record),
    );
  }

  /** The live nodes that cannot keep journals. */
  badDisks(): NodeId[] {
    return this.live.flatMap(({ record, heartbeat }) => (heartbeat?.hasBadDisk ? record.id : []));
  }

  /** Whether automatic balancing must wait, since it could discard the only correct replica. */
  hasFailedVerification(): boolean {
    // ⚑ finding-pauses-balancing
    return this.live.some(({ heartbeat }) => heartbeat?.hasFailedVerification === true);
  }

  /** The node's entry if `member` is its current incarnation. */
  current(member: Member | undefined): RosterEntry | undefined {
    const entry = member === undefined ? undefined : this.#entries.get(member.node);
    return sameMember(entry?.member, member) ? entry : undefined;
  }

  /** Whether this process may be given work. */
  isLive(member: Member | undefined): boolean {
    return this.current(member)?.live === true;
  }

  /** Whether this process is live and shutting down. */
  isLeaving(member: Member): boolean {
    const entry = this.current(member);
    return entry?.live === true && entry.heartbeat?.leaving === true;
  }

  /** Whether this process may still return with its in-memory data. */
  mayReturn(member: Member): boolean {
    const entry = this.current(member);
    return entry !== undefined && entry.record.state !== "GONE";
  }

  /** Whether the shard has a primary that can serve it. */
  isServed(shard: Shard): boolean {
    return this.isLive(shard.primary);
  }
}

/** A process that this leader last saw running normally has crashed, or is still running. */
export function wasRunning({ heartbeat }: RosterEntry): boolean {
  return heartbeat?.leaving === false;
}

/** How long absent nodes are awaited; see return-deadlines.ts. */
export type ReturnTimes = {
  /** Returns `now` for a live node. */
  absentSince(node: NodeId, now: Instant): Instant;
  deadlineOf(node: NodeId, now: Instant): Instant;
  /** The latest deadline of these nodes, or `now` if there are none. */
  latestOf(nodes: readonly { readonly node: NodeId }[], now: Instant): Instant;
};

/** The input of every part of the coordinator. */
export type LeaderView = {
  readonly state: ControlState;
  readonly roster: Roster;
  readonly voters: readonly NodeId[];
  /** Shards whose joining replicas are too slow to wait for. */
  readonly slow: ReadonlySet<ShardId>;
  readonly time: PlanTime;
  readonly returns: ReturnTimes;
};

function entryOf(
  record: NodeRecord,
  leaseMs: number,
  detector: FailureDetector,
  grantor: LeaseGrantor,
): RosterEntry {
  const member = { node: record.id, incarnation: record.incarnation };
  const heartbeat = grantor.heartbeatOf(member);
  const inService = record.state === "ACTIVE" || record.state === "DRAINING";
  const isTimedOut =
    detector.msSinceContact(member) >= leaseMs &&
    !(inService && detector.isDelayedByCongestion(member, leaseMs));
  const isResponsive = heartbeat !== undefined && !isTimedOut;
  return {
    record,
    member,
    heartbeat,
    live: inService && isResponsive && !grantor.isFrozen(member),
    // A longer lease makes a heartbeat from before the fence look recent again.
    // ⚑ return-follows-the-fence
    returned: record.state === "FENCED" && isResponsive && grantor.isInContact(member),
    missing: inService && isTimedOut,
    gaveUp: grantor.hasRelinquished(member),
  };
}
