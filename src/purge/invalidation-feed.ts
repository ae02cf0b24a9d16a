// Turns the cluster's invalidation events into tags to purge. It subscribes as a near cache does,
// but acknowledges an invalidation only after the targets have purged it.

import { epoch, type ShardId, sequence, shardId } from "../model/ids.js";
import type { SlotRange } from "../model/shard-map.js";
import type { CacheClient } from "../sdk/cache-client.js";
import { primaryAddressIn } from "../sdk/map/router.js";
import { InvalidationFollower, type NearConnect } from "../sdk/near/invalidation-follower.js";
import { nearTickMs } from "../sdk/near/near-cache.js";
import { subscribe } from "../sdk/near/near-connection.js";
import type { NearShard } from "../sdk/near/near-shard.js";
import { type NearNews, NearTable } from "../sdk/near/near-table.js";
import { queriesName } from "../sdk/query-board.js";
import type { PurgeState } from "./state-file.js";

export type FeedParts = {
  readonly cache: Pick<CacheClient, "map" | "on" | "dial">;
  /** The name that operators see. */
  readonly name: string;
  /** Empty = all. */
  readonly namespaces: readonly string[];
  /** Where an earlier process stopped. */
  readonly positions: PurgeState["shards"];
  readonly purgeTags: (tags: readonly string[]) => void;
  readonly purgeAll: (reason: string) => void;
  /** Resolves when every purge requested so far is complete. */
  readonly flushed: () => Promise<unknown>;
  readonly onError: (address: string, error: unknown) => void;
};

const reconnectMs = 500;
/** A shard whose primary has been silent for this long no longer counts as followed. */
const silenceMsMax = 10_000;

export class InvalidationFeed {
  readonly #parts: FeedParts;
  /** Holds no items. It tracks positions across splits. */
  readonly #table = new NearTable(0);
  readonly #follower: InvalidationFollower;
  readonly #timer: NodeJS.Timeout;
  readonly #stopListening: () => void;
  /**
   * Every database change invalidates cached queries. No page has their tags, and a slow target
   * must not delay them.
   */
  readonly #ignored: string[];

  constructor(parts: FeedParts) {
    const { cache, name: clientId, namespaces } = parts;
    this.#parts = parts;
    const unawaited = namespaces.includes(queriesName) ? [] : [queriesName];
    this.#ignored = unawaited;
    this.#restore();
    this.#follower = new InvalidationFollower({
      consumer: {
        shard: (id, slots) => this.#table.shard(id, slots),
        apply: (shard, news) => this.#apply(shard, news),
        flushed: parts.flushed,
        forgetAll: () => {
          this.#table.forgetAll();
          parts.purgeAll("the cluster was replaced");
        },
      },
      router: {
        get map() {
          return cache.map;
        },
        primaryAddress: (shard) => primaryAddressIn(cache.map, shard),
      },
      connect: this.#connect,
      now: () => performance.now(),
      stalenessMs: silenceMsMax,
      reconnectMs,
      greeting: {
        clientId,
        namespaces: [...namespaces],
        unawaited,
        neverLapses: true,
        ignoresKeys: true,
      },
    });
    this.#stopListening = cache.on("topology", () => this.#settle());
    this.#timer = setInterval(() => this.#follower.tick(), nearTickMs);
    this.#settle();
  }

  /** The number of shards whose invalidations wait for this worker, and of all shards. */
  get following(): { readonly shards: number; readonly of: number } {
    const all = this.#shards();
    return { shards: all.filter((one) => this.#follower.isCurrent(one)).length, of: all.length };
  }

  positions(): PurgeState["shards"] {
    return Object.fromEntries(
      this.#shards().map((one) => [
        one.id,
        { epoch: one.epoch, sequence: one.sequence, slots: one.slots },
      ]),
    );
  }

  close(): void {
    clearInterval(this.#timer);
    this.#stopListening();
    this.#follower.close();
  }

  #shards(): NearShard[] {
    return this.#parts.cache.map.shards.map(({ id, slots }) => this.#table.shard(id, slots));
  }

  #restore(): void {
    const { cache, positions } = this.#parts;
    for (const [key, saved] of Object.entries(positions)) {
      const id: ShardId = shardId(Number(key));
      const slots = (saved.slots as SlotRange | undefined) ?? cache.map.shards[id]?.slots;
      if (slots === undefined) continue;
      const position = { epoch: epoch(saved.epoch), sequence: sequence(saved.sequence), slots };
      this.#table.apply(this.#table.shard(id, slots), { ...position, gap: false, events: [] });
    }
  }

  #settle(): void {
    // A split may reuse an ID that a merge freed. Its old position would cause a full purge.
    this.#table.dropShardsFrom(this.#parts.cache.map.shards.length);
    this.#follower.settle();
  }

  readonly #connect: NearConnect = (address, { message, ended }) => {
    const client = this.#parts.cache.dial(address);
    let isOpen = true;
    const close = (): void => {
      isOpen = false;
      connection.close();
      client.close();
    };
    const connection = subscribe(client, message, (error) => {
      if (!isOpen) return;
      close();
      if (error !== undefined) this.#parts.onError(address, error);
      ended();
    });
    return { send: connection.send, close };
  };

  #apply(shard: NearShard, news: NearNews): void {
    const { purgeAll, purgeTags } = this.#parts;
    if (news.gap && shard.epoch !== 0) purgeAll(`invalidations of shard ${shard.id} were missed`);
    const tags: string[] = [];
    for (const event of news.events) {
      if (event.kind === "lost") {
        // An outage makes every value suspect. The few writes that a failover loses do not.
        if (event.after === 0) purgeAll("the database may have changed while the cluster was down");
      } else if (!this.#ignored.includes(event.namespace)) {
        if (event.kind === "tag") tags.push(event.tag);
        if (event.kind === "namespace") purgeAll(`namespace ${event.namespace} was invalidated`);
      }
    }
    if (tags.length > 0) purgeTags(tags);
    this.#table.apply(shard, { ...news, events: [] });
  }
}
