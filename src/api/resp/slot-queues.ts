// Orders one connection's data commands (PROTOCOL §16). Commands for a busy slot are queued, and
// then sent together. Hot path: `npm run bench -- mix`.
//
// Invariant: a command starts only when no earlier one on its slot can be evaluated again. Requests
// are retried independently, so that holds for reads too.

import type { Slot } from "../../model/ids.js";
import { slotCount } from "../../model/slot.js";
import type { Reply } from "../../protocol/resp/reply.js";
import type { Args } from "../../redis/types/args.js";
import type { Command } from "./client.js";
import type { ReplyEntry } from "./reply-queue.js";

/** A command whose keys are in one slot, or one slot's part of a command. */
export type SlotCommand = {
  readonly command: Command;
  readonly args: Args;
  readonly slot: Slot;
  /** Whether the client caches what it reads. */
  readonly isTracked: boolean;
  /** Whether its reply is merged with others, and so must be encoded. */
  readonly isPart: boolean;
  /** The request's reply queue entry; undefined while the request is being started. */
  replyEntry: ReplyEntry | undefined;
  /** Receives the reply of a part. */
  resolve: ((reply: Reply) => void) | undefined;
  /**
   * The maximum length of a step starting with this command, after one was rejected or cut short.
   */
  batchMax: number | undefined;
  /** Set after a forwarded run failed: the request sequence if it may have been applied, else 0. */
  retrySeq: number | undefined;
  /** The retry deadline of such a write. */
  retryDeadline: number | undefined;
  /** Whether it keeps its place, but waits for {@link SlotQueues.resume}. */
  isPaused: boolean;
};

export type QueueHost = {
  /**
   * Starts the first commands of a slot's queue and removes them from it. Returns a promise if
   * later ones have to wait; commands may be put back until it resolves.
   */
  start(queue: SlotCommand[]): Promise<unknown> | undefined;
  /** Whether the client has read enough replies for this command to start. */
  mayStart(next: SlotCommand): boolean;
  /** Called when a slot becomes free. */
  wake(): void;
  fail(error: unknown): void;
};

/** If the slot moves to this node, a whole queue runs in one turn. */
const queuedMax = 1024;

export class SlotQueues {
  readonly #host: QueueHost;
  /** The busy slots. The Map is dropped when empty, since a long-lived one retains garbage. */
  #queues: Map<Slot, SlotCommand[]> | undefined;
  /** Busy slots with nothing in flight. */
  #unstarted: Slot[] = [];
  /** One bit for each slot with a command in a forwarded run. */
  #inRuns: Uint8Array | undefined;

  constructor(host: QueueHost) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#queues === undefined;
  }

  isBusy(slot: Slot): boolean {
    return this.#isInRun(slot) || this.#queues?.has(slot) === true;
  }

  isFull(slot: Slot): boolean {
    return (this.#queues?.get(slot)?.length ?? 0) >= queuedMax;
  }

  /** On a free slot, the command waits for {@link flush}, so that others can join it. */
  add(entry: SlotCommand): void {
    this.#queues ??= new Map();
    const queue = this.#queues.get(entry.slot);
    if (queue !== undefined) queue.push(entry);
    else {
      this.#queues.set(entry.slot, [entry]);
      if (!this.#isInRun(entry.slot)) this.#unstarted.push(entry.slot);
    }
  }

  /** Marks a slot as busy until a running request completes. */
  hold(slot: Slot, request: Promise<unknown>, queue: SlotCommand[] = []): void {
    this.#queues ??= new Map();
    this.#queues.set(slot, queue);
    request.then(() => this.#advance(slot), this.#host.fail);
  }

  /** Marks a run's slots as busy, without allocating per slot. */
  holdAll(commands: readonly { readonly slot: Slot }[]): void {
    this.#inRuns ??= new Uint8Array(slotCount / 8);
    const bits = this.#inRuns;
    for (const { slot } of commands) bits[slot >> 3] = (bits[slot >> 3] ?? 0) | (1 << (slot & 7));
  }

  /** @param retries the run's commands to retry, ahead of those queued behind it */
  releaseAll(commands: readonly { readonly slot: Slot }[], retries: SlotCommand[]): void {
    for (const entry of retries.reverse()) {
      const queue = this.#queues?.get(entry.slot);
      if (queue === undefined) this.add(entry);
      else queue.unshift(entry);
    }
    const bits = this.#inRuns as Uint8Array;
    for (const { slot } of commands) {
      if (!this.#isInRun(slot)) continue;
      bits[slot >> 3] = (bits[slot >> 3] ?? 0) & ~(1 << (slot & 7));
      if (this.#queues?.has(slot)) this.#unstarted.push(slot);
    }
  }

  resume(entry: SlotCommand): void {
    entry.isPaused = false;
    this.#host.wake();
  }

  /** Drops a command, unless it has started. */
  remove(entry: SlotCommand): void {
    const queue = this.#queues?.get(entry.slot) ?? [];
    if (queue.includes(entry)) queue.splice(queue.indexOf(entry), 1);
  }

  #isInRun(slot: Slot): boolean {
    return this.#inRuns !== undefined && ((this.#inRuns[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0;
  }

  /** Call this when reading pauses, and when the client has read replies. */
  flush(): void {
    const slots = this.#unstarted;
    if (slots.length === 0) return;
    this.#unstarted = [];
    for (const slot of slots) this.#advance(slot);
  }

  #advance(slot: Slot): void {
    const queue = this.#queues?.get(slot) ?? [];
    try {
      for (let next = queue[0]; next !== undefined; next = queue[0]) {
        if (next.isPaused || !this.#host.mayStart(next)) {
          this.#unstarted.push(slot);
          return;
        }
        const running = this.#host.start(queue);
        // ⚑ slot-has-one-request
        if (running !== undefined) {
          this.hold(slot, running, queue);
          return;
        }
      }
    } catch (error) {
      this.#host.fail(error);
    }
    this.#queues?.delete(slot);
    if (this.#queues?.size === 0) this.#queues = undefined;
    this.#host.wake();
  }
}
