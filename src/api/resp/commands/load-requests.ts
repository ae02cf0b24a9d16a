// Parses the arguments of HOLDFAST.LOAD and HOLDFAST.FILL into data plane requests.

import { emptyBytes } from "../../../base/bytes.js";
import {
  assertValid,
  keyProblem,
  numberProblem,
  tagsProblem,
} from "../../../model/argument-check.js";
import type { FillRequest, LoadRequest, LoadResult } from "../../../model/data-request.js";
import { limits } from "../../../model/limits.js";
import {
  type Args,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../../../redis/types/args.js";
import type { HeldLease } from "../../../service/release-lease.js";

const loadUsage = "HOLDFAST.LOAD key [LEASE ms] [WAIT ms] [STALE] [BOUNDED]";
const fillUsage =
  "HOLDFAST.FILL key token VALUE value|NOTFOUND|FAILED [EX s|PX ms] [GRACE ms] [DERIVED] " +
  "[TAGS tag ...]";

/** @throws {CommandError} @throws {CacheError} when an argument is invalid */
export function parseLoad(namespace: string, args: Args): LoadRequest {
  let leaseMs: number = limits.loadLeaseMs;
  let waitMs = 0;
  let acceptStale = false;
  let bounded: LoadRequest["bounded"];
  for (let at = 2; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "LEASE") leaseMs = numberOf(option, args[++at], 1, limits.loadLeaseMsMax);
    else if (option === "WAIT") waitMs = numberOf(option, args[++at], 0, limits.loadWaitMsMax);
    else if (option === "STALE") acceptStale = true;
    else if (option === "BOUNDED") bounded = {};
    else throw usageError(loadUsage);
  }
  const lease = acceptStale ? "if-miss-or-stale" : "if-miss";
  const key = keyOf(args);
  return {
    kind: "load",
    namespace,
    key,
    lease,
    leaseMs,
    waitMs,
    acceptStale,
    near: false,
    bounded,
  };
}

/** @throws {CommandError} @throws {CacheError} when an argument is invalid */
export function parseLease(namespace: string, args: Args): HeldLease {
  return { namespace, key: keyOf(args), lease: tokenOf(args[2]) };
}

/** Parses the arguments after the token. @throws {CommandError} @throws {CacheError} */
export function parseFill(lease: HeldLease, args: Args): FillRequest {
  const loaded = resultOf(args);
  const options = fillOptions(args.slice(loaded.kind === "value" ? 5 : 4));
  return {
    kind: "fill",
    loaded,
    ttlJitterPct: undefined,
    writeConcern: undefined,
    identity: undefined,
    ...lease,
    ...options,
  };
}

function fillOptions(args: Args): Pick<FillRequest, "ttl" | "graceMs" | "derived" | "tags"> {
  let ttl: FillRequest["ttl"] = "default";
  let graceMs: number | undefined;
  let derived: true | undefined;
  let at = 0;
  for (; at < args.length && upper(args[at]) !== "TAGS"; at++) {
    const option = upper(args[at]);
    if ((option === "EX" || option === "PX") && ttl === "default") {
      const unitMs = option === "EX" ? 1000 : 1;
      ttl = unitMs * numberOf(option, args[++at], 1, limits.ttlMsMax / unitMs);
    } else if (option === "GRACE") graceMs = numberOf(option, args[++at], 0, limits.ttlMsMax);
    else if (option === "DERIVED") derived = true;
    else throw usageError(fillUsage);
  }
  // ⚑ redis-fill-has-tags
  const tags = args.slice(at + 1).map((tag) => Buffer.from(tag).toString("utf8"));
  assertValid(tagsProblem(tags));
  return { ttl, graceMs, derived, tags };
}

function resultOf([, , , result, value]: Args): LoadResult {
  const name = upper(result);
  if (name === "NOTFOUND") return { kind: "not-found" };
  if (name === "FAILED") return { kind: "failed" };
  if (name !== "VALUE" || value === undefined) throw usageError(fillUsage);
  return { kind: "value", value };
}

/** Copies the key, so that a waiting request does not retain the whole input buffer. */
function keyOf([, key = emptyBytes]: Args): Uint8Array {
  assertValid(keyProblem(key));
  return key.slice();
}

function tokenOf(arg: Uint8Array = emptyBytes): number {
  const text = textOf(arg);
  if (/^\d{1,16}$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new CommandError("ERR invalid token; pass the one that HOLDFAST.LOAD returned");
}

function numberOf(option: string, arg: Uint8Array | undefined, min: number, max: number): number {
  if (arg === undefined) throw new CommandError(`${syntaxError}: ${option} needs a number`);
  const value = integerOf(arg);
  assertValid(numberProblem(option, value, min, max));
  return value;
}

function usageError(usage: string): CommandError {
  return new CommandError(`${syntaxError}; use ${usage}`);
}
