// Checks whether tags were invalidated since a load stamp (a shard sequence number). An item has a
// few fixed tags, but a Next.js entry has any number and each reader adds more. So the tags go
// on guards: small items in the entry's slot, written with its load stamp. The cluster rejects a
// guard whose tag was invalidated after the stamp, and removes it on a later invalidation. An
// evicted guard is simply rewritten.

import { createHash } from "node:crypto";
import {
  addClusterMark,
  clusterOf,
  notLoaded,
  stripClusterMark,
} from "../../sdk/failover/cluster-marks.js";
import type { ReloadableClient } from "../../sdk/reloadable-client.js";

export type Items = ReloadableClient<unknown>;

/** The start of a render, as a shard sequence number. */
export type Baseline = {
  /** The prefix of all keys that the stamp is valid for: see {@link slotPrefix}. */
  readonly prefix: string;
  readonly stamp: number;
  /** The TTL of the guards. */
  readonly ttlMs: number;
};

/** Stored guards are grouped by these limits, so all instances must use the same ones. */
export const tagsPerItemMax = 16;
const tagBytesMax = 256;

/** The cache timeout. Beyond it, rendering the page is faster. */
export const callTimeout = { timeoutMs: 1000 };

export function digest(text: string): string {
  return createHash("sha256").update(text, "utf16le").digest("base64url").slice(0, 27);
}

/** A key prefix with a hash tag. Stamps of different shards cannot be compared. */
export function slotPrefix(name: string): string {
  return `next:{${digest(name)}}:`;
}

/** The current load stamp of a slot. Only a miss has one, so this reads a key that is never set. */
export async function currentStamp(items: Items, prefix: string): Promise<number> {
  const lookup = await items.lookup(`${prefix}stamp`, callTimeout);
  // A set with the stamp 0 would be unconditional.
  return Math.max(1, lookup.status === "MISS" ? lookup.loadStamp : lookup.version);
}

/** Stamps are stored unmarked, since each client numbers the clusters differently. */
export function storedStamp(stamp: number, item: { readonly version: number }): number {
  return addClusterMark(stamp, clusterOf(item.version));
}

export function isLinked(items: Items): boolean {
  return items.rules?.link !== undefined;
}

export function isValidTag(tag: string): boolean {
  return tag !== "" && tag.isWellFormed() && Buffer.byteLength(tag) <= tagBytesMax;
}

/** The cache tag that expires entries. Other programs can invalidate it if it is a valid tag. */
export function expiryTag(tag: string): string {
  return isValidTag(tag) ? tag : `next:expired:${digest(tag)}`;
}

/**
 * The cluster's tag that makes entries stale. A soft invalidation of the tag itself is not enough:
 * a rejected guard does not reveal whether the invalidation was soft or hard.
 */
export function staleTag(tag: string): string {
  return `next:stale:${digest(tag)}`;
}

/**
 * Whether none of the cluster's tags was invalidated after the baseline. The result may also be
 * false when the cluster has dropped that invalidation history and there is no guard.
 */
export async function areUnchanged(
  items: Items,
  baseline: Baseline,
  tags: readonly string[],
): Promise<boolean> {
  const results = groupsOf(tags).map(async (group) => {
    const guard = await items.lookup(keyOf(baseline, group), callTimeout);
    if (guard.status === "HIT" && clusterOf(guard.version) === clusterOf(baseline.stamp)) {
      if (typeof guard.value === "number" && guard.value <= stripClusterMark(baseline.stamp))
        return true;
    }
    return writeGuard(items, baseline, group);
  });
  return (await Promise.all(results)).every(Boolean);
}

/** Writes the guards of a new entry, while the cluster still has the history since its baseline. */
export async function writeGuards(
  items: Items,
  baseline: Baseline,
  tags: readonly string[],
): Promise<void> {
  await Promise.all(groupsOf(tags).map((group) => writeGuard(items, baseline, group)));
}

async function writeGuard(items: Items, baseline: Baseline, tags: string[]): Promise<boolean> {
  const { stamp, ttlMs: ttl } = baseline;
  // The cluster tracks deletes in buckets that all keys share: they would soon refuse every stamp.
  const stamped = { loadStamp: stamp, ignoreDeletes: true, [notLoaded]: true };
  const options = { tags, ttl, ...stamped, ...callTimeout };
  return (await items.store(keyOf(baseline, tags), stripClusterMark(stamp), options)).stored;
}

function keyOf({ prefix }: Baseline, tags: readonly string[]): string {
  return `${prefix}guard:${digest(JSON.stringify(tags))}`;
}

function groupsOf(tags: readonly string[]): string[][] {
  const sorted = [...new Set(tags)].sort();
  const size = tagsPerItemMax;
  return Array.from({ length: Math.ceil(sorted.length / size) }, (_, at) =>
    sorted.slice(at * size, (at + 1) * size),
  );
}
