// Stores each Next.js tag's revalidations in up to two ordinary items, `stale` and `expired`.
// Freshness is normally decided in tag-guards.ts; these records add what an invalidation cannot
// carry: the call's `expire`, and its time, for content rendered before any read from the cluster.

import {
  callTimeout,
  digest,
  expiryTag,
  type Items,
  isLinked,
  isValidTag,
  staleTag,
} from "./tag-guards.js";

/** How long entries of a revalidated tag may be served stale while they are rendered again. */
export type Durations = {
  /** Seconds. Default: until the entry itself expires. */
  readonly expire?: number | undefined;
};

export type Freshness = "fresh" | "stale" | "expired";
type Kind = Exclude<Freshness, "fresh">;

type StoredRecord = Durations & {
  /** Whether the cluster's tag was invalidated too. Earlier releases did not always do that. */
  readonly isApplied?: boolean;
  /** Earlier calls that expire entries sooner than this one, oldest first. */
  readonly earlier?: readonly Revalidation[];
};

/** A revalidation. In a record, its age is as of the time the record was written. */
type Revalidation = Durations & { readonly ageMs: number };

export type RevalidationRecord = StoredRecord & {
  readonly kind: Kind;
  readonly tag: string;
  readonly ageMs: number;
  readonly version: number;
};

/** The maximum lifetime of an entry. */
export const entryMsMax = 30 * 24 * 3_600_000;
/** Records outlive every entry that is older than them. */
const recordTtlMs = entryMsMax + 24 * 3_600_000;
/** Longer tags might not fit into a key. */
const keyedLengthMax = 16_384;
/** Ages reported by the cluster may be up to 3% too high. */
const ageTolerance = 0.97;
/** Allows for time that an entry's age does not include, such as the duration of its write. */
const ageMarginMs = 60_000;
const earlierCallsMax = 8;

/** Invalidates the tags in the cluster, and records it. */
export async function applyRevalidation(
  items: Items,
  tags: readonly string[],
  durations: Durations | undefined,
): Promise<void> {
  const kind = durations === undefined || durations.expire === 0 ? "expired" : "stale";
  const expire = durations?.expire;
  // Links do not carry `expire`, so another region would apply the value from its own last
  // revalidation. Without a record it expires the entries at once.
  const isShort = remainingMs({ expire, ageMs: 0 }) < (items.rules?.ttlMaxMs ?? 0);
  const supersedesRemote = kind === "stale" && isShort && isLinked(items);
  const write = async (tag: string): Promise<void> => {
    const [last] = kind === "stale" ? await readRecord(items, kind, tag) : [];
    const earlier = last === undefined ? [] : callsToKeep(last, { expire, ageMs: 0 });
    const stored: StoredRecord = { expire, isApplied: true, earlier };
    if (supersedesRemote) await items.invalidateKeys([keyOf(kind, tag)]);
    // A shard may reject in-sync writes but accept the invalidation, which replicates this too.
    await items.store(keyOf(kind, tag), stored, { ttl: recordTtlMs, writeConcern: "async" });
  };
  await Promise.all(tags.map(write));
  await invalidate(items, kind, tags);
}

/** The calls of a record whose `expire` the next call must not extend. */
function callsToKeep(record: RevalidationRecord, next: Revalidation): Revalidation[] {
  const all = callsOf(record).filter((call) => remainingMs(call) < remainingMs(next));
  // The last overdue call covers all entries of the calls before it.
  const lastOverdue = all.findLastIndex((call) => remainingMs(call) <= 0);
  const calls = all.slice(Math.max(0, lastOverdue));
  if (calls.length <= earlierCallsMax) return calls;
  // Merge two calls, keeping the later time and the earlier expiry.
  const [older, newer] = calls.splice(-2) as [Revalidation, Revalidation];
  const expire = (newer.ageMs + Math.min(remainingMs(older), remainingMs(newer))) / 1000;
  return [...calls, { ageMs: newer.ageMs, expire }];
}

function callsOf({ earlier = [], expire, ageMs }: RevalidationRecord): Revalidation[] {
  return [...earlier.map((call) => ({ ...call, ageMs: call.ageMs + ageMs })), { expire, ageMs }];
}

function remainingMs({ expire = Number.POSITIVE_INFINITY, ageMs }: Revalidation): number {
  return expire * 1000 - ageMs;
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

/** @param includeExpired whether to also read the `expired` records that guards already cover */
export async function readRecords(
  items: Items,
  tags: readonly string[],
  includeExpired: boolean,
): Promise<RevalidationRecord[]> {
  const read = (kind: Kind, tag: string) => readRecord(items, kind, tag);
  const reads = [...new Set(tags)].flatMap((tag) =>
    includeExpired || !isValidTag(tag)
      ? [read("stale", tag), read("expired", tag)]
      : [read("stale", tag)],
  );
  return (await Promise.all(reads)).flat();
}

async function readRecord(items: Items, kind: Kind, tag: string): Promise<RevalidationRecord[]> {
  const lookup = await items.lookup(keyOf(kind, tag), callTimeout);
  if (lookup.status !== "HIT") return [];
  // Another runtime's record cannot be read, so assume that it allows no stale entries.
  const stored = typeof lookup.value === "object" ? lookup.value : { expire: 0, isApplied: true };
  return [{ ...(stored as StoredRecord), kind, tag, ageMs: lookup.ageMs, version: lookup.version }];
}

/**
 * Converts records written by earlier releases into invalidations, if they may apply to an entry of
 * this age. Returns whether there were any.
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
    await items.invalidateTags([(kind === "stale" ? staleTag : expiryTag)(tag)], callTimeout);
    const remaining = expire === undefined ? undefined : Math.max(0, expire - ageMs / 1000);
    const stored: StoredRecord = { expire: remaining, isApplied: true };
    const options = { ttl: recordTtlMs, ifVersion: version, ...callTimeout };
    await items.store(keyOf(kind, tag), stored, options);
  });
  await Promise.all(applied);
  return pending.length > 0;
}

/** Whether entries from before the revalidation may no longer be served, even as stale. */
export function isOverdue(record: RevalidationRecord): boolean {
  return record.kind === "expired" || remainingMs(record) <= 0;
}

/** Whether a call before the record's own has expired entries of this age. True if uncertain. */
export function hasExpiredEarlier(record: RevalidationRecord, ageMs: number): boolean {
  return callsOf(record)
    .slice(0, -1)
    .some((call) => remainingMs(call) <= 0 && call.ageMs * ageTolerance <= ageMs);
}

/**
 * The freshness of content without a load stamp. If uncertain, a revalidation is assumed to apply.
 */
export function freshnessByAge(records: readonly RevalidationRecord[], ageMs: number): Freshness {
  const later = records.filter((record) => record.ageMs * ageTolerance <= ageMs);
  if (later.some((record) => isOverdue(record) || hasExpiredEarlier(record, ageMs)))
    return "expired";
  return later.length > 0 ? "stale" : "fresh";
}

function keyOf(kind: Kind, tag: string): string {
  return `next:${kind}:${tag.length <= keyedLengthMax && tag.isWellFormed() ? tag : digest(tag)}`;
}
