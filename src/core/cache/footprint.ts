// The bytes that an item counts against its namespace's memory limit. The footprint depends only on
// lengths, so all replicas agree on it regardless of memory layout (PROTOCOL §C2).

import { utf8Length } from "../../base/bytes.js";
import type { PageRef } from "../../model/data-record.js";

/** Bytes charged for an item's fixed fields. They take less, but replicas must agree on charges. */
const headerBytes = 32;

/** Bytes charged for an item's share of the index. */
const indexShareBytes = 8;

/** The overhead charged per tag. */
const tagHeaderBytes = 2;

/** The bytes charged for extras that include tags, and for other extras such as a grace period. */
const taggedBytes = 20;
const optionalFieldBytes = 12;

export type ItemLengths = {
  readonly key: number;
  readonly value: number;
  readonly tags: readonly string[];
  /** Whether the item has any of the optional fields of model/data-record.ts. */
  readonly rare: boolean;
  /** The item's pages, which have their own footprint. */
  readonly pages?: PageRef | undefined;
};

/** An item's footprint: header, key, value and tags in a size class, plus the index. */
export function footprintOf(lengths: ItemLengths): number {
  let content = lengths.key + lengths.value + extrasOverhead(lengths.tags.length, lengths.rare);
  for (const tag of lengths.tags) content += utf8Length(tag);
  return plainFootprint(content) + (lengths.pages?.footprint ?? 0);
}

/** The bytes charged for an item's extras, apart from the text of its tags. */
export function extrasOverhead(tagCount: number, hasOptionalFields: boolean): number {
  if (tagCount > 0) return taggedBytes + tagCount * tagHeaderBytes;
  return hasOptionalFields ? optionalFieldBytes : 0;
}

/** The footprint of an item whose key, value and extras take this many bytes. */
export function plainFootprint(content: number): number {
  return sizeClassOf(headerBytes + content) + indexShareBytes;
}

/**
 * The smallest size class for `bytes`. There are eight classes for each power of two, so at most
 * one eighth is wasted.
 */
export function sizeClassOf(bytes: number): number {
  const shift = Math.max(0, 28 - Math.clz32(bytes));
  return ((bytes + (1 << shift) - 1) >>> shift) << shift;
}
