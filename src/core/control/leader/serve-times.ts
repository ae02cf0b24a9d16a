// Computes how long a new primary must wait before serving: until the leases of all primaries since
// the last graceful change of primary have expired (PROTOCOL §6.4).

import { after, type Duration, distantPast, type Instant, later } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import { maxLeaseDuration } from "../../../model/settings.js";
import { type Member, type Shard, sameMember } from "../../../model/shard-map.js";
import type { ServeAfter } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";

/**
 * The earliest time at which a shard may be served, and when this leader saw the current epoch
 * begin.
 */
type ServeTime = { notBefore: Instant; epochSeenAt: Instant };

/** How long confirmations to a new primary include its shard's takeover wait. */
const resendWindowMs = ({ settings }: ControlState): Duration => 3 * maxLeaseDuration(settings);

export type StateChange = {
  readonly before: ControlState;
  readonly after: ControlState;
  readonly now: Instant;
  /** When the process's lease is certain to have expired. Call this after renewals have stopped. */
  readonly leaseEnd: (member: Member) => Instant;
};

/** The serve times of all shards during one leader term. */
export class ServeTimes {
  readonly #times = new Map<ShardId, ServeTime>();
  /** The time until which leases granted by earlier leaders may last. */
  readonly #priorLeaseEnd: Instant;
  /**
   * The shards that each node recently took over from a fenced primary, and perhaps some that it
   * has since lost. A lease renewal checks only these.
   */
  readonly #recentTakeovers = new Map<NodeId, Set<ShardId>>();

  /** A new leader has no record of earlier leases, so all shards wait for them to expire ⚑. */
  constructor(state: ControlState, electedAt: Instant) {
    // ⚑ new-leader-waits
    this.#priorLeaseEnd = after(electedAt, maxLeaseDuration(state.settings));
    for (const shard of state.shards) {
      this.#times.set(shard.id, this.#initialTime(shard, electedAt));
      this.#recordTakeover(shard);
    }
  }

  /** Updates the bounds after an applied batch. */
  observe(change: StateChange): void {
    if (change.before.shards === change.after.shards) return;
    for (const shard of change.after.shards) {
      const earlier = change.before.shards[shard.id];
      if (earlier === shard) continue;
      const time = this.#times.get(shard.id);
      this.#recordTakeover(shard);
      if (earlier === undefined || time === undefined) {
        this.#times.set(shard.id, this.#initialTime(shard, change.now));
        continue;
      }
      time.notBefore = nextBound(time.notBefore, earlier, shard, change);
      if (earlier.epoch !== shard.epoch) time.epochSeenAt = change.now;
    }
  }

  /** No node may serve the shard before this time. */
  notBefore(shard: ShardId): Instant {
    return this.#times.get(shard)?.notBefore ?? this.#priorLeaseEnd;
  }

  /**
   * The takeover waits to send to a process: one for each shard that it took over from a fenced
   * primary, until its own wait must have ended. They are repeated, since a confirmation may be
   * lost.
   */
  waitsOf(member: Member, state: ControlState, now: Instant): readonly ServeAfter[] {
    const waits: ServeAfter[] = [];
    const recent = this.#recentTakeovers.get(member.node);
    if (recent === undefined) return waits;
    for (const id of recent) {
      const shard = state.shards[id];
      const time = this.#times.get(id);
      const isTakenOver = shard?.takeover === "fenced" && shard.primary?.node === member.node;
      if (
        !isTakenOver ||
        time === undefined ||
        now > after(time.epochSeenAt, resendWindowMs(state))
      ) {
        recent.delete(id);
      } else if (sameMember(shard.primary, member)) {
        const remainingMs = Math.ceil(Math.max(0, time.notBefore - now));
        waits.push({ shard: id, epoch: shard.epoch, remainingMs });
      }
    }
    return waits;
  }

  #recordTakeover({ id, primary, takeover }: Shard): void {
    if (primary === undefined || takeover !== "fenced") return;
    const shards = this.#recentTakeovers.get(primary.node) ?? new Set();
    this.#recentTakeovers.set(primary.node, shards.add(id));
  }

  /**
   * The bound for a shard that is new to this leader. Only a shard that never had an epoch is known
   * to have no leases.
   */
  #initialTime(shard: Shard, now: Instant): ServeTime {
    return { notBefore: shard.epoch === 0 ? distantPast : this.#priorLeaseEnd, epochSeenAt: now };
  }
}

/** The shard's new bound after it changed from `earlier` to `shard`. */
function nextBound(bound: Instant, earlier: Shard, shard: Shard, change: StateChange): Instant {
  const old = earlier.primary;
  const replaced = old !== undefined && !sameMember(old, shard.primary);
  if (earlier.epoch === shard.epoch) {
    // ⚑ wait-is-inherited
    return replaced ? later(bound, change.leaseEnd(old)) : bound;
  }
  // A release ends every earlier lease, since a primary releases only after its own takeover wait.
  // But an aborted handover installs the same process again, and its wait continues.
  if (shard.takeover === "clean") {
    return sameMember(old, shard.primary) ? bound : distantPast;
  }
  // ⚑ wait-outlasts-the-epoch
  const earliest = replaced ? later(bound, change.leaseEnd(old)) : bound;
  // This leader missed an intermediate primary, so it must allow for a full lease.
  const skipped = shard.ordinal > earlier.ordinal + 1 || shard.primary === undefined;
  return skipped
    ? later(earliest, after(change.now, maxLeaseDuration(change.after.settings)))
    : earliest;
}
