// One memory limit for all replication logs of a process, so that a busy shard, or one with an
// unreachable replica, can use what the others do not need.

import { freeBuffer } from "../../base/free-buffer.js";
import { largeBufferBytes, releaseLargeBuffer, takeLargeBuffer } from "../../base/large-buffers.js";
import { limits } from "../../model/limits.js";

/** The limit while replicas lack records, as a fraction of the node's memory for items. */
const neededFraction = 1 / 4;
/** The fraction of the limit for records that every replica already has. */
const spareFraction = 1 / 16;

/** The size of a log buffer, except for small logs and large records. */
export const bufferBytesMax = 32 * 1024;
/** The maximum number of pooled buffers. Allocating new ones triggers full garbage collections. */
const spareBuffersMax = 16;
/**
 * The size of the pool of large buffers, as a fraction of the limit for fully replicated records.
 */
const largeFraction = 1 / 8;

export class LogMemory {
  readonly #neededMax: number;
  readonly #spareMax: number;
  #logs = 0;
  #bytes = 0;
  readonly #free: DataView[] = [];
  /** Oldest first. */
  readonly #freeLarge: DataView[] = [];
  #freeLargeBytes = 0;
  #prepared: ArrayBuffer | undefined;

  /** @param memoryBytes the node's memory for items; default: only the fixed limits apply */
  constructor(memoryBytes = Number.POSITIVE_INFINITY) {
    this.#neededMax = Math.min(limits.replicationLogsBytesMax, memoryBytes * neededFraction);
    this.#spareMax = Math.min(limits.spareRecordsBytesMax, memoryBytes * spareFraction);
  }

  /** Bytes that all logs hold. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Each log's equal share of the whole limit. */
  get share(): number {
    return this.#neededMax / Math.max(1, this.#logs);
  }

  /** Each log's equal share of the limit for records that every replica has. */
  get spareShare(): number {
    return this.#spareMax / Math.max(1, this.#logs);
  }

  /** @param change 1 for a new log, -1 for one that ended */
  countLogs(change: 1 | -1): void {
    this.#logs += change;
  }

  /** Returns an uninitialized buffer of at least this size. */
  allocate(bytes: number): DataView {
    if (bytes > largeBufferBytes) return new DataView(this.#takeLarge(bytes));
    if (bytes > bufferBytesMax) return this.#allocateLarge(bytes);
    const free = bytes === bufferBytesMax ? this.#free.pop() : undefined;
    return free ?? new DataView(new ArrayBuffer(bytes));
  }

  /**
   * Allocates memory for an expected record in slices: the page faults of a new buffer cost several
   * times as much as filling it. Call {@link releasePrepared} afterwards.
   */
  *prepare(bytes: number): Generator<void> {
    if (bytes <= 4 * largeBufferBytes) return;
    const buffer = takeLargeBuffer(bytes);
    const memory = new Uint8Array(buffer, 0, bytes);
    for (let at = 0; at < bytes; at += 4 * largeBufferBytes) {
      yield;
      memory.fill(0, at, at + 4 * largeBufferBytes);
    }
    this.#prepared = buffer;
  }

  releasePrepared(): void {
    this.#prepared = undefined;
  }

  #takeLarge(bytes: number): ArrayBuffer {
    const prepared = this.#prepared;
    if (prepared === undefined || bytes > prepared.byteLength || 2 * bytes < prepared.byteLength) {
      return takeLargeBuffer(bytes);
    }
    this.#prepared = undefined;
    return prepared;
  }

  /** Returns an unreferenced buffer to the pool. */
  recycle(buffer: DataView): void {
    const bytes = buffer.byteLength;
    if (bytes === bufferBytesMax && this.#free.length < spareBuffersMax) this.#free.push(buffer);
    releaseLargeBuffer(buffer.buffer);
    if (bytes <= bufferBytesMax || bytes > largeBufferBytes) return;
    this.#freeLarge.push(buffer);
    this.#freeLargeBytes += bytes;
    while (this.#freeLargeBytes > this.#spareMax * largeFraction) {
      const oldest = this.#freeLarge.shift() as DataView;
      this.#freeLargeBytes -= oldest.byteLength;
      freeBuffer(oldest.buffer);
    }
  }

  /** Sizes are rounded up by at most a sixteenth, so that similar records can reuse buffers. */
  #allocateLarge(min: number): DataView {
    const step = 2 ** (27 - Math.clz32(min));
    const bytes = Math.ceil(min / step) * step;
    const at = this.#freeLarge.findIndex(({ byteLength }) => byteLength === bytes);
    const [free] = at < 0 ? [] : this.#freeLarge.splice(at, 1);
    if (free === undefined) return new DataView(new ArrayBuffer(bytes));
    this.#freeLargeBytes -= bytes;
    return free;
  }

  addUsage(change: number): void {
    this.#bytes += change;
  }

  /**
   * Whether a log that holds `held` bytes must drop some. A log within its share never does, since
   * another must then exceed its own.
   * @param isSpare whether every replica has the records it would drop
   */
  mustTrim(held: number, isSpare: boolean): boolean {
    if (isSpare) return this.#bytes > this.#spareMax && held > this.spareShare;
    return this.#bytes > this.#neededMax && held > this.share;
  }
}
