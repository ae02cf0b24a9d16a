// One entry of the near cache, which keeps values in the client's own process: its value, expiry,
// memory cost and eviction links.

import type { Slot } from "../../model/ids.js";

/** The result of a read. */
export type NearFields = {
  /** The codec that decoded the value. Another codec would decode the same bytes differently. */
  readonly codec: unknown;
  readonly value: unknown;
  /** The stored size of the value in bytes. */
  readonly length: number;
  readonly version: number;
  readonly tags: readonly string[];
  /** Timestamps on the client's clock; Infinity means no expiry. */
  readonly expiresAt: number;
  readonly keepUntil: number;
  readonly writtenAt: number;
  /** The node that served the read. */
  readonly node: string;
  /** The read counter for this value, if the key is hot. */
  readonly hot?: { reads: number } | undefined;
};

type Owner = {
  readonly items: Map<string, NearItem>;
  isUnaffected(since: number, tags: readonly string[]): boolean;
};

/** The approximate, measured memory of an item besides its key, value and tags. */
const itemOverheadBytes = 400;

export class NearItem {
  readonly namespace: Owner;
  readonly key: string;
  readonly slot: Slot;
  readonly fields: NearFields;
  /** Its accounted memory size. */
  readonly bytes: number;
  readonly keepUntil: number;
  readonly codec: unknown;
  /** The logical time up to which the item is known to be valid. */
  validatedAt: number;
  /** Whether it was read since the eviction hand passed it. */
  isVisited = false;
  older: NearItem | undefined;
  newer: NearItem | undefined;
  #response: Promise<unknown> | undefined;

  constructor(
    name: { readonly namespace: Owner; readonly key: string; readonly slot: Slot },
    fields: NearFields,
    since: number,
  ) {
    this.namespace = name.namespace;
    this.key = name.key;
    this.slot = name.slot;
    this.fields = fields;
    this.keepUntil = Math.min(fields.keepUntil, fields.expiresAt);
    this.codec = fields.codec;
    this.validatedAt = since;
    let bytes = itemOverheadBytes + this.key.length + fields.length;
    for (const tag of fields.tags) bytes += tag.length;
    this.bytes = bytes;
  }

  /** The value as a resolved promise, created lazily. */
  get promise(): Promise<unknown> {
    this.#response ??= Promise.resolve(this.fields.value);
    return this.#response;
  }
}
