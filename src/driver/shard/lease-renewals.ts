// Lets a background refresh outlast its load lease (PROTOCOL §C4). A renewal holds back only other
// refreshes: a caller without a value must not wait a minute for a loader that hangs. Renewals are
// not logged, since a handover that forgets them costs only one more load.

import type { ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { GrantedLoad } from "../../model/shard-store.js";

/** The first cluster version in which every node can decode a renewal. */
export const leaseRenewalVersion = 11;

type Renewal = { readonly stamp: number; readonly until: number };

export class LeaseRenewals {
  /** By key hash, in the order of their last renewal. */
  readonly #renewals = new Map<number, Renewal>();

  /** Extends a lease to `leaseMs` from now, but not beyond the longest lease. */
  renew(hash: number, { stamp, from }: GrantedLoad, leaseMs: number, now: ShardTime): void {
    this.#renewals.delete(hash);
    for (const [oldest, { until }] of this.#renewals) {
      if (until > now) break;
      this.#renewals.delete(oldest);
    }
    // ⚑ renewal-is-bounded
    const until = Math.min(now + leaseMs, from + limits.loadLeaseMsMax);
    this.#renewals.set(hash, { stamp, until });
  }

  /** Whether a renewal keeps the key's lease, if it has one, in force. */
  covers(hash: number, lease: GrantedLoad | undefined, now: ShardTime): boolean {
    const renewal = this.#renewals.get(hash);
    return renewal !== undefined && renewal.stamp === lease?.stamp && renewal.until > now;
  }
}
