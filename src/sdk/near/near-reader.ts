// Connects a namespace client to the near cache. It decides which reads the near cache may serve
// and which results it stores, and invalidates entries on this client's own writes.

import { cache } from "../../gen/messages.js";
import type { Slot } from "../../model/ids.js";
import { firstSequence } from "../../model/sequence.js";
import { slotOf } from "../../model/slot.js";
import type { NearFields, NearItem } from "../../protocol/near/near-item.js";
import type { NearNamespace } from "../../protocol/near/near-namespace.js";
import { keyToString } from "../../protocol/near/near-table.js";
import type { ReplyFrame } from "../../protocol/wire/reply-frames.js";
import type { Codec } from "../codec.js";
import type { Receipt } from "../receipt.js";
import { isMutable, StoredForm } from "../stored-form.js";
import type { HotNamespace } from "./hot-keys.js";
import type { NearCache } from "./near-cache.js";

const { Role } = cache.v1.ServedBy;

/** How fresh a read's response must be. */
export type Freshness = {
  readonly readMode?: string | undefined;
  readonly maxStalenessMs?: number | undefined;
};

/** The fields of a reply that a near cache needs. */
export type NearReply = Pick<
  ReplyFrame,
  "valueLength" | "version" | "ttlMs" | "ageMs" | "nearTtlMs" | "tags"
> & {
  /** The serving replica's last sequence; undefined if the primary served the read. */
  readonly position?: number | undefined;
};

/** Extracts the same fields from a reply decoded by the generated code. */
export function nearReplyOf(reply: cache.v1.GetResponse): NearReply {
  const { value, version, ttlMs, ageMs, nearTtlMs, tags, servedBy } = reply;
  const position = servedBy?.role === Role.BACKUP ? reply.position : undefined;
  const item = { valueLength: value.length, version, ttlMs: ttlMs ?? -1, ageMs };
  return { ...item, nearTtlMs, tags, position };
}

/** Offers the result of a read to the near cache. */
export type NearStoreCallback<Value> = (reply: NearReply, value: Value, node: string) => void;

/** A response from a near cache. */
export type CachedItem = Pick<NearItem, "promise" | "fields">;

/** A response that gives its caller a private copy of the value. */
class CopiedItem implements CachedItem {
  readonly #item: NearItem;
  readonly #value: unknown;

  constructor(item: NearItem, value: unknown) {
    this.#item = item;
    this.#value = value;
  }

  get promise(): Promise<unknown> {
    return Promise.resolve(this.#value);
  }

  get fields(): NearFields {
    return { ...this.#item.fields, value: this.#value };
  }
}

export class NearReader<Value> {
  readonly #cache: NearCache;
  readonly #namespace: NearNamespace;
  readonly #codec: Codec<Value>;
  readonly #hot: HotNamespace | undefined;
  readonly #isShared: boolean;

  /**
   * @param options `hot`: the namespace's hot keys, whose near cache hits are counted. `isShared`:
   * whether all readers get the same value, which applications accept by enabling the near cache.
   * Default: true
   */
  constructor(
    near: NearCache,
    namespace: NearNamespace,
    codec: Codec<Value>,
    options: { readonly hot?: HotNamespace | undefined; readonly isShared?: boolean } = {},
  ) {
    this.#hot = options.hot;
    this.#isShared = options.isShared ?? true;
    this.#cache = near;
    this.#namespace = namespace;
    this.#codec = codec;
  }

  /** Looks up a key, if the read's options allow the near cache. */
  find(key: string | Uint8Array, options: Freshness | null): NearItem | undefined {
    // Invalid arguments fall through to the cluster read, which reports them.
    if (options === null || (typeof key !== "string" && !(key instanceof Uint8Array))) {
      return undefined;
    }
    const { readMode, maxStalenessMs } = options;
    if (readMode !== undefined && readMode !== "bounded" && readMode !== "any") return undefined;
    const name = typeof key === "string" ? key : keyToString(key);
    return this.#cache.find(this.#namespace, name, this.#codec, maxStalenessMs);
  }

  /**
   * Looks up a key in the automatic hot key cache. It serves only reads with a staleness bound and
   * reads that accept any replica.
   */
  findBounded(key: string | Uint8Array, options: Freshness | null): CachedItem | undefined {
    // ⚑ hot-key-read-allows-age
    if (options?.maxStalenessMs === undefined && options?.readMode !== "any") return undefined;
    const item = this.find(key, options);
    const value = item?.fields.value;
    return item && value instanceof StoredForm ? new CopiedItem(item, value.copy()) : item;
  }

  /** Call before a read is sent; undefined if the result cannot be cached. */
  begin(key: string | Uint8Array, slot: Slot): NearStoreCallback<Value> | undefined {
    const { table, now } = this.#cache;
    const read = this.#cache.beginRead(this.#namespace, keyToString(key), slot);
    if (read === undefined) return undefined;
    const requestedAt = now();
    return ({ valueLength, nearTtlMs, ttlMs, ageMs, version, tags, position }, value, node) => {
      if (nearTtlMs === 0) return;
      // Changes up to that position are not redelivered, so the replica must have had them ⚑.
      // ⚑ near-replica-has-position
      if (position !== undefined && position < read.sequence) return;
      table.endRead(read, {
        codec: this.#codec,
        value: this.#isShared || !isMutable(value) ? value : new StoredForm(this.#codec, value),
        length: valueLength,
        version,
        tags,
        // Measured from the start of the request, which is conservative.
        expiresAt: ttlMs < 0 ? Number.POSITIVE_INFINITY : requestedAt + ttlMs,
        keepUntil: requestedAt + nearTtlMs,
        writtenAt: requestedAt - ageMs,
        node,
        hot: this.#hot?.find(key),
      });
    };
  }

  /** Invalidates a key that this client has changed, before the caller could read the old value. */
  onWrite(key: string | Uint8Array, sequence: number): void {
    const { table } = this.#cache;
    table.invalidateKey(this.#namespace, key, sequence);
    // The source server of an import took the write, so its version is not comparable.
    if (sequence < firstSequence(1)) table.drop(this.#namespace, keyToString(key));
  }

  /** Applies this client's invalidation of tags, or of the whole namespace if there are none. */
  onTagsInvalidated(tags: readonly string[]): void {
    this.#cache.table.invalidate(this.#namespace, tags);
  }

  /** Applies an invalidation of keys by this client. */
  onKeysInvalidated(keys: readonly Uint8Array[], { shards }: Receipt): void {
    // The receipt has one entry per key. A shard's highest sequence number covers them all.
    const ranges = new Map<string, Receipt["shards"][number]>();
    for (const part of shards) {
      const name = `${part.slots.lo} ${part.slots.hi}`;
      if (part.sequence >= (ranges.get(name)?.sequence ?? 0)) ranges.set(name, part);
    }
    const parts = [...ranges.values()];
    for (const key of keys) {
      const slot = slotOf(key);
      const covering = parts.filter(({ slots }) => slots.lo <= slot && slot <= slots.hi);
      this.onWrite(key, Math.max(0, ...covering.map(({ sequence }) => sequence)));
    }
  }
}
