// Cumulative acknowledgement of the numbered frames between two processes (PROTOCOL §5). One
// acknowledgement replaces the per-shard acks for consecutive frames. Frames are never
// retransmitted: each shard recovers from loss by itself. Hot path: `npm run bench -- sdk`.

import { NumberQueue } from "../../base/number-queue.js";
import type { Epoch, Sequence, ShardId } from "../../model/ids.js";
import { scanEnd } from "../../model/shard-store.js";
import { type Ack, type Append, type FrameAck, lastSequenceOf } from "./message.js";

/** The fields per entry: frame, shard, epoch, round and sequence. */
const entryLength = 5;
/** The maximum unacknowledged appends. Heartbeats recover the acks of discarded entries. */
const entriesMax = 32_768;
const noExceptions: readonly number[] = [];

/** The sender's side: the appends in unacknowledged frames. */
export class UnackedFrames {
  readonly #entries = new NumberQueue();
  /** The number of the frame that is being written. */
  #frame = 1;
  #hasEntry = false;

  /** Records an append in the current frame. */
  record(append: Append): void {
    const entries = this.#entries;
    entries.push(this.#frame);
    entries.push(append.shard);
    entries.push(append.epoch);
    entries.push(append.round);
    entries.push(lastSequenceOf(append));
    this.#hasEntry = true;
  }

  /** Ends the current frame and returns its number, or 0 if it has no appends and needs none. */
  endFrame(): number {
    if (!this.#hasEntry) return 0;
    this.#hasEntry = false;
    const entries = this.#entries;
    // Drop whole frames, since exceptions are indexed from a frame's first append.
    while (entries.length > entriesMax * entryLength) this.#discardBefore(entries.at(0) + 1);
    return this.#frame++;
  }

  /** Expands a frame acknowledgement into per-shard acks, oldest first. */
  expandAck({ first, last, exceptions }: FrameAck, onAck: (ack: Ack) => void): void {
    if (last >= this.#frame) return;
    // ⚑ unacked-frames-are-discarded
    this.#discardBefore(first);
    const entries = this.#entries;
    let index = 0;
    let excepted = 0;
    // ⚑ ack-ends-at-its-frame
    while (entries.length > 0 && entries.at(0) <= last) {
      const isExcepted = entries.at(0) === last && exceptions[excepted] === index++;
      const ack = this.#takeAck();
      // ⚑ exceptions-are-not-acked
      if (isExcepted) excepted++;
      else onAck(ack);
    }
  }

  #takeAck(): Ack {
    const entries = this.#entries;
    const shard = (entries.at(1) | 0) as ShardId;
    const epoch = entries.at(2) as Epoch;
    const round = entries.at(3) | 0;
    const sequence = entries.at(4) as Sequence;
    entries.drop(entryLength);
    return { kind: "ack", shard, epoch, round, sequence, staged: sequence, cursor: scanEnd };
  }

  #discardBefore(frame: number): void {
    const entries = this.#entries;
    while (entries.length > 0 && entries.at(0) < frame) entries.drop(entryLength);
  }
}

/** The receiver's side: the consecutive frames that it has not acknowledged yet. */
export class PendingAck {
  /** 0 if no acknowledgement is pending. */
  #first = 0;
  #last = 0;
  #exceptions = noExceptions;

  get isPending(): boolean {
    return this.#first !== 0;
  }

  /**
   * Whether the pending acknowledgement can also cover this frame. If not, it must be sent first.
   */
  canExtendTo(frame: number): boolean {
    if (!this.isPending) return true;
    // ⚑ ack-spans-no-gap
    return frame === this.#last + 1 && this.#exceptions.length === 0;
  }

  /** Adds a frame for which {@link canExtendTo} is true. @param exceptions in ascending order */
  add(frame: number, exceptions = noExceptions): void {
    if (!this.isPending) this.#first = frame;
    this.#last = frame;
    this.#exceptions = exceptions;
  }

  /** Returns and clears the pending acknowledgement, if any. */
  take(): FrameAck | undefined {
    if (!this.isPending) return undefined;
    const ack = { first: this.#first, last: this.#last, exceptions: this.#exceptions };
    this.#first = 0;
    return ack;
  }
}
