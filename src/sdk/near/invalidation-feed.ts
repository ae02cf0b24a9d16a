// Subscribes to the invalidations of every shard, resuming from saved positions, for `holdfast
// purge` and `holdfast link`. It has no timer or socket of its own, so the simulator runs it too.

import type { cache } from "../../gen/messages.js";
import { epoch, type ShardId, sequence, shardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { primaryAddressIn } from "../map/router.js";
import type { ClusterMap } from "../map/shard-view.js";
import { InvalidationFollower, type NearConnect } from "./invalidation-follower.js";
import type { NearShard } from "./near-shard.js";
import { type NearNews, NearTable } from "./near-table.js";

/** The last event received from each shard, by its id. */
export type SavedPositions = Readonly<
  Record<
    string,
    {
      readonly epoch: number;
      readonly sequence: number;
      readonly slots?: { readonly lo: number; readonly hi: number } | undefined;
    }
  >
>;

/** The cluster that a feed follows. */
export type FeedSource = {
  readonly map: () => ClusterMap;
  readonly connect: NearConnect;
  /** Monotonic milliseconds. */
  readonly now: () => number;
};

export type FeedParts = {
  readonly source: FeedSource;
  /** The first request of every stream. */
  readonly greeting: cache.v1.SubscribeRequest.$Properties;
  readonly positions: SavedPositions;
  /** Called before the shard's position advances. */
  readonly apply: (shard: NearShard, news: NearNews) => void;
  /** Called when another cluster has replaced the source. */
  readonly replaced: () => void;
  /** Resolves when all events so far have taken effect. */
  readonly flushed?: () => Promise<unknown>;
};

const reconnectMs = 500;
/** A shard whose primary has been silent for this long no longer counts as followed. */
const silenceMsMax = 10_000;

/** A position in every shard. A shard that is split off starts at its parent's. */
export class ShardPositions {
  readonly #map: FeedSource["map"];
  /** Holds no items. */
  readonly #table = new NearTable(0);

  constructor(map: FeedSource["map"], saved: SavedPositions) {
    this.#map = map;
    for (const [key, position] of Object.entries(saved)) {
      const id = shardId(Number(key));
      const slots = (position.slots as SlotRange | undefined) ?? map().shards[id]?.slots;
      if (slots === undefined) continue;
      const at = { epoch: epoch(position.epoch), sequence: sequence(position.sequence), slots };
      this.advance(this.shard(id, slots), at);
    }
  }

  shard(id: ShardId, slots: SlotRange): NearShard {
    return this.#table.shard(id, slots);
  }

  /** The shards of the current map. */
  all(): NearShard[] {
    return this.#map().shards.map(({ id, slots }) => this.shard(id, slots));
  }

  advance(shard: NearShard, to: Pick<NearNews, "epoch" | "sequence" | "slots">): void {
    this.#table.apply(shard, { ...to, gap: false, events: [] });
  }

  /**
   * Whether a node has reported a split that the map lacks. {@link saved} would then have no
   * position for the new shard.
   */
  get isAheadOfMap(): boolean {
    return this.#map().shards.some(({ id, slots }) => {
      return (this.shard(id, slots).slots?.hi ?? slots.hi) < slots.hi;
    });
  }

  saved(): SavedPositions {
    return Object.fromEntries(
      this.all().map((one) => [
        one.id,
        { epoch: one.epoch, sequence: one.sequence, slots: one.slots },
      ]),
    );
  }

  /** A split may reuse an id that a merge freed. Its old position would cause a gap. */
  dropMerged(): void {
    this.#table.dropShardsFrom(this.#map().shards.length);
  }

  forgetAll(): void {
    this.#table.forgetAll();
  }
}

export class InvalidationFeed {
  readonly positions: ShardPositions;
  readonly #follower: InvalidationFollower;

  constructor({ source, greeting, positions: saved, apply, replaced, flushed }: FeedParts) {
    const positions = new ShardPositions(source.map, saved);
    this.positions = positions;
    this.#follower = new InvalidationFollower({
      consumer: {
        shard: (id, slots) => positions.shard(id, slots),
        apply: (shard, news) => {
          apply(shard, news);
          positions.advance(shard, news);
        },
        ...(flushed && { flushed }),
        forgetAll: () => {
          positions.forgetAll();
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
      greeting,
    });
  }

  /** The number of shards whose events arrive, and of all shards. */
  get following(): { readonly shards: number; readonly of: number } {
    const all = this.positions.all();
    return { shards: all.filter((one) => this.#follower.isCurrent(one)).length, of: all.length };
  }

  /** Call it at the start and after every change of the map. */
  settle(): void {
    this.positions.dropMerged();
    this.#follower.settle();
  }

  /** Call it every `nearTickMs`. */
  tick(): void {
    this.#follower.tick();
  }

  /** See {@link InvalidationFollower.send}. */
  send(...requestFor: Parameters<InvalidationFollower["send"]>): void {
    this.#follower.send(...requestFor);
  }

  close(): void {
    this.#follower.close();
  }
}
