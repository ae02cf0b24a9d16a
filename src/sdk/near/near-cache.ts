// The near cache: values cached in the client's process, kept coherent by invalidation streams. It
// subscribes to each shard at the primary named in the shard map.

import type { Slot } from "../../model/ids.js";
import {
  type FollowerDeps,
  InvalidationFollower,
} from "../../protocol/near/invalidation-follower.js";
import type { NearItem } from "../../protocol/near/near-item.js";
import type { NearNamespace } from "../../protocol/near/near-namespace.js";
import { type NearRead, NearTable } from "../../protocol/near/near-table.js";
import { ReadDemand } from "../../protocol/near/read-demand.js";
import type { Router } from "../map/router.js";
import type { ShardView } from "../map/shard-view.js";

export type NearSettings = {
  readonly maxBytes: number;
  readonly maxStalenessMs: number;
  /** The namespaces to cache; empty means all that allow it. */
  readonly namespaces: readonly string[];
};

export type NearCacheDeps = Pick<FollowerDeps<ShardView>, "connect" | "follows" | "now"> & {
  readonly router: Pick<Router, "map" | "primaryAddress" | "shardOf"> & {
    readonly isAhead?: boolean;
  };
  readonly settings: NearSettings;
  readonly clientId: string;
};

/** The size and counters of a near cache. */
export type NearStats = {
  /** The number of cached items. */
  readonly items: number;
  /** Their estimated memory usage in bytes. */
  readonly bytes: number;
  /** Reads served from the near cache since the client was created. */
  readonly hits: number;
  /** Reads that the near cache could not serve. */
  readonly misses: number;
};

/** Milliseconds between checks of the streams, and so the shortest interval of their probes. */
export const nearTickMs = 200;
/** The hot key cache reconnects slowly, since the node may have too many subscribers. */
const partialReconnectMs = 2000;
/** Allows for clock drift: the staleness bound must expire on the client before the node. */
const driftFactor = 0.99;

export class NearCache {
  readonly table: NearTable;
  readonly #deps: NearCacheDeps;
  readonly #demand: ReadDemand;
  /** Undefined while it is paused. */
  #follower: InvalidationFollower<ShardView> | undefined;
  #isPaused = false;
  #hits = 0;
  #misses = 0;

  constructor(deps: NearCacheDeps) {
    this.#deps = deps;
    this.table = new NearTable(deps.settings.maxBytes);
    this.#demand = new ReadDemand(deps.settings.maxStalenessMs);
    this.pause(false);
  }

  /** A paused near cache has no streams and serves nothing. */
  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    // Stream positions and versions mean nothing to a cluster that is behind this client.
    if (isPaused || this.#deps.router.isAhead) {
      this.#follower?.close();
      this.#follower = undefined;
      this.table.clear();
      return;
    }
    if (this.#follower !== undefined) return;
    const { settings, clientId, ...shared } = this.#deps;
    this.#follower = new InvalidationFollower({
      ...shared,
      consumer: this.table,
      stalenessMs: settings.maxStalenessMs * driftFactor,
      reconnectMs: shared.follows === undefined ? 0 : partialReconnectMs,
      demand: this.#demand,
      initialRequest: { clientId, onDemand: true, namespaces: [...settings.namespaces] },
    });
  }

  /** The near cache's entries for a namespace; undefined if it is not cached. */
  namespace(name: string): NearNamespace | undefined {
    const { namespaces } = this.#deps.settings;
    if (namespaces.length > 0 && !namespaces.includes(name)) return undefined;
    return this.table.namespace(name);
  }

  /**
   * Returns a key's value if it is fresh enough.
   * @param maxAgeMs the maximum staleness, if less than the cache's own bound
   */
  find(
    namespace: NearNamespace,
    key: string,
    codec: unknown,
    maxAgeMs = Number.POSITIVE_INFINITY,
  ): NearItem | undefined {
    const { maxStalenessMs } = this.#deps.settings;
    // ⚑ near-read-has-own-bound
    const marginMs = Math.max(0, maxStalenessMs - maxAgeMs);
    const boundMs = maxStalenessMs - marginMs;
    const item = this.table.find(namespace, key, codec, this.#deps.now() + marginMs, boundMs);
    if (item === undefined) this.#misses++;
    else {
      this.#hits++;
      const { hot } = item.fields;
      if (hot !== undefined) hot.reads++;
    }
    return item;
  }

  /**
   * Call this before a read is sent. It subscribes to the namespace on first use, and resumes an
   * idle stream. Returns undefined if the result cannot be cached.
   */
  beginRead(namespace: NearNamespace, key: string, slot: Slot): NearRead | undefined {
    if (this.#follower === undefined) return undefined;
    const { router, settings } = this.#deps;
    const isFirstUse = this.#demand.use(namespace);
    const wasIdle = this.#recordRead(router.shardOf(slot), settings.maxStalenessMs);
    if (isFirstUse || wasIdle) this.#follower?.refresh(this.now());
    // Until it confirms, the primary may pass over changes that follow this read ⚑.
    // ⚑ cached-after-confirmation
    if (!this.table.isSubscribed(namespace, slot)) return undefined;
    return this.table.beginRead(namespace, key, slot);
  }

  /** Returns whether the stream of the shard's primary was idle. */
  #recordRead(shard: ShardView | undefined, boundMs: number): boolean {
    const address = this.#deps.router.primaryAddress(shard);
    return address !== undefined && this.#demand.recordRead(address, boundMs, this.now());
  }

  readonly now = (): number => this.#deps.now();

  /** The counters so far, and the current size. */
  stats(): NearStats {
    return { ...this.table.size, hits: this.#hits, misses: this.#misses };
  }

  /** Call after every change of the map. */
  reconcile(): void {
    this.#follower?.reconcile();
  }

  /** Call every {@link nearTickMs}. */
  tick(): void {
    if (!this.#isPaused) this.pause(false);
    for (const view of this.#deps.router.map.shards) {
      const boundMs = this.table.takeReadBound(view.id);
      // ⚑ hits-keep-stream-open
      if (Number.isFinite(boundMs)) this.#recordRead(view, boundMs);
    }
    this.#demand.prune(this.now());
    this.#follower?.tick();
  }

  /** Ends all streams. Cached values may be used for at most one more second. */
  close(): void {
    this.#follower?.close();
  }
}
