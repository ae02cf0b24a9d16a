// The near cache: values cached in the client's process, kept coherent by invalidation streams. It
// subscribes to each shard at the primary named in the shard map.

import type { cache } from "../../gen/messages.js";
import type { Router } from "../map/router.js";
import type { ShardView } from "../map/shard-view.js";
import type { NearItem } from "./near-item.js";
import type { NearNamespace } from "./near-namespace.js";
import type { NearShard } from "./near-shard.js";
import { NearStream } from "./near-stream.js";
import { NearTable } from "./near-table.js";

/** A connection to one node's InvalidationService. */
export type NearConnection = {
  readonly send: (request: cache.v1.SubscribeRequest.$Properties) => void;
  readonly close: () => void;
};

/** Opens a connection. `ended` is called once, and never before this returns. */
export type NearConnect = (
  address: string,
  hear: {
    readonly message: (response: cache.v1.SubscribeResponse) => void;
    readonly ended: () => void;
  },
) => NearConnection;

export type NearSettings = {
  readonly maxBytes: number;
  readonly maxStalenessMs: number;
  /** The namespaces to keep; empty = all that allow it. */
  readonly namespaces: readonly string[];
};

export type NearCacheParts = {
  readonly settings: NearSettings;
  readonly clientId: string;
  readonly router: Pick<Router, "map" | "primaryAddress">;
  readonly connect: NearConnect;
  /** Whether to follow a shard. Default: all are followed. */
  readonly follows?: (shard: ShardView) => boolean;
  /** Monotonic milliseconds. The start of the event-loop turn is precise enough. */
  readonly now: () => number;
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

/** Milliseconds between two checks of the streams. Each check asks for a proof of freshness. */
export const nearTickMs = 200;
/** How long a cache that follows only some shards leaves a node alone after a stream has ended. */
const restMs = 2000;
/** Clocks run at slightly different speeds. The client's time must end before the node's. */
const driftShare = 0.99;

export class NearCache {
  readonly table: NearTable;
  readonly #parts: NearCacheParts;
  readonly #streams = new Map<string, { stream: NearStream; connection: NearConnection }>();
  readonly #restUntil = new Map<string, number>();
  #clusterId = "";
  #hits = 0;
  #misses = 0;
  #closed = false;

  constructor(parts: NearCacheParts) {
    this.#parts = parts;
    this.table = new NearTable(parts.settings.maxBytes);
  }

  /** The near cache's part for a namespace; undefined when it is not to be kept. */
  namespace(name: string): NearNamespace | undefined {
    const { namespaces } = this.#parts.settings;
    if (namespaces.length > 0 && !namespaces.includes(name)) return undefined;
    return this.table.namespace(name);
  }

  /**
   * The value under a key, if it may be used now.
   * @param within the oldest age allowed, if less than the cache's own bound
   */
  find(
    namespace: NearNamespace,
    key: string,
    codec: unknown,
    within = Number.POSITIVE_INFINITY,
  ): NearItem | undefined {
    // ⚑ near-read-has-own-bound
    const sooner = Math.max(0, this.#parts.settings.maxStalenessMs - within);
    const item = this.table.find(namespace, key, codec, this.#parts.now() + sooner);
    if (item === undefined) this.#misses++;
    else {
      this.#hits++;
      const { hot } = item.fields;
      if (hot !== undefined) hot.reads++;
    }
    return item;
  }

  readonly now = (): number => this.#parts.now();

  /** The counters so far, and the present size. */
  stats(): NearStats {
    return { ...this.table.size, hits: this.#hits, misses: this.#misses };
  }

  /** Follows every shard at its primary. Call after every change of the map. */
  settle(): void {
    if (this.#closed) return;
    const { router, follows } = this.#parts;
    const { clusterId } = router.map;
    if (clusterId !== this.#clusterId) this.#beginAnew(clusterId);
    const moved = new Map<string, NearShard[]>();
    for (const view of router.map.shards) {
      if (follows?.(view) === false) {
        this.#leave(view);
        continue;
      }
      const address = router.primaryAddress(view);
      if (address === undefined || this.#rests(address)) continue;
      const shard = this.table.shard(view.id, view.slots);
      if (this.#streams.get(address)?.stream.follows(shard)) continue;
      for (const { stream } of this.#streams.values()) stream.leave(shard);
      const shards = moved.get(address);
      if (shards === undefined) moved.set(address, [shard]);
      else shards.push(shard);
    }
    for (const [address, shards] of moved) this.#streamTo(address).follow(shards);
    if (follows !== undefined) this.#closeIdle();
  }

  #leave({ id, slots }: ShardView): void {
    if (this.#streams.size === 0) return;
    const shard = this.table.shard(id, slots);
    for (const { stream } of this.#streams.values()) stream.leave(shard);
  }

  #closeIdle(): void {
    for (const [address, { stream, connection }] of this.#streams) {
      if (!stream.isIdle) continue;
      this.#streams.delete(address);
      connection.close();
    }
  }

  /**
   * Whether a stream to the node has just ended. A cache that the application did not ask for does
   * not insist: the node may have too many of them.
   */
  #rests(address: string): boolean {
    const until = this.#restUntil.get(address) ?? Number.NEGATIVE_INFINITY;
    return this.#parts.now() < until && !this.#streams.has(address);
  }

  /** Call every {@link nearTickMs}: reopens broken streams and asks for proofs of freshness. */
  tick(): void {
    this.settle();
    for (const { stream } of this.#streams.values()) stream.probe();
  }

  /** Ends all streams. Kept values may be used for at most one more second. */
  close(): void {
    this.#closed = true;
    for (const { connection } of this.#streams.values()) connection.close();
    this.#streams.clear();
  }

  /** Switches to another cluster, or to the first one. */
  #beginAnew(clusterId: string): void {
    if (this.#clusterId !== "") {
      for (const { connection } of this.#streams.values()) connection.close();
      this.#streams.clear();
      this.table.forgetAll();
    }
    this.#clusterId = clusterId;
  }

  #streamTo(address: string): NearStream {
    const present = this.#streams.get(address);
    if (present !== undefined) return present.stream;
    const { connect, now, settings, clientId } = this.#parts;
    const connection = connect(address, {
      message: (response) => {
        if (this.#streams.get(address) !== entry) return;
        // A node that has stopped serving a shard may resume soon: ask it once more.
        if (stream.receive(response).length > 0) this.settle();
      },
      ended: () => {
        if (this.#streams.get(address) !== entry) return;
        this.#streams.delete(address);
        if (this.#parts.follows !== undefined) this.#restUntil.set(address, now() + restMs);
      },
    });
    const stream = new NearStream({
      table: this.table,
      send: connection.send,
      now,
      stalenessMs: settings.maxStalenessMs * driftShare,
      greeting: { clientId, namespaces: settings.namespaces },
    });
    const entry = { stream, connection };
    this.#streams.set(address, entry);
    return stream;
  }
}
