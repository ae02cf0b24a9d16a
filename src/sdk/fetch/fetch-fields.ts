// Validates the arguments of `holdfast/fetch` and converts them to protobuf fields.

import { parseDuration } from "../../model/quantity.js";
import type { Key, Ttl } from "../item-fields.js";
import type { SetOptions, WriteOptions } from "../set-fields.js";
import { invalid } from "./fetch-error.js";
import type { ProtoField } from "./proto-bytes.js";

const concerns: readonly unknown[] = [undefined, "async", "coherent", "insync"];

export function keyOf(key: Key): Key {
  const isBytes = ArrayBuffer.isView(key) && key.BYTES_PER_ELEMENT === 1;
  if ((typeof key === "string" || isBytes) && key.length > 0) return key;
  throw invalid(`a key must be a non-empty string or Uint8Array, not ${JSON.stringify(key)}`);
}

/** Milliseconds. @throws {CacheError} INVALID_ARGUMENT when it is no duration */
export function msOf(name: string, given: number | string): number {
  const ms = typeof given === "string" ? parseDuration(given) : given;
  if (ms !== undefined && Number.isSafeInteger(ms) && ms >= 0) return ms;
  throw invalid(
    `${name} must be milliseconds or a string such as "10m", not ${JSON.stringify(given)}`,
  );
}

/** @param at the number of `ttl_ms`, which `no_ttl` follows */
export function ttlFields(ttl: Ttl | undefined, at: number): ProtoField[] {
  if (ttl === undefined || ttl === "default") return [];
  return ttl === "none" ? [[at + 1, true]] : [[at, msOf("ttl", ttl)]];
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

export function tagsOf(tags: readonly string[]): readonly string[] {
  if (Array.isArray(tags) && tags.every((tag) => typeof tag === "string")) return tags;
  throw invalid(`tags must be an array of strings, not ${JSON.stringify(tags)}`);
}

/** The number and value of the condition; undefined = there is none. */
export function conditionOf(options: SetOptions): ProtoField | undefined {
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  const given: ProtoField[] = [
    [1, ifAbsent || undefined],
    [2, ifPresent || undefined],
    [3, ifVersion],
    [4, sourceVersion],
  ];
  const named = given.filter(([, value]) => value !== undefined);
  if (named.length > 1)
    throw invalid("use at most one of ifAbsent, ifPresent, ifVersion and sourceVersion");
  return named[0];
}
