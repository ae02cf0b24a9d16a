// Holds a primary's replies until replicas have acknowledged the writes that they depend on, and
// its lease is valid. Replies are sent in order, so one may wait behind another that needs more
// acknowledgements.

import { NumberQueue } from "../../base/number-queue.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import type { Instant } from "../../base/time.js";
import type { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { type HeldFailure, unackedReadError, unackedWriteError } from "./refusals.js";

/** The acknowledgement requirements of a write. */
export type AckRequirement = {
  /** Whether `survive=region` applies to the write. */
  readonly needsRegions: boolean;
  readonly minInSync: number;
};

/** Receives the outcome of each of its replies once, identified by ticket. */
export type Waiter = {
  /** @param requiredSequence the sequence that the reply waited for */
  release(requiredSequence: number, ticket: number): void;
  fail(error: CacheError, ticket: number): void;
};

export type HeldReply = {
  /** The highest sequence that the reply depends on. */
  readonly requiredSequence: number;
  readonly deadline: Instant;
  /** Undefined means that nothing was written. */
  readonly requirement: AckRequirement | undefined;
  readonly waiter: Waiter;
  readonly ticket: number;
};

/** Three numbers are stored per reply: required sequence, deadline and ticket. */
const rowLength = 3;

/** The replies that one shard holds back, limited by `limits.heldRepliesMax`. */
export class HeldReplies {
  /** Stored in columns, so that a waiter with many replies needs no object per reply. */
  readonly #numbers = new NumberQueue();
  readonly #requirements = new RingBuffer<AckRequirement | undefined>();
  readonly #waiters = new RingBuffer<Waiter>();
  /** The number of ticks for which the head of the queue has waited. */
  #ticks = 0;

  get length(): number {
    return this.#waiters.length;
  }

  /**
   * The number of ticks for which the same reply has been first in the queue. Call once per tick.
   */
  ticksWaited(): number {
    return this.length === 0 ? 0 : this.#ticks++;
  }

  get full(): boolean {
    return this.length >= limits.heldRepliesMax;
  }

  push({ requiredSequence, deadline, requirement, waiter, ticket }: HeldReply): void {
    this.#numbers.push(requiredSequence);
    this.#numbers.push(deadline);
    this.#numbers.push(ticket);
    this.#requirements.push(requirement);
    this.#waiters.push(waiter);
  }

  /** Whether the first reply needs at most `acked`. */
  isDue(acked: number): boolean {
    return this.length > 0 && this.#numbers.at(0) <= acked;
  }

  /** Removes the first reply. The queue must not be empty. */
  take(): HeldReply {
    const numbers = this.#numbers;
    const requiredSequence = numbers.at(0);
    const deadline = numbers.at(1) as Instant;
    const ticket = numbers.at(2) | 0;
    numbers.drop(rowLength);
    this.#ticks = 0;
    const waiter = this.#waiters.shift() as Waiter;
    return { requiredSequence, deadline, requirement: this.#requirements.shift(), waiter, ticket };
  }

  /** Fails all replies whose deadline has passed. */
  expire(now: Instant): void {
    const numbers = this.#numbers;
    let late = 1;
    while (late < numbers.length && numbers.at(late) > now) late += rowLength;
    if (late >= numbers.length) return;
    const ticks = late < rowLength ? 0 : this.#ticks;
    const all = this.#takeAll();
    for (const reply of all) if (reply.deadline > now) this.push(reply);
    this.#ticks = ticks;
    for (const reply of all) if (reply.deadline <= now) fail(reply, "deadline");
  }

  /** Fails all replies, because this replica is no longer the primary that created them. */
  demote(): void {
    for (const reply of this.#takeAll()) fail(reply, "demoted");
  }

  #takeAll(): readonly HeldReply[] {
    return Array.from({ length: this.length }, () => this.take());
  }
}

function fail({ requirement, waiter, ticket }: HeldReply, reason: HeldFailure): void {
  // ⚑ late-write-is-unknown
  waiter.fail(
    requirement !== undefined ? unackedWriteError(reason) : unackedReadError(reason),
    ticket,
  );
}
