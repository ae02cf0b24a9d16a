// Keeps a subscription to every shard at its primary, across failovers, moves and broken streams.
// The near cache, the CDN purger, the link worker and CLIENT TRACKING consume its events.

import { appendTo } from "../../base/maps.js";
import type { cache } from "../../gen/messages.js";
import type { ShardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { NearShard } from "./near-shard.js";
import { NearStream, type NearStreamDeps, type StreamResponse } from "./near-stream.js";
import type { ReadDemand } from "./read-demand.js";

/** A connection to one node's InvalidationService. */
export type NearConnection = {
  readonly send: (request: cache.v1.SubscribeRequest.$Properties) => void;
  readonly close: () => void;
};

/** Opens a connection. `ended` is called once, and never before this returns. */
export type NearConnect = (
  address: string,
  receive: {
    readonly message: (response: StreamResponse) => void;
    readonly ended: () => void;
  },
) => NearConnection;

export type FollowedShard = { readonly id: ShardId; readonly slots: SlotRange };

export type FollowerDeps<View> = Omit<NearStreamDeps, "send" | "now" | "namespaces"> & {
  readonly router: {
    readonly map: { readonly clusterId: string; readonly shards: readonly View[] };
    primaryAddress(shard: View): string | undefined;
  };
  readonly connect: NearConnect;
  /** Whether to subscribe to a shard. Default: all shards. */
  readonly follows?: (shard: View) => boolean;
  /** The monotonic clock, in milliseconds. The start of the event-loop turn is precise enough. */
  readonly now: () => number;
  /** The delay before a node whose stream has ended is tried again. */
  readonly reconnectMs: number;
  /** Limits namespaces, probes and streams to what reads need. Default: no limits. */
  readonly demand?: ReadDemand;
};

/** The records per shard that are worth replaying for values that nobody has read for a while. */
const idleBacklogMax = 256;

export class InvalidationFollower<View extends FollowedShard> {
  readonly #deps: FollowerDeps<View>;
  readonly #streams = new Map<string, { stream: NearStream; connection: NearConnection }>();
  readonly #reconnectAt = new Map<string, number>();
  #clusterId = "";
  #closed = false;
  #tickedAt: number | undefined;

  constructor(deps: FollowerDeps<View>) {
    this.#deps = deps;
  }

  /** Whether the shard has a stream, and a recent proof that no event was missed. */
  isFresh(shard: NearShard): boolean {
    const hasStream = [...this.#streams.values()].some(({ stream }) => stream.isStreaming(shard));
    return hasStream && this.#deps.now() < shard.freshUntil;
  }

  /** Subscribes to every shard at its primary. Call after every change of the map. */
  reconcile(): void {
    if (this.#closed) return;
    const { router, follows } = this.#deps;
    const { clusterId } = router.map;
    if (clusterId !== this.#clusterId) this.#restart(clusterId);
    const moved = new Map<string, NearShard[]>();
    for (const view of router.map.shards) {
      if (follows?.(view) === false) {
        this.#unsubscribe(view);
        continue;
      }
      const address = router.primaryAddress(view);
      if (address === undefined || this.#isBackingOff(address) || this.#isUnread(address)) continue;
      const shard = this.#deps.consumer.shard(view.id, view.slots);
      if (this.#streams.get(address)?.stream.isSubscribed(shard)) continue;
      for (const { stream } of this.#streams.values()) stream.unsubscribe(shard);
      appendTo(moved, address, shard);
    }
    for (const [address, shards] of moved) this.#streamTo(address).subscribe(shards);
    this.#closeIdle();
  }

  #unsubscribe({ id, slots }: View): void {
    if (this.#streams.size === 0) return;
    const shard = this.#deps.consumer.shard(id, slots);
    for (const { stream } of this.#streams.values()) stream.unsubscribe(shard);
  }

  #closeIdle(): void {
    for (const [address, { stream, connection }] of this.#streams) {
      const isUnfollowed = this.#deps.follows !== undefined && stream.isIdle;
      if (!isUnfollowed && !this.#isUnread(address)) continue;
      this.#streams.delete(address);
      connection.close();
    }
  }

  #isUnread(address: string): boolean {
    return this.#deps.demand?.needsStream(address, this.#deps.now()) === false;
  }

  #isBackingOff(address: string): boolean {
    const until = this.#reconnectAt.get(address) ?? Number.NEGATIVE_INFINITY;
    return this.#deps.now() < until && !this.#streams.has(address);
  }

  /** Call periodically: reopens broken streams and sends freshness probes. */
  tick(): void {
    const now = this.#deps.now();
    const intervalMs = now - (this.#tickedAt ?? now);
    this.#tickedAt = now;
    this.refresh(now + intervalMs);
  }

  /** Opens missing streams, and sends the probes that cannot wait until `nextAt`. */
  refresh(nextAt: number): void {
    this.reconcile();
    const { demand, now } = this.#deps;
    for (const [address, { stream }] of this.#streams) {
      const boundMs = demand === undefined ? 0 : demand.boundAt(address, now());
      if (boundMs !== undefined && stream.needsProbeBefore(nextAt, boundMs)) stream.probe();
    }
  }

  /** Sends each node the request, if any, for the shards subscribed to there. */
  send(
    requestFor: (
      follows: (shard: ShardId) => boolean,
    ) => cache.v1.SubscribeRequest.$Properties | undefined,
  ): void {
    for (const { stream, connection } of this.#streams.values()) {
      const request = requestFor((shard) => stream.has(shard));
      if (request !== undefined) connection.send(request);
    }
  }

  /** Ends all streams. */
  close(): void {
    this.#closed = true;
    for (const { connection } of this.#streams.values()) connection.close();
    this.#streams.clear();
  }

  /** Switches to another cluster, or to the first one. */
  #restart(clusterId: string): void {
    if (this.#clusterId !== "") {
      for (const { connection } of this.#streams.values()) connection.close();
      this.#streams.clear();
      this.#deps.consumer.clear();
    }
    this.#clusterId = clusterId;
  }

  #streamTo(address: string): NearStream {
    const existing = this.#streams.get(address);
    if (existing !== undefined) return existing.stream;
    const { connect, now, reconnectMs, demand, initialRequest } = this.#deps;
    const connection = connect(address, {
      message: (response) => {
        if (this.#streams.get(address) !== entry) return;
        // A node that has stopped serving a shard may resume soon: resubscribe once.
        if (stream.receive(response).length > 0) this.reconcile();
      },
      ended: () => {
        if (this.#streams.get(address) !== entry) return;
        this.#streams.delete(address);
        if (reconnectMs > 0) this.#reconnectAt.set(address, now() + reconnectMs);
      },
    });
    const backlog = demand?.takeResumption(address) && { maxBacklog: idleBacklogMax };
    const stream = new NearStream({
      ...this.#deps,
      send: connection.send,
      namespaces: demand?.namespaces,
      initialRequest: { ...initialRequest, ...backlog },
    });
    const entry = { stream, connection };
    this.#streams.set(address, entry);
    return stream;
  }
}
