// Validates write requests in the engine, using the shared checks of model/argument-check.

import { fromUtf8 } from "../../../base/bytes.js";
import {
  identityProblem,
  keyProblem,
  numberProblem,
  type Problem,
  tagsProblem,
  valueProblem,
} from "../../../model/argument-check.js";
import type { ErrorCode } from "../../../model/cache-error.js";
import { type DataRecord, dataRecord } from "../../../model/data-record.js";
import type {
  IncrementRequest,
  RequestIdentity,
  SetCondition,
  SetRequest,
  TtlChoice,
} from "../../../model/data-request.js";
import { limits } from "../../../model/limits.js";
import { keepsMetadata } from "../../../model/ttl-protection.js";

export type RequestRefusal = {
  readonly kind: "refuse";
  readonly code: ErrorCode;
  readonly message: string;
};

export function refuse(code: ErrorCode, message: string): RequestRefusal {
  return { kind: "refuse", code, message };
}

export function checkKey(key: Uint8Array): RequestRefusal | undefined {
  return refusalOf(keyProblem(key));
}

export function checkValue(value: Uint8Array): RequestRefusal | undefined {
  return refusalOf(valueProblem(value));
}

export function checkCondition(condition: SetCondition): RequestRefusal | undefined {
  return refusalOf(conditionProblem(condition));
}

/** Checks a set, except its key. */
export function checkSet(request: SetRequest): RequestRefusal | undefined {
  return refusalOf(
    valueProblem(request.value) ??
      (keepsMetadata(request.ttl, request.condition) ? undefined : ttlProblem(request.ttl)) ??
      numberProblem("ttl_jitter_pct", request.ttlJitterPct ?? 0, 0, 100) ??
      numberProblem("grace_ms", request.graceMs ?? 0, 0, limits.ttlMsMax) ??
      numberProblem("load_stamp", request.loadStamp ?? 0, 0, Number.MAX_SAFE_INTEGER) ??
      conditionProblem(request.condition) ??
      tagsProblem(request.tags),
  );
}

/** Checks an increment, except its key. */
export function checkIncrement(
  request: Pick<IncrementRequest, "delta" | "initial">,
): RequestRefusal | undefined {
  const { MIN_SAFE_INTEGER: min, MAX_SAFE_INTEGER: max } = Number;
  return refusalOf(
    numberProblem("delta", request.delta, min, max) ??
      numberProblem("initial", request.initial, min, max),
  );
}

export function checkTtl(ttl: TtlChoice): RequestRefusal | undefined {
  return refusalOf(ttlProblem(ttl));
}

/** Checks the tags of an invalidation. */
export function checkTags(tags: readonly string[]): RequestRefusal | undefined {
  return refusalOf(tagsProblem(tags, limits.invalidateTargetsMax));
}

export function checkIdentity(identity: RequestIdentity): RequestRefusal | undefined {
  return refusalOf(identityProblem(identity));
}

/** Checks the tags that a write gives an item. */
export function checkItemTags(tags: readonly string[]): RequestRefusal | undefined {
  return refusalOf(tagsProblem(tags));
}

/**
 * Checks the records of a write against the bounds of their format, which replicas and the
 * checkpoint reader enforce. A field that no other check covers is thus still rejected here.
 */
export function checkRecords(records: readonly DataRecord[]): RequestRefusal | undefined {
  for (const record of records) {
    // An eviction always refers to a stored item's key.
    const problem = record.kind === "evict" ? undefined : dataRecord.wrong?.(record);
    if (problem !== undefined)
      return refuse("INVALID_ARGUMENT", `the write is invalid: ${problem}`);
  }
  return undefined;
}

/** The integer that a value represents as decimal text, or undefined. */
export function parseDecimal(value: Uint8Array): number | undefined {
  if (value.length === 0 || value.length > 17) return undefined;
  const text = fromUtf8(value);
  const number = /^(0|-?[1-9]\d*)$/.test(text) ? Number(text) : Number.NaN;
  return Number.isSafeInteger(number) ? number : undefined;
}

/** Also accepts an integer as it loads from `numeric` (12.00) or `real` (1.234567e+06). */
export function parseColumnInteger(value: Uint8Array): number | undefined {
  const plain = parseDecimal(value);
  if (plain !== undefined) return plain;
  const match = /^-?(?:\d+\.0+|\d(?:\.(\d+))?e\+(\d\d))$/.exec(fromUtf8(value));
  if (match === null) return undefined;
  const [text, fraction = "", exponent = "0"] = match;
  const number = Number(text);
  // The conversion may round a small fraction away.
  return fraction.length <= Number(exponent) && Number.isSafeInteger(number) ? number : undefined;
}

function ttlProblem(ttl: TtlChoice): Problem | undefined {
  return typeof ttl === "number" ? numberProblem("ttl_ms", ttl, 1, limits.ttlMsMax) : undefined;
}

function conditionProblem(condition: SetCondition): Problem | undefined {
  if (condition.kind !== "if-version" && condition.kind !== "source-version") return undefined;
  const field = condition.kind === "if-version" ? "if_version" : "source_version";
  return numberProblem(field, condition.version, 0, Number.MAX_SAFE_INTEGER);
}

function refusalOf(problem: Problem | undefined): RequestRefusal | undefined {
  return problem === undefined ? undefined : refuse(problem.code, problem.message);
}
