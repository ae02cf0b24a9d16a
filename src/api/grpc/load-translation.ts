// Translates the gRPC messages of load leases, which prevent cache stampedes: the Get that requests
// a lease, the Fill that redeems it, and the lease token.

import { DecodeError, Reader, Writer } from "../../base/binary.js";
import { cache } from "../../gen/messages.js";
import {
  type FillReply,
  type FillRequest,
  type LoadRequest,
  type LoadResult,
  numericOptionsOf,
} from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import { fenceFields } from "./reply-fence.js";
import {
  checkRange,
  fieldName,
  identityOf,
  keyField,
  namespaceName,
  requestError,
  tagsField,
  ttlChoice,
  valueField,
  writeConcernOf,
} from "./request-fields.js";

const { GetRequest, FillResponse, ReadMode } = cache.v1;
const { LeaseMode } = GetRequest;
const loadReadModes = [ReadMode.READ_MODE_UNSPECIFIED, ReadMode.LINEARIZABLE, ReadMode.BOUNDED];

/** The fields that decide whether a read is a load. */
type LoadMessage = Pick<
  cache.v1.GetRequest,
  | "namespace"
  | "key"
  | "readMode"
  | "lease"
  | "leaseMs"
  | "waitMs"
  | "acceptStale"
  | "near"
  | "depth"
> &
  Partial<Pick<cache.v1.GetRequest, "pause" | "resume" | "renew">>;

/** Whether the read asks for a lease or accepts stale values. */
export function isLoad(message: LoadMessage): boolean {
  const { lease, acceptStale, waitMs, pause, resume, renew } = message;
  const changesLease = Boolean(pause ?? resume ?? renew);
  return lease !== LeaseMode.NONE || acceptStale || waitMs !== 0 || changesLease;
}

/** @throws {CacheError} INVALID_ARGUMENT when a field is out of range */
export function loadRequest(message: LoadMessage): LoadRequest {
  const { readMode, leaseMs, waitMs, acceptStale } = message;
  if (!loadReadModes.includes(readMode)) {
    throw requestError("lease, wait_ms and accept_stale require read_mode LINEARIZABLE or BOUNDED");
  }
  const lease = leaseMode(message.lease);
  if (lease === "none" && waitMs !== 0)
    throw requestError("wait_ms requires lease IF_MISS or IF_MISS_OR_STALE");
  const permit = permitChangeOf(message);
  if (lease === "none" && permit !== undefined)
    throw requestError("pause, resume and renew require lease IF_MISS or IF_MISS_OR_STALE");
  return {
    kind: "load",
    namespace: namespaceName(message.namespace),
    key: keyField(message.key),
    lease,
    leaseMs: checkRange("lease_ms", leaseMs || limits.loadLeaseMs, 1, limits.loadLeaseMsMax),
    waitMs: checkRange("wait_ms", waitMs, 0, limits.loadWaitMsMax),
    acceptStale,
    near: message.near,
    depth: message.depth || undefined,
    permit,
  };
}

function permitChangeOf({ pause, resume, renew }: LoadMessage): LoadRequest["permit"] {
  if (renew) return { action: "renew", lease: parseLeaseToken(renew) };
  if (pause) return { action: "pause", lease: parseLeaseToken(pause) };
  return resume ? { action: "resume", lease: parseLeaseToken(resume) } : undefined;
}

/** @throws {CacheError} when a field is out of range, or the load's result is missing */
export function fillRequest(message: cache.v1.FillRequest): FillRequest {
  return {
    kind: "fill",
    namespace: namespaceName(message.namespace),
    key: keyField(message.key),
    lease: parseLeaseToken(message.token),
    loaded: loadResultOf(message),
    ttl: ttlChoice(message),
    ...numericOptionsOf(message, fieldName),
    tags: tagsField(message.tags),
    writeConcern: writeConcernOf(message.writeConcern),
    identity: identityOf(message),
    derived: message.derived || undefined,
  };
}

export function fillResponse(reply: FillReply): cache.v1.FillResponse.$Properties {
  const { version, achieved } = reply;
  const status = FillResponse.Status[reply.status];
  return { status, version, achieved, ...fenceFields(reply.fence) };
}

export function leaseMessage(lease: {
  readonly stamp: number;
  readonly leaseMs: number;
  readonly isPausable?: boolean | undefined;
  readonly renewableMs?: number | undefined;
}): cache.v1.Lease.$Properties {
  const { stamp, leaseMs, isPausable: pausable = false, renewableMs = 0 } = lease;
  // Sequences never repeat, not even across epochs, so the stamp alone identifies the lease.
  const token = new Writer(8).varint(stamp).finish();
  return { token, stamp, expiresMs: leaseMs, pausable, renewableMs };
}

/** @throws {CacheError} INVALID_ARGUMENT when the bytes are not a lease token */
export function parseLeaseToken(token: Uint8Array): number {
  try {
    const reader = new Reader(token);
    const stamp = reader.varint();
    reader.end();
    return stamp;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw requestError(
      `token (${token.length} bytes) is not a valid lease token; pass the one that Get returned`,
    );
  }
}

function loadResultOf({ value, notFound, failed, unused }: cache.v1.FillRequest): LoadResult {
  if (value) return { kind: "value", value: valueField(value) };
  if (notFound) return { kind: "not-found" };
  if (failed) return { kind: "failed", isUnused: unused };
  throw requestError("Fill requires one of value, not_found or failed");
}

function leaseMode(mode: cache.v1.GetRequest.LeaseMode): LoadRequest["lease"] {
  switch (mode) {
    case LeaseMode.NONE:
      return "none";
    case LeaseMode.IF_MISS:
      return "if-miss";
    case LeaseMode.IF_MISS_OR_STALE:
      return "if-miss-or-stale";
    default:
      throw requestError(`unknown lease ${mode}; use NONE, IF_MISS or IF_MISS_OR_STALE`);
  }
}
