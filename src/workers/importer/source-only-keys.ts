// The keys of the source server that the cluster never had: those that an incomplete cutover left
// behind, and those that a client has written there since. The cluster has not deleted them.

import { createHash } from "node:crypto";
import { slotOf } from "../../model/slot.js";
import { allSlots, includes, type Range, union } from "../../model/slot-ranges.js";

/** The stored form, which the next importer continues from. */
export type SourceOnlyRecord = {
  /** Digests of the keys. */
  readonly sourceOnly: readonly string[];
  /** Whether there are more keys than those. */
  readonly hasOverflowed: boolean;
  /** The slots in which the cluster may have lost keys without a record of it. */
  readonly doubtfulSlots: readonly Range[];
};

/** The record must fit into one shard's share of the namespace `imports`. */
const keysMax = 1000;

export class SourceOnlyKeys {
  readonly #digests: Set<string>;
  #hasOverflowed: boolean;
  #doubtfulSlots: readonly Range[];

  /** @param record undefined if nothing is known about the time since the cutover */
  constructor(record: SourceOnlyRecord | undefined) {
    this.#digests = new Set(record?.sourceOnly);
    this.#hasOverflowed = record?.hasOverflowed ?? false;
    this.#doubtfulSlots = record?.doubtfulSlots ?? allSlots;
  }

  /** The state at a cutover. */
  static atCutover(): SourceOnlyKeys {
    return new SourceOnlyKeys({ sourceOnly: [], hasOverflowed: false, doubtfulSlots: [] });
  }

  /** Continues from the stored record, and from this importer's last term, which may know more. */
  static resume(
    stored: SourceOnlyRecord | undefined,
    last: SourceOnlyKeys | undefined,
  ): SourceOnlyKeys {
    if (stored === undefined || last === undefined) return last ?? new SourceOnlyKeys(stored);
    for (const digest of stored.sourceOnly) last.#addDigest(digest);
    if (stored.hasOverflowed) last.overflow();
    last.doubt(stored.doubtfulSlots);
    return last;
  }

  get size(): number {
    return this.#digests.size;
  }

  get hasOverflowed(): boolean {
    return this.#hasOverflowed;
  }

  /** Whether every key that is not listed, and that the cluster lacks, was deleted there. */
  get isExact(): boolean {
    return !this.#hasOverflowed && this.#doubtfulSlots.length === 0;
  }

  has(key: Uint8Array): boolean {
    return this.#digests.size > 0 && this.#digests.has(digestOf(key));
  }

  /** Whether {@link has} is reliable for this key. */
  isKnown(key: Uint8Array): boolean {
    return !this.#hasOverflowed && !includes(this.#doubtfulSlots, slotOf(key));
  }

  add(key: Uint8Array): void {
    this.#addDigest(digestOf(key));
  }

  delete(key: Uint8Array): void {
    if (this.#digests.size > 0) this.#digests.delete(digestOf(key));
  }

  overflow(): void {
    this.#hasOverflowed = true;
  }

  doubt(slots: readonly Range[]): void {
    this.#doubtfulSlots = union(this.#doubtfulSlots, slots);
  }

  toRecord(): SourceOnlyRecord {
    return {
      sourceOnly: [...this.#digests],
      hasOverflowed: this.#hasOverflowed,
      doubtfulSlots: this.#doubtfulSlots,
    };
  }

  #addDigest(digest: string): void {
    if (this.#digests.size < keysMax) this.#digests.add(digest);
    else if (!this.#digests.has(digest)) this.overflow();
  }
}

function digestOf(key: Uint8Array): string {
  return createHash("sha256").update(key).digest("base64url").slice(0, 12);
}
