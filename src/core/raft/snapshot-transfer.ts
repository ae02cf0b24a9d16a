// Both ends of a snapshot transfer: the leader's window over the bytes, and the follower's assembly
// of them. Positions are byte offsets, so an interrupted transfer can continue.

import { concatBytes } from "../../base/bytes.js";
import type { Duration, Instant } from "../../base/time.js";
import type { MessageOf } from "./message.js";
import { isIntact, type Snapshot, type SnapshotMeta, sameSnapshot } from "./snapshot.js";

/** The leader's end: which bytes of a snapshot were sent to one follower, and acknowledged. */
export class SnapshotSender {
  readonly snapshot: Snapshot;
  #acknowledged = 0;
  #sent = 0;
  /** Whether the last byte was sent since the last rewind. Needed for an empty state. */
  #sentEnd = false;
  #progressAt: Instant;

  constructor(snapshot: Snapshot, now: Instant) {
    this.snapshot = snapshot;
    this.#progressAt = now;
  }

  /** Bytes sent but not acknowledged. */
  get inflightBytes(): number {
    return this.#sent - this.#acknowledged;
  }

  /** The next chunk, or undefined when the window is full or everything was sent. */
  next(window: { chunkBytes: number; maxChunks: number }): SnapshotPiece | undefined {
    const { state } = this.snapshot;
    if (this.#sentEnd || this.inflightBytes >= window.chunkBytes * window.maxChunks) return;
    const offset = this.#sent;
    const data = state.subarray(offset, offset + window.chunkBytes);
    this.#sent += data.length;
    this.#sentEnd = this.#sent === state.length;
    return { offset, data };
  }

  /** Records the follower's offset. A lower offset means that it lost the partial snapshot. */
  acknowledge(nextOffset: number, now: Instant): void {
    if (nextOffset === this.#acknowledged || nextOffset > this.snapshot.state.length) return;
    const isRewind = nextOffset < this.#acknowledged;
    this.#acknowledged = nextOffset;
    if (isRewind || nextOffset > this.#sent) this.#rewind();
    this.#progressAt = now;
  }

  /** Resends from the last acknowledged byte after `timeout` without progress. */
  retry(now: Instant, timeout: Duration): void {
    if (now - this.#progressAt < timeout) return;
    this.#progressAt = now;
    this.#rewind();
  }

  #rewind(): void {
    this.#sent = this.#acknowledged;
    this.#sentEnd = false;
  }
}

export type SnapshotPiece = { readonly offset: number; readonly data: Uint8Array };

/** The follower's end: the bytes of one snapshot received so far. */
export class SnapshotAssembly {
  #meta: SnapshotMeta | undefined;
  #pieces: Uint8Array[] = [];
  #length = 0;

  /** The first missing byte. */
  get nextOffset(): number {
    return this.#length;
  }

  /**
   * Adds a chunk. Returns the snapshot once it is complete. A corrupt one restarts the transfer.
   */
  addChunk(chunk: MessageOf<"snapshotChunk">): Snapshot | undefined {
    if (this.#meta === undefined || !sameSnapshot(this.#meta, chunk.meta)) this.#reset(chunk.meta);
    if (chunk.offset !== this.#length) return undefined;
    if (this.#length + chunk.data.length > chunk.meta.sizeBytes) return undefined;
    // A copy, since the chunk is a view of a whole frame.
    if (chunk.data.length > 0) this.#pieces.push(chunk.data.slice());
    this.#length += chunk.data.length;
    if (this.#length < chunk.meta.sizeBytes) return undefined;
    const snapshot = { meta: chunk.meta, state: concatBytes(this.#pieces) };
    this.#reset(undefined);
    return isIntact(snapshot) ? snapshot : undefined;
  }

  #reset(meta: SnapshotMeta | undefined): void {
    this.#meta = meta;
    this.#pieces = [];
    this.#length = 0;
  }
}
