// Validates individual fields of gRPC requests. Each error names the field, the given value and
// what is allowed.

import type { cache } from "../../gen/messages.js";
import {
  assertValid,
  identityProblem,
  keyProblem,
  namespaceProblem,
  numberProblem,
  tagsProblem,
  valueProblem,
} from "../../model/argument-check.js";
import { CacheError, type ErrorCode } from "../../model/cache-error.js";
import type { DeleteRequest, RequestIdentity, TtlChoice } from "../../model/data-request.js";
import { clientId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { WriteConcern } from "../../model/namespace-config.js";

export function requestError(text: string, code: ErrorCode = "INVALID_ARGUMENT"): CacheError {
  return new CacheError(code, text);
}

/** @throws {CacheError} UNIMPLEMENTED naming the field */
export function throwUnimplemented(field: string): never {
  throw requestError(`${field} is not supported by this version`, "UNIMPLEMENTED");
}

/** @throws {CacheError} INVALID_ARGUMENT when the value is outside [low, high] */
export function checkRange(field: string, value: number, low: number, high: number): number {
  assertValid(numberProblem(field, value, low, high));
  return value;
}

/** @throws {CacheError} INVALID_ARGUMENT on an invalid name */
export function namespaceName(name: string): string {
  assertValid(namespaceProblem(name));
  return name;
}

/** @throws {CacheError} KEY_TOO_LARGE when empty or too long */
export function keyField(key: Uint8Array): Uint8Array {
  assertValid(keyProblem(key));
  return asUint8Array(key);
}

/** @throws {CacheError} ITEM_TOO_LARGE when too long */
export function valueField(value: Uint8Array): Uint8Array {
  assertValid(valueProblem(value));
  return asUint8Array(value);
}

/** A Buffer's `slice` shares its memory. The layers below expect plain byte arrays. */
function asUint8Array(bytes: Uint8Array): Uint8Array {
  if (!(bytes instanceof Buffer)) return bytes;
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** @throws {CacheError} INVALID_ARGUMENT on too many, empty or too long tags */
export function tagsField(tags: readonly string[], max?: number): string[] {
  assertValid(tagsProblem(tags, max));
  return [...tags];
}

/** The ttl oneof. @throws {CacheError} INVALID_ARGUMENT when ttl_ms is out of range */
export function ttlChoice(message: {
  readonly ttlMs?: number | null | undefined;
  readonly noTtl?: boolean | null | undefined;
}): TtlChoice {
  if (message.ttlMs !== undefined && message.ttlMs !== null) {
    return checkRange("ttl_ms", message.ttlMs, 1, limits.ttlMsMax);
  }
  return message.noTtl === true ? "none" : "default";
}

/** The name of a field in the proto file. */
export function fieldName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

export function mapDefined<Input, Output>(
  value: Input | null | undefined,
  convert: (value: Input) => Output,
): Output | undefined {
  return value === undefined || value === null ? undefined : convert(value);
}

/** client_id, request_seq and acked_up_to: all or none. @throws {CacheError} INVALID_ARGUMENT */
export function identityOf(message: {
  readonly clientId: string;
  readonly requestSeq: number;
  readonly ackedUpTo: number;
}): RequestIdentity | undefined {
  const { clientId: name, requestSeq, ackedUpTo } = message;
  if (name === "") {
    if (requestSeq === 0 && ackedUpTo === 0) return undefined;
    throw requestError("client_id is empty but request_seq or acked_up_to is set");
  }
  const identity = { clientId: clientId(name), requestSeq, ackedUpTo };
  assertValid(identityProblem(identity));
  // A client cannot have the outcome of a request that it is still sending.
  checkRange("acked_up_to", ackedUpTo, 0, requestSeq - 1);
  return identity;
}

/** A delete without an identity omits the property, so that nodes repeat it after a failover. */
export function deleteOf(
  namespace: string,
  key: Uint8Array,
  identity: RequestIdentity | undefined,
): DeleteRequest {
  const kind = "delete";
  return identity === undefined ? { kind, namespace, key } : { kind, namespace, key, identity };
}

/** Indexed by protobuf enum value. */
export const writeConcerns = [undefined, "async", "coherent", "insync"] as const;

/** @throws {CacheError} INVALID_ARGUMENT on an unknown number */
export function writeConcernOf(concern: cache.v1.WriteConcern): WriteConcern | undefined {
  if (!(concern in writeConcerns))
    throw requestError(`unknown write_concern ${concern}; use ASYNC, COHERENT or INSYNC`);
  return writeConcerns[concern];
}
