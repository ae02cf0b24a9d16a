// The types of the item samples behind `cachectl memory`.

import {
  bytes,
  counter,
  double,
  list,
  struct,
  text,
  type ValueOf,
  word,
} from "../../base/shape.js";

/** Items from this size on are all known to their shard, so that no sample misses the largest. */
export const largeItemBytes = 16 * 1024;

/** An item without its value. It stands for others that are not in the sample. */
export const sampledItem = struct({
  /** The beginning of the key, and its whole length. */
  key: bytes,
  keyLength: counter(),
  tags: list(text()),
  /** Its own footprint, with its pages. */
  size: counter(),
  /** The items and bytes that it stands for. */
  items: double(),
  bytes: double(),
  /** Since it was written. */
  ageMs: counter(),
  /** Until it expires; 0 = never. */
  ttlMs: counter(),
  /**
   * What has happened since it was written. `unobserved` = it was not read here, but is older than
   * this node's lead of its shard. `dead` = expired or invalidated, and not freed yet.
   */
  use: word(["read", "unread", "unobserved", "dead"]),
});
export type SampledItem = ValueOf<typeof sampledItem>;

/** How many items of a namespace to take from one shard. */
export type SampleQuota = {
  /** The values for items below {@link largeItemBytes} and for larger items. */
  readonly small: number;
  readonly large: number;
  /** The largest ones, which are named in any case. */
  readonly largest: number;
};

/**
 * Work in steps of well below a millisecond. The caller lets other work run between them, whatever
 * that changes.
 */
export type Steps<Result> = Generator<void, Result, void>;
