// Slows asynchronous writers down to the rate of a slow backup (PROTOCOL §5). Deletes and in-sync
// writes wait for all earlier records of their shard, so unlimited lag would make them time out. A
// held write has changed nothing yet, and is evaluated again when it resumes. None is rejected: if
// writers do not slow down, their writes proceed and the backup is dropped.

import { DelayWindow } from "../../base/delay-window.js";
import { hash32 } from "../../base/hash.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import { after, type Duration, type Instant } from "../../base/time.js";
import type { Replica } from "../../core/replication/replica.js";
import { CacheError } from "../../model/cache-error.js";
import { valueBytesOf } from "../../model/data-request.js";
import type { Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { MutationRequest } from "../../model/shard-store.js";
import { refuse, type ShardCall } from "./shard-call.js";

/** Smaller writes have a window of their own, so that they do not wait behind a bulk load. */
const largeBytes = 1024;
const recordBytes = 64;
const windowBytesMin = 16 * 1024;
/**
 * The lag limit. Beyond it, backups of other shards on the same link would leave their in-sync
 * sets.
 */
const lagMsMax: Duration = 400;
/** A throttle ends when it has not been needed for this long. */
const cooldownMs: Duration = 1000;
/** A write is held for at most this fraction of its timeout. Its response may use the slow link. */
const heldFraction = 1 / 2;
/**
 * When to stop waiting for a lagging backup. In-sync writes need the rest of their timeout for the
 * in-sync set to change.
 */
const dropBackupMs: Duration = limits.defaultDeadlineMs / 2;

type Primary = {
  readonly replica: Pick<Replica, "backups" | "last" | "requestAcks">;
  /** Returns false, without a response, when it may not serve now. */
  execute(request: MutationRequest, call: ShardCall): boolean;
};

type HeldWrite = { readonly request: MutationRequest; readonly call: ShardCall };

type SentWrite = {
  readonly previous: Sequence;
  readonly bytes: number;
  readonly ahead: number;
  readonly at: Instant;
};

class Lane {
  readonly window = new DelayWindow(windowBytesMin, windowBytesMin);
  readonly sent = new RingBuffer<SentWrite>();
  sentBytes = 0;
  readonly held = new RingBuffer<HeldWrite>();
  /** How many writes are held for each key, by its hash. */
  readonly keys = new Map<number, number>();

  get hasRoom(): boolean {
    return this.sentBytes < this.window.size;
  }

  /** Moves overdue writes, and earlier ones of their keys, to the front. Returns how many. */
  expedite(now: Instant): number {
    const [due, others, keys] = [[] as HeldWrite[], [] as HeldWrite[], new Set<number>()];
    for (const one of [...this.held].reverse()) {
      const { request, call } = one;
      if (now - call.now >= (call.deadline - call.now) * heldFraction) keys.add(hashOf(request));
      (keys.size > 0 && keys.has(hashOf(request)) ? due : others).push(one);
    }
    if (due.length === 0) return 0;
    this.held.clear();
    for (const one of [...others, ...due].reverse()) this.held.push(one);
    return due.length;
  }

  confirm(replicated: Sequence, now: Instant): void {
    for (let one = this.sent.at(0); one && one.previous < replicated; one = this.sent.at(0)) {
      this.sent.shift();
      this.sentBytes -= one.bytes;
      this.window.onCompleted(one.bytes, one.ahead, now - one.at, lagMsMax);
    }
  }
}

type Throttle = {
  readonly primary: Primary;
  /** The backups of one epoch. */
  readonly backups: NonNullable<Replica["backups"]>;
  readonly lanes: readonly [small: Lane, large: Lane];
  cooldownEndsAt: Instant;
  /** Whether writes have exceeded the window since the backups last kept up. */
  isOverrun: boolean;
};

/** The throttled primaries of a process. */
export class WriteThrottles {
  readonly #throttles = new Map<object, Throttle>();
  readonly #held = { count: 0, bytes: 0 };
  #resumed: ShardCall | undefined;

  get isBusy(): boolean {
    return this.#throttles.size > 0;
  }

  /** Whether this primary's writes must pass {@link holds}. */
  has(primary: object): boolean {
    return this.#throttles.size > 0 && this.#throttles.has(primary);
  }

  /** The longest time by which a write is held or a slow backup is behind. */
  delayMs(now: Instant): Duration {
    let ms = 0;
    for (const { backups, lanes } of this.#throttles.values()) {
      const waits = lanes.map(({ held }) => now - (held.at(0)?.call.now ?? now));
      ms = Math.max(ms, backups.lag.lagMs, ...waits);
    }
    return ms;
  }

  /** Call this after each tick of a replica. */
  watch(primary: Primary, now: Instant): void {
    const { backups } = primary.replica;
    // ⚑ slow-backup-slows-writers
    if (backups?.lag.isSlow !== true || this.has(primary)) return;
    const lanes = [new Lane(), new Lane()] as const;
    const cooldownEndsAt = after(now, cooldownMs);
    this.#throttles.set(primary, { primary, backups, lanes, cooldownEndsAt, isOverrun: false });
  }

  /**
   * Queues a write that is about to be logged. Returns false if it may proceed.
   * @param insync whether its caller waits for the backups anyway
   */
  delays(primary: Primary, request: MutationRequest, call: ShardCall, insync: boolean): boolean {
    const throttle = this.#throttles.size === 0 ? undefined : this.#throttles.get(primary);
    if (throttle === undefined || !("key" in request)) return false;
    // A blocking step would lose its place in its key's queue.
    if (request.kind === "step" && (request.waitMs ?? 0) > 0) return false;
    // The commit of a long operation has released its keys.
    if (request.kind === "step" && request.program !== undefined) return false;
    const isResumed = call === this.#resumed;
    const bytes = bytesOf(request);
    const hash = hash32(request.key);
    // Preserve the order of writes to the same key.
    const keyLane = throttle.lanes.find(({ keys }) => keys.has(hash));
    if (insync && (isResumed || keyLane === undefined)) return false;
    const lane = keyLane ?? throttle.lanes[bytes < largeBytes ? 0 : 1];
    if (isResumed || (lane.held.length === 0 && lane.hasRoom)) {
      throttle.isOverrun ||= !lane.hasRoom;
      const previous = primary.replica.last();
      lane.sent.push({ previous, bytes, ahead: lane.sentBytes, at: call.now });
      lane.sentBytes += bytes;
      primary.replica.requestAcks();
      return false;
    }
    lane.held.push({ request, call });
    this.#count(lane, request, 1);
    throttle.cooldownEndsAt = after(call.now, cooldownMs);
    return true;
  }

  /** Resumes overdue writes. */
  tick(now: Instant): void {
    for (const throttle of this.#throttles.values()) {
      const { primary, backups, lanes } = throttle;
      if (primary.replica.backups !== backups) continue;
      // ⚑ outrun-backup-leaves
      if (throttle.isOverrun && backups.lag.lagMs >= dropBackupMs) backups.dropSlowest(now);
      if (lanes.every(({ hasRoom }) => hasRoom)) throttle.isOverrun = false;
      for (const lane of lanes) {
        for (let due = lane.expedite(now); due > 0; due--) this.#resume(primary, lane, now);
      }
    }
  }

  /** Resumes the writes that fit in the window, and those beyond the queue limit. */
  settle(now: Instant): void {
    if (this.#throttles.size === 0) return;
    for (const throttle of this.#throttles.values()) {
      const { primary, backups, lanes } = throttle;
      if (primary.replica.backups !== backups) {
        this.end(primary);
        continue;
      }
      for (const lane of lanes) {
        lane.confirm(backups.replicated, now);
        if (lane.held.length > 0 || backups.lag.isSlow)
          throttle.cooldownEndsAt = after(now, cooldownMs);
        while (lane.held.length > 0 && (lane.hasRoom || backups.lag.isStalled || this.#isFull())) {
          this.#resume(primary, lane, now);
        }
      }
      if (now >= throttle.cooldownEndsAt || backups.lag.isStalled) this.end(primary);
    }
  }

  /** Stops throttling a primary, and lets the callers of its held writes retry. */
  end(primary: Primary): void {
    const lanes = this.#throttles.get(primary)?.lanes ?? [];
    this.#throttles.delete(primary);
    for (const lane of lanes) {
      for (let one = lane.held.shift(); one !== undefined; one = lane.held.shift()) {
        this.#count(lane, one.request, -1);
        refuse(one.call, primaryChanged());
      }
    }
  }

  #isFull(): boolean {
    const { count, bytes } = this.#held;
    return count > limits.parkedRequestsMax || bytes > limits.parkedBytesMax;
  }

  #resume(primary: Primary, lane: Lane, now: Instant): void {
    const next = lane.held.shift();
    if (next === undefined) return;
    const { request, call } = next;
    this.#count(lane, request, -1);
    this.#resumed = { ...call, now };
    const isAccepted = primary.execute(request, this.#resumed);
    this.#resumed = undefined;
    if (!isAccepted) refuse(call, primaryChanged());
  }

  #count({ keys }: Lane, request: MutationRequest, sign: 1 | -1): void {
    this.#held.count += sign;
    this.#held.bytes += sign * bytesOf(request);
    const hash = hashOf(request);
    const count = (keys.get(hash) ?? 0) + sign;
    if (count > 0) keys.set(hash, count);
    else keys.delete(hash);
  }
}

function bytesOf(request: MutationRequest): number {
  return valueBytesOf(request) + recordBytes;
}

function hashOf(request: MutationRequest): number {
  return "key" in request ? hash32(request.key) : 0;
}

function primaryChanged(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed while the write awaited replication");
}
