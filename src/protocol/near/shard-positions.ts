// Tracks how far a subscriber has read each shard's invalidations, so that it can resume there. It
// serves subscribers that cache no items themselves, such as the CDN purge worker.

import { epoch, type ShardId, sequence, shardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { FollowedShard } from "./invalidation-follower.js";
import type { NearShard } from "./near-shard.js";
import { NearTable, type NearUpdate } from "./near-table.js";

type CurrentMap = () => { readonly shards: readonly FollowedShard[] };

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

/** A shard that is split off starts at its parent's position. */
export class ShardPositions {
  readonly #map: CurrentMap;
  /** Holds no items. */
  readonly #table = new NearTable(0);

  constructor(map: CurrentMap, saved: SavedPositions) {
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

  advance(shard: NearShard, to: Pick<NearUpdate, "epoch" | "sequence" | "slots">): void {
    this.#table.apply(shard, { ...to, gap: false, events: [] });
  }

  /**
   * Whether a node has reported a split that the map lacks. {@link snapshot} would then have no
   * position for the new shard.
   */
  get isAheadOfMap(): boolean {
    return this.#map().shards.some(({ id, slots }) => {
      return (this.shard(id, slots).slots?.hi ?? slots.hi) < slots.hi;
    });
  }

  snapshot(): SavedPositions {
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

  clear(): void {
    this.#table.clear();
  }
}
