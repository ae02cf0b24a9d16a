// What a read returns: the value alone, or with its version, age and remaining time to live.

import { cache } from "../gen/messages.js";
import { type ReplyFrame, resultStatus } from "../wire/reply-frames.js";
import type { NearFields } from "./near/near-item.js";

/** The result of a `lookup`. */
export type Lookup<Value> =
  | {
      readonly status: "HIT";
      readonly value: Value;
      /** Grows with every write of the key. */
      readonly version: number;
      /** Milliseconds until the item expires; undefined = never. */
      readonly ttlMs: number | undefined;
      readonly ageMs: number;
      /** The node that answered. */
      readonly node: string;
      /**
       * Whether the region is cut off and the value may be older than allowed. Only in namespaces
       * with `stale_if_cut_off`.
       */
      readonly isStale?: boolean;
    }
  | {
      readonly status: "MISS";
      /** Pass it to the `set` of a newly loaded value, so that a later invalidation wins. */
      readonly loadStamp: number;
      readonly node: string;
    };

export function foundValue<Value>(_reply: ReplyFrame, value: Value | undefined): Value | undefined {
  return value;
}

export function foundLookup<Value>(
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

export function keptLookup<Value>(kept: NearFields, now: number): Lookup<Value> {
  const { version, node, expiresAt, writtenAt } = kept;
  const ttlMs = expiresAt === Number.POSITIVE_INFINITY ? undefined : Math.ceil(expiresAt - now);
  const ageMs = Math.max(0, Math.floor(now - writtenAt));
  return { status: "HIT", value: kept.value as Value, version, ttlMs, ageMs, node };
}
