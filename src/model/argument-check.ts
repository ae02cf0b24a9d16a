// Validates request arguments: keys, values, tags, numbers and identities. The SDK, gRPC API,
// engine and fake client share these checks, so they reject the same input with the same message.

import { utf8Length } from "../base/bytes.js";
import { CacheError, type ErrorCode } from "./cache-error.js";
import { limits } from "./limits.js";
import { namespaceNameProblem } from "./namespace-schema.js";
import { isPageKey } from "./page-key.js";

export type Problem = { readonly code: ErrorCode; readonly message: string };

/** @throws {CacheError} when there is a problem */
export function assertValid(problem: Problem | undefined): void {
  if (problem !== undefined) throw new CacheError(problem.code, problem.message);
}

export function namespaceProblem(name: string): Problem | undefined {
  const message = namespaceNameProblem(name);
  return message === undefined ? undefined : invalid(message);
}

/**
 * KEY_TOO_LARGE when a key is empty or too long, INVALID_ARGUMENT when it is a reserved page key.
 */
export function keyProblem(key: Uint8Array): Problem | undefined {
  const { length } = key;
  if (isPageKey(key))
    return invalid("keys of this form are reserved for the pages of large collections");
  if (length >= 1 && length <= limits.keyBytesMax) return undefined;
  const message =
    length === 0
      ? "key must not be empty"
      : `key has ${length} bytes; expected 1 to ${limits.keyBytesMax}`;
  return { code: "KEY_TOO_LARGE", message };
}

/** ITEM_TOO_LARGE when no shard accepts a value of this length. */
export function valueProblem(value: Uint8Array): Problem | undefined {
  const { length } = value;
  if (length <= limits.valueBytesMax) return undefined;
  const message = `value has ${length} bytes; at most ${limits.valueBytesMax} are allowed`;
  return { code: "ITEM_TOO_LARGE", message };
}

/**
 * Rejects unpaired surrogates, which would make different strings encode to the same bytes.
 * @param name the argument's name in the error message
 */
export function textProblem(name: string, text: string): Problem | undefined {
  if (text.isWellFormed()) return undefined;
  const at = text.search(/[\ud800-\udfff]/u);
  return invalid(`${name} is malformed text: an unpaired surrogate at position ${at}`);
}

/** Checks the tags of one item, or with `max` those of an invalidation. */
export function tagsProblem(
  tags: readonly string[],
  max: number = limits.tagsPerItemMax,
): Problem | undefined {
  const count = countProblem("tags", tags.length, max);
  if (count !== undefined) return count;
  for (const tag of tags) {
    const malformed = textProblem("a tag", tag);
    if (malformed !== undefined) return malformed;
    const bytes = utf8Length(tag);
    if (bytes >= 1 && bytes <= limits.tagBytesMax) continue;
    return invalid(`a tag has ${bytes} bytes; expected 1 to ${limits.tagBytesMax}`);
  }
  return undefined;
}

export function countProblem(name: string, count: number, max: number): Problem | undefined {
  if (count <= max) return undefined;
  return invalid(`${name} has ${count} entries; at most ${max} are allowed`);
}

export function numberProblem(
  name: string,
  value: number,
  min: number,
  max: number,
): Problem | undefined {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return undefined;
  // A JavaScript caller may pass anything.
  const given = typeof value === "number" ? value : JSON.stringify(value);
  const kind = Number.isInteger(value) ? "" : "whole numbers from ";
  return invalid(`${name} is ${given}; expected ${kind}${min} to ${max}`);
}

export function identityProblem(identity: {
  readonly clientId: string;
  readonly requestSeq: number;
  readonly ackedUpTo: number;
}): Problem | undefined {
  const { clientId, requestSeq, ackedUpTo } = identity;
  const { length } = clientId;
  if (length < 1 || length > limits.clientIdMax) {
    return invalid(`client_id has ${length} characters; expected 1 to ${limits.clientIdMax}`);
  }
  return (
    textProblem("client_id", clientId) ??
    numberProblem("request_seq", requestSeq, 1, Number.MAX_SAFE_INTEGER) ??
    numberProblem("acked_up_to", ackedUpTo, 0, Number.MAX_SAFE_INTEGER)
  );
}

function invalid(message: string): Problem {
  return { code: "INVALID_ARGUMENT", message };
}
