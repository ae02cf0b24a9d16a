// The records of a shard's replication log (PROTOCOL §5). They are physical and idempotent: they
// carry results, not requests. Only records change or remove items, on every replica.

import { DecodeError } from "../base/binary.js";
import { emptyBytes, InternedTexts } from "../base/bytes.js";
import {
  bits8,
  bits32,
  bytes,
  counter,
  enumOf,
  finite,
  flag,
  joined,
  list,
  omittable,
  optional,
  type Shape,
  signed,
  sized,
  sparse,
  sparseField,
  struct,
  text,
  transient,
  union,
  type ValueOf,
  without,
} from "../base/schema.js";
import type { ClientId, Epoch, NamespaceId, Sequence, ShardTime, Slot } from "./ids.js";
import { limits } from "./limits.js";
import { linkPosition } from "./links.js";
import { namespaceConfig } from "./namespace-config.js";
import { pendingChanges } from "./pending-changes.js";

const namespace = counter<NamespaceId>();
const stamp = counter<Sequence>();
const recordTime = finite<ShardTime>();
export const itemKey = sized(bytes, 1, limits.keyBytesMax);
export const itemValue = sized(bytes, 0, limits.valueBytesMax);
const tag = sized(text(), 1, limits.tagBytesMax);
/** Reading accepts any tags, so that an invalid item can be skipped (invalid-items.ts). */
export const itemTags: Shape<readonly string[]> = {
  ...sized(list(tag), 0, limits.tagsPerItemMax),
  read: list(text()).read,
};

/** Append new statuses: each is encoded as its index. */
export const mutationStatuses = [
  "STORED",
  "TOUCHED",
  "INCREMENTED",
  "CONDITION_NOT_MET",
  "MISS",
  // See delete-outcome.ts.
  "DELETED",
  "CLAIMED",
  "COPY_DELETED",
] as const;

const outcomeFields = struct({
  status: enumOf(mutationStatuses),
  /** An increment's result, the version that failed a condition, or a delete's result; else 0. */
  value: signed,
  /** An increment's or touch's expiry in shard time; 0 means none. */
  expiresAt: recordTime,
  /** See write-fingerprint.ts. Stored outcomes may lack it. */
  fingerprint: omittable(optional(counter()), undefined),
});
/** A mutation's result, stored so that a retry gets it without being applied again. */
export type MutationOutcome = ValueOf<typeof outcomeFields>;

/** Records carry no version, so this bit of the status announces a fingerprint. */
export const fingerprintBit = 0x80;

export const mutationOutcome: Shape<MutationOutcome> = {
  ...outcomeFields,
  write(writer, { status, value, expiresAt, fingerprint }) {
    const code = mutationStatuses.indexOf(status);
    if (fingerprint === undefined) writer.u8(code);
    else writer.u8(code | fingerprintBit).varint(fingerprint);
    writer.signed(value).f64(expiresAt);
  },
  read(reader) {
    const code = reader.u8();
    const status = mutationStatuses[code & ~fingerprintBit];
    if (status === undefined) throw new DecodeError(`unknown outcome status ${code}`);
    const fingerprint = code & fingerprintBit ? reader.varint() : undefined;
    const outcome = { status, value: reader.signed(), expiresAt: recordTime.read(reader) };
    return fingerprint === undefined ? outcome : { fingerprint, ...outcome };
  },
};

const clients = new InternedTexts();
const internedClient: Shape<ClientId> = {
  write: (writer, id) => writer.string(id),
  read: (reader) => reader.internedString(clients) as ClientId,
};
export const dedupeClient = sized(internedClient, 1, limits.clientIdMax);

/** The identity of a mutation and its outcome, as part of its record. */
const dedupe = struct({
  clientId: dedupeClient,
  /** Counts the client's mutations from 1. */
  requestSeq: counter(),
  /** The client has the outcome of every mutation up to this one, so they can be forgotten. */
  ackedUpTo: counter(),
  outcome: mutationOutcome,
});
export type Dedupe = ValueOf<typeof dedupe>;

/** The pages of an item (PROTOCOL §18). */
const pageRef = struct({
  /** The key prefix of the pages; see page-key.ts. */
  id: bytes,
  /** The pages' total footprint, which is charged to the owning item instead of the pages. */
  footprint: counter(),
});
export type PageRef = ValueOf<typeof pageRef>;

/**
 * Fields that few items have. Records, replica transfers and stored items all use this schema, so
 * add a field by appending a row (see .github/CONTRIBUTING.md). Declare it `omittable` to
 * leave it out elsewhere.
 */
const itemFields = {
  /** Shard time at which it expires; 0 means never. */
  expiresAt: sparseField(recordTime, 0 as ShardTime),
  tags: sparseField(itemTags, []),
  /** Milliseconds for which the value may be served stale after it expires. */
  graceMs: sparseField(counter(), 0),
  /** The highest version at the origin (source_version condition); 0 means none. */
  sourceVersion: sparseField(counter(), 0),
  /** Whether the write is acknowledged only when all in-sync replicas have it. */
  insync: sparseField(flag, false),
  /** The pages with the rest of its value; undefined means that there are none. */
  pages: sparseField(omittable(optional(pageRef), undefined), undefined),
  /**
   * Set if a load stored it, so that it is not trusted after an outage or in an old export. With
   * write-behind, only a client's load counts. See `marksLoad` for where it is omitted.
   */
  isLoaded: sparseField(omittable(optional(flag), undefined), undefined),
};
export const rareFields = sparse(itemFields);
/** The flags of the most common fields, for hand-written codecs. */
export const expiryBit = 1;
export const tagsBit = 2;
export const graceBit = 4;
export const sourceVersionBit = 8;
export const insyncBit = 16;
export const loadedBit = 64;
export type RareFields = ValueOf<typeof rareFields>;

/** The rare fields that are not in a stored item's fixed header. */
export const optionalFields = sparse(without(itemFields, ["expiresAt", "tags", "insync"]));

/** Converts the flags of {@link rareFields} to those of {@link optionalFields}. */
export function toOptionalBits(rareBits: number): number {
  return ((rareBits >> 2) & 0b11) | ((rareBits >> 5) << 2);
}

/** The inverse of {@link toOptionalBits}. */
export function toRareBits(optionalBits: number): number {
  return ((optionalBits & 0b11) << 2) | ((optionalBits >> 2) << 5);
}

/**
 * Whether an item has any optional field. Unrolled because every write calls it, so add new fields
 * here too.
 */
export function hasOptionalFields(item: ValueOf<typeof optionalFields>): boolean {
  const { graceMs, sourceVersion, pages, isLoaded } = item;
  return graceMs !== 0 || sourceVersion !== 0 || pages !== undefined || Boolean(isLoaded);
}

/** A namespace's settings in one shard. */
export const namespaceSettings = struct({
  name: text(),
  /** Log index of the config. */
  version: counter(),
  generation: counter(),
  config: namespaceConfig,
  /** The part of max_bytes that belongs to this shard's slots. */
  shareBytes: counter(),
  /** The shard's share of max_items; 0 means unlimited. */
  shareItems: counter(),
});

export const namespacedKey = struct({ namespace, key: itemKey });

/**
 * One item, as catch-up and rewind transfer it. Scans use a hand-written codec; see item-run.ts.
 */
export const transferredItem = joined(
  struct({
    namespace,
    key: itemKey,
    value: itemValue,
    version: stamp,
    stamp,
    writtenAt: recordTime,
    /** The recent access frequency, 0 to 15. Only a hint for the replica's eviction. */
    frequency: bits8,
  }),
  rareFields,
);

/** One change of a group, in the group's namespace. */
const change = union({
  set: joined(struct({ key: itemKey, value: itemValue, stamp }), rareFields),
  delete: struct({ key: itemKey }),
  touch: struct({ key: itemKey, expiresAt: recordTime }),
  /**
   * Like `set`, with the value of version `base` after these edits (value-edits.ts). On a replica
   * that is still being filled, the item may be missing.
   */
  patch: joined(
    struct({
      key: itemKey,
      base: stamp,
      edits: list(struct({ at: counter(), bytes: itemValue })),
      stamp,
    }),
    rareFields,
  ),
});

/** A replacement of a byte range in a page. */
const pageEdit = struct({ at: counter(), removed: counter(), added: bytes });
export type PageEdit = ValueOf<typeof pageEdit>;

export const pageChange = union({
  write: struct({ key: itemKey, value: itemValue }),
  /** Edits, applied in order. On a replica that is still being filled, the page may be missing. */
  edit: struct({ key: itemKey, edits: list(pageEdit) }),
  remove: struct({ key: itemKey }),
});
export type PageChange = ValueOf<typeof pageChange>;

const group = struct({
  namespace,
  changes: sized(list(change), 0, limits.longStepChangesMax),
  /** Whether the step is acknowledged only when all in-sync replicas have it. */
  insync: flag,
  dedupe: optional(dedupe),
  /** The result for retries; undefined if it is too large to store. */
  result: optional(sized(bytes, 0, limits.unevictableResultBytesMax)),
  /** Its keys and values are not borrowed, so a store may retain them; see `groupSlice`. */
  isOwned: transient<boolean>(),
});

/** An invalidation for linked clusters. Without keys and tags, it covers the whole namespace. */
export const linkInvalidation = struct({
  /** The namespace's name, since its id differs between clusters. */
  name: text(),
  soft: flag,
  keys: list(bytes),
  tags: list(text()),
});
export type LinkInvalidation = ValueOf<typeof linkInvalidation> & {
  readonly cause?: LinkCause | undefined;
};
/**
 * A `write` has stored its keys, and `cdc` is only for clusters without an origin worker. Only
 * 1.0.0-rc.3 logs `local` entries, which readers skip.
 */
export const linkCause = enumOf(["write", "local", "cdc"]);
export type LinkCause = ValueOf<typeof linkCause>;

/** Append new kinds: the log and messages encode each as its index. */
export const dataRecord = union({
  /** The first record of every epoch. */
  epoch: struct({ epoch: counter<Epoch>() }),
  /** The namespace uses this config and generation from here on. Only the newest counts. */
  config: struct({ namespace, ...namespaceSettings.fields }),
  /** The namespace was deleted, with its items and config. */
  drop: struct({ namespace, version: counter() }),
  /** Writes an item. Its version is the record's sequence. */
  set: joined(
    struct({
      namespace,
      key: itemKey,
      value: itemValue,
      /** The shard's sequence when the load began. Later invalidations apply to the item. */
      stamp,
    }),
    joined(rareFields, struct({ dedupe: optional(dedupe) })),
  ),
  /** A client's delete. It also invalidates the key, by raising its stamp. */
  delete: namespacedKey,
  /** Removes an item to free memory. */
  evict: namespacedKey,
  /** Changes an item's expiry, but never its stamp or version. */
  touch: struct({ namespace, key: itemKey, expiresAt: recordTime, dedupe: optional(dedupe) }),
  /**
   * Invalidates every item of the namespace with this tag and a stamp below the record's sequence.
   */
  "invalidate-tag": struct({ namespace, tag }),
  /** Invalidates every item of the namespace with a stamp below the record's sequence. */
  "invalidate-namespace": struct({ namespace }),
  /** Raises the lower bound for the stamps of all forgotten tags. Affects only items with tags. */
  "tag-floor": struct({
    namespace,
    /** The tag whose stamp is forgotten. */
    tag,
    floor: stamp,
  }),
  /** Removes items that expire by this shard time, and expires idle client sessions. */
  time: struct({ now: recordTime }),
  /**
   * Records that an identified mutation had no effect, because a condition failed or a touch
   * missed. Otherwise a delayed retry could take effect after that response.
   */
  outcome: struct({ dedupe, insync: flag }),
  /**
   * Gives one caller the lease to load a key, replacing any earlier lease. The record's sequence is
   * the lease's stamp and identifies it.
   */
  lease: struct({
    /** The key's hash. Keys with the same hash share one lease. */
    hash: bits32,
    /** The shard time when the lease begins, and when it expires. */
    from: recordTime,
    until: recordTime,
  }),
  /** The load failed, so the next caller gets a lease. */
  "lease-end": struct({ hash: bits32 }),
  /** Ends all load leases, since a failover may have lost the writes that ended some of them. */
  "leases-end": struct({}),
  /**
   * The last record before a split: with the next epoch, the slots from this one on belong to
   * another shard. The record itself changes nothing, since the split may still be cancelled.
   */
  split: struct({ at: counter<Slot>() }),
  /** Marks as stale all items of the namespace whose load began before this record. */
  soften: struct({
    namespace,
    /** Only items with this tag; empty means all. */
    tag: text(),
  }),
  /** Makes an item stale at once. Like a delete, it raises the key's stamp. */
  "soften-key": namespacedKey,
  /**
   * The first record after an outage of the whole cluster. No invalidation could be sent meanwhile,
   * so the items of these namespaces may be older than their database, and are stale.
   */
  distrust: struct({ namespaces: list(counter<NamespaceId>()) }),
  /**
   * All changes of one step, of different keys in one slot. They are one record, so that no
   * replica's last sequence can fall between them (PROTOCOL §16).
   */
  group,
  /**
   * Writes an item that is not yet flushed to its origin, and marks it as dirty (PROTOCOL §14).
   * Until a `clean` refers to this record's sequence, only another dirty record replaces or removes
   * it.
   */
  dirty: joined(
    joined(
      struct({ namespace, key: itemKey, value: itemValue }),
      sparse({
        /** Whether the item was deleted, so that the origin has to delete it, too. */
        isGone: sparseField(flag, false),
        pending: sparseField(omittable(optional(pendingChanges), undefined), undefined, 6),
      }),
    ),
    struct({
      /** Shard time at which it expires, but never before it is clean; 0 means never. */
      expiresAt: recordTime,
      dedupe: optional(dedupe),
    }),
  ),
  /** Identifies a batch of dirty items by its sequence. It has no other effect. */
  flush: struct({}),
  /**
   * Marks these item versions as flushed to the origin. Items that have changed since stay dirty.
   */
  clean: struct({
    namespace,
    items: sized(list(struct({ key: itemKey, version: stamp })), 0, limits.flushItemsMax),
    /** An operator discarded these writes, so they are removed without reaching the origin. */
    isDropped: flag,
  }),
  /**
   * The origin now rejects batches sent before this shard lost data. Items loaded earlier may be
   * outdated.
   */
  fence: struct({ namespace }),
  /** A group that also changes pages of its items. */
  "paged-group": joined(
    group,
    struct({ pages: sized(list(pageChange), 0, limits.longStepPagesMax) }),
  ),
  /** Adds to the shard's link log, and trims that to `retainedBytes` (PROTOCOL §20). */
  link: joined(linkInvalidation, struct({ retainedBytes: counter() })),
  /** Like `distrust`, but only for tagged and loaded items. */
  "distrust-loaded": struct({ namespaces: list(counter<NamespaceId>()) }),
  /**
   * Every replica journals these namespaces from here on, regardless of its control state (PROTOCOL
   * §21).
   */
  durable: struct({ namespaces: list(counter<NamespaceId>()) }),
  /** Replaces the positions of all links (PROTOCOL §20). */
  "link-positions": struct({ positions: list(linkPosition) }),
  /**
   * Like `invalidate-namespace`, but spares rate limit counters and, if `isVolatile`, items without
   * a TTL.
   */
  "link-gap": struct({ namespace, isVolatile: flag, isSoft: flag }),
  /**
   * Precedes a config that turns eviction on or off, which decides whether locks survive a flush.
   * Earlier flushes keep the effect that they have had.
   */
  "settle-flushes": struct({ namespace }),
  /** Like `distrust-loaded`, but also for items with a TTL. */
  "distrust-expiring": struct({ namespaces: list(counter<NamespaceId>()) }),
  /** Like `link`, for anything but a plain invalidation. */
  "link-cause": joined(linkInvalidation, struct({ retainedBytes: counter(), cause: linkCause })),
  /** Like `distrust`, but only for loaded items and, if `withTtl`, for those with a TTL. */
  "distrust-copies": struct({ namespaces: list(counter<NamespaceId>()), withTtl: flag }),
});

export type DataRecord = ValueOf<typeof dataRecord>;
type RecordOf<Kind extends DataRecord["kind"]> = Extract<DataRecord, { kind: Kind }>;
export type ConfigRecord = RecordOf<"config">;
export type CleanRecord = RecordOf<"clean">;
export type DeleteRecord = RecordOf<"delete">;
export type DirtyRecord = RecordOf<"dirty">;
export type DropRecord = RecordOf<"drop">;
export type EvictRecord = RecordOf<"evict">;
export type FenceRecord = RecordOf<"fence">;
export type GroupRecord = RecordOf<"group"> | RecordOf<"paged-group">;
export type GroupChange = ValueOf<typeof change>;
export type PatchChange = Extract<GroupChange, { kind: "patch" }>;
export type InvalidateNamespaceRecord = RecordOf<"invalidate-namespace">;
export type InvalidateTagRecord = RecordOf<"invalidate-tag">;
export type LeaseEndRecord = RecordOf<"lease-end">;
export type LeaseRecord = RecordOf<"lease">;
export type LeasesEndRecord = RecordOf<"leases-end">;
export type LinkRecord = RecordOf<"link" | "link-cause">;
export type SetRecord = RecordOf<"set">;
export type SoftenKeyRecord = RecordOf<"soften-key">;
export type SoftenRecord = RecordOf<"soften">;
export type TagFloorRecord = RecordOf<"tag-floor">;
export type TouchRecord = RecordOf<"touch">;

/**
 * The changes in a record, for callers that only need to know what changed: the changes of a group,
 * and plain changes instead of those of dirty items. Any other record is returned unchanged. Pages
 * are left out, since they never change without their item. A patch becomes a set without a value.
 */
export function flattenRecord(record: DataRecord): readonly DataRecord[] {
  switch (record.kind) {
    case "group":
    case "paged-group": {
      const { namespace: id } = record;
      return record.changes.map((one) => {
        // ⚑ patch-counts-as-set
        const plain = one.kind === "patch" ? { ...one, ...setWithoutValue } : one;
        return { namespace: id, dedupe: undefined, ...plain };
      });
    }
    case "dirty":
      return [{ ...plainFields, ...record, kind: "set" }];
    case "clean": {
      const { namespace: id, items, isDropped } = record;
      const kind = isDropped ? "delete" : "evict";
      return items.map(({ key }) => ({ kind, namespace: id, key }));
    }
    case "link-gap":
      if (record.isSoft) return [{ kind: "soften", namespace: record.namespace, tag: "" }];
      return [{ kind: "invalidate-namespace", namespace: record.namespace }];
    case "fence":
      return [{ kind: "invalidate-namespace", namespace: record.namespace }];
    default:
      return [record];
  }
}

const setWithoutValue = { kind: "set", value: emptyBytes } as const;
const plainFields = { ...rareFields.usual, insync: true, stamp: 0 as Sequence };

/** How much of an owned group record is processed without yielding: a few milliseconds. */
export const groupSlice = { items: 1024, bytes: 2 * 1024 * 1024 } as const;

/** The number of items and pages that a group changes. */
export function countChanges(record: GroupRecord): number {
  return record.changes.length + (record.kind === "group" ? 0 : record.pages.length);
}
