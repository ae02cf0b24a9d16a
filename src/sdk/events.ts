// The events that a client emits for logging and monitoring. Listeners do not affect its behavior.

import { type CacheError, invalid } from "../model/cache-error.js";
import type { OperationKind } from "./call/operation.js";
import type { ClusterMap } from "./map/shard-view.js";

/**
 * What a client has learned about its own cluster from its calls:
 * - `connecting`: its first attempt to connect has not ended
 * - `ready`: it knows of no outage
 * - `degraded`: some shards are unavailable, or its region is partitioned
 * - `unavailable`: it cannot connect, no node responds, or no primary serves
 * - `closed`: the application has closed it
 */
export type ClientStatus = "connecting" | "ready" | "degraded" | "unavailable" | "closed";

/** The payloads of the client's events, by event name. Subscribe with `client.on`. */
export type ClientEvents = {
  /** The client's `status` has changed. `error` says why a lazy client cannot connect. */
  readonly status: {
    readonly status: ClientStatus;
    readonly previous: ClientStatus;
    readonly error: CacheError | undefined;
  };
  /**
   * Queued invalidations will not be delivered, so their old values may be served. The queue was
   * full (`overflow`), they `expired`, a node `refused` them with `error`, or the client was
   * `closed`. An empty `namespace` stands for all.
   */
  readonly invalidationDropped: {
    readonly namespace: string;
    readonly keys: readonly (string | Uint8Array)[];
    readonly tags: readonly string[];
    readonly reason: "overflow" | "expired" | "refused" | "closed";
    readonly error: CacheError | undefined;
  };
  /** The client received a newer shard map. */
  readonly topology: { readonly map: ClusterMap };
  /** A node is unresponsive or unreachable. The client prefers other nodes for a while. */
  readonly suspect: { readonly address: string };
  /**
   * Linked namespaces have moved to another cluster, because the last one is `unavailable` or a
   * preferred one has `recovered`. 0 is the client's own cluster, 1 the first `fallback`.
   */
  readonly failover: {
    readonly from: number;
    readonly to: number;
    readonly reason: "unavailable" | "recovered";
  };
  /**
   * After a `failover`, the client had too many changes to repeat in this namespace. While
   * `isDegraded`, it reads only the keys that it has set or loaded since. This ends within
   * `remainingMs` unless it switches again, and the event is then emitted once more.
   */
  readonly degraded: {
    readonly namespace: string;
    readonly isDegraded: boolean;
    readonly remainingMs: number;
  };
  /** An application call has finished, successfully or not. */
  readonly call: {
    readonly operation: string;
    readonly namespace: string;
    /** The number of keys, for multi-key calls. */
    readonly keys?: number | undefined;
    /** The latency in milliseconds, including retries. */
    readonly durationMs: number;
    /**
     * The number of keys that were cache hits; values loaded by this `getOrLoad` call do not count.
     * Undefined for writes and failed calls.
     */
    readonly hits: number | undefined;
    /** The error; undefined on success. */
    readonly error: unknown;
  };
  /** An attempt failed or timed out, and the client is retrying. */
  readonly retry: { readonly operation: OperationKind; readonly error: CacheError };
  /**
   * A node reported a hot key. For at least 30 seconds, the client offloads the key's reads that
   * tolerate staleness. If `isKept`, it serves them from process memory. Otherwise the key is
   * written too often for that, and it spreads them over the nodes.
   */
  readonly hotKey: {
    readonly namespace: string;
    readonly key: string | Uint8Array;
    readonly isKept: boolean;
  };
  /**
   * `getOrLoad` succeeded despite an error. It bypassed the cache (`no-cache`), could not store the
   * value (`not-stored`), could not decode the cached value (`unreadable`), or returned a stale
   * value after a failed load (`served-stale`).
   */
  readonly loadTrouble: {
    readonly namespace: string;
    readonly what: "no-cache" | "not-stored" | "served-stale" | "unreadable";
    readonly error: unknown;
  };
};

/**
 * Calls an application's callback. An error in it, thrown or rejected, becomes a process warning
 * and does not affect the client.
 */
export function notify(what: string, call: () => unknown): void {
  const warn = (failure: unknown): void => {
    const reason = failure instanceof Error ? failure.message : typeof failure;
    process.emitWarning(`${what} failed: ${reason}`);
  };
  try {
    const result = call();
    if (result instanceof Promise) result.catch(warn);
  } catch (error) {
    warn(error);
  }
}

type Listener<Name extends keyof ClientEvents> = (event: ClientEvents[Name]) => void;

export class Events {
  readonly #listeners: { readonly [Name in keyof ClientEvents]: Set<Listener<Name>> } = {
    topology: new Set(),
    suspect: new Set(),
    call: new Set(),
    retry: new Set(),
    hotKey: new Set(),
    loadTrouble: new Set(),
    failover: new Set(),
    degraded: new Set(),
    status: new Set(),
    invalidationDropped: new Set(),
  };

  /** Calls `listener` for every event of this name until the returned function is called. */
  on<Name extends keyof ClientEvents>(name: Name, listener: Listener<Name>): () => void {
    if (!Object.hasOwn(this.#listeners, name) || typeof listener !== "function") {
      const names = Object.keys(this.#listeners).join(", ");
      throw invalid(`on() requires one of ${names} and a function`);
    }
    const listeners: Set<Listener<Name>> = this.#listeners[name];
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }

  /** Whether the event has listeners. */
  hasListeners(name: keyof ClientEvents): boolean {
    return this.#listeners[name].size > 0;
  }

  /** Calls all listeners. Returns false when there are none. */
  emit<Name extends keyof ClientEvents>(name: Name, event: ClientEvents[Name]): boolean {
    const listeners: Set<Listener<Name>> = this.#listeners[name];
    for (const listener of listeners) notify(`a listener of "${name}"`, () => listener(event));
    return listeners.size > 0;
  }
}
