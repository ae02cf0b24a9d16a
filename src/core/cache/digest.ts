// Hashes a shard's metadata and live items, independently of order, to compare replicas (invariant
// I21).

import { Writer } from "../../base/binary.js";
import { crc32c } from "../../base/checksum.js";
import { hash32, mix32 } from "../../base/hash.js";
import { rareFields } from "../../model/data-record.js";
import type { ShardTime } from "../../model/ids.js";
import type { Handle } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";
import { encodeSharedTables } from "./tables-codec.js";

/**
 * An unsigned 32-bit hash of tables and items, including those in their grace period. It excludes
 * what may differ between replicas: usage and frequencies, retained tag stamps, cached invalidation
 * checks, write times, and dead items that are not freed yet.
 */
export function digestOf(state: ShardState, now: ShardTime): number {
  let sum = crc32c(encodeSharedTables(state));
  for (const item of state.all()) {
    const namespace = state.ownerOf(item);
    const endsAt = state.items.endsAt(item);
    if (state.isDead(namespace, item) || (endsAt !== 0 && endsAt <= now)) continue;
    sum = (sum + hashOf(state, namespace, item)) >>> 0;
  }
  return mix32(sum);
}

function hashOf(state: ShardState, namespace: Namespace, handle: Handle): number {
  const key = state.items.key(handle);
  const item = state.items.fields(handle);
  const writer = new Writer(64 + key.length);
  writer.varint(namespace.id).bytes(key).varint(item.version).varint(item.stamp);
  rareFields.write(writer, item);
  return mix32(hash32(writer.finish(), crc32c(item.value)) ^ mix32(item.value.length));
}
