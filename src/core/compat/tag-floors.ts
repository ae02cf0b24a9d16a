// Bounds the table of invalidated tags at cluster version 1. Replicas of that release retain every
// invalidated tag until a "tag floor" record discards old ones and invalidates all older tagged
// items. While such replicas may exist, a primary must log these records.

import { fromUtf8 } from "../../base/bytes.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import type { TagFloorRecord } from "../../model/data-record.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { NamespaceId, Sequence } from "../../model/ids.js";

type TagStamp = { readonly number: number; readonly stamp: Sequence };
/** The functions needed for a shard's tags. `Owner` identifies a namespace. */
type TagNames = { textOf(number: number): Uint8Array; ownerOf(number: number): NamespaceId };
type TagStamps<Owner> = {
  readonly size: number;
  of(owner: Owner, tag: string): Sequence;
  at(number: number): Sequence;
  upTo(through: Sequence): TagStamp[];
  quantile(part: number): Sequence;
};

/** The fraction of all stamps that is searched at a time. */
const oldestFraction = 1 / 32;

/** Creates the records that limit the number of stamps in one shard. */
export class TagFloors<Owner> {
  readonly #names: TagNames;
  readonly #tags: TagStamps<Owner>;
  readonly #tagsMax: number;
  readonly #rules: { readonly clusterVersion: ClusterVersion };
  /** Some of the oldest stamps, the oldest last. */
  #oldest: TagStamp[] = [];

  constructor(options: {
    readonly names: TagNames;
    readonly tags: TagStamps<Owner>;
    readonly tagsMax: number;
    readonly rules: { readonly clusterVersion: ClusterVersion };
  }) {
    this.#names = options.names;
    this.#tags = options.tags;
    this.#tagsMax = options.tagsMax;
    this.#rules = options.rules;
  }

  /** Whether the cluster still has version 1. */
  get areNeeded(): boolean {
    return this.#rules.clusterVersion < introducedIn.tagStampRetention;
  }

  /** How many tags one request may invalidate. */
  get batchTagsMax(): number {
    return this.areNeeded ? this.#tagsMax : Number.POSITIVE_INFINITY;
  }

  /** Returns records that evict the oldest stamps, so that these tags fit in the table. */
  evictionsFor(owner: Owner, tags: readonly string[]): TagFloorRecord[] {
    if (!this.areNeeded) return [];
    let excess = this.#tags.size - this.#tagsMax;
    const spared = new Set<Sequence>();
    for (const tag of tags) {
      const stamp = this.#tags.of(owner, tag);
      if (stamp === 0) excess++;
      else spared.add(stamp);
    }
    if (excess <= 0) return [];
    const all = Number.MAX_SAFE_INTEGER as Sequence;
    let records = this.#choose(excess, spared);
    for (const end of [this.#tags.quantile(oldestFraction), all]) {
      if (records.length === excess) break;
      this.#oldest = this.#tags.upTo(end).reverse();
      records = this.#choose(excess, spared);
    }
    return records;
  }

  #choose(count: number, spared: ReadonlySet<Sequence>): TagFloorRecord[] {
    const oldest = this.#oldest;
    for (let last = oldest.at(-1); last !== undefined; last = oldest.at(-1)) {
      if (this.#tags.at(last.number) === last.stamp) break;
      oldest.pop();
    }
    const records: TagFloorRecord[] = [];
    for (let at = oldest.length - 1; at >= 0 && records.length < count; at--) {
      const { number, stamp } = oldest[at] ?? { number: 0, stamp: 0 as Sequence };
      if (this.#tags.at(number) !== stamp || spared.has(stamp)) continue;
      const tag = fromUtf8(this.#names.textOf(number));
      records.push({
        kind: "tag-floor",
        namespace: this.#names.ownerOf(number),
        tag,
        floor: stamp,
      });
    }
    return records;
  }
}
