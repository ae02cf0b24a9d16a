// The interface through which a primary skips the invalidation of tags that no item in its shard
// can have (PROTOCOL §C3).

import { utf8 } from "../base/bytes.js";
import { hash32 } from "../base/hash.js";
import type { Instant } from "../base/time.js";
import type { NamespaceId, Sequence, Slot } from "./ids.js";
import { slotOfText } from "./slot.js";

/** The shard of this slot logs all tag invalidations of the namespace, for links and CDN purges. */
export function tagLogSlotOf(namespace: string): Slot {
  return slotOfText(namespace);
}

/** A tag, encoded and hashed once for all shards. */
export type HashedTag = { readonly name: string; readonly text: Uint8Array; readonly hash: number };

export function hashedTag(name: string): HashedTag {
  const text = utf8(name);
  return { name, text, hash: hash32(text) | 0 };
}

/** A primary's volatile state for one epoch. */
export type TagSkipping = {
  /** The last sequence at the last skip. As a load stamp, it may be from before that skip. */
  readonly skippedAt: number;
  /** The number of tags on all items written in this epoch. */
  readonly tagsWritten: number;
  readonly hasFilter: boolean;
  /** Whether {@link build} has started a scan that needs further calls. */
  readonly isScanning: boolean;
  /** Discards everything, because the epoch has ended. */
  reset(): void;
  /** Treats all tags as skipped now, since earlier primaries may have skipped any. */
  skipAll(last: Sequence): void;
  /**
   * Scans about `max` items if a new filter is needed. Returns the base of a finished one that
   * awaits {@link adopt}, and otherwise 0. It has the tags of all items from its base on.
   */
  build(last: Sequence, max: number): Sequence;
  adopt(): void;
  /**
   * Rejects earlier loads of the tag if no item can have it. Returns false if it must be logged.
   */
  skip(namespace: NamespaceId, tag: HashedTag, last: Sequence, now: Instant): boolean;
};
