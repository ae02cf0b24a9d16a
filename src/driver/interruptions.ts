// Measures how long a shard could not be served although its replicas survived, as in a hang or
// without a quorum (PROTOCOL §12). Invalidations may have failed during that time.
//
// Invariant: a primary logs an interruption before it serves again. Every in-sync replica measures
// it, since any of them may become that primary. One that was interrupted alone was removed from
// the in-sync set meanwhile, and discards its measurement when it learns that, unless it is the
// standby and may still be promoted.

import type { Duration, Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isEligible } from "../core/control/state/registry.js";
import type { Epoch, ShardId } from "../model/ids.js";
import { maxLeaseDuration } from "../model/settings.js";
import { hasMember, type Member, type Shard, sameMember } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import { interruptionRecords } from "./shard/outage.js";
import type { ShardTable } from "./shard/shard-table.js";

export type InterruptionsOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly state: () => ControlState;
  readonly shards: Pick<ShardTable, "get">;
  readonly holdsLease: () => boolean;
  readonly trustsOutages: boolean;
};

/** A time by both clocks, since a suspended machine stops the monotonic one. */
type Moment = { readonly now: Instant; readonly wall: number };

type Interruption = {
  readonly since: Moment;
  /** Another node's term as primary, and when this node first saw it while holding a lease. */
  primary?: { readonly epoch: Epoch; readonly seenAt: Instant };
};

/** A primary that is not replaced within this many leases is alive, and has logged it. */
const leasesToConfirm = 3;

export class Interruptions {
  readonly #options: InterruptionsOptions;
  readonly #open = new Map<ShardId, Interruption>();
  #leasedAt: Moment | undefined;
  /** Whether the current gap in this node's lease has been recorded. */
  #hasLapsed = false;
  #mapVersion = 0;

  constructor(options: InterruptionsOptions) {
    this.#options = options;
  }

  /** Call this after each renewal and each change of the control state, before any request runs. */
  update(now: Instant): void {
    const { clock, state, holdsLease, trustsOutages } = this.#options;
    if (trustsOutages) return;
    const { shards, nodes, settings, mapVersion } = state();
    const moment = { now, wall: clock.wall() };
    const leasedAt = this.#leasedAt ?? moment;
    const isNewLapse = !this.#hasLapsed && elapsed(leasedAt, moment) > settings.leaseMs;
    for (const { id, primary } of isNewLapse || mapVersion !== this.#mapVersion ? shards : []) {
      if (!isNewLapse && primary && isEligible(nodes, primary)) continue;
      this.#open.set(id, { since: this.#open.get(id)?.since ?? (isNewLapse ? leasedAt : moment) });
    }
    this.#mapVersion = mapVersion;
    const hasLease = holdsLease();
    this.#hasLapsed = !hasLease && (this.#hasLapsed || isNewLapse);
    if (hasLease) this.#leasedAt = moment;
    for (const [id, interruption] of this.#open) {
      const shard = shards[id];
      if (shard === undefined || this.#settle(shard, interruption, moment)) this.#open.delete(id);
    }
  }

  /** Logs the interruption if this node is the primary. Returns whether it can be forgotten. */
  #settle(shard: Shard, interruption: Interruption, at: Moment): boolean {
    const { id, epoch, primary, inSync, standby } = shard;
    const { self, state, shards } = this.#options;
    const driver = shards.get(id);
    if (driver === undefined) return true;
    // ⚑ standby-measures-interruptions
    const isStandby = sameMember(standby?.member, self);
    // ⚑ lone-hang-is-no-outage
    if (!hasMember(inSync, self) && !isStandby) return true;
    if (at !== this.#leasedAt || !primary || !isEligible(state().nodes, primary)) return false;
    if (sameMember(primary, self)) {
      if (!driver.replica.isPrimary()) return false;
      const records = interruptionRecords(state(), elapsed(interruption.since, at));
      // ⚑ long-hang-is-distrusted
      if (records.length > 0) driver.outages.logStale(records, at.now);
      return true;
    }
    if (interruption.primary?.epoch !== epoch) interruption.primary = { epoch, seenAt: at.now };
    const confirmMs = leasesToConfirm * maxLeaseDuration(state().settings);
    // ⚑ successor-remembers-hang
    return at.now - interruption.primary.seenAt > confirmMs;
  }
}

function elapsed(from: Moment, to: Moment): Duration {
  return Math.max(to.now - from.now, to.wall - from.wall);
}
