// Soft invalidation by tag and namespace (PROTOCOL §C3), which marks items stale. They may be
// served during revalidation, until the grace period after the last soft invalidation ends.

import {
  counter,
  double,
  list,
  optional,
  pair,
  since,
  struct,
  text,
  type ValueOf,
} from "../../../base/schema.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";

/** The sequence and shard time of a soft invalidation. */
const softMark = struct({ sequence: counter<Sequence>(), time: double<ShardTime>() });
export type SoftMark = ValueOf<typeof softMark>;

/** The serialized soft invalidations of one namespace. */
export const softMarks = struct({
  /** The latest soft invalidation of the whole namespace. */
  whole: optional(softMark),
  /** The latest soft invalidation of a discarded tag. */
  forgotten: optional(softMark),
  /** The latest soft invalidation of each tag, in order. */
  tags: list(pair(text(), softMark)),
  /** The end of the last outage after which the namespace was not trusted. */
  distrusted: since(2, optional(softMark), undefined),
  /** The mark for an outage after which only tagged and loaded items were distrusted. */
  loadedDistrusted: since(4, optional(softMark), undefined),
  /** The latest soft gap of a link, which exempts rate limits. */
  gap: since(5, optional(softMark), undefined),
  /** The mark for an outage after which the items with a TTL were distrusted too. */
  expiringDistrusted: since(10, optional(softMark), undefined),
  /** The mark for an outage after which loaded items were distrusted, regardless of tags. */
  copiesDistrusted: since(11, optional(softMark), undefined),
});
type SoftMarks = ValueOf<typeof softMarks>;

/**
 * The limit on tracked tags. The newest discarded mark applies to all untracked tags. All replicas
 * discard the same ones, since they apply the same records in the same order.
 */
const tagsMax = 4096;

/** The soft invalidations of one namespace in one shard. */
export class SoftStamps implements SoftMarks {
  /** The sequence of the latest soft invalidation; 0 if none. */
  newest = 0 as Sequence;
  whole: SoftMark | undefined;
  forgotten: SoftMark | undefined;
  distrusted: SoftMark | undefined;
  loadedDistrusted: SoftMark | undefined;
  expiringDistrusted: SoftMark | undefined;
  copiesDistrusted: SoftMark | undefined;
  gap: SoftMark | undefined;
  readonly #tags = new Map<string, SoftMark>();

  /** The latest soft invalidation that affects every load in the namespace; 0 if none. */
  get all(): Sequence {
    const distrusted = Math.max(
      this.distrusted?.sequence ?? 0,
      this.loadedDistrusted?.sequence ?? 0,
      this.copiesDistrusted?.sequence ?? 0,
    );
    return Math.max(this.whole?.sequence ?? 0, this.gap?.sequence ?? 0, distrusted) as Sequence;
  }

  /** Makes everything stale, since invalidations may be missing. */
  distrust(mark: SoftMark): void {
    this.newest = mark.sequence;
    this.distrusted = mark;
  }

  /** Distrusts only the items that have tags or were stored by a load. */
  distrustLoaded(mark: SoftMark): void {
    this.newest = mark.sequence;
    this.loadedDistrusted = mark;
  }

  /** Distrusts the same items, and those that have a TTL. */
  distrustExpiring(mark: SoftMark): void {
    this.distrustLoaded(mark);
    this.expiringDistrusted = this.loadedDistrusted;
  }

  /** Distrusts the items that were stored by a load and, if `withTtl`, those that have a TTL. */
  distrustCopies(mark: SoftMark, withTtl: boolean): void {
    this.newest = mark.sequence;
    this.copiesDistrusted = mark;
    if (withTtl) this.expiringDistrusted = this.copiesDistrusted;
  }

  /** Those of these distinct tags that cannot be recorded without discarding another. */
  overflowOf(tags: readonly string[]): readonly string[] {
    return tags.filter((tag) => !this.#tags.has(tag)).slice(tagsMax - this.#tags.size);
  }

  recordGap(mark: SoftMark): void {
    this.newest = mark.sequence;
    this.gap = mark;
  }

  /** Records a soft invalidation of a tag, or with an empty tag of the whole namespace. */
  record(tag: string, mark: SoftMark): void {
    this.newest = mark.sequence;
    if (tag === "") {
      this.whole = mark;
      return;
    }
    // Deleted first, so that the map stays in order.
    this.#tags.delete(tag);
    this.#tags.set(tag, mark);
    if (this.#tags.size <= tagsMax) return;
    for (const [oldest, forgotten] of this.#tags) {
      this.#tags.delete(oldest);
      this.forgotten = forgotten;
      return;
    }
  }

  /** The last mark that affects a value with these tags whose load began at `stamp`. */
  markFor(
    stamp: number,
    tags: readonly string[],
    isLoaded = true,
    isCached = true,
    hasTtl = true,
  ): SoftMark | undefined {
    if (stamp >= this.newest) return undefined;
    let last = this.whole;
    const consider = (mark: SoftMark | undefined): void => {
      if (mark !== undefined && mark.sequence > (last?.sequence ?? 0)) last = mark;
    };
    consider(this.distrusted);
    if (isCached) consider(this.gap);
    if (isLoaded || tags.length > 0) consider(this.loadedDistrusted);
    // ⚑ outage-outdates-copies
    if (isLoaded) consider(this.copiesDistrusted);
    // ⚑ outage-outdates-expiring
    if (hasTtl) consider(this.expiringDistrusted);
    if (tags.length > 0) consider(this.forgotten);
    for (const tag of tags) consider(this.#tags.get(tag));
    return last !== undefined && last.sequence > stamp ? last : undefined;
  }

  get tags(): SoftMarks["tags"] {
    return [...this.#tags];
  }

  /** Replaces the state with another replica's. */
  load(from: SoftMarks): void {
    const { whole, forgotten, tags, distrusted, loadedDistrusted, expiringDistrusted, gap } = from;
    this.gap = gap;
    this.whole = whole;
    this.forgotten = forgotten;
    this.#tags.clear();
    for (const [tag, mark] of tags) this.#tags.set(tag, mark);
    this.distrusted = distrusted;
    this.loadedDistrusted = loadedDistrusted;
    this.expiringDistrusted = expiringDistrusted;
    this.copiesDistrusted = from.copiesDistrusted;
    const outages = [distrusted, loadedDistrusted, from.copiesDistrusted];
    const marks = [whole, gap, forgotten, ...outages, ...this.#tags.values()];
    this.newest = Math.max(0, ...marks.map((mark) => mark?.sequence ?? 0)) as Sequence;
  }
}
