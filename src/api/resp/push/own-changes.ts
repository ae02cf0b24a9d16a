// Filters a client's own writes out of its tracking invalidations, for NOLOOP and BCAST. A write's
// log record is known only from its response, and its event can arrive earlier, so events are held
// back while a write is in flight.

import type { Sequence, ShardId } from "../../../model/ids.js";

/** A record in the log of a shard. */
export type ShardRecord = { readonly shard: ShardId; readonly sequence: Sequence };

/**
 * The limit on tracked records and deferred events. Beyond it, the client is also notified of its
 * own changes.
 */
const recordsMax = 4096;

export class OwnChanges {
  readonly #records = new Set<string>();
  /** Writes in flight, by number, oldest first. */
  readonly #writes = new Set<number>();
  #lastWriteId = 0;
  #waiting: { readonly name: string; readonly write: number; readonly notify: () => void }[] = [];

  /** Whether no write is in flight or recorded. */
  get isEmpty(): boolean {
    return this.#records.size + this.#writes.size === 0;
  }

  /** Call before sending a write. Then call the returned function with its log record, if any. */
  begin(): (record: ShardRecord | undefined) => void {
    const write = ++this.#lastWriteId;
    this.#writes.add(write);
    return (record) => {
      this.#writes.delete(write);
      if (record !== undefined) this.#records.add(recordKey(record));
      if (this.#records.size > recordsMax) {
        for (const oldest of this.#records) {
          this.#records.delete(oldest);
          break;
        }
      }
      this.#release();
    };
  }

  /** Calls `notify`, now or soon, unless the client has written the record. */
  onRecord(record: ShardRecord, notify: () => void): void {
    this.#waiting.push({ name: recordKey(record), write: this.#lastWriteId, notify });
    this.#release();
  }

  #release(): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#writes;
    const isFull = this.#waiting.length > recordsMax;
    let handled = 0;
    for (const { name, write, notify } of this.#waiting) {
      if (oldest <= write && !isFull) break;
      if (!this.#records.has(name)) notify();
      handled++;
    }
    if (handled > 0) this.#waiting.splice(0, handled);
  }
}

function recordKey({ shard, sequence }: ShardRecord): string {
  return `${shard} ${sequence}`;
}
