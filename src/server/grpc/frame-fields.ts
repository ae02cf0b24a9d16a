// Reads fields of a stream frame by hand: texts that repeat from one operation to the next, reads
// that may get a lease, and writes without rare fields.

import { ShortBytes } from "../../base/short-bytes.js";
import { cache } from "../../gen/messages.js";
import type { LoadRequest } from "../../model/data-request.js";
import { clientId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { PlainSet } from "../../model/plain-set.js";
import type { FrameReader } from "../../wire/frame-reader.js";
import type { ItemFrame } from "../../wire/request-frames.js";
import { loadRequest } from "./load-translation.js";
import {
  identityOf,
  inRange,
  keyField,
  refusal,
  valueField,
  writeConcernOf,
} from "./request-fields.js";

/** Decodes a text that usually equals the previous one, and then reuses it. */
export class RepeatedText {
  readonly #check: (text: string) => string;
  #bytes: Buffer = Buffer.alloc(0);
  #text = "";

  /** @param check validates every new text, and may throw */
  constructor(check: (text: string) => string = (text) => text) {
    this.#check = check;
  }

  /** The text in `buffer` from `at` to `end`. @throws any error of `check` */
  read(buffer: Buffer, at: number, end: number): string {
    const previous = this.#bytes;
    const length = end - at;
    let same = length === previous.length && this.#text !== "";
    for (let i = 0; same && i < length; i++) same = previous[i] === buffer[at + i];
    if (!same) {
      this.#text = "";
      this.#text = this.#check(textIn(buffer.subarray(at, end)));
      this.#bytes = Buffer.from(buffer.subarray(at, end));
    }
    return this.#text;
  }
}

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * @throws {CacheError} INVALID_ARGUMENT, since lenient decoding would make different bytes equal
 */
function textIn(bytes: Uint8Array): string {
  try {
    return strict.decode(bytes);
  } catch {
    throw refusal("a text of the request is not valid UTF-8");
  }
}

/** Whether {@link plainLoad} accepts what the read says of its lease. */
export function isLoadInRange({ lease, leaseMs, waitMs }: ItemFrame): boolean {
  const isKnown = lease <= cache.v1.GetRequest.LeaseMode.IF_MISS_OR_STALE;
  return isKnown && leaseMs <= limits.loadLeaseMsMax && waitMs <= limits.loadWaitMsMax;
}

/**
 * A read that may get a load lease. The key is copied, since the caller may have to wait.
 * @throws {CacheError} when a field is out of range
 */
export function plainLoad(frame: FrameReader, item: ItemFrame, namespace: string): LoadRequest {
  const { readMode, lease, leaseMs, waitMs } = item;
  const key = frame.copy(item.keyAt, item.keyEnd);
  const flags = { acceptStale: item.acceptStale !== 0, near: item.near !== 0 };
  return loadRequest({ namespace, key, readMode, lease, leaseMs, waitMs, ...flags });
}

/**
 * Fills `set` with a write without rare fields. Key and value are valid until the next one.
 * @throws {CacheError} when a field is out of range
 */
export function fillPlainSet(
  set: PlainSet,
  frame: FrameReader,
  item: ItemFrame,
  namespace: string,
  client: string,
): void {
  const { ttlMs, requestSeq, ackedUpTo } = item;
  set.namespace = namespace;
  set.key = keyField(shortKeys.read(frame.buffer, item.keyAt, item.keyEnd));
  set.value = valueField(shortValues.read(frame.buffer, item.valueAt, item.valueEnd));
  set.ttl =
    ttlMs > 0 ? inRange("ttl_ms", ttlMs, 1, limits.ttlMsMax) : ttlMs < 0 ? "none" : "default";
  set.writeConcern = writeConcernOf(item.writeConcern);
  set.loadStamp = item.loadStamp === 0 ? undefined : item.loadStamp;
  const isNamed = client.length > 0 && client.length <= limits.clientIdMax;
  if (isNamed && requestSeq > ackedUpTo) set.identify(clientId(client), requestSeq, ackedUpTo);
  else set.identity = identityOf({ clientId: client, requestSeq, ackedUpTo });
}

/** For keys and values, which are valid only until the next ones. */
export const shortKeys = new ShortBytes();
const shortValues = new ShortBytes();
