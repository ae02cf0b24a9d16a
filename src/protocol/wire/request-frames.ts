// Hand-written codec for the common operations in a SessionRequest. The others, and those with
// rare fields, use the generated code, which has the same encoding; for simple sets it would cost
// the primary an eighth more CPU time. Hot path: `npm run bench -- sdk`.

import { copyRange, emptyView, viewOf } from "../../base/byte-ranges.js";
import { utf8In } from "../../base/bytes.js";
import type { FrameReader } from "./frame-reader.js";
import { type FrameWriter, putPadded, putUint, varintLength } from "./frame-writer.js";

/** The field numbers of SessionOperation that identify an operation; 0 means none. */
export const operationField = {
  none: 0,
  get: 3,
  set: 4,
  delete: 5,
  touch: 6,
  increment: 7,
  fill: 8,
  cancel: 9,
} as const;

/** The field of a SessionOperation with the caller's trace. */
const traceKey = 0x52;

/** Fields that are encoded once, and copied into every frame that needs them. */
export type Encoded = { readonly view: DataView; readonly at: number; readonly length: number };

export const noFields: Encoded = { view: emptyView, at: 0, length: 0 };

/** Fields that the generated code has encoded. */
export function encodedOf(fields: Uint8Array): Encoded {
  return { view: viewOf(fields), at: 0, length: fields.length };
}

/** The fields that differ between the attempts of one operation. The object may be reused. */
export type AttemptFields = {
  /** Identifies the attempt on its stream. */
  tag: number;
  /** The caller's remaining timeout in milliseconds. */
  deadlineMs: number;
  /** The shard's epoch that the attempt was routed by. 0 means none. */
  epoch: number;
  /** The servers may forget the outcomes of this client's mutations up to this one. */
  ackedUpTo: number;
  /** The caller's trace, if it is sampled. */
  trace?: Uint8Array | undefined;
};

/** An upper bound on the size of an operation's headers and numeric fields. */
const numbersBytesMax = 128;

/**
 * Writes the beginning of an operation, up to its request's key. Its two lengths are not known yet.
 * Each gets `width` bytes, which is enough; protobuf allows padded varints.
 */
function beginOperation(
  to: DataView,
  start: number,
  width: number,
  attempt: AttemptFields,
): number {
  to.setUint8(start, 0x0a);
  const at = putUint(
    to,
    putUint(to, start + 1 + width, 0x08, attempt.tag),
    0x10,
    attempt.deadlineMs,
  );
  return attempt.trace === undefined ? at : putBytes(to, at, traceKey, attempt.trace);
}

/** Adds the lengths of an operation that ends at `end`. @param inner where its request's key is */
function endOperation(
  to: FrameWriter,
  view: DataView,
  inner: number,
  width: number,
  end: number,
): void {
  const start = to.length;
  putPadded(view, start + 1, width, end - start - 1 - width);
  putPadded(view, inner + 1, width, end - inner - 1 - width);
  to.extendTo(end);
}

function putFields(to: DataView, at: number, fields: Encoded): number {
  copyRange(to, at, fields.view, fields.at, fields.length);
  return at + fields.length;
}

function putBytes(to: DataView, at: number, key: number, bytes: Uint8Array): number {
  return bytes.length === 0
    ? at
    : putFields(to, putUint(to, at, key, bytes.length), encodedOf(bytes));
}

/** The fields of a read whose caller can load the value. */
export type LoadFields = {
  /** The LeaseMode enum value. */
  readonly lease: number;
  /** Milliseconds; 0 means do not wait. */
  readonly waitMs: number;
  readonly acceptStale: boolean;
  /** Milliseconds; 0 means the node's default. */
  readonly leaseMs: number;
  /** How many loads enclose this one. */
  readonly depth?: number;
};

/** The fields of a read. */
export type GetFields = {
  readonly namespace: Encoded;
  /** The key. */
  readonly item: Encoded;
  /** The ReadMode enum value; 0 means unset. */
  readonly readMode: number;
  /** Whether the caller has a near cache. */
  readonly near: boolean;
  /** For bounded reads, in milliseconds; undefined means the namespace's default. */
  readonly maxStalenessMs?: number | undefined;
  /** The highest sequence of the key's shard that the caller has written; 0 means none. */
  readonly atLeast?: number;
  readonly load?: LoadFields | undefined;
  /** For replica reads: the GetRequest.Loader enum value. */
  readonly loader?: number | undefined;
};

export function writeGet(
  to: FrameWriter,
  attempt: AttemptFields,
  get: GetFields,
  sessionToken?: Uint8Array,
): void {
  const { namespace, item, maxStalenessMs, atLeast, load } = get;
  const extraBytes = (sessionToken?.length ?? 0) + (attempt.trace?.length ?? 0);
  const max = namespace.length + item.length + extraBytes + numbersBytesMax;
  const view = to.reserve(max);
  const width = varintLength(max);
  const inner = beginOperation(view, to.length, width, attempt);
  let at = putFields(view, putFields(view, inner + 1 + width, namespace), item);
  at = putUint(view, at, 0x48, attempt.epoch);
  if (get.readMode !== 0) at = putUint(view, at, 0x18, get.readMode);
  if (maxStalenessMs !== undefined) at = putUint(view, at, 0x20, maxStalenessMs);
  if (atLeast !== undefined) at = putUint(view, at, 0x58, atLeast);
  if (sessionToken !== undefined) at = putBytes(view, at, 0x2a, sessionToken);
  if (load !== undefined) at = putLoad(view, at, load);
  if (get.loader !== undefined) at = putUint(view, at, 0x60, get.loader);
  if (get.near) at = putUint(view, at, 0x78, 1);
  view.setUint8(inner, 0x1a);
  endOperation(to, view, inner, width, at);
}

function putLoad(to: DataView, start: number, load: LoadFields): number {
  let at = putUint(to, start, 0x30, load.lease);
  at = putUint(to, at, 0x38, load.waitMs);
  at = putUint(to, at, 0x40, load.acceptStale ? 1 : 0);
  at = putUint(to, at, 0x70, load.depth ?? 0);
  return putUint(to, at, 0x50, load.leaseMs);
}

/** The fields of a write. */
export type SetFields = {
  /** The namespace and the client's id. */
  readonly common: Encoded;
  /** The key and the value. */
  readonly item: Encoded;
  /** Milliseconds; −1 means no expiry, 0 means the namespace's default. */
  readonly ttlMs: number;
  /** Rare fields of the SetRequest. */
  readonly rare: Encoded;
  /** The WriteConcern enum value; 0 means unset. */
  readonly writeConcern: number;
  /** The load stamp of the miss that made the caller load the value; 0 means none. */
  readonly loadStamp: number;
  readonly requestSeq: number;
};

export function writeSet(to: FrameWriter, attempt: AttemptFields, set: SetFields): void {
  const { common, item, ttlMs, rare } = set;
  const extraBytes = rare.length + (attempt.trace?.length ?? 0);
  const max = common.length + item.length + extraBytes + numbersBytesMax;
  const view = to.reserve(max);
  const width = varintLength(max);
  const inner = beginOperation(view, to.length, width, attempt);
  let at = putFields(view, putFields(view, inner + 1 + width, common), item);
  at = putUint(view, at, 0x68, set.requestSeq);
  at = putUint(view, at, 0x70, attempt.ackedUpTo);
  at = putUint(view, at, 0x78, attempt.epoch);
  if (ttlMs !== 0) at = putUint(view, at, ttlMs < 0 ? 0x28 : 0x20, Math.abs(ttlMs));
  if (set.writeConcern !== 0) at = putUint(view, at, 0x50, set.writeConcern);
  if (set.loadStamp !== 0) at = putUint(view, at, 0x58, set.loadStamp);
  if (rare.length > 0) at = putFields(view, at, rare);
  view.setUint8(inner, 0x22);
  endOperation(to, view, inner, width, at);
}

/** The fields of a delete, which have the same numbers as those of a set. */
export type DeleteFields = Pick<SetFields, "common" | "item" | "requestSeq">;

export function writeDelete(to: FrameWriter, attempt: AttemptFields, fields: DeleteFields): void {
  const { common, item } = fields;
  const max = common.length + item.length + (attempt.trace?.length ?? 0) + numbersBytesMax;
  const view = to.reserve(max);
  const width = varintLength(max);
  const inner = beginOperation(view, to.length, width, attempt);
  let at = putFields(view, putFields(view, inner + 1 + width, common), item);
  at = putUint(view, at, 0x68, fields.requestSeq);
  at = putUint(view, at, 0x70, attempt.ackedUpTo);
  at = putUint(view, at, 0x18, attempt.epoch);
  view.setUint8(inner, 0x2a);
  endOperation(to, view, inner, width, at);
}

/**
 * One operation in a frame. The object is reused. Numbers ending in `At` and `End` are positions in
 * the frame.
 */
export class OperationFrame {
  tag = 0;
  deadlineMs = 0;
  /** One of {@link operationField}. */
  field = 0;
  /** The location of the operation's own message; unused for a cancel. */
  at = 0;
  end = 0;
  /** For a cancel: the tag to cancel. */
  cancelled = 0;
  /** The location of the caller's trace context; both are 0 if absent. */
  traceAt = 0;
  traceEnd = 0;

  /** Reads the SessionOperation that ends at `end`. @throws {FrameError} when it is malformed */
  read(from: FrameReader, end: number): void {
    this.tag = 0;
    this.deadlineMs = 0;
    this.field = operationField.none;
    this.traceAt = 0;
    this.traceEnd = 0;
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x08) this.tag = from.varint();
      else if (key === 0x10) this.deadlineMs = from.varint();
      else if (key === 0x48) {
        this.field = operationField.cancel;
        this.cancelled = from.varint();
      } else if ((key & 7) === 2 && key >= 0x1a && key <= 0x42) {
        this.field = key >>> 3;
        this.end = from.end(end);
        this.at = from.at;
        from.at = this.end;
      } else if (key === traceKey) {
        this.traceEnd = from.end(end);
        this.traceAt = from.at;
        from.at = this.traceEnd;
      } else from.skip(key, end);
    }
    from.expectEnd(end);
  }
}

const noTags: string[] = [];

/** The fields of a read or a write in a frame. The object is reused. */
export class ItemFrame {
  namespaceAt = 0;
  namespaceEnd = 0;
  keyAt = 0;
  keyEnd = 0;
  epoch = 0;
  readMode = 0;
  /** 1 when the caller has a near cache. */
  near = 0;
  /** As in {@link LoadFields}; `acceptStale` is 1 or 0. */
  lease = 0;
  waitMs = 0;
  acceptStale = 0;
  depth = 0;
  leaseMs = 0;
  /** See {@link GetFields}; 0 means none. */
  maxStalenessMs = 0;
  atLeast = 0;
  valueAt = 0;
  valueEnd = 0;
  /** See {@link SetFields}. */
  ttlMs = 0;
  writeConcern = 0;
  loadStamp = 0;
  clientIdAt = 0;
  clientIdEnd = 0;
  requestSeq = 0;
  ackedUpTo = 0;
  /** A new array for each operation that has tags. */
  tags = noTags;
  /** The lease token of a fill. */
  tokenAt = 0;
  tokenEnd = 0;
  /** The field number of a set's Condition, and its value; 0 means none. */
  condition = 0;
  conditionValue = 0;
  /** The terms of an increment. */
  delta = 1;
  initial = 0;

  /**
   * Reads the GetRequest that ends at `end`. Returns false when it has a rare field.
   * @throws {FrameError} when it is malformed
   */
  readGet(from: FrameReader, end: number): boolean {
    this.#reset();
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#readNamespace(from, end);
      else if (key === 0x12) this.#readKey(from, end);
      else if (key === 0x18) this.readMode = from.varint();
      else if (key === 0x48) this.epoch = from.varint();
      else if (key === 0x78) this.near = from.varint();
      else if (key === 0x30) this.lease = from.varint();
      else if (key === 0x38) this.waitMs = from.varint();
      else if (key === 0x40) this.acceptStale = from.varint();
      else if (key === 0x50) this.leaseMs = from.varint();
      else if (key === 0x70) this.depth = from.varint();
      else if (key === 0x58) this.atLeast = from.varint();
      else if (key === 0x20) {
        this.maxStalenessMs = from.varint();
        // An explicit 0 is refused.
        if (this.maxStalenessMs === 0) return false;
      } else return false;
    }
    from.expectEnd(end);
    return true;
  }

  /** Reads a SetRequest. @throws {FrameError} when it is malformed */
  readSet(from: FrameReader, end: number): boolean {
    this.#reset();
    let isCommon = true;
    while (isCommon && from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#readNamespace(from, end);
      else if (key === 0x12) this.#readKey(from, end);
      else if (key === 0x1a) this.#readValue(from, end);
      else if (key === 0x20 || key === 0x28) isCommon = this.#readTtl(from, key === 0x20);
      else if (key === 0x50) this.writeConcern = from.varint();
      else if (key === 0x58) this.loadStamp = from.varint();
      else if (key === 0x62) this.#readClientId(from, end);
      else if (key === 0x68) this.requestSeq = from.varint();
      else if (key === 0x70) this.ackedUpTo = from.varint();
      else if (key === 0x78) this.epoch = from.varint();
      else if (key === 0x4a) isCommon = this.#readCondition(from, end);
      else isCommon = key === 0x3a && this.#readTag(from, end);
    }
    if (isCommon) from.expectEnd(end);
    return isCommon;
  }

  /** Reads a FillRequest with a value. @throws {FrameError} when it is malformed */
  readFill(from: FrameReader, end: number): boolean {
    this.#reset();
    this.tokenAt = 0;
    this.tokenEnd = 0;
    let isCommon = true;
    while (isCommon && from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#readNamespace(from, end);
      else if (key === 0x12) this.#readKey(from, end);
      else if (key === 0x1a) this.#readToken(from, end);
      else if (key === 0x22) this.#readValue(from, end);
      else if (key === 0x38 || key === 0x40) isCommon = this.#readTtl(from, key === 0x38);
      else if (key === 0x60) this.writeConcern = from.varint();
      else if (key === 0x6a) this.#readClientId(from, end);
      else if (key === 0x70) this.requestSeq = from.varint();
      else if (key === 0x78) this.ackedUpTo = from.varint();
      else if (key === 0x80) this.epoch = from.varint();
      else isCommon = key === 0x52 && this.#readTag(from, end);
    }
    if (isCommon) from.expectEnd(end);
    return isCommon && this.valueEnd !== 0;
  }

  /** Reads a DeleteRequest. @throws {FrameError} when it is malformed */
  readDelete(from: FrameReader, end: number): boolean {
    this.#reset();
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#readNamespace(from, end);
      else if (key === 0x12) this.#readKey(from, end);
      else if (key === 0x18) this.epoch = from.varint();
      else if (key === 0x62) this.#readClientId(from, end);
      else if (key === 0x68) this.requestSeq = from.varint();
      else if (key === 0x70) this.ackedUpTo = from.varint();
      else return false;
    }
    from.expectEnd(end);
    return true;
  }

  /** Reads a TouchRequest or an IncrementRequest. @throws {FrameError} when it is malformed */
  readUpdate(from: FrameReader, end: number, isIncrement: boolean): boolean {
    this.#reset();
    this.delta = 1;
    this.initial = 0;
    // An increment has the fields of a touch, after two of its own.
    const shift = isIncrement ? 2 * 8 : 0;
    let isCommon = true;
    while (isCommon && from.at < end) {
      const key = from.varint();
      const own = key - shift;
      if (key === 0x0a) this.#readNamespace(from, end);
      else if (key === 0x12) this.#readKey(from, end);
      else if (own === 0x18 || own === 0x20) isCommon = this.#readTtl(from, own === 0x18);
      else if (own === 0x28) this.writeConcern = from.varint();
      else if (own === 0x32) this.#readClientId(from, end);
      else if (own === 0x38) this.requestSeq = from.varint();
      else if (own === 0x40) this.ackedUpTo = from.varint();
      else if (own === 0x48) this.epoch = from.varint();
      else if (key === 0x18) this.delta = from.signed();
      else if (key === 0x20) this.initial = from.signed();
      else isCommon = false;
    }
    if (isCommon) from.expectEnd(end);
    return isCommon;
  }

  /** False unless the message has exactly one of its fields, and a flag is set. */
  #readCondition(from: FrameReader, limit: number): boolean {
    const end = from.end(limit);
    const key = from.at < end ? from.varint() : 0;
    if ((key & 7) !== 0 || key < 0x08 || key > 0x20) return false;
    this.condition = key >>> 3;
    this.conditionValue = from.varint();
    return from.at === end && (key > 0x10 || this.conditionValue === 1);
  }

  #reset(): void {
    this.condition = 0;
    this.namespaceAt = 0;
    this.namespaceEnd = 0;
    this.keyAt = 0;
    this.keyEnd = 0;
    this.epoch = 0;
    this.readMode = 0;
    this.near = 0;
    this.lease = 0;
    this.waitMs = 0;
    this.acceptStale = 0;
    this.depth = 0;
    this.leaseMs = 0;
    this.maxStalenessMs = 0;
    this.atLeast = 0;
    this.valueAt = 0;
    this.valueEnd = 0;
    this.ttlMs = 0;
    this.writeConcern = 0;
    this.loadStamp = 0;
    this.clientIdAt = 0;
    this.clientIdEnd = 0;
    this.requestSeq = 0;
    this.ackedUpTo = 0;
    this.tags = noTags;
  }

  #readNamespace(from: FrameReader, end: number): void {
    this.namespaceEnd = from.end(end);
    this.namespaceAt = from.at;
    from.at = this.namespaceEnd;
  }

  #readKey(from: FrameReader, end: number): void {
    this.keyEnd = from.end(end);
    this.keyAt = from.at;
    from.at = this.keyEnd;
  }

  #readValue(from: FrameReader, end: number): void {
    this.valueEnd = from.end(end);
    this.valueAt = from.at;
    from.at = this.valueEnd;
  }

  #readToken(from: FrameReader, end: number): void {
    this.tokenEnd = from.end(end);
    this.tokenAt = from.at;
    from.at = this.tokenEnd;
  }

  #readClientId(from: FrameReader, end: number): void {
    this.clientIdEnd = from.end(end);
    this.clientIdAt = from.at;
    from.at = this.clientIdEnd;
  }

  /** False for an explicit default value, which differs from an absent field. */
  #readTtl(from: FrameReader, expires: boolean): boolean {
    const ttl = from.varint();
    this.ttlMs = expires ? ttl : -1;
    return ttl !== 0;
  }

  /** False if it may be malformed UTF-8, which the generated code rejects. */
  #readTag(from: FrameReader, end: number): boolean {
    const tagEnd = from.end(end);
    const tag = utf8In(from.buffer, from.at, tagEnd);
    from.at = tagEnd;
    if (this.tags === noTags) this.tags = [tag];
    else this.tags.push(tag);
    return !tag.includes("\ufffd");
  }
}
