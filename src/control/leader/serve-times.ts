// Computes how long a new primary must wait before serving: until the leases of all primaries since
// the last graceful change of primary have expired (PROTOCOL §6.4).

import { after, type Duration, type Instant, later, longAgo } from "../../base/time.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { fullLease } from "../../model/settings.js";
import { type Member, type Shard, sameMember } from "../../model/shard-map.js";
import type { ServeAfter } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";

/**
 * The earliest time at which a shard may be served, and when this leader saw the current epoch
 * begin.
 */
type ServeTime = { notBefore: Instant; epochSeenAt: Instant };

/** How long confirmations to a new primary include its shard's takeover wait. */
const freshMs = ({ settings }: ControlState): Duration => 3 * fullLease(settings);

export type ServeObservation = {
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
  readonly #floor: Instant;
  /**
   * The shards that each node recently took over from a fenced primary, and perhaps some that it
   * has since lost. A lease renewal checks only these.
   */
  readonly #fresh = new Map<NodeId, Set<ShardId>>();

  /** A new leader has no record of earlier leases, so all shards wait for them to expire ⚑. */
  constructor(state: ControlState, electedAt: Instant) {
    // ⚑ new-leader-waits
    this.#floor = after(electedAt, fullLease(state.settings));
    for (const shard of state.shards) {
      this.#times.set(shard.id, this.#unknown(shard, electedAt));
      this.#recordFresh(shard);
    }
  }

  /** Updates the bounds after an applied batch. */
  observe(seen: ServeObservation): void {
    if (seen.before.shards === seen.after.shards) return;
    for (const shard of seen.after.shards) {
      const earlier = seen.before.shards[shard.id];
      if (earlier === shard) continue;
      const time = this.#times.get(shard.id);
      this.#recordFresh(shard);
      if (earlier === undefined || time === undefined) {
        this.#times.set(shard.id, this.#unknown(shard, seen.now));
        continue;
      }
      time.notBefore = evaluate(time.notBefore, earlier, shard, seen);
      if (earlier.epoch !== shard.epoch) time.epochSeenAt = seen.now;
    }
  }

  /** No node may serve the shard before this time. */
  notBefore(shard: ShardId): Instant {
    return this.#times.get(shard)?.notBefore ?? this.#floor;
  }

  /**
   * The takeover waits to send to a process: one for each shard that it took over from a fenced
   * primary, until its own wait must have ended. They are repeated, since a confirmation may be
   * lost.
   */
  waitsOf(member: Member, state: ControlState, now: Instant): readonly ServeAfter[] {
    const waits: ServeAfter[] = [];
    const fresh = this.#fresh.get(member.node);
    if (fresh === undefined) return waits;
    for (const id of fresh) {
      const shard = state.shards[id];
      const time = this.#times.get(id);
      const isLed = shard?.takeover === "fenced" && shard.primary?.node === member.node;
      if (!isLed || time === undefined || now > after(time.epochSeenAt, freshMs(state))) {
        fresh.delete(id);
      } else if (sameMember(shard.primary, member)) {
        const remainingMs = Math.ceil(Math.max(0, time.notBefore - now));
        waits.push({ shard: id, epoch: shard.epoch, remainingMs });
      }
    }
    return waits;
  }

  #recordFresh({ id, primary, takeover }: Shard): void {
    if (primary === undefined || takeover !== "fenced") return;
    const shards = this.#fresh.get(primary.node) ?? new Set();
    this.#fresh.set(primary.node, shards.add(id));
  }

  /**
   * The bound for a shard that is new to this leader. Only a shard that never had an epoch is known
   * to have no leases.
   */
  #unknown(shard: Shard, now: Instant): ServeTime {
    return { notBefore: shard.epoch === 0 ? longAgo : this.#floor, epochSeenAt: now };
  }
}

/** The shard's new bound after it changed from `earlier` to `shard`. */
function evaluate(bound: Instant, earlier: Shard, shard: Shard, seen: ServeObservation): Instant {
  const old = earlier.primary;
  const replaced = old !== undefined && !sameMember(old, shard.primary);
  if (earlier.epoch === shard.epoch) {
    // ⚑ wait-is-inherited
    return replaced ? later(bound, seen.leaseEnd(old)) : bound;
  }
  // A release ends every earlier lease, since a primary releases only after its own takeover wait.
  // But an aborted handover installs the same process again, and its wait continues.
  if (shard.takeover === "clean") {
    return sameMember(old, shard.primary) ? bound : longAgo;
  }
  // ⚑ wait-outlasts-the-epoch
  const earliest = replaced ? later(bound, seen.leaseEnd(old)) : bound;
  // This leader missed an intermediate primary, so it must allow for a full lease.
  const skipped = shard.ordinal > earlier.ordinal + 1 || shard.primary === undefined;
  return skipped ? later(earliest, after(seen.now, fullLease(seen.after.settings))) : earliest;
}
