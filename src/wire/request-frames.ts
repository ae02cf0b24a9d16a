// Encodes and decodes gets and sets of a SessionRequest by hand. Hot path: bench:sdk. A node needs
// the generated code for all other operations, and for those with rare fields: the encoding is the
// same. For plain sets, it would cost the primary an eighth more processor time.

import { emptyView, viewOf } from "../base/byte-ranges.js";
import type { FrameReader } from "./frame-reader.js";
import type { FrameWriter } from "./frame-writer.js";

/** The field numbers of SessionOperation that identify an operation; 0 = none. */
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

/** The approximate bytes of an operation besides namespace, key and value. */
const envelopeBytes = 24;

/** Starts an operation. Its message follows, then {@link endOperation}. */
function beginOperation(
  to: FrameWriter,
  tag: number,
  deadlineMs: number,
  expected: number,
  trace: Uint8Array | undefined,
): number {
  const start = to.begin(0x0a, expected + envelopeBytes);
  if (tag !== 0) to.uint(0x08, tag);
  if (deadlineMs !== 0) to.uint(0x10, deadlineMs);
  if (trace !== undefined) to.bytes(traceKey, trace);
  return start;
}

/** Ends an operation. `expected` must be the same as for {@link beginOperation}. */
function endOperation(to: FrameWriter, start: number, expected: number): void {
  to.end(start, expected + envelopeBytes);
}

function writeKey(to: FrameWriter, key: string | Uint8Array): void {
  if (key.length === 0) return;
  if (typeof key === "string") to.text(0x12, key);
  else to.bytes(0x12, key);
}

/** The fields of a read whose caller can load the value. */
export type LoadFields = {
  /** The number of the LeaseMode. */
  readonly lease: number;
  /** Milliseconds; 0 = do not wait. */
  readonly waitMs: number;
  readonly acceptStale: boolean;
  /** Milliseconds; 0 = the node's default. */
  readonly leaseMs: number;
};

/** The fields of a plain read. */
export type GetFields = {
  readonly namespace: string;
  /** Text is sent as UTF-8. */
  readonly key: string | Uint8Array;
  /** The number of the ReadMode; 0 = unset. */
  readonly readMode: number;
  /** Whether the caller has a near cache. */
  readonly near?: boolean;
  /** For bounded reads, in milliseconds; undefined = the namespace's default. */
  readonly maxStalenessMs?: number | undefined;
  /** The greatest sequence of the key's shard that the caller has written; 0 = none. */
  readonly atLeast?: number;
  readonly load?: LoadFields | undefined;
};

export function writeGet(
  to: FrameWriter,
  tag: number,
  deadlineMs: number,
  get: GetFields,
  epoch: number,
  trace?: Uint8Array | undefined,
): void {
  const { namespace, key, readMode, load } = get;
  const expected = namespace.length + key.length;
  const start = beginOperation(to, tag, deadlineMs, expected, trace);
  const inner = to.begin(0x1a, expected + 8);
  if (namespace !== "") to.text(0x0a, namespace);
  writeKey(to, key);
  if (readMode !== 0) to.uint(0x18, readMode);
  if (get.maxStalenessMs) to.uint(0x20, get.maxStalenessMs);
  if (load?.lease) to.uint(0x30, load.lease);
  if (load?.waitMs) to.uint(0x38, load.waitMs);
  if (load?.acceptStale) to.uint(0x40, 1);
  if (epoch !== 0) to.uint(0x48, epoch);
  if (load?.leaseMs) to.uint(0x50, load.leaseMs);
  if (get.atLeast) to.uint(0x58, get.atLeast);
  if (get.near) to.uint(0x78, 1);
  to.end(inner, expected + 8);
  endOperation(to, start, expected);
}

/**
 * The id that was written last. A process has few clients, and each sends its id with every set.
 */
let client = { id: "", bytes: emptyView, length: 0 };

function writeClient(to: FrameWriter, id: string): void {
  if (id !== client.id) {
    const bytes = Buffer.from(id);
    client = { id, bytes: viewOf(bytes), length: bytes.length };
  }
  to.range(0x62, client.bytes, 0, client.length);
}

/** The fields of a write. */
export type SetFields = {
  readonly namespace: string;
  /** Text is sent as UTF-8. */
  readonly key: string | Uint8Array;
  readonly value: Uint8Array;
  /** Milliseconds; −1 = no expiry, 0 = the namespace's default. */
  readonly ttlMs: number;
  /** Rare fields of the SetRequest, encoded by the generated code. */
  readonly rare?: Uint8Array | undefined;
  /** The number of the WriteConcern; 0 = unset. */
  readonly writeConcern: number;
  /** The load stamp of the miss that made the caller load the value; 0 = none. */
  readonly loadStamp: number;
  readonly clientId: string;
  readonly requestSeq: number;
};

export function writeSet(
  to: FrameWriter,
  tag: number,
  deadlineMs: number,
  set: SetFields,
  ackedUpTo: number,
  epoch: number,
  trace?: Uint8Array | undefined,
): void {
  const { namespace, key, value, ttlMs, rare, clientId } = set;
  const lengths = namespace.length + key.length + value.length + clientId.length;
  const expected = lengths + (rare?.length ?? 0) + 20;
  const start = beginOperation(to, tag, deadlineMs, expected, trace);
  const inner = to.begin(0x22, expected);
  if (namespace !== "") to.text(0x0a, namespace);
  writeKey(to, key);
  if (value.length > 0) to.bytes(0x1a, value);
  if (ttlMs > 0) to.uint(0x20, ttlMs);
  else if (ttlMs < 0) to.uint(0x28, 1);
  if (rare !== undefined) to.raw(rare);
  if (set.writeConcern !== 0) to.uint(0x50, set.writeConcern);
  if (set.loadStamp !== 0) to.uint(0x58, set.loadStamp);
  if (clientId !== "") writeClient(to, clientId);
  if (set.requestSeq !== 0) to.uint(0x68, set.requestSeq);
  if (ackedUpTo !== 0) to.uint(0x70, ackedUpTo);
  if (epoch !== 0) to.uint(0x78, epoch);
  to.end(inner, expected);
  endOperation(to, start, expected);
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
  /** The location of the caller's trace; both 0 = it has none. */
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
    from.ended(end);
  }
}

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
  leaseMs = 0;
  /** As in {@link GetFields}; 0 = none. */
  maxStalenessMs = 0;
  atLeast = 0;
  valueAt = 0;
  valueEnd = 0;
  /** As in {@link SetFields}. */
  ttlMs = 0;
  writeConcern = 0;
  loadStamp = 0;
  clientIdAt = 0;
  clientIdEnd = 0;
  requestSeq = 0;
  ackedUpTo = 0;

  /**
   * Reads the GetRequest that ends at `end`. Returns false when it has a rare field.
   * @throws {FrameError} when it is malformed
   */
  readGet(from: FrameReader, end: number): boolean {
    this.#begin();
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#namespace(from, end);
      else if (key === 0x12) this.#key(from, end);
      else if (key === 0x18) this.readMode = from.varint();
      else if (key === 0x48) this.epoch = from.varint();
      else if (key === 0x78) this.near = from.varint();
      else if (key === 0x30) this.lease = from.varint();
      else if (key === 0x38) this.waitMs = from.varint();
      else if (key === 0x40) this.acceptStale = from.varint();
      else if (key === 0x50) this.leaseMs = from.varint();
      else if (key === 0x58) this.atLeast = from.varint();
      else if (key === 0x20) {
        this.maxStalenessMs = from.varint();
        // An explicit 0 is refused.
        if (this.maxStalenessMs === 0) return false;
      } else return false;
    }
    from.ended(end);
    return true;
  }

  /** The same for a SetRequest. @throws {FrameError} when it is malformed */
  readSet(from: FrameReader, end: number): boolean {
    this.#begin();
    while (from.at < end) {
      const key = from.varint();
      if (key === 0x0a) this.#namespace(from, end);
      else if (key === 0x12) this.#key(from, end);
      else if (key === 0x1a) {
        this.valueEnd = from.end(end);
        this.valueAt = from.at;
        from.at = this.valueEnd;
      } else if (key === 0x20 || key === 0x28) {
        const ttl = from.varint();
        // An explicit default value differs from an absent field.
        if (ttl === 0) return false;
        this.ttlMs = key === 0x20 ? ttl : -1;
      } else if (key === 0x50) this.writeConcern = from.varint();
      else if (key === 0x58) this.loadStamp = from.varint();
      else if (key === 0x62) {
        this.clientIdEnd = from.end(end);
        this.clientIdAt = from.at;
        from.at = this.clientIdEnd;
      } else if (key === 0x68) this.requestSeq = from.varint();
      else if (key === 0x70) this.ackedUpTo = from.varint();
      else if (key === 0x78) this.epoch = from.varint();
      else return false;
    }
    from.ended(end);
    return true;
  }

  #begin(): void {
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
  }

  #namespace(from: FrameReader, end: number): void {
    this.namespaceEnd = from.end(end);
    this.namespaceAt = from.at;
    from.at = this.namespaceEnd;
  }

  #key(from: FrameReader, end: number): void {
    this.keyEnd = from.end(end);
    this.keyAt = from.at;
    from.at = this.keyEnd;
  }
}
