// Validates the arguments of `holdfast/fetch` and converts them to protobuf fields.

import * as pb from "../../gen/fields.js";
import { parseDurationWithUnit } from "../../model/quantity.js";
import type { Key, Ttl } from "../item-fields.js";
import { optionsProblem } from "../option-names.js";
import { pointInTimeProblem } from "../point-in-time.js";
import type { SetOptions, WriteOptions } from "../set-fields.js";
import { invalid } from "./fetch-error.js";
import type { ProtoField } from "./proto-bytes.js";
import { utf8 } from "./proto-bytes.js";

const concerns: readonly unknown[] = [undefined, "async", "coherent", "insync"];
// Importing model/limits.ts would bundle all limits. The conformance suite checks these.
const tagsPerItemMax = 127;
const tagBytesMax = 256;
const durationMsMax = 10 * 365 * 86_400_000;

/** @throws {CacheError} INVALID_ARGUMENT unless `options` is an object with only these names */
export function checkOptions(method: string, options: unknown, names: object): void {
  const problem = optionsProblem(method, options, names);
  if (problem) throw invalid(problem);
}

/** Rejects unpaired surrogates, since different ones would be encoded as the same bytes. */
export function checkWellFormed(name: string, text: string): string {
  if (/\p{Cs}/u.test(text)) throw invalid(`${name} has an unpaired surrogate`);
  return text;
}

/** Validates an optional non-negative integer. */
export function checkInteger(
  name: string,
  given: number | undefined,
  max = Number.MAX_SAFE_INTEGER,
): number | undefined {
  if (given === undefined || (Number.isInteger(given) && given >= 0 && given <= max)) return given;
  throw invalid(`${name} must be an integer from 0 to ${max}, not ${JSON.stringify(given)}`);
}

/** Checks a key, and copies its bytes so that the caller may reuse them. */
export function checkKey(key: Key): Key {
  const isBytes = ArrayBuffer.isView(key) && key.BYTES_PER_ELEMENT === 1;
  if (isBytes && key.length > 0) return new Uint8Array(key);
  if (typeof key === "string" && key !== "") return checkWellFormed("key", key);
  throw invalid(`a key must be a non-empty string or Uint8Array, not ${JSON.stringify(key)}`);
}

/**
 * Converts to milliseconds. @throws {CacheError} INVALID_ARGUMENT when it is not a valid duration
 */
export function parseMs(name: string, given: number | string, min = 0): number {
  const ms = typeof given === "string" ? parseDurationWithUnit(given) : given;
  const problem = pointInTimeProblem(name, given);
  if (problem) throw invalid(problem);
  if (ms !== undefined && ms > durationMsMax) return durationMsMax;
  if (ms !== undefined && Number.isInteger(ms) && ms >= min) return ms;
  throw invalid(
    `${name} must be milliseconds, or have a unit as in "10m", not ${JSON.stringify(given)}`,
  );
}

/** The grace period of a set or load in milliseconds. */
export function graceOf(options: {
  readonly grace?: number | string | undefined;
}): number | undefined {
  const grace = options.grace ?? undefined;
  return grace === undefined ? undefined : parseMs("grace", grace);
}

/** @param at the field number of `ttl_ms`, which `no_ttl` follows */
export function ttlFields(ttl: Ttl | undefined, at: number): ProtoField[] {
  if (ttl === undefined || ttl === "default") return [];
  return ttl === "none" ? [[at + 1, true]] : [[at, parseMs("ttl", ttl, 1)]];
}

export function concernOf({
  writeConcern,
}: Pick<WriteOptions, "writeConcern">): number | undefined {
  const at = concerns.indexOf(writeConcern);
  if (at >= 0) return at || undefined;
  throw invalid(
    `writeConcern must be async, coherent or insync, not ${JSON.stringify(writeConcern)}`,
  );
}

/** Checks the tags of one item, or with `countMax` those of an invalidation. */
export function checkTags(tags: readonly string[], countMax = tagsPerItemMax): readonly string[] {
  if (!Array.isArray(tags) || !tags.every((tag) => typeof tag === "string")) {
    throw invalid(`tags must be an array of strings, not ${JSON.stringify(tags)}`);
  }
  if (tags.length > countMax) throw invalid(`an item has at most ${countMax} tags`);
  for (const tag of tags) {
    const { length } = utf8.encode(checkWellFormed("a tag", tag));
    if (length < 1 || length > tagBytesMax) {
      throw invalid(`a tag has ${length} bytes; expected 1 to ${tagBytesMax}`);
    }
  }
  return tags;
}

/** The field number and value of the condition; undefined if there is none. */
export function conditionOf(options: SetOptions): ProtoField | undefined {
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  const given: ProtoField[] = [
    [pb.Condition_ifAbsent, ifAbsent || undefined],
    [pb.Condition_ifPresent, ifPresent || undefined],
    [pb.Condition_ifVersion, checkInteger("ifVersion", ifVersion)],
    [pb.Condition_sourceVersion, checkInteger("sourceVersion", sourceVersion)],
  ];
  const specified = given.filter(([, value]) => value !== undefined);
  if (specified.length > 1)
    throw invalid("use at most one of ifAbsent, ifPresent, ifVersion and sourceVersion");
  return specified[0];
}
