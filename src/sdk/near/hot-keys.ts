// Client-side offloading of keys that nodes report as hot. Reads that tolerate staleness are served
// from the application's near cache, or from a small one that subscribes only to the affected
// shards. Keys that cannot be cached are read from the less busy of two nodes.

import { getOrCreate } from "../../base/maps.js";
import type { cache } from "../../gen/messages.js";
import type { Slot } from "../../model/ids.js";
import { keyToString } from "../../protocol/near/near-table.js";
import type { ShardView } from "../map/shard-view.js";
import type { NearCache } from "./near-cache.js";

type Key = string | Uint8Array;

/** A key that a node has reported as hot. */
export type HotKey = {
  readonly key: Key;
  readonly slot: Slot;
  /** Whether its value is worth caching. */
  isKept: boolean;
  /** When mitigation ends, on this client's clock. */
  until: number;
  /** Near cache hits since the last report. */
  reads: number;
};

/** The fields of a reply that describe a hot key. `hotMs` 0 means it is not hot. */
export type HotReply = {
  readonly hotMs: number;
  readonly hot: boolean;
  /** Whether a backup served the read, since backups do not know if the value is worth caching. */
  readonly isFromReplica?: boolean;
};

export type HotKeysDeps = {
  /** The application's near cache, if it has one. */
  readonly near: NearCache | undefined;
  /**
   * Creates a near cache for one namespace. It subscribes to the shards for which `follows` is
   * true.
   */
  readonly open: (namespace: string, follows: (shard: ShardView) => boolean) => NearCache;
  /** Reports near cache hits to the primary of a slot's shard. */
  readonly report: (slot: Slot, reads: cache.v1.NearReads.$Properties) => void;
  /** Called when a key becomes hot. From then on, {@link HotKeys.tick} must be called. */
  readonly onHot: (namespace: string, key: HotKey) => void;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** A number in [0, 1). */
  readonly random: () => number;
};

/** Milliseconds between ticks while there are hot keys. */
export const hotTickMs = 400;
/** Ticks between two reports. Nodes use one-second windows. */
const ticksPerReport = 2;
/** The maximum hot keys that a client tracks per namespace. */
const keysMax = 64;
/** Jitter added to the hinted duration, so that clients do not all refetch at the same time. */
const jitterRatio = 0.3;

/** The hot keys of one client. */
export class HotKeys {
  readonly #deps: HotKeysDeps;
  readonly #namespaces = new Map<string, HotNamespace>();
  #ticks = 0;

  constructor(deps: HotKeysDeps) {
    this.#deps = deps;
  }

  namespace(name: string): HotNamespace {
    return getOrCreate(this.#namespaces, name, () => new HotNamespace(name, this.#deps));
  }

  get isIdle(): boolean {
    for (const namespace of this.#namespaces.values()) if (!namespace.isIdle) return false;
    return true;
  }

  /** Call every {@link hotTickMs} while there are hot keys. */
  tick(): void {
    const shouldReport = ++this.#ticks % ticksPerReport === 0;
    for (const namespace of this.#namespaces.values()) namespace.tick(shouldReport);
  }

  /** Resubscribes at new primaries. Call this after every change of the map. */
  reconcile(): void {
    for (const { hotCache } of this.#namespaces.values()) hotCache?.reconcile();
  }

  close(): void {
    for (const { hotCache } of this.#namespaces.values()) hotCache?.close();
  }
}

/** The hot keys of one namespace. */
export class HotNamespace {
  readonly name: string;
  readonly #deps: HotKeysDeps;
  readonly #keys = new Map<string, HotKey>();
  /** The near cache for hot keys alone; undefined until one is needed. */
  hotCache: NearCache | undefined;

  constructor(name: string, deps: HotKeysDeps) {
    this.name = name;
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#keys.size === 0;
  }

  find(key: Key): HotKey | undefined {
    return this.#keys.size === 0 ? undefined : this.#keys.get(keyToString(key));
  }

  /** Processes a reply's hot key hint. */
  recordHint(
    key: Key,
    slot: Slot,
    { hotMs, hot: isCached, isFromReplica = false }: HotReply,
  ): void {
    const { now, onHot, near, open, random } = this.#deps;
    const until = now() + hotMs * (1 + jitterRatio * random());
    const name = keyToString(key);
    const existing = this.#keys.get(name);
    if (existing !== undefined) {
      existing.until = until;
      if (existing.isKept === isCached || isFromReplica) return;
      existing.isKept = isCached;
    } else {
      if (this.#keys.size >= keysMax) return;
      const hotKey: HotKey = { key, slot, isKept: isCached, until, reads: 0 };
      this.#keys.set(name, hotKey);
      onHot(this.name, hotKey);
    }
    if (near?.namespace(this.name) !== undefined) return;
    if (isCached) this.hotCache ??= open(this.name, (shard) => this.#hasCachedKeyIn(shard));
    this.hotCache?.reconcile();
  }

  /** @param shouldReport whether to report near cache hits */
  tick(shouldReport: boolean): void {
    if (this.isIdle) return;
    const now = this.#deps.now();
    for (const [name, hotKey] of this.#keys) {
      if (shouldReport && hotKey.reads > 0) this.#report(hotKey);
      if (now < hotKey.until) continue;
      // The next read goes to a node, which reports whether the key is still hot.
      this.#keys.delete(name);
      this.hotCache?.table.drop(this.hotCache.table.namespace(this.name), name);
    }
    this.hotCache?.tick();
  }

  #report(hotKey: HotKey): void {
    const { key, slot, reads } = hotKey;
    hotKey.reads = 0;
    const bytes = typeof key === "string" ? Buffer.from(key) : key;
    this.#deps.report(slot, { namespace: this.name, key: bytes, reads });
  }

  #hasCachedKeyIn({ slots }: ShardView): boolean {
    for (const { slot, isKept } of this.#keys.values()) {
      if (isKept && slots.lo <= slot && slot <= slots.hi) return true;
    }
    return false;
  }
}
