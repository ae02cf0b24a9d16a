// Validates item arguments (keys, values, TTLs, tags, write concerns) and converts them to their
// wire format.

import { utf8 } from "../base/bytes.js";
import { cache } from "../gen/messages.js";
import {
  assertValid,
  keyProblem,
  numberProblem,
  tagsProblem,
  textProblem,
  valueProblem,
} from "../model/argument-check.js";
import { CacheError, invalid } from "../model/cache-error.js";
import type { TtlChoice } from "../model/data-request.js";
import type { Slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { WriteConcern } from "../model/namespace-config.js";
import { durationProblem, parseDurationWithUnit } from "../model/quantity.js";
import { slotOf, slotOfAscii } from "../model/slot.js";
import { bytes, type Codec, makesNewBytes } from "./codec.js";
import { pointInTimeProblem } from "./point-in-time.js";

/** A key of 1 byte to 64 KiB: a string, encoded as UTF-8, or bytes. */
export type Key = string | Uint8Array;

/**
 * A time to live: milliseconds (not seconds), a string with a unit such as "10m", "none" for no
 * expiry, or "default" for the namespace's `ttl_default`. Capped at 10 years.
 */
export type Ttl = TtlChoice | string;

const writeConcerns = {
  async: cache.v1.WriteConcern.ASYNC,
  coherent: cache.v1.WriteConcern.COHERENT,
  insync: cache.v1.WriteConcern.INSYNC,
} as const satisfies Record<WriteConcern, cache.v1.WriteConcern>;

/** The slot of a key. @throws {CacheError} as {@link keyBytes} does */
export function slotOfKey(key: Key): Slot {
  // One UTF-16 unit is at most three bytes of UTF-8.
  const isShort = typeof key === "string" && key.length <= limits.keyBytesMax / 3;
  if (!isShort || key.length === 0) return slotOf(keyBytes(key));
  return slotOfAscii(key) ?? slotOf(keyBytes(key));
}

/** A key's bytes as a latin1 string, which is equal for its text and its binary form. */
export function byteName(key: Key): string {
  return Buffer.from(key).toString("latin1");
}

/** Copies a binary key, so that the caller may reuse its buffer. */
export function copyKey(key: Key): Key {
  return typeof key === "string" ? key : keyBytes(key);
}

/**
 * The bytes of a key, always in a new buffer.
 * @throws {CacheError} KEY_TOO_LARGE when it is empty or too long
 * @throws {CacheError} INVALID_ARGUMENT when it is neither text nor bytes, or malformed text
 */
export function keyBytes(key: Key): Uint8Array {
  const checked = checkedKey(key);
  return typeof key === "string" ? checked : Buffer.from(checked);
}

/** Validates a key without copying its bytes. */
export function checkedKey(key: Key): Uint8Array {
  if (typeof key !== "string" && !isByteArray(key)) {
    const given = ArrayBuffer.isView(key) ? (key as object).constructor.name : String(key);
    throw invalid(`a key must be a string or Uint8Array, not ${given}`);
  }
  if (typeof key === "string") assertValid(textProblem("key", key));
  const encodedBytes = typeof key === "string" ? utf8(key) : key;
  assertValid(keyProblem(encodedBytes));
  return encodedBytes;
}

/**
 * Encodes a value. The result may alias the caller's buffer, so copy it immediately.
 * @throws {CacheError} INVALID_ARGUMENT when the codec cannot encode the value
 * @throws {CacheError} ITEM_TOO_LARGE when no node would accept it
 */
export function valueBytes<Value>(codec: Codec<Value>, value: Value): Uint8Array {
  const stored = encodeBorrowed(codec, value);
  assertValid(valueProblem(stored));
  return stored;
}

/** Whether it is an array of single bytes. Other typed arrays would lose values above 255. */
function isByteArray(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1;
}

/**
 * Encodes a value of any size into a buffer that the caller cannot modify.
 * @throws {CacheError} INVALID_ARGUMENT if the codec cannot encode it
 */
export function encodedBytes<Value>(codec: Codec<Value>, value: Value): Uint8Array {
  const stored = encodeBorrowed(codec, value);
  return makesNewBytes(codec) ? stored : Buffer.from(stored);
}

function encodeBorrowed<Value>(codec: Codec<Value>, value: Value): Uint8Array {
  let cause: unknown;
  try {
    const stored: unknown = codec.encode(value);
    // Avoid `instanceof`: a test runner may have its own Uint8Array class.
    if (isByteArray(stored)) return stored;
  } catch (error) {
    if (error instanceof CacheError) throw error;
    cause = error;
  }
  const hint = codec.encode === bytes.encode ? "; use the codec text or json()" : "";
  const detail = cause === undefined ? hint : `: ${String(cause)}`;
  const text = `the codec cannot encode a value of type ${typeof value}${detail}`;
  throw new CacheError("INVALID_ARGUMENT", text, { cause });
}

/**
 * The TTL in milliseconds. −1 means no expiry, 0 means the namespace's default.
 * @throws {CacheError} INVALID_ARGUMENT when it is not a TTL
 */
export function ttlOf(ttl: Ttl | undefined): number {
  if (ttl === undefined || ttl === "default") return 0;
  if (ttl === "none") return -1;
  return clampedDuration("ttl", ttl, 1);
}

/**
 * Like {@link durationOf}, for TTLs and grace periods. Clamps to the limit instead of failing,
 * since twenty years or Infinity both mean "as long as possible".
 */
export function clampedDuration(name: string, given: number | string, min: number): number {
  const ms = typeof given === "string" ? parseCached(given) : given;
  const isLong = ms !== undefined && ms > limits.ttlMsMax;
  if (!isLong) return durationOf(name, ms ?? given, min, limits.ttlMsMax);
  const problem = pointInTimeProblem(name, given);
  if (problem !== undefined) throw invalid(problem);
  return limits.ttlMsMax;
}

/**
 * Converts a duration, given as a number or string, to milliseconds.
 * @throws {CacheError} INVALID_ARGUMENT naming the argument, when it is malformed or out of range
 */
export function durationOf(name: string, given: number | string, min: number, max: number): number {
  const ms = typeof given === "string" ? parseCached(given) : given;
  if (ms !== undefined) return checkedInteger(name, ms, min, max);
  throw invalid(`${name} ${durationProblem(String(given))}`);
}

/** A cache of parsed duration strings; cleared when full. */
const durations = new Map<string, number>();
const durationsMax = 256;

function parseCached(text: string): number | undefined {
  let ms = durations.get(text);
  if (ms !== undefined) return ms;
  ms = parseDurationWithUnit(text);
  if (durations.size >= durationsMax) durations.clear();
  if (ms !== undefined) durations.set(text, ms);
  return ms;
}

/**
 * A copy of a list of tags. A plain string would otherwise pass as a list of characters.
 * @param max the largest number of tags. Default: the limit of an item
 * @throws {CacheError} INVALID_ARGUMENT when it is not a list of valid tags
 */
export function tagList(tags: readonly string[], max?: number): string[] {
  if (!Array.isArray(tags) || !tags.every((tag) => typeof tag === "string")) {
    const text = `tags must be an array of strings, not ${JSON.stringify(tags)}`;
    throw invalid(text);
  }
  assertValid(tagsProblem(tags, max));
  return [...tags];
}

/**
 * Returns the number if it is an integer and in range.
 * @throws {CacheError} INVALID_ARGUMENT naming the argument otherwise
 */
export function checkedInteger(name: string, value: number, min: number, max: number): number {
  assertValid(numberProblem(name, value, min, max));
  return value;
}

/**
 * Returns the list. A plain string would otherwise pass as a list of characters.
 * @throws {CacheError} INVALID_ARGUMENT naming the argument when it is not a list
 */
export function checkedArray<Item>(name: string, list: readonly Item[]): readonly Item[] {
  if (Array.isArray(list)) return list;
  throw invalid(`${name} must be an array, not ${JSON.stringify(list)}`);
}

/**
 * The protobuf enum value of a write concern; 0 means unset.
 * @throws {CacheError} INVALID_ARGUMENT when it is unknown
 */
export function concernOf(writeConcern: WriteConcern | undefined): number {
  if (writeConcern === undefined) return 0;
  if (Object.hasOwn(writeConcerns, writeConcern)) return writeConcerns[writeConcern];
  const allowed = Object.keys(writeConcerns).join(", ");
  const text = `writeConcern must be one of ${allowed}, not ${JSON.stringify(writeConcern)}`;
  throw invalid(text);
}

/** The request's TTL fields for a result of {@link ttlOf}. */
export function ttlFields(ttlMs: number): { ttlMs?: number; noTtl?: boolean } {
  if (ttlMs === 0) return {};
  return ttlMs > 0 ? { ttlMs } : { noTtl: true };
}
