// The last revalidation of each tag, as an ordinary item. Records do not decide whether an entry
// with a load stamp is fresh (see tag-guards.ts). They hold what an invalidation cannot: the
// `expire` of the call, and its time, for content that was rendered before any stamp was taken.
// Keys and values are those of earlier releases, whose instances rely on records alone.

import { deadline, digest, expiryTag, type Items, isValidTag, staleTag } from "./tag-guards.js";

/** For how long items of a revalidated tag may be served while new ones are made. */
export type Durations = {
  /** Seconds. Default: as long as the item itself. */
  readonly expire?: number | undefined;
};

export type Freshness = "fresh" | "stale" | "expired";
type Kind = Exclude<Freshness, "fresh">;

type Stored = Durations & {
  /** Whether the cluster's tag was invalidated too. Earlier releases did not always do that. */
  readonly isApplied?: boolean;
};

export type RevalidationRecord = Stored & {
  readonly kind: Kind;
  readonly tag: string;
  readonly ageMs: number;
  readonly version: number;
};

/** No entry lives longer. */
export const entryMsMax = 30 * 24 * 3_600_000;
/** Records outlive every entry that is older than them. */
const recordMs = entryMsMax + 24 * 3_600_000;
/** Longer tags might not fit into a key. */
const keyedLengthMax = 16_384;
/** The cluster's ages are up to 3 % too long. */
const ageTolerance = 0.97;
/** Allows for time that an entry's age does not include, such as that of its write. */
const ageMarginMs = 60_000;

/** Invalidates the tags in the cluster, and records it. */
export async function applyRevalidation(
  items: Items,
  tags: readonly string[],
  durations: Durations | undefined,
): Promise<void> {
  const kind = durations === undefined || durations.expire === 0 ? "expired" : "stale";
  const stored: Stored = { expire: durations?.expire, isApplied: true };
  await Promise.all(tags.map((tag) => items.set(keyOf(kind, tag), stored, { ttl: recordMs })));
  await invalidate(items, kind, tags);
}

/**
 * Shards apply an invalidation at different moments. In between, a page of one shard can be
 * rendered from old data of another. The second round invalidates such a page.
 */
async function invalidate(items: Items, kind: Kind, tags: readonly string[]): Promise<void> {
  const targets = tags.map(kind === "stale" ? staleTag : expiryTag);
  await items.invalidateTags(targets);
  await items.invalidateTags(targets);
}

/** @param expiredToo whether to include the expiries that guards are certain to have seen */
export async function readRecords(
  items: Items,
  tags: readonly string[],
  expiredToo: boolean,
): Promise<RevalidationRecord[]> {
  const read = async (kind: Kind, tag: string): Promise<RevalidationRecord[]> => {
    const lookup = await items.lookup(keyOf(kind, tag), deadline);
    if (lookup.status !== "HIT") return [];
    return [
      { ...(lookup.value as Stored), kind, tag, ageMs: lookup.ageMs, version: lookup.version },
    ];
  };
  const reads = [...new Set(tags)].flatMap((tag) =>
    expiredToo || !isValidTag(tag)
      ? [read("stale", tag), read("expired", tag)]
      : [read("stale", tag)],
  );
  return (await Promise.all(reads)).flat();
}

/**
 * Turns the records that instances of earlier releases have left into invalidations, if they may
 * concern an entry of this age. Returns whether there were any.
 */
export async function applyLegacyRecords(
  items: Items,
  records: readonly RevalidationRecord[],
  entryAgeMs: number,
): Promise<boolean> {
  const pending = records.filter(({ kind, tag, isApplied, ageMs }) => {
    if (isApplied || (kind === "expired" && isValidTag(tag))) return false;
    return ageMs * ageTolerance <= entryAgeMs + ageMarginMs;
  });
  const applied = pending.map(async ({ kind, tag, expire, ageMs, version }) => {
    await items.invalidateTags([(kind === "stale" ? staleTag : expiryTag)(tag)], deadline);
    const remaining = expire === undefined ? undefined : Math.max(0, expire - ageMs / 1000);
    const stored: Stored = { expire: remaining, isApplied: true };
    await items.set(keyOf(kind, tag), stored, { ttl: recordMs, ifVersion: version, ...deadline });
  });
  await Promise.all(applied);
  return pending.length > 0;
}

/** Whether entries from before the revalidation may no longer be served, even as stale. */
export function isOverdue({ kind, expire, ageMs }: RevalidationRecord): boolean {
  return kind === "expired" || (expire !== undefined && ageMs >= expire * 1000);
}

/** The freshness of content without a load stamp. In doubt, a revalidation counts. */
export function freshnessByAge(records: readonly RevalidationRecord[], ageMs: number): Freshness {
  const later = records.filter((record) => record.ageMs * ageTolerance <= ageMs);
  if (later.some(isOverdue)) return "expired";
  return later.length > 0 ? "stale" : "fresh";
}

function keyOf(kind: Kind, tag: string): string {
  return `next:${kind}:${tag.length <= keyedLengthMax && tag.isWellFormed() ? tag : digest(tag)}`;
}
