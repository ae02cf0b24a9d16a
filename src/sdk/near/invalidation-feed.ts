// Subscribes to the invalidations of every shard, resuming from saved positions, for `holdfast
// purge` and `holdfast link`. It has no timer or socket of its own, so the simulator runs it too.

import type { cache } from "../../gen/messages.js";
import {
  InvalidationFollower,
  type NearConnect,
} from "../../protocol/near/invalidation-follower.js";
import type { NearShard } from "../../protocol/near/near-shard.js";
import type { NearUpdate } from "../../protocol/near/near-table.js";
import { type SavedPositions, ShardPositions } from "../../protocol/near/shard-positions.js";
import { primaryAddressIn } from "../map/router.js";
import type { ClusterMap, ShardView } from "../map/shard-view.js";

/** The cluster that a feed subscribes to. */
export type FeedSource = {
  readonly map: () => ClusterMap;
  readonly connect: NearConnect;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
};

export type FeedParts = {
  readonly source: FeedSource;
  /** The first request of every stream. */
  readonly initialRequest: cache.v1.SubscribeRequest.$Properties;
  readonly positions: SavedPositions;
  /** Called before the shard's position advances. */
  readonly apply: (shard: NearShard, update: NearUpdate) => void;
  /** Called when another cluster has replaced the source. */
  readonly replaced: () => void;
  /** Resolves when all events so far have taken effect. */
  readonly flushed?: () => Promise<unknown>;
};

const reconnectMs = 500;
/** A subscription counts as down after this long without a message from the primary. */
const silenceMsMax = 10_000;

export class InvalidationFeed {
  readonly positions: ShardPositions;
  readonly #follower: InvalidationFollower<ShardView>;

  constructor({ source, initialRequest, positions: saved, apply, replaced, flushed }: FeedParts) {
    const positions = new ShardPositions(source.map, saved);
    this.positions = positions;
    this.#follower = new InvalidationFollower({
      consumer: {
        shard: (id, slots) => positions.shard(id, slots),
        apply: (shard, update) => {
          apply(shard, update);
          positions.advance(shard, update);
        },
        ...(flushed && { flushed }),
        clear: () => {
          positions.clear();
          replaced();
        },
      },
      router: {
        get map() {
          return source.map();
        },
        primaryAddress: (shard) => primaryAddressIn(source.map(), shard),
      },
      connect: source.connect,
      now: source.now,
      stalenessMs: silenceMsMax,
      reconnectMs,
      initialRequest,
    });
  }

  /** The number of shards with a live subscription, and the total. */
  get following(): { readonly shards: number; readonly of: number } {
    const all = this.positions.all();
    return { shards: all.filter((one) => this.#follower.isFresh(one)).length, of: all.length };
  }

  /** Every event from before this time has arrived. */
  get completeAt(): number {
    const all = this.positions.all();
    if (all.length === 0 || this.positions.isAheadOfMap) return Number.NEGATIVE_INFINITY;
    return Math.min(...all.map(({ freshUntil }) => freshUntil)) - silenceMsMax;
  }

  /** Call this at the start and after every change of the map. */
  reconcile(): void {
    this.positions.dropMerged();
    this.#follower.reconcile();
  }

  /** Call this every `nearTickMs`. */
  tick(): void {
    this.#follower.tick();
  }

  /** See {@link InvalidationFollower.send}. */
  send(...requestFor: Parameters<InvalidationFollower<ShardView>["send"]>): void {
    this.#follower.send(...requestFor);
  }

  close(): void {
    this.#follower.close();
  }
}
