// Replies that must wait until the records that they reveal are acknowledged, and the lease is
// valid. They leave in order, so a reply may wait a little longer behind one that needs more.

import { RingBuffer } from "../base/ring-buffer.js";
import type { Instant } from "../base/time.js";
import type { CacheError } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import { type HeldFailure, staleRead, unconfirmed } from "./refusals.js";

/** What was promised to the caller of a write. */
export type WritePromise = {
  /** Whether all in-sync copies must have it. */
  readonly insync: boolean;
  readonly minInSync: number;
};

/** Hears once what becomes of its reply. */
export type Waiter = {
  /** @param need the sequence that it has waited for */
  release(need: number): void;
  fail(error: CacheError): void;
};

export type HeldReply = {
  /** The greatest sequence that it reveals. */
  readonly need: number;
  readonly deadline: Instant;
  /** undefined = nothing was written. */
  readonly promise: WritePromise | undefined;
  readonly waiter: Waiter;
};

/** The replies that one shard holds back, limited by `limits.heldRepliesMax`. */
export class HeldReplies {
  #queue = new RingBuffer<HeldReply>();
  #first: HeldReply | undefined;
  #waited = 0;

  get length(): number {
    return this.#queue.length;
  }

  /** How many calls have found the same reply waiting first. Call it once a tick. */
  ticksWaited(): number {
    const first = this.#queue.at(0);
    this.#waited = first !== undefined && first === this.#first ? this.#waited + 1 : 0;
    this.#first = first;
    return this.#waited;
  }

  get full(): boolean {
    return this.#queue.length >= limits.heldRepliesMax;
  }

  push(reply: HeldReply): void {
    this.#queue.push(reply);
  }

  /** Takes the first reply, if it needs at most `acked`. */
  take(acked: number): HeldReply | undefined {
    const first = this.#queue.at(0);
    return first === undefined || first.need > acked ? undefined : this.#queue.shift();
  }

  /** Ends all replies whose deadline has passed. */
  expire(now: Instant): void {
    if (this.#queue.length === 0) return;
    let expired = false;
    for (const reply of this.#queue) if (reply.deadline <= now) expired = true;
    if (!expired) return;
    const old = this.#queue;
    this.#queue = new RingBuffer<HeldReply>();
    const failed: HeldReply[] = [];
    for (const reply of old) {
      if (reply.deadline <= now) failed.push(reply);
      else this.#queue.push(reply);
    }
    for (const reply of failed) fail(reply, "deadline");
  }

  /** Ends all replies, because this copy is no longer the primary that created them. */
  demote(): void {
    const old = this.#queue;
    this.#queue = new RingBuffer<HeldReply>();
    for (const reply of old) fail(reply, "demoted");
  }
}

function fail({ promise, waiter }: HeldReply, why: HeldFailure): void {
  // ⚑ late-write-is-unknown
  waiter.fail(promise !== undefined ? unconfirmed(why) : staleRead(why));
}
