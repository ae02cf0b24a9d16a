// Counts the reads and writes of keys in one shard replica.

import type { HotHint } from "../../model/data-request.js";
import type { PlainItem } from "../../model/plain-item.js";
import type { MutationRequest, ResolvedNamespace, ShardStore } from "../../model/shard-store.js";
import type { HotKeys } from "./hot-keys.js";

export class KeyUses {
  readonly #hotKeys: HotKeys;
  readonly #store: Pick<ShardStore, "resolve" | "configOf">;

  constructor(hotKeys: HotKeys, store: Pick<ShardStore, "resolve" | "configOf">) {
    this.#hotKeys = hotKeys;
    this.#store = store;
  }

  /** Counts a read of this many bytes. Returns the key's hot key hint, if any. */
  read(namespace: ResolvedNamespace, key: Uint8Array, bytes: number): HotHint | undefined {
    const { sampler } = this.#hotKeys;
    if (sampler.shouldSample()) sampler.read(namespace, key, bytes);
    return this.#hotKeys.hint(namespace, key);
  }

  /** Counts a sampled fast path request with a value of this many bytes. */
  recordFastPath(item: PlainItem, use: "read" | "write", bytes: number): void {
    const namespace = this.#store.configOf(item.namespace);
    if (namespace !== undefined) this.#hotKeys.sampler[use](namespace, item.key, bytes);
  }

  /** The hot key hint for a fast path read. */
  hint(item: PlainItem): HotHint | undefined {
    if (this.#hotKeys.list.length === 0) return undefined;
    const namespace = this.#store.configOf(item.namespace);
    return namespace && this.#hotKeys.hint(namespace, item.key);
  }

  write(request: MutationRequest): void {
    const { sampler } = this.#hotKeys;
    if (!sampler.shouldSample() || request.kind === "invalidate") return;
    const namespace = this.#store.resolve(request.namespace);
    const bytes = request.kind === "set" ? request.value.length : 0;
    const use = request.kind === "step" && request.isRead ? "read" : "write";
    if (namespace !== undefined) sampler[use](namespace, request.key, bytes);
  }

  /** Counts the lookups of an atomic operation after its first, which {@link write} has counted. */
  recordExtraReads(name: string, keys: readonly Uint8Array[] = []): void {
    const { sampler } = this.#hotKeys;
    for (let at = 1; at < keys.length; at++) {
      const namespace = sampler.shouldSample() ? this.#store.resolve(name) : undefined;
      if (namespace !== undefined) sampler.read(namespace, keys[at] as Uint8Array, 0);
    }
  }

  /** Counts hits in clients' near caches. */
  recordNearHits(name: string, key: Uint8Array, reads: number): void {
    const namespace = this.#store.resolve(name);
    if (namespace !== undefined) this.#hotKeys.sampler.recordNearHits(namespace, key, reads);
  }
}
