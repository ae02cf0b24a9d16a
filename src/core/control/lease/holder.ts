// The node's side of leases (PROTOCOL §4): it sends heartbeats, and the leader's confirmations
// decide whether this process may serve its shards. One holder per node process.

import { type Duration, distantPast, type Instant, later } from "../../../base/time.js";
import type { MapVersion } from "../../../model/ids.js";
import type { Settings } from "../../../model/settings.js";
import type { Member } from "../../../model/shard-map.js";
import type { Confirmation, Heartbeat, HeartbeatContent } from "./message.js";

/** When an unconfirmed heartbeat was sent, by both clocks. */
type SendTime = { readonly at: Instant; readonly wall: number };

/** A confirmation, valid from `mapVersion` until either clock passes its expiry. */
type Grant = {
  /**
   * The leader's map version. The grant counts only once this node's map is as new, because an
   * older map may still list a shard that was taken from it.
   */
  readonly mapVersion: MapVersion;
  /**
   * Invariant: measured from when the heartbeat was sent. The leader measures from its later
   * confirmation, so the lease ends here first, however long the messages took (I7).
   */
  readonly end: Instant;
  /** The same by the wall clock, plus slack. A suspension stops only the monotonic clock. */
  readonly wallEnd: number;
};

export type LeaseHolderOptions = {
  readonly self: Member;
  readonly settings: Settings;
};

/** The node's clocks, and the version of its own shard map. */
export type LeaseQuery = {
  readonly now: Instant;
  readonly wall: number;
  readonly mapVersion: MapVersion;
};

/** Whether a confirmation renewed the lease, or why it was ignored. */
export type ConfirmOutcome = "renewed" | "foreign" | "unknown" | "gave-up" | "expired";

/** The limit on heartbeats awaiting confirmation; older ones can no longer renew the lease. */
const sentMax = 64;
/** A shorter lag never makes a node relinquish its lease, however short the lease. */
const lagFloorMs = 150;

/** The leases of one process. */
export class LeaseHolder {
  readonly #self: Member;
  #settings: Settings;
  /** Send times by heartbeat number. Forgetting one is safe: it can then grant no lease. */
  readonly #sent = new Map<number, SendTime>();
  /**
   * Invariant: no grant covers another. There can be several, because an older grant must keep the
   * node serving until it has applied the map that a newer one requires.
   */
  #grants: Grant[] = [];
  /** Invariant: it only increases, so a confirmation identifies exactly one send time. */
  #lastSeq = 0;
  /**
   * Invariant: no grant comes from a heartbeat up to this one. Once the leader knows that the lease
   * was relinquished, it skips the wait for its end, so a late confirmation must not revive it.
   */
  #gaveUpThrough = 0;
  /** The highest confirmation received, even if unusable. It proves contact to the leader. */
  #confirmedSeq = 0;
  /** Whether the lease was relinquished, and no later heartbeat was confirmed. */
  #isRelinquished = false;
  #nextAt: Instant = distantPast;
  #laggedBefore = false;
  #renewed = false;

  constructor(options: LeaseHolderOptions) {
    this.#self = options.self;
    this.#settings = options.settings;
  }

  changeSettings(settings: Settings): void {
    // Otherwise a shorter lease could expire before the next heartbeat.
    if (settings.heartbeatMs < this.#settings.heartbeatMs) this.expedite();
    this.#settings = settings;
  }

  isHeartbeatDue(now: Instant): boolean {
    return now >= this.#nextAt;
  }

  /** When the next heartbeat is due. */
  get nextAt(): Instant {
    return this.#nextAt;
  }

  /** Makes a heartbeat due at once, for information that the leader needs soon. */
  expedite(): void {
    this.#nextAt = distantPast;
  }

  /**
   * The next heartbeat. Send it after this call, never before: the lease counts from `now`.
   *
   * @param input.lagMs the longest time the event loop was blocked since the last heartbeat
   */
  nextHeartbeat(input: {
    readonly now: Instant;
    readonly wall: number;
    readonly lagMs: Duration;
    readonly content: HeartbeatContent;
  }): Heartbeat {
    this.#evaluateLag(input.lagMs);
    this.#lastSeq++;
    this.#recordSent(this.#lastSeq, { at: input.now, wall: input.wall });
    this.#nextAt = (input.now + this.#settings.heartbeatMs) as Instant;
    return {
      kind: "heartbeat",
      node: this.#self.node,
      incarnation: this.#self.incarnation,
      heartbeatSeq: this.#lastSeq,
      gaveUpThrough: this.gaveUpThrough,
      heardSeq: this.#confirmedSeq,
      ...input.content,
    };
  }

  /** Repeated, reordered and foreign confirmations do no harm. */
  confirm(confirmation: Confirmation, now: Instant, wall: number): ConfirmOutcome {
    if (confirmation.incarnation !== this.#self.incarnation) return "foreign";
    this.#confirmedSeq = Math.max(this.#confirmedSeq, confirmation.heartbeatSeq);
    if (confirmation.heartbeatSeq <= this.#gaveUpThrough) return "gave-up";
    const sent = this.#sent.get(confirmation.heartbeatSeq);
    if (sent === undefined) return "unknown";
    const grant: Grant = {
      mapVersion: confirmation.mapVersion,
      // ⚑ lease-from-sending
      end: (sent.at + confirmation.leaseMs) as Instant,
      wallEnd: sent.wall + confirmation.leaseMs + this.#settings.slackMs,
    };
    if (!isUnexpired(grant, now, wall)) return "expired";
    this.#grants = this.#grants.filter((old) => isUnexpired(old, now, wall) && !covers(grant, old));
    if (!this.#grants.some((old) => covers(old, grant))) this.#grants.push(grant);
    this.#renewed = true;
    this.#isRelinquished = false;
    return "renewed";
  }

  /**
   * Whether this process holds a lease. Check AFTER the read and before the response, and again
   * before every OK of a write.
   */
  isHeld(query: LeaseQuery): boolean {
    for (const grant of this.#grants) {
      // ⚑ lease-for-this-map
      if (grant.mapVersion <= query.mapVersion && isUnexpired(grant, query.now, query.wall))
        return true;
    }
    return false;
  }

  /** Relinquishes the lease: confirmations of earlier heartbeats no longer count. */
  relinquish(): void {
    this.#gaveUpThrough = this.#lastSeq;
    this.#isRelinquished = true;
    // ⚑ lease-given-up
    this.#grants = [];
    this.#sent.clear();
    this.expedite();
  }

  /** The last heartbeat whose lease was relinquished, until the lease is renewed; otherwise 0. */
  get gaveUpThrough(): number {
    return this.#isRelinquished ? this.#gaveUpThrough : 0;
  }

  /** When the lease ends by the monotonic clock unless renewed; `distantPast` without one. */
  leaseEnd(mapVersion: MapVersion): Instant {
    let end = distantPast;
    for (const grant of this.#grants) {
      if (grant.mapVersion <= mapVersion) end = later(end, grant.end);
    }
    return end;
  }

  /** Relinquishes the lease after two consecutive high lag samples with no renewal in between. */
  #evaluateLag(lagMs: Duration): void {
    const lagged = lagMs > Math.max(this.#settings.leaseMs / 4, lagFloorMs);
    if (lagged && this.#laggedBefore && !this.#renewed) this.relinquish();
    this.#laggedBefore = lagged;
    this.#renewed = false;
  }

  #recordSent(seq: number, sent: SendTime): void {
    this.#sent.set(seq, sent);
    if (this.#sent.size <= sentMax) return;
    for (const oldest of this.#sent.keys()) {
      this.#sent.delete(oldest);
      return;
    }
  }
}

/** Checks both clocks: a suspended machine stops the monotonic one. */
function isUnexpired(grant: Grant, now: Instant, wall: number): boolean {
  // ⚑ lease-by-wall-clock
  return now < grant.end && wall < grant.wallEnd;
}

/** Whether `a` allows everything that `b` does. */
function covers(a: Grant, b: Grant): boolean {
  return a.mapVersion <= b.mapVersion && a.end >= b.end && a.wallEnd >= b.wallEnd;
}
