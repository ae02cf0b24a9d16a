// The types of the item samples behind `cachectl memory`.

import {
  bytes,
  counter,
  double,
  enumOf,
  list,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";

/** Shards track all items of at least this size, so that no sample misses the largest. */
export const largeItemBytes = 16 * 1024;

/** An item without its value. It represents others that are not in the sample. */
export const sampledItem = struct({
  /** A prefix of the key, and its full length. */
  key: bytes,
  keyLength: counter(),
  tags: list(text()),
  /** Its own footprint, with its pages. */
  size: counter(),
  /** The items and bytes that this sample represents. */
  items: double(),
  bytes: double(),
  /** The time since the item was written. */
  ageMs: counter(),
  /** The remaining TTL; 0 if the item never expires. */
  ttlMs: counter(),
  /**
   * The item's use since it was written. `unobserved`: not read here, but written before this node
   * became its primary. `dead`: expired or invalidated, but not yet freed.
   */
  use: enumOf(["read", "unread", "unobserved", "dead"]),
});
export type SampledItem = ValueOf<typeof sampledItem>;

/** How many items of a namespace to take from one shard. */
export type SampleQuota = {
  /** The quotas for items below {@link largeItemBytes} and for larger items. */
  readonly small: number;
  readonly large: number;
  /** The number of largest items, which are always listed. */
  readonly largest: number;
};

/** Incremental work, in steps of well below a millisecond. The state may change between steps. */
export type Steps<Result> = Generator<void, Result, void>;
