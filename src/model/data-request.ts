// The protocol-independent requests and replies of the data plane, and their encoding between
// nodes. The gRPC and Redis listeners translate to them.

import {
  bits16,
  bytes,
  counter,
  encodedAs,
  enumOf,
  flag,
  list,
  omittable,
  optional,
  type Shape,
  signed,
  since,
  struct,
  text,
  transient,
  union,
  unused,
  type ValueOf,
} from "../base/schema.js";
import { assertValid, numberProblem } from "./argument-check.js";
import { payloadBytes, type StepPayload, type StepProgram } from "./atomic-operation.js";
import {
  type ClientId,
  type Epoch,
  type MapVersion,
  nodeName,
  type Sequence,
  type ShardId,
  type ShardTime,
  type Slot,
} from "./ids.js";
import { keyHold } from "./key-hold.js";
import { limits } from "./limits.js";
import type { ReadMode, WriteConcern } from "./namespace-config.js";

/** An item's TTL: milliseconds, no expiry, or the namespace's default. */
export type TtlChoice = number | "none" | "default";

const stepPayload = encodedAs<StepPayload, Uint8Array>(bytes, {
  to: payloadBytes,
  from: (sent) => sent,
});

const ttl: Shape<TtlChoice> = {
  write(writer, choice) {
    if (choice === "default") writer.u8(0);
    else if (choice === "none") writer.u8(1);
    else writer.u8(2).signed(choice);
  },
  read(reader) {
    const choice = reader.u8();
    if (choice === 0) return "default";
    return choice === 1 ? "none" : reader.signed();
  },
};

/** A contiguous range of slots, both ends included. */
export const slotRange = struct({ lo: bits16<Slot>(), hi: bits16<Slot>() });

/**
 * The optional integer fields of sets and fills, with their maximums. Clients and nodes copy and
 * check them by name, so a new one needs only its row here, its field below, and the code that uses
 * it.
 */
const numericOptionLimits = { ttlJitterPct: 100, graceMs: limits.ttlMsMax };
type NumericOption = keyof typeof numericOptionLimits;
type NumericOptions = { readonly [Name in NumericOption]: number | undefined };

const numericOptionRows = Object.entries(numericOptionLimits) as readonly [NumericOption, number][];
/** The result of {@link numericOptionsOf} for most writes, so that they create no object. */
export const noNumericOptions: NumericOptions = { ttlJitterPct: undefined, graceMs: undefined };

/**
 * Validates a caller's optional integer fields; undefined means the namespace's default.
 * @param nameOf the name of a field in errors
 * @throws {CacheError} INVALID_ARGUMENT when one is out of range
 */
export function numericOptionsOf(
  given: { readonly [Name in NumericOption]?: number | null | undefined },
  nameOf: (field: string) => string = (field) => field,
): NumericOptions {
  let numbers = noNumericOptions;
  for (const [name, max] of numericOptionRows) {
    const value = given[name] ?? undefined;
    if (value === undefined) continue;
    assertValid(numberProblem(nameOf(name), value, 0, max));
    numbers = { ...numbers, [name]: value };
  }
  return numbers;
}

/** At most one condition on the current item. */
const setCondition = union({
  none: struct({}),
  "if-absent": struct({}),
  "if-present": struct({}),
  "if-version": struct({ version: counter() }),
  "source-version": struct({ version: counter() }),
});

/** Identifies a mutation that may be retried. A forwarder creates one if the client sent none. */
const identity = struct({
  clientId: text<ClientId>(),
  requestSeq: counter(),
  ackedUpTo: counter(),
  /** See write-fingerprint.ts. */
  fingerprint: omittable(since(6, optional(counter()), undefined), undefined),
});

/** Requests the exclusive right to send one call's change to the origin (PROTOCOL §14). */
const writeClaim = struct({
  /** Distinguishes this attempt from the other attempts of its call. Below 2⁴⁸. */
  token: counter(),
  /** The version that the item must have. No item has version 0. */
  ifVersion: optional(counter()),
});

const claimResult = union({
  granted: struct({}),
  /** Another attempt of the call owns the claim. */
  taken: struct({}),
  /** The item had this other version; 0 means that it was absent. */
  mismatch: struct({ version: counter() }),
});

/** Clients send `renew` only for a lease with `renewableMs`, which needs version 11. */
const permitChange = struct({ action: enumOf(["pause", "resume", "renew"]), lease: counter() });

/** The result of a load: a value, no value at the origin, or a failure. */
const loaded = union({
  value: struct({ value: bytes }),
  "not-found": struct({}),
  failed: struct({
    /**
     * The caller cancelled or never queried the origin, so the result does not reflect origin
     * health.
     */
    isUnused: omittable(since(2, optional(flag), undefined), undefined),
  }),
});

/** Options for reads from replicas; see `get`. Primaries ignore them. */
const readFields = {
  readMode: transient<ReadMode>(),
  maxStalenessMs: transient<number>(),
  atLeast: transient<Sequence>(),
};

/** The terms of a load's replica read; see `get`. */
type BoundedLoad = {
  /** Whether they apply only if the namespace's read mode is `bounded`. */
  readonly onlyIfDefault?: boolean;
  readonly maxStalenessMs?: number | undefined;
  readonly atLeast?: Sequence;
};

const item = { namespace: text(), key: bytes };
const writeConcern = optional(enumOf<WriteConcern>(["async", "coherent", "insync"]));
export const readMode = optional(enumOf<ReadMode>(["linearizable", "session", "bounded", "any"]));
/** The last fields of most writes. */
const writeFields = { writeConcern, identity: optional(identity) };

/**
 * Whether an invalidation is withheld from linked clusters. The other values imply that it is:
 * - `gap` replaces invalidations that a link has missed, and spares unevictable items.
 * - `repeat` means the same as true. Only 1.0.0-rc.3 sends it.
 * - `write-repeat` is the repeat of a write, which spares all but loaded values.
 * - `cdc` comes from an origin worker, and does reach the linked clusters that have none.
 */
export type Locality = boolean | "gap" | "repeat" | "write-repeat" | "cdc";

/** Encoded like a flag. */
const locality = encodedAs<Locality, "no" | "yes" | Exclude<Locality, boolean>>(
  enumOf(["no", "yes", "gap", "repeat", "write-repeat", "cdc"]),
  {
    to: (value) => (value === true ? "yes" : value || "no"),
    from: (sent) => (sent === "no" ? false : sent === "yes" || sent),
  },
);
const local = omittable(since(4, optional(locality), undefined), undefined);

/** A round of tag invalidations. It is never acknowledged if it takes longer than its lifetime. */
export const invalidationRound = struct({ id: counter(), lifetimeMs: counter() });

/** A request served by a single shard. */
export const dataRequest = union({
  get: struct({
    ...item,
    /** Undefined means linearizable. */
    readMode,
    /**
     * Only for bounded reads: how old the response may be; undefined means the namespace's default.
     */
    maxStalenessMs: transient<number>(),
    /**
     * Session reads only: the sequences that the session has seen in the key's shard, ascending.
     * These are the latest one, and any from earlier epochs that may be lost.
     */
    seen: omittable(list(counter<Sequence>()), []),
    /** For replicas: the last sequence of the key's shard that the client itself has written. */
    atLeast: transient<Sequence>(),
    /** For replicas: the results other than hits that a caller with a loader accepts. */
    loader: transient<"needs-fresh" | "takes-stale">(),
    /** Whether the caller has a near cache and needs the caching policy. */
    near: omittable(flag, false),
  }),
  set: struct({
    ...item,
    value: bytes,
    ttl,
    /** Percent; undefined means the namespace's default. */
    ttlJitterPct: optional(counter()),
    tags: list(text()),
    graceMs: optional(counter()),
    condition: setCondition,
    writeConcern,
    /** The sequence when the load of this value began, from a MISS reply; undefined means now. */
    loadStamp: optional(counter()),
    identity: optional(identity),
    /** Whether to ignore deletes after `loadStamp`. Omitting it only rejects more values. */
    ignoreDeletes: omittable(since(4, optional(flag), undefined), undefined),
  }),
  delete: struct({
    ...item,
    /** Whether the item may still be served as stale, within its grace. */
    soft: omittable(flag, false),
    local,
    /** Rejects the request if the item is unevictable or unflushed. */
    copyOnly: omittable(since(6, optional(flag), undefined), undefined),
    /** Rejects the request with ORIGIN_BUSY if the item is unflushed. */
    ifFlushed: omittable(since(6, optional(flag), undefined), undefined),
    /** If the property is absent, nodes may repeat the delete, and assign it no identity. */
    identity: omittable(since(7, optional(identity), undefined), undefined),
    /** Set if the delete is the invalidation that begins a write-through. */
    claim: omittable(since(7, optional(writeClaim), undefined), undefined),
    /** Keeps the item, and only invalidates the key in linked clusters. */
    linksOnly: omittable(since(8, optional(flag), undefined), undefined),
  }),
  touch: struct({ ...item, ttl, ...writeFields }),
  increment: struct({
    ...item,
    /** A safe integer, may be negative. */
    delta: signed,
    /** The value that an absent item starts from. */
    initial: signed,
    /** Applied only when the item is created. */
    ttl,
    ...writeFields,
  }),
  /** One shard's part of an invalidation by tag or namespace, for the shard's owner. */
  invalidate: struct({
    namespace: text(),
    /** The slots to cover. Refused when they are not all in the shard's range. */
    slots: slotRange,
    /** Empty means the whole namespace. */
    tags: list(text()),
    wait: enumOf(["PRIMARY", "IN_SYNC"]),
    /** Whether the items may still be served as stale, within their grace. */
    soft: omittable(flag, false),
    local,
    round: omittable(since(6, optional(invalidationRound), undefined), undefined),
    /** Rejects the request if the namespace may have unevictable or unflushed items. */
    copyOnly: omittable(since(7, optional(flag), undefined), undefined),
  }),
  /**
   * A read whose caller can load the value, or accepts a stale one. Only the primary grants load
   * leases (PROTOCOL §C4).
   */
  load: struct({
    ...item,
    /** When the caller wants a lease to load the value. */
    lease: enumOf(["none", "if-miss", "if-miss-or-stale"]),
    /** Milliseconds that the load may take. */
    leaseMs: counter(),
    /** Milliseconds to wait for another caller's load. */
    waitMs: counter(),
    /** Whether an expired value within its grace is acceptable. */
    acceptStale: flag,
    /** Whether the caller has a near cache. */
    near: flag,
    /** Whether a write-behind write will build on the value, so that client-loaded ones miss. */
    needsBase: omittable(since(6, optional(flag), undefined), undefined),
    /** How many loads enclose this one; undefined if none does. */
    depth: omittable(since(10, optional(counter()), undefined), undefined),
    /** Instead of a read: gives up this lease's origin permit, awaits it, or renews both. */
    permit: omittable(since(10, optional(permitChange), undefined), undefined),
    /** Lets a replica serve a hit. */
    bounded: transient<BoundedLoad>(),
  }),
  /** Redeems a load lease. */
  fill: struct({
    ...item,
    /** The lease's stamp, which identifies it. */
    lease: counter(),
    loaded,
    ttl,
    /** Percent; undefined means the namespace's default, but at least 10. */
    ttlJitterPct: optional(counter()),
    tags: list(text()),
    graceMs: optional(counter()),
    ...writeFields,
    /** Whether it completes a write-through, which linked clusters must learn of. */
    isWrite: omittable(since(4, optional(flag), undefined), undefined),
    /** Whether the value was built from other cached values (a nested load). */
    derived: omittable(since(6, optional(flag), undefined), undefined),
    /** Set by the primary for a derived fill: the load must have begun after this shard time. */
    cutoff: transient<number>(),
    /** Whether an origin worker has loaded the value, rather than a client. */
    fromOrigin: omittable(since(6, optional(flag), undefined), undefined),
  }),
  /** Runs a program on the items of one slot, in one turn of the shard's primary (PROTOCOL §16). */
  step: struct({
    ...item,
    /** The input to the step program, which every node has. `key` only selects the slot. */
    call: stepPayload,
    /** Replaces the node's program. A primary uses it to read and commit for a long operation. */
    program: transient<StepProgram>(),
    /** Whether that program commits a long operation. */
    isReplay: transient<boolean>(),
    /** Whether the step is read-only, so that replicas may serve it like a `get`. */
    isRead: flag,
    ...writeFields,
    ...readFields,
    /** How long the caller is willing to block, in milliseconds. */
    waitMs: omittable(since(3, counter(), 0), 0),
    /** The time already waited, which determines the position in the queue. */
    waitedMs: omittable(since(3, counter(), 0), 0),
    /** An exclusive hold on `key`. */
    hold: omittable(since(6, optional(keyHold), undefined), undefined),
    /** Whether its changes are withheld from linked clusters. */
    local: omittable(since(8, optional(flag), undefined), undefined),
  }),
  /** Lists some keys of the shard that owns a slot, in the order of their hashes. */
  scan: struct({
    namespace: text(),
    slot: bits16<Slot>(),
    /** Where to continue; 0 means at the beginning. */
    cursor: counter(),
    prefix: bytes,
    /** A glob, as in model/glob; empty means every key. */
    pattern: bytes,
    /** How many items to examine. */
    looks: counter(),
    /** How many bytes of each value to return. */
    headBytes: counter(),
    ...readFields,
  }),
  /** A write in a write-behind namespace (PROTOCOL §14). */
  behind: struct({
    ...item,
    change: union({
      set: struct({ value: bytes, condition: setCondition }),
      delete: struct({}),
      increment: struct({ delta: signed, initial: signed }),
    }),
    ttl,
    ...writeFields,
    /**
     * What the value is to the origin: one column, some columns of a row, or all of them.
     * Undefined if no worker has connected to the sender yet.
     */
    mapping: omittable(
      since(6, optional(enumOf(["value", "row", "whole-row"])), undefined),
      undefined,
    ),
  }),
  /** Lists and resolves a shard's dirty items that the origin rejected. */
  refused: struct({
    namespace: text(),
    slot: bits16<Slot>(),
    /** `retry` resends the items; `drop` discards them without writing to the origin. */
    action: enumOf(["list", "retry", "drop"]),
    /** Restricts the action to one key; undefined means all. */
    key: optional(bytes),
  }),
});

/** The shard's state when it replied. Part of every reply of a shard. */
const fence = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  mapVersion: counter<MapVersion>(),
  /** The greatest sequence that the reply depends on. */
  sequence: counter(),
});

const servedBy = struct({
  node: nodeName,
  role: enumOf(["backup", "primary"]),
  /** How far this replica may be behind the primary; 0 at the primary. */
  lagMs: counter(),
});

/** The conditions under which a near cache may store a value. */
const nearPolicy = struct({
  /** The maximum time to cache the value, in milliseconds; 0 means do not cache. */
  ttlMs: counter(),
  /** The item's tags, by which it may be invalidated. */
  tags: list(text()),
});

/** Tells a client that a key is hot. */
export type HotHint = {
  /** How long the client should treat the key as hot, in milliseconds. */
  readonly ms: number;
  /**
   * Whether it should store the value in its near cache; if not, it only spreads its reads over two
   * nodes.
   */
  readonly keep: boolean;
};

/** A lease to load a value, identified by its stamp. */
const loadLease = struct({
  stamp: counter<Sequence>(),
  leaseMs: counter(),
  /** Whether the load has a permit that it can give up while it waits for nested loads. */
  isPausable: omittable(since(10, optional(flag), undefined), undefined),
  /** For a refresh: how long it may take if it renews the lease. */
  renewableMs: omittable(since(11, optional(counter()), undefined), undefined),
});

/** Replicas that had the write when the reply was sent. */
const achieved = counter();
/** Milliseconds until it expires; undefined means never. */
const ttlMs = optional(counter());

export const dataReply = union({
  /** The response to a read. STALE, NEGATIVE, LOADING and leases occur only for loads. */
  get: struct({
    fence,
    status: enumOf(["HIT", "STALE", "MISS", "NEGATIVE", "LOADING"]),
    value: bytes,
    version: counter(),
    ttlMs,
    /** Milliseconds since it was written, in shard time. */
    ageMs: counter(),
    /** On a miss: the sequence to send with the value that will be loaded. */
    loadStamp: counter(),
    servedBy,
    /** Set on a hit for a near cache. */
    near: omittable(optional(nearPolicy), undefined),
    /** The serving replica's last sequence, set when a near cache reads from a replica. */
    position: transient<Sequence>(),
    /** The lease, if the caller should load the value. */
    lease: omittable(optional(loadLease), undefined),
    /** Set if the key is hot on the node that responds to the client. */
    hot: transient<HotHint>(),
    /** With LOADING: the value is not being loaded, since the origin's budget is used up. */
    originBusy: omittable(since(2, optional(flag), undefined), undefined),
    /** Set if the value is a part of a row; see ReadResult. */
    partialId: omittable(since(6, optional(text()), undefined), undefined),
    /** For loads: whether the value has the unflushed columns of its row, or lacks earlier ones. */
    columnState: omittable(
      since(7, optional(enumOf(["merged", "set-aside"])), undefined),
      undefined,
    ),
  }),
  set: struct({
    fence,
    status: enumOf(["CONDITION_NOT_MET", "STORED"]),
    /** The version of the stored item, or of the item that failed the condition (0 = absent). */
    version: counter(),
    achieved,
  }),
  delete: struct({
    fence,
    /** Whether there was a live item. */
    existed: flag,
    achieved,
    claim: omittable(since(7, optional(claimResult), undefined), undefined),
  }),
  touch: struct({ fence, status: enumOf(["MISS", "TOUCHED"]), ttlMs, achieved }),
  increment: struct({ fence, value: signed, version: counter(), ttlMs, achieved }),
  invalidate: struct({
    fence,
    slots: slotRange,
    /** The last of the invalidation's records. */
    sequence: counter(),
    achieved,
  }),
  /** Loads receive a `get` reply. */
  load: unused,
  fill: struct({
    fence,
    /** ENDED means that the load failed and its lease was released. */
    status: enumOf(["STORED", "SUPERSEDED", "ENDED"]),
    version: counter(),
    achieved,
  }),
  step: struct({
    fence,
    result: bytes,
    achieved,
    /** Whether every key that the step read was present. */
    isWhole: transient<boolean>(),
  }),
  scan: struct({
    fence,
    entries: list(struct({ key: bytes, head: bytes })),
    /** The cursor for the next call; 2³² at the end of the shard. */
    cursor: counter(),
    /** The slots that the shard owned. */
    slots: slotRange,
  }),
  /**
   * The write depends on the current item, which has to be loaded first. All other writes get the
   * usual replies.
   */
  behind: struct({ fence }),
  refused: struct({
    fence,
    /** The items as they were before being resolved. */
    items: list(
      struct({
        key: bytes,
        /** The origin's response. */
        message: text(),
        /** The age in milliseconds of the oldest change not yet written to the origin. */
        ageMs: counter(),
      }),
    ),
    /** The slots that the shard owned. */
    slots: slotRange,
  }),
});

export type SetCondition = ValueOf<typeof setCondition>;
export type LoadResult = ValueOf<typeof loaded>;
export type RequestIdentity = ValueOf<typeof identity>;
export type WriteClaim = ValueOf<typeof writeClaim>;
export type ClaimResult = ValueOf<typeof claimResult>;
export type ServedBy = ValueOf<typeof servedBy>;
export type ReplyFence = ValueOf<typeof fence>;
export type NearPolicy = ValueOf<typeof nearPolicy>;

export type DataRequest = ValueOf<typeof dataRequest>;
type RequestOf<Kind extends DataRequest["kind"]> = Extract<DataRequest, { kind: Kind }>;
export type GetRequest = RequestOf<"get">;
export type LoadRequest = RequestOf<"load">;
export type FillRequest = RequestOf<"fill">;
export type SetRequest = RequestOf<"set">;
export type DeleteRequest = RequestOf<"delete">;
export type TouchRequest = RequestOf<"touch">;
export type IncrementRequest = RequestOf<"increment">;
export type InvalidateShardRequest = RequestOf<"invalidate">;
export type StepRequest = RequestOf<"step">;
export type ScanRequest = RequestOf<"scan">;
export type WriteBehindRequest = RequestOf<"behind">;
export type RejectedWritesRequest = RequestOf<"refused">;

export type DataReply = ValueOf<typeof dataReply>;
type ReplyOf<Kind extends DataReply["kind"]> = Extract<DataReply, { kind: Kind }>;
export type GetReply = ReplyOf<"get">;
export type SetReply = ReplyOf<"set">;
export type FillReply = ReplyOf<"fill">;
export type DeleteReply = ReplyOf<"delete">;
export type TouchReply = ReplyOf<"touch">;
export type IncrementReply = ReplyOf<"increment">;
export type StepReply = ReplyOf<"step">;
export type ScanReply = ReplyOf<"scan">;
export type RejectedWritesReply = ReplyOf<"refused">;

/** A primary's position, for a backup that wants to serve a read. */
export const position = struct({
  epoch: counter<Epoch>(),
  /** Its last sequence, read while it was certainly the primary. */
  last: counter<Sequence>(),
  time: counter<ShardTime>(),
});
export type PrimaryPosition = ValueOf<typeof position>;

/** A read that a replica may serve instead of the primary, if its mode allows that. */
export type ReplicaRead = GetRequest | ScanRequest | (StepRequest & { readonly isRead: true });
export type ReplicaReply = GetReply | ScanReply | StepReply;

export function isReplicaRead(request: DataRequest): request is ReplicaRead {
  const { kind } = request;
  return kind === "get" || kind === "scan" || (kind === "step" && request.isRead);
}

/** How long the request may block, in addition to its execution time. */
export function waitMsOf(request: DataRequest): number {
  return request.kind === "load" || request.kind === "step" ? (request.waitMs ?? 0) : 0;
}

/** The size of the values that a request retains while it waits. */
export function valueBytesOf(request: DataRequest): number {
  if (request.kind === "step") return request.call.length;
  if (request.kind === "behind") {
    return request.change.kind === "set" ? request.change.value.length : 0;
  }
  if (request.kind === "fill") {
    return request.loaded.kind === "value" ? request.loaded.value.length : 0;
  }
  return request.kind === "set" ? request.value.length : 0;
}

/** Whether a request only reads, so that it can safely be repeated. */
export function isRead(request: DataRequest): boolean {
  const { kind } = request;
  return (
    kind === "get" ||
    kind === "load" ||
    kind === "scan" ||
    // Resolving rejected items is idempotent.
    kind === "refused" ||
    (kind === "step" && request.isRead)
  );
}
