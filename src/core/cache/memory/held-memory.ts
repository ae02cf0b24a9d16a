// Accounts for the buffers of the off-heap item allocator (arena.ts) and enforces its memory limit.
// All of its buffers are allocated here.

import { freeBuffer } from "../../../base/free-buffer.js";

/** Allocates a buffer; undefined means that there is no memory. */
export type AllocateBuffer = (bytes: number) => ArrayBuffer | undefined;

/** The preallocation limit. More would delay startup, since V8 collects after every GiB or two. */
const preallocatedBytesMax = 4 * 1024 ** 3;

/** Tracks committed bytes and enforces the limit. */
export class HeldMemory {
  readonly #bytesMax: number;
  readonly #allocate: AllocateBuffer;
  /** Preallocated, untouched buffers for the largest regions, and their size. */
  readonly #preallocated: ArrayBuffer[] = [];
  #bufferBytes = 0;
  #bytes = 0;
  #externalBytes = 0;

  constructor(bytesMax: number, allocate: AllocateBuffer) {
    this.#bytesMax = bytesMax;
    this.#allocate = allocate;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The remaining capacity. Negative if other consumers have taken more of the limit. */
  get freeBytes(): number {
    return this.#bytesMax - this.#externalBytes - this.#bytes;
  }

  get isWithinBound(): boolean {
    return this.#bytes <= this.#bytesMax;
  }

  /** Sets how much of the limit is currently used elsewhere. */
  setExternalBytes(bytes: number): void {
    this.#externalBytes = bytes;
  }

  /** Reserves this many more bytes, if the limit allows. */
  hold(bytes: number): boolean {
    if (bytes > this.freeBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }

  /**
   * Allocates buffers of this size for the whole limit, which reserves address space but commits no
   * memory. V8 collects the whole heap after every 64 MB of new buffers, and would do so throughout
   * a replica transfer.
   */
  preallocate(bytes: number): void {
    this.#bufferBytes = bytes;
    const count = Math.floor(Math.min(this.#bytesMax, preallocatedBytesMax) / bytes);
    while (this.#preallocated.length < count && this.#replenish());
  }

  /** A zeroed buffer. Its memory counts once it is used. */
  buffer(bytes: number): ArrayBuffer | undefined {
    return (
      (bytes === this.#bufferBytes ? this.#preallocated.pop() : undefined) ?? this.#allocate(bytes)
    );
  }

  freeBuffer(buffer: ArrayBufferLike): void {
    // V8 measures this threshold from the low-water mark, so allocate the replacement first.
    if (buffer.byteLength === this.#bufferBytes) this.#replenish();
    freeBuffer(buffer);
  }

  #replenish(): boolean {
    const buffer = this.#allocate(this.#bufferBytes);
    if (buffer !== undefined) this.#preallocated.push(buffer);
    return buffer !== undefined;
  }
}

export function allocateBuffer(bytes: number): ArrayBuffer | undefined {
  try {
    return new ArrayBuffer(bytes);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
