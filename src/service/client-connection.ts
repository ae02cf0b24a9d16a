// The per-connection state of a client: its near cache subscription, its load leases, and its share
// of the origin load limit.

import { after, type Duration, type Instant } from "../base/time.js";
import type { NearPolicy } from "../model/data-request.js";
import type { DelayMeter } from "./admin/delay-meter.js";
import type { CacheService } from "./cache-service.js";
import type { HeldLease } from "./release-lease.js";
import type { SingleSlotNamespaces } from "./single-slot-namespaces.js";

/** The interval at which the load rate is sent to a client that has only hits. */
const rateIntervalMs: Duration = 5000;
const ratedNamespacesMax = 1024;

/** One client's connection. Keys are given without the single-slot prefix. */
export class ClientConnection {
  /** Measures the queueing time of requests, for the health report. */
  readonly delays: Pick<DelayMeter, "recordQueueTime" | "shed">;
  readonly #cache: CacheService;
  readonly #slots: SingleSlotNamespaces;
  readonly #rateDueAt = new Map<string, Instant>();

  constructor(cache: CacheService, slots: SingleSlotNamespaces, delays: DelayMeter) {
    this.delays = delays;
    this.#cache = cache;
    this.#slots = slots;
  }

  /** The terms on which the client's near cache may store the key's current value. */
  nearTerms(namespace: string, key: Uint8Array): NearPolicy | undefined {
    // The client would cache it under the key's usual slot, where its changes are not announced.
    const isSingleSlot = this.#slots.homeOf(namespace) !== undefined;
    return isSingleSlot ? undefined : this.#cache.nearTerms(namespace, key);
  }

  /** Counts hits in the client's near cache. */
  recordNearReads(namespace: string, key: Uint8Array, reads: number): void {
    this.#cache.recordNearReads(namespace, this.#slots.storedKey(namespace, key), reads);
  }

  /** Releases a load lease that the client will not use. */
  releaseLease({ namespace, key, lease }: HeldLease): void {
    this.#cache.releaseLease({ namespace, key: this.#slots.storedKey(namespace, key), lease });
  }

  /** The client's maximum loads per second while it cannot reach the cache. */
  loadRate(namespace: string, now: Instant): number | undefined {
    if (this.#rateDueAt.size >= ratedNamespacesMax) this.#rateDueAt.clear();
    this.#rateDueAt.set(namespace, after(now, rateIntervalMs));
    return this.#cache.loadRate(this, namespace);
  }

  /** Whether the next response must include the {@link loadRate}, even if it is a hit. */
  isRateDue(namespace: string, now: Instant): boolean {
    if ((this.#rateDueAt.get(namespace) ?? now) > now) return false;
    if (this.loadRate(namespace, now) === undefined) return false;
    // The report remains due until a response has included it.
    this.#rateDueAt.delete(namespace);
    return true;
  }

  /** Call this when the client disconnects, so that its share goes to the others. */
  close(): void {
    this.#cache.removeClient(this);
  }
}
