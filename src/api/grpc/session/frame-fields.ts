// Hand-written protobuf decoding for the SDK's request stream: common writes, and the reads and
// writes of `getOrLoad`. Strings that repeat between operations are interned.

import { pooledCopy } from "../../../base/byte-pool.js";
import { bytesIn, emptyView, rangesEqual, viewOf } from "../../../base/byte-ranges.js";
import { cache } from "../../../gen/messages.js";
import {
  type DeleteRequest,
  type FillRequest,
  type LoadRequest,
  noNumericOptions,
  type SetCondition,
} from "../../../model/data-request.js";
import type { FastPathItem, KeyWrite } from "../../../model/fast-path-item.js";
import { limits } from "../../../model/limits.js";
import type { FrameReader } from "../../../protocol/wire/frame-reader.js";
import { type ItemFrame, operationField } from "../../../protocol/wire/request-frames.js";
import { loadRequest, parseLeaseToken } from "../load-translation.js";
import {
  deleteOf,
  identityOf,
  keyField,
  requestError,
  tagsField,
  ttlChoice,
  valueField,
  writeConcernOf,
} from "../request-fields.js";

/** Decodes a string that usually repeats, reusing the previous result when it does. */
export class CachedString {
  readonly #check: (text: string) => string;
  #bytes: DataView = emptyView;
  #length = -1;
  #text = "";

  /** @param check validates every new text, and may throw */
  constructor(check: (text: string) => string = (text) => text) {
    this.#check = check;
  }

  /** The text in the frame from `at` to `end`. @throws any error of `check` */
  read(frame: FrameReader, at: number, end: number): string {
    const length = end - at;
    if (length === this.#length && rangesEqual(this.#bytes, 0, frame.view, at, length)) {
      return this.#text;
    }
    const bytes = frame.copy(at, end);
    this.#text = this.#check(decodeUtf8(bytes));
    this.#bytes = viewOf(bytes);
    this.#length = length;
    return this.#text;
  }
}

const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * @throws {CacheError} INVALID_ARGUMENT, since lenient decoding would make different bytes equal
 */
function decodeUtf8(bytes: Uint8Array): string {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    throw requestError("a string field of the request is not valid UTF-8");
  }
}

/** Whether {@link decodeLoad} accepts the read's lease options. */
export function isLoadInRange({ lease, leaseMs, waitMs }: ItemFrame): boolean {
  const isKnown = lease <= cache.v1.GetRequest.LeaseMode.IF_MISS_OR_STALE;
  return isKnown && leaseMs <= limits.loadLeaseMsMax && waitMs <= limits.loadWaitMsMax;
}

/**
 * A read that may get a load lease. The key is copied, since the caller may have to wait.
 * @throws {CacheError} when a field is out of range
 */
export function decodeLoad(frame: FrameReader, item: ItemFrame, namespace: string): LoadRequest {
  const { readMode, lease, leaseMs, waitMs, depth } = item;
  const key = frame.copy(item.keyAt, item.keyEnd);
  const acceptStale = item.acceptStale !== 0;
  const near = item.near !== 0;
  return loadRequest({
    namespace,
    key,
    readMode,
    lease,
    leaseMs,
    waitMs,
    acceptStale,
    near,
    depth,
  });
}

/**
 * The request of a write that is not a simple set. Its bytes are views of the frame.
 * @param item already points at the write
 */
export function keyWriteOf(
  field: number,
  fields: ItemFrame,
  item: FastPathItem,
  namespace: string,
): KeyWrite {
  if (field === operationField.set) return item.toRequest(namespace, conditionOf(fields));
  const { key, ttl, writeConcern, clientId, requestSeq, ackedUpTo } = item;
  const identity = { clientId, requestSeq, ackedUpTo };
  if (field === operationField.delete) return deleteOf(namespace, key, identity);
  if (field === operationField.touch)
    return { kind: "touch", namespace, key, ttl, writeConcern, identity };
  const { delta, initial } = fields;
  return { kind: "increment", namespace, key, delta, initial, ttl, writeConcern, identity };
}

function conditionOf({ condition, conditionValue: version }: ItemFrame): SetCondition {
  if (condition <= 2) return { kind: condition === 1 ? "if-absent" : "if-present" };
  return { kind: condition === 3 ? "if-version" : "source-version", version };
}

/** @throws {CacheError} when a field is out of range */
export function decodeDelete(
  frame: FrameReader,
  item: ItemFrame,
  namespace: string,
  clientId: string,
): DeleteRequest {
  const { requestSeq, ackedUpTo } = item;
  const key = keyField(pooledCopy(frame.buffer, item.keyAt, item.keyEnd));
  return deleteOf(namespace, key, identityOf({ clientId, requestSeq, ackedUpTo }));
}

/** @throws {CacheError} when a field is out of range */
export function decodeFill(
  frame: FrameReader,
  item: ItemFrame,
  namespace: string,
  clientId: string,
): FillRequest {
  const { ttlMs, requestSeq, ackedUpTo } = item;
  const value = pooledCopy(frame.buffer, item.valueAt, item.valueEnd);
  return {
    kind: "fill",
    namespace,
    key: keyField(pooledCopy(frame.buffer, item.keyAt, item.keyEnd)),
    lease: parseLeaseToken(bytesIn(frame.view, item.tokenAt, item.tokenEnd)),
    loaded: { kind: "value", value: valueField(value) },
    ttl: ttlChoice({ ttlMs: ttlMs > 0 ? ttlMs : undefined, noTtl: ttlMs < 0 }),
    tags: tagsField(item.tags),
    writeConcern: writeConcernOf(item.writeConcern),
    identity: identityOf({ clientId, requestSeq, ackedUpTo }),
    ...noNumericOptions,
  };
}
