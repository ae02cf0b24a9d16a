// Keeps the leases of a background refresh for as long as its loader runs. Each renewal is short,
// so that a process that crashes or freezes delays the next refresh by no more than one lease.

import type { Key } from "../item-fields.js";
import { type LeaseNamespace, sendLeaseChange } from "./lease-permit.js";
import type { Claim } from "./load-operations.js";
import type { LoadSettings } from "./load-options.js";

/** Renewals in the duration of one lease, so that one of them may be lost. */
const renewalsPerLease = 3;

export type ClaimedLoad = { readonly key: Key; readonly claim: Claim<unknown> };

/**
 * How long a loader may run if it renews its leases. Undefined if a caller needs its result, the
 * application has limited it, or a node allows no renewal.
 */
export function renewedLimitMs(
  loads: readonly ClaimedLoad[],
  { limitsRefresh }: Pick<LoadSettings<unknown>, "limitsRefresh">,
): number | undefined {
  if (limitsRefresh) return undefined;
  let limitMs = Number.POSITIVE_INFINITY;
  for (const { claim } of loads) {
    if (claim.status === "MISS" || !claim.renewableMs) return undefined;
    limitMs = Math.min(limitMs, claim.renewableMs);
  }
  return limitMs;
}

/** Renews the leases until `loading` settles. */
export function renewDuring(
  loading: Promise<unknown>,
  namespace: LeaseNamespace,
  loads: readonly ClaimedLoad[],
  leaseMs: number,
): void {
  const timer = setInterval(() => {
    for (const { key, claim } of loads)
      void sendLeaseChange(namespace, key, { renew: claim.token ?? null, leaseMs }, 0);
  }, leaseMs / renewalsPerLease);
  timer.unref();
  const stop = (): void => clearInterval(timer);
  loading.then(stop, stop);
}
