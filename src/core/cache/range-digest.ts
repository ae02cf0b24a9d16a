// Hashes a shard's items so that replicas can compare them. A digest covers only what records
// determine, and reads no clock. Changing its definition needs a cluster version.

import { Writer } from "../../base/binary.js";
import { viewOf } from "../../base/byte-ranges.js";
import { hashIn } from "../../base/hash.js";
import { limits } from "../../model/limits.js";
import type { DigestRequest, ItemDigest, RangeDigest } from "../../model/verification.js";
import type { Handle } from "./eviction/item-access.js";
import { writeRareFields } from "./item/item-transfer.js";
import { sampleBytesMax } from "./item/large-items.js";
import { isEvictable } from "./item-classes.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** Hashing this many bytes takes about as long as visiting an item. */
const bytesPerVisit = 512;
/** The number of items read from the index at a time. */
const itemsPerLookup = 64;

const fields = new Uint8Array(limits.tagsPerItemMax * limits.tagBytesMax);
const fieldsView = viewOf(fields);
const fieldsWriter = new Writer(fields);

/**
 * Covers at least one hash, and never splits one. Returns undefined while items are waiting to be
 * stored or migrated, since a scan would have to do that work first.
 */
export function digestRange(state: ShardState, request: DigestRequest): RangeDigest | undefined {
  if (state.deferred !== undefined || state.migration !== undefined) return undefined;
  const { to, seed, itemsMax } = request;
  const items: ItemDigest[] = [];
  const range: Handle[] = [];
  let visits = 0;
  let previous = -1;
  let next = request.from;
  for (; next < to && visits < itemsMax; visits++) {
    next = state.range(next, range, itemsPerLookup);
    for (const item of range) {
      const hash = state.items.computeHash(item);
      if (hash >= to) return { to, items };
      if (visits >= itemsMax && hash !== previous) return { to: hash, items };
      previous = hash;
      visits++;
      const namespace = state.ownerOf(item);
      // Replicas free dead items at different times.
      // ⚑ digest-omits-dead-items
      if (state.isDead(namespace, item)) continue;
      visits += Math.min(state.items.bytes(item), sampleBytesMax) / bytesPerVisit;
      items.push({
        hash,
        namespace: namespace.id,
        digest: digestOf(state, namespace, item, seed),
        isProtected: state.durable.includes(namespace.id) || !isEvictable(state, namespace, item),
        isDamaged: lacksPages(state, item),
      });
    }
  }
  return { to: Math.min(next, to), items };
}

function digestOf(state: ShardState, namespace: Namespace, item: Handle, seed: number): number {
  const { items, dirty } = state;
  items.locateKey(item);
  let hash = hashIn(items.sourceView(item), items.start, items.start + items.length, seed);
  // Hashing a whole value of 8 MiB would delay requests.
  items.locateSample(item, seed);
  hash = hashIn(items.sourceView(item), items.start, items.start + items.length, hash);
  const writer = fieldsWriter.open(fields, 0).varint(namespace.id).varint(items.bytes(item));
  writer.varint(items.version(item)).varint(items.stamp(item));
  writeRareFields(items, item, writer);
  if (!state.isPage(namespace, item)) writer.varint(namespace.softenedBy(item)?.sequence ?? 0);
  const row = dirty.isEmpty ? undefined : dirty.get(namespace.id, items.key(item));
  if (row !== undefined) {
    writer.varint(row.version).f64(row.expiresAt).u8(Number(row.isGone)).u8(Number(row.isKilled));
  }
  const { length } = writer;
  const view = writer.usesBuffer(fields) ? fieldsView : viewOf(writer.finish());
  return hashIn(view, 0, length, hash) >>> 0;
}

/** A defective primary builds matching backups, so this needs no other replica. */
function lacksPages({ items, pages }: ShardState, item: Handle): boolean {
  const expected = items.hasExtras(item) ? items.optionalFields(item).pages : undefined;
  return expected !== undefined && pages.of(expected.id)?.bytes !== expected.footprint;
}
