// The idea of the standby (PROTOCOL §6.10), and the notes on which it rests.
//
// A backup that stalls must leave the in-sync set, or writes would wait for it. From then on it may
// hold deleted values, although nearly all of its items are still right. So when a shard's last
// backup leaves, it becomes the *standby*, and the primary tells a third node, the *keeper*, which
// keys and tags change. These *notes* hold no values, and a synchronous write waits for the keeper
// as it did for the backup. If the primary then fails, the standby fetches the notes, drops what
// they name, and serves the rest. The notes also name each client's last request, since the standby
// lacks the outcomes by which it would recognize a retry.
//
// Invariant (I59): a promoted standby serves no item that an acknowledged synchronous record, or
// any earlier record, has changed since.

import { unreachable } from "../../../base/assert.js";
import { Reader, Writer } from "../../../base/binary.js";
import { bytes, counter, list, optional, struct, type ValueOf } from "../../../base/schema.js";
import { type DataRecord, dedupeClient, flattenRecord } from "../../../model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../../model/data-record-codec.js";
import type { ClientId, NamespaceId, Sequence, ShardTime } from "../../../model/ids.js";
import { streamSequence } from "../../../model/sequence.js";
import type { ShardStore } from "../../../model/shard-store.js";
import { lineage } from "../lineage.js";
import type { StreamRecord } from "../message.js";

const note = struct({
  namespace: counter<NamespaceId>(),
  /** The last record that needs this note. A standby that has that record ignores it. */
  sequence: streamSequence,
  /** The encoded record that drops the items. Empty after an overflow, which drops them all. */
  invalidation: bytes,
});
export type Note = ValueOf<typeof note>;

/** A client's request, and the record that it produced. */
const notedRequest = struct({
  clientId: dedupeClient,
  requestSeq: counter(),
  sequence: streamSequence,
});
export type NotedRequest = ValueOf<typeof notedRequest>;

/** The part of a primary's log that notes cover: the records after `base`, up to `last`. */
const coverage = struct({
  base: streamSequence,
  last: streamSequence,
  /** The last of these records that {@link storesInSync}. */
  lastStoredInSync: streamSequence,
  /** The primary's shard time. Items may have expired up to here. */
  time: counter<ShardTime>(),
  /** The primary's epochs. It omits them once the keeper has acknowledged a batch. */
  lineage: optional(lineage),
});
export type Coverage = ValueOf<typeof coverage>;

/** What a primary sends to the keeper. */
export const noteBatch = struct({ coverage, notes: list(note), requests: list(notedRequest) });
export type NoteBatch = ValueOf<typeof noteBatch>;

/** What the keeper sends to the standby. It has no coverage if no batch ever arrived. */
export const notePage = struct({
  coverage: optional(coverage),
  /** The index of its first note, and the number of notes in all pages. */
  offset: counter(),
  total: counter(),
  notes: list(note),
  /** Only in the first page. */
  requests: list(notedRequest),
});
export type NotePage = ValueOf<typeof notePage>;

/** The approximate memory of a note at its keeper, apart from the invalidation. */
const noteOverheadBytes = 80;

export function noteBytes(invalidationLength: number): number {
  return invalidationLength + noteOverheadBytes;
}

export function notesOf({ sequence, record }: StreamRecord): Note[] {
  const all = invalidationsOf(record);
  // One buffer for all, since a record may change tens of thousands of keys.
  const writer = new Writer(64);
  const ends = all.map(({ invalidation }) => {
    encodeDataRecord(writer, invalidation);
    return writer.length;
  });
  const encoded = writer.finish();
  return all.map(({ namespace }, at) => {
    return { namespace, sequence, invalidation: encoded.subarray(ends[at - 1] ?? 0, ends[at]) };
  });
}

/** The request that produced a record. A promoted standby that lacks it must refuse its retry. */
export function requestOf({ sequence, record }: StreamRecord): NotedRequest | undefined {
  const dedupe = "dedupe" in record ? record.dedupe : undefined;
  if (!dedupe?.requestSeq) return undefined;
  return { clientId: dedupe.clientId, requestSeq: dedupe.requestSeq, sequence };
}

/** Keeps a client's highest request number and latest record, with the latest client last. */
export function addRequest(requests: Map<ClientId, NotedRequest>, request: NotedRequest): void {
  const { clientId } = request;
  const earlier = requests.get(clientId) ?? request;
  const requestSeq = Math.max(earlier.requestSeq, request.requestSeq);
  const sequence = Math.max(earlier.sequence, request.sequence) as Sequence;
  requests.delete(clientId);
  requests.set(clientId, { clientId, requestSeq, sequence });
}

/** Whether a record stores or renews a value whose writer may want it to survive a failover. */
export function storesInSync(record: DataRecord, store: Pick<ShardStore, "configOf">): boolean {
  if (record.kind === "set") return record.insync;
  // The record does not say which write concern its writer chose.
  // ⚑ touches-store-in-sync
  if (record.kind === "touch") return true;
  if (record.kind !== "group" && record.kind !== "paged-group") return false;
  // A step that removes elements is synchronous under any write concern.
  if (store.configOf(record.namespace)?.config.writeConcern === "async") return false;
  return record.insync && record.changes.some((change) => change.kind !== "delete");
}

export function isOverflow({ invalidation }: Note): boolean {
  return invalidation.length === 0;
}

/** The record with which a standby drops the items that a note names. */
export function recordOf(note: Note): DataRecord {
  if (isOverflow(note)) return { kind: "invalidate-namespace", namespace: note.namespace };
  return decodeDataRecord(new Reader(note.invalidation));
}

type Invalidation = { readonly namespace: NamespaceId; readonly invalidation: DataRecord };

function invalidationsOf(record: DataRecord): readonly Invalidation[] {
  switch (record.kind) {
    case "set":
    case "delete":
    case "touch":
    case "soften-key":
    case "dirty":
      // ⚑ sets-are-noted
      return [ofKey(record)];
    case "evict":
      // A later command on the missing key, such as HDEL, logs no change.
      // ⚑ evictions-are-noted
      return [ofKey(record)];
    case "group":
    case "paged-group":
    case "clean":
      // Pages change only together with their item.
      // ⚑ steps-are-noted
      return flattenRecord(record).flatMap(invalidationsOf);
    case "invalidate-tag":
    case "soften":
      // A soft invalidation becomes a hard one, since its grace period must not begin again.
      // ⚑ tags-are-noted
      return [record.tag === "" ? ofNamespace(record) : ofTag(record)];
    case "invalidate-namespace":
    case "fence":
      return [ofNamespace(record)];
    case "link-gap":
      return [{ namespace: record.namespace, invalidation: record }];
    case "distrust":
    case "distrust-loaded":
    case "distrust-expiring":
    case "distrust-copies":
      return record.namespaces.map((namespace) => {
        return { namespace, invalidation: { ...record, namespaces: [namespace] } };
      });
    // A new primary derives these from the control state, including the flush in a config.
    case "config":
    case "drop":
    case "settle-flushes":
    case "durable":
    // The coverage has the time.
    case "time":
    // These change no item, and a promotion loses them as a cold start does.
    case "epoch":
    case "split":
    case "flush":
    case "outcome":
    case "lease":
    case "lease-end":
    case "leases-end":
    case "link":
    case "link-cause":
    case "link-positions":
    case "tag-floor":
      return [];
    default:
      return unreachable(record);
  }
}

type InNamespace = { readonly namespace: NamespaceId };

function ofKey({ namespace, key }: InNamespace & { readonly key: Uint8Array }): Invalidation {
  return { namespace, invalidation: { kind: "delete", namespace, key } };
}

function ofTag({ namespace, tag }: InNamespace & { readonly tag: string }): Invalidation {
  return { namespace, invalidation: { kind: "invalidate-tag", namespace, tag } };
}

function ofNamespace({ namespace }: InNamespace): Invalidation {
  return { namespace, invalidation: { kind: "invalidate-namespace", namespace } };
}
