// Hand-written codec for the common results in a SessionResponse: hits, misses and writes.
// Results with rare fields use the generated code, which has the same encoding.
// Hot path: `npm run bench -- sdk`.

import { viewOf } from "../../base/byte-ranges.js";
import type { FrameReader } from "./frame-reader.js";
import { type FrameWriter, putInt, putUint, varintLength } from "./frame-writer.js";

/** The field numbers of SessionResult that identify a result; 0 means none. */
export const resultField = {
  none: 0,
  get: 2,
  set: 3,
  delete: 4,
  touch: 5,
  increment: 6,
  fill: 7,
  error: 8,
  limit: 9,
  lock: 10,
  invalidate: 11,
} as const;

/** The values of GetResponse.Status and SetResponse.Status that are written here. */
export const resultStatus = { hit: 1, miss: 3, stored: 1, conditionNotMet: 2 } as const;

/** The approximate bytes of a hit besides its value: tag, status, version, ttl and age. */
const hitBytes = 20;
/** The maximum size of a write result: two headers and four numbers. */
const storedBytesMax = 40;

/** A hit. Its value is `length` bytes of `bytes` from `start` on; `view` covers the same memory. */
export type HitFields = {
  readonly bytes: Uint8Array;
  readonly view?: DataView;
  readonly start: number;
  readonly length: number;
  readonly version: number;
};

/** The terms on which a near cache may store a hit: a TTL, and the tags that can invalidate it. */
export type NearTerms = { readonly ttlMs: number; readonly tags: readonly string[] };

/** Marks a key as hot: how long to mitigate it, and whether the client should cache its value. */
export type HotHint = { readonly ms: number; readonly keep: boolean };

/**
 * Writes a hit as one result.
 * @param ttlMs milliseconds until it expires; −1 means never
 * @param near only for a near cache's request
 * @param hot only if the key is hot, and the client accepts hints
 */
export function writeHit(
  to: FrameWriter,
  tag: number,
  hit: HitFields,
  ttlMs: number,
  ageMs: number,
  near?: NearTerms,
  hot?: HotHint,
): void {
  const { length, version } = hit;
  const expected = length + hitBytes;
  const start = to.begin(0x0a, expected);
  if (tag !== 0) to.uint(0x08, tag);
  const inner = to.begin(0x12, expected);
  to.uint(0x08, resultStatus.hit);
  if (length > 0) to.range(0x12, hit.view ?? viewOf(hit.bytes), hit.start, length);
  if (version !== 0) to.uint(0x18, version);
  if (ttlMs >= 0) to.uint(0x20, ttlMs);
  if (ageMs !== 0) to.uint(0x28, ageMs);
  if (hot?.keep) to.uint(0x30, 1);
  if (near !== undefined) {
    if (near.ttlMs !== 0) to.uint(0x38, near.ttlMs);
    for (const tag of near.tags) to.text(0x7a, tag);
  }
  if (hot !== undefined) to.wideKeyUint(16, hot.ms);
  to.end(inner, expected);
  to.end(start, expected);
}

export function writeMiss(to: FrameWriter, tag: number, loadStamp: number): void {
  const start = to.begin(0x0a, hitBytes);
  if (tag !== 0) to.uint(0x08, tag);
  const inner = to.begin(0x12, hitBytes);
  to.uint(0x08, resultStatus.miss);
  if (loadStamp !== 0) to.uint(0x48, loadStamp);
  to.end(inner, hitBytes);
  to.end(start, hitBytes);
}

/** Writes the outcome of a write. @param status one of {@link resultStatus} */
export function writeStored(
  to: FrameWriter,
  tag: number,
  status: number,
  version: number,
  achieved: number,
): void {
  const view = to.reserve(storedBytesMax);
  const start = to.length;
  const inner = putUint(view, start + 2, 0x08, tag);
  let at = putUint(view, inner + 2, 0x08, status);
  at = putUint(view, at, 0x10, version);
  at = putUint(view, at, 0x18, achieved);
  // A key and a length of one byte each.
  view.setUint16(start, 0x0a00 | (at - start - 2));
  view.setUint16(inner, 0x1a00 | (at - inner - 2));
  to.extendTo(at);
}

/** The position of the shard that a result reflects. */
type Fence = { readonly shard: number; readonly epoch: number; readonly sequence: number };

/**
 * The maximum size of the results below. It is less than 128, so each of their lengths takes one
 * byte.
 */
const fencedBytesMax = 112;

export function writeDeleted(
  to: FrameWriter,
  tag: number,
  reply: { readonly existed: boolean; readonly achieved: number; readonly fence: Fence },
): void {
  const view = to.reserve(fencedBytesMax);
  const inner = putUint(view, to.length + 2, 0x08, tag);
  let at = putUint(view, inner + 2, 0x08, reply.existed ? 1 : 0);
  at = putUint(view, at, 0x10, reply.achieved);
  at = putFence(view, at, 0x2a, reply.fence);
  to.extendTo(putHeader(view, to.length, 0x0a, putHeader(view, inner, 0x22, at)));
}

/** Writes the result of a fill whose value was stored. */
export function writeFilled(
  to: FrameWriter,
  tag: number,
  reply: { readonly version: number; readonly achieved: number; readonly fence: Fence },
): void {
  const view = to.reserve(fencedBytesMax);
  const inner = putUint(view, to.length + 2, 0x08, tag);
  let at = putUint(view, inner + 2, 0x08, resultStatus.stored);
  at = putUint(view, at, 0x10, reply.version);
  at = putUint(view, at, 0x18, reply.achieved);
  at = putFence(view, at, 0x32, reply.fence);
  to.extendTo(putHeader(view, to.length, 0x0a, putHeader(view, inner, 0x3a, at)));
}

type Updated = {
  /** At least 1; undefined means no expiry. */
  readonly ttlMs: number | undefined;
  readonly achieved: number;
  readonly fence: Fence;
};

export function writeTouched(
  to: FrameWriter,
  tag: number,
  reply: Updated & { readonly status: "TOUCHED" | "MISS" },
): void {
  const view = to.reserve(fencedBytesMax);
  const inner = putUint(view, to.length + 2, 0x08, tag);
  let at = putUint(view, inner + 2, 0x08, reply.status === "TOUCHED" ? 1 : 2);
  at = putUint(view, at, 0x10, Math.ceil(reply.ttlMs ?? 0));
  at = putUint(view, at, 0x18, reply.achieved);
  at = putFence(view, at, 0x32, reply.fence);
  to.extendTo(putHeader(view, to.length, 0x0a, putHeader(view, inner, 0x2a, at)));
}

export function writeIncremented(
  to: FrameWriter,
  tag: number,
  reply: Updated & { readonly value: number; readonly version: number },
): void {
  const view = to.reserve(fencedBytesMax);
  const inner = putUint(view, to.length + 2, 0x08, tag);
  let at = putInt(view, inner + 2, 0x08, reply.value);
  at = putUint(view, at, 0x10, reply.version);
  at = putUint(view, at, 0x18, Math.ceil(reply.ttlMs ?? 0));
  at = putUint(view, at, 0x20, reply.achieved);
  at = putFence(view, at, 0x3a, reply.fence);
  to.extendTo(putHeader(view, to.length, 0x0a, putHeader(view, inner, 0x32, at)));
}

type Lease = {
  readonly stamp: number;
  readonly leaseMs: number;
  readonly isPausable?: boolean | undefined;
};

/** Writes a miss that grants a load lease. The token is its nonzero stamp as a varint. */
export function writeLeased(
  to: FrameWriter,
  tag: number,
  { stamp, leaseMs, isPausable }: Lease,
  fence: Fence,
): void {
  const view = to.reserve(fencedBytesMax);
  const inner = putUint(view, to.length + 2, 0x08, tag);
  const lease = putUint(view, inner + 2, 0x08, resultStatus.miss);
  view.setUint8(lease + 2, 0x0a);
  let at = putUint(view, lease + 3, varintLength(stamp), stamp);
  at = putUint(view, at, 0x10, stamp);
  at = putUint(view, at, 0x18, leaseMs);
  at = putHeader(view, lease, 0x42, putUint(view, at, 0x28, isPausable ? 1 : 0));
  at = putFence(view, putUint(view, at, 0x48, stamp), 0x6a, fence);
  to.extendTo(putHeader(view, to.length, 0x0a, putHeader(view, inner, 0x12, at)));
}

function putFence(to: DataView, start: number, key: number, fence: Fence): number {
  const at = putUint(to, putUint(to, start + 2, 0x08, fence.shard), 0x10, fence.epoch);
  return putHeader(to, start, key, putUint(to, at, 0x18, fence.sequence));
}

/** Writes the key and the length of a short message into its first two bytes. Returns `end`. */
function putHeader(to: DataView, start: number, key: number, end: number): number {
  to.setUint16(start, (key << 8) | (end - start - 2));
  return end;
}

/** One result in a frame. The object is reused. */
export class ResultFrame {
  tag = 0;
  /** One of {@link resultField}. */
  field = 0;
  /** The location of the result's own message. */
  at = 0;
  end = 0;

  /** Reads the SessionResult that ends at `end`. @throws {FrameError} when it is malformed */
  read(from: FrameReader, end: number): void {
    this.tag = 0;
    this.field = resultField.none;
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x08) this.tag = from.varint();
      else if ((key & 7) === 2 && key >= 0x12 && key <= 0x5a) {
        this.field = key >>> 3;
        this.end = from.end(end);
        this.at = from.at;
        from.at = this.end;
      } else from.skip(key, end);
    }
    from.expectEnd(end);
  }
}

const noTags: string[] = [];

/** The reply to a read or a write in a frame. The object is reused. */
export class ReplyFrame {
  status = 0;
  valueAt = 0;
  valueEnd = 0;
  version = 0;
  /** Milliseconds until it expires; −1 means never. */
  ttlMs = -1;
  ageMs = 0;
  loadStamp = 0;
  achieved = 0;
  /** For near caches; see {@link NearTerms}. */
  nearTtlMs = 0;
  tags: string[] = noTags;
  /** See {@link HotHint}; 0 means that the key is not hot. */
  hotMs = 0;
  /** Whether a hot key's value is worth caching. */
  hot = false;

  get valueLength(): number {
    return this.valueEnd - this.valueAt;
  }

  /**
   * Reads the GetResponse that ends at `end`. Returns false when it has a rare field.
   * @throws {FrameError} when it is malformed
   */
  readGet(from: FrameReader, end: number): boolean {
    this.#reset();
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x08) this.status = from.varint();
      else if (key === 0x12) {
        this.valueEnd = from.end(end);
        this.valueAt = from.at;
        from.at = this.valueEnd;
      } else if (key === 0x18) this.version = from.varint();
      else if (key === 0x20) this.ttlMs = from.varint();
      else if (key === 0x28) this.ageMs = from.varint();
      else if (key === 0x48) this.loadStamp = from.varint();
      else if (key === 0x38) this.nearTtlMs = from.varint();
      else if (key === 0x30) this.hot = from.varint() !== 0;
      else if (key === 0x80) this.hotMs = from.varint();
      else if (key === 0x7a) {
        const tagEnd = from.end(end);
        this.tags = [...this.tags, from.buffer.toString("utf8", from.at, tagEnd)];
        from.at = tagEnd;
      } else return false;
    }
    from.expectEnd(end);
    return true;
  }

  /** Reads the three numbers of a SetResponse. @throws {FrameError} when it is malformed */
  readSet(from: FrameReader, end: number): boolean {
    this.status = 0;
    this.version = 0;
    this.achieved = 0;
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x08) this.status = from.varint();
      else if (key === 0x10) this.version = from.varint();
      else if (key === 0x18) this.achieved = from.varint();
      else return false;
    }
    from.expectEnd(end);
    return true;
  }

  #reset(): void {
    this.status = 0;
    this.valueAt = 0;
    this.valueEnd = 0;
    this.version = 0;
    this.ttlMs = -1;
    this.ageMs = 0;
    this.loadStamp = 0;
    this.achieved = 0;
    this.nearTtlMs = 0;
    this.tags = noTags;
    this.hotMs = 0;
    this.hot = false;
  }
}
