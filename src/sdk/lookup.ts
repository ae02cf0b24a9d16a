// Builds the results of reads: the value alone for `get`, or with its version, age and remaining
// TTL for `lookup`.

import { cache } from "../gen/messages.js";
import type { NearFields } from "../protocol/near/near-item.js";
import { type ReplyFrame, resultStatus } from "../protocol/wire/reply-frames.js";

/** The result of `lookup`: a hit with the item's metadata, or a miss. */
export type Lookup<Value> =
  | {
      readonly status: "HIT";
      readonly value: Value;
      /** Increases with every write of the key. Pass it as `ifVersion` for a compare-and-set. */
      readonly version: number;
      /** Milliseconds until the item expires; undefined if it never does. */
      readonly ttlMs: number | undefined;
      /** Milliseconds since the item was written. */
      readonly ageMs: number;
      /** The id of the node that served the read. */
      readonly node: string;
      /**
       * Whether the value may exceed the staleness bound because the region is partitioned. Only in
       * namespaces with `stale_if_cut_off`.
       */
      readonly isStale?: boolean;
    }
  | {
      readonly status: "MISS";
      /** Pass it to `set` with the loaded value, so that an invalidation since the miss wins. */
      readonly loadStamp: number;
      /** The id of the node that served the read. */
      readonly node: string;
    };

export function replyToValue<Value>(
  _reply: ReplyFrame,
  value: Value | undefined,
): Value | undefined {
  return value;
}

export function lookupToValue<Value>(found: Lookup<Value>): Value | undefined {
  return found.status === "HIT" ? found.value : undefined;
}

export function replyToLookup<Value>(
  { status, version, ttlMs, ageMs, loadStamp }: ReplyFrame,
  value: Value | undefined,
  node: string,
): Lookup<Value> {
  const isStale = status === cache.v1.GetResponse.Status.STALE;
  if (status !== resultStatus.hit && !isStale) return { status: "MISS", loadStamp, node };
  const hit = {
    status: "HIT",
    value: value as Value,
    version,
    ttlMs: ttlMs < 0 ? undefined : ttlMs,
    ageMs,
    node,
  } as const;
  return isStale ? { ...hit, isStale } : hit;
}

export function cachedLookup<Value>(cached: NearFields, now: number): Lookup<Value> {
  const { version, node, expiresAt, writtenAt } = cached;
  const ttlMs = expiresAt === Number.POSITIVE_INFINITY ? undefined : Math.ceil(expiresAt - now);
  const ageMs = Math.max(0, Math.floor(now - writtenAt));
  return { status: "HIT", value: cached.value as Value, version, ttlMs, ageMs, node };
}
