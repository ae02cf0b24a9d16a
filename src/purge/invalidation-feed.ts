// Follows the invalidations of all shards at their primaries, as near caches do. A node counts the
// follower as a near cache: a receipt for all copies waits until it has confirmed each mark.

import type { Client, ClientDuplexStream } from "@grpc/grpc-js";
import type { cache } from "../gen/messages.js";
import { invalidationServiceDefinition } from "../gen/services.js";
import type { CacheClient } from "../sdk/cache-client.js";
import { queriesName } from "../sdk/query-board.js";

/** Where the feed is in one shard. Both 0 = it begins with what comes next. */
export type FeedPosition = { readonly epoch: number; readonly sequence: number };

/** What is to be forgotten: some tags, or everything. */
export type FeedNews = {
  readonly tags: readonly string[];
  /** Why nothing that was kept counts any more; undefined = it does. */
  readonly all: string | undefined;
};

export type FeedParts = {
  readonly cache: Pick<CacheClient, "map" | "on">;
  readonly dial: (address: string) => Client;
  /** The name that operators see. */
  readonly name: string;
  /** Empty = all. */
  readonly namespaces: readonly string[];
  /** The positions of an earlier process, by shard. */
  readonly positions: ReadonlyMap<number, FeedPosition>;
  /** Resolves once the news have had their effect everywhere. Never rejects. */
  readonly hear: (news: FeedNews) => Promise<void>;
  /** Hears why a node cannot be followed. */
  readonly onTrouble: (address: string, error: unknown) => void;
};

type Stream = ClientDuplexStream<cache.v1.SubscribeRequest.$Properties, cache.v1.SubscribeResponse>;

/** The feed's place in one shard, and the stream that it is followed on. */
type FollowedShard = {
  position: FeedPosition;
  slots: { readonly lo: number; readonly hi: number };
  link: Link | undefined;
  /** The request by which it is followed there. */
  request: number;
};

type Link = {
  readonly client: Client;
  readonly stream: Stream;
  requests: number;
  /** The last request that the node had received when it sent the latest message. */
  arrived: number;
  probes: number;
  /** Whether receipts wait for this stream: the node has heard that somebody is there. */
  isKnown: boolean;
  /** The effects of all earlier messages. */
  done: Promise<void>;
};

/** Milliseconds between two signs of life. Older nodes do not wait for one that is silent. */
const tickMs = 200;
/** Milliseconds before a node whose stream has ended is asked again. */
const restMs = 500;

export class InvalidationFeed {
  readonly #parts: FeedParts;
  readonly #shards = new Map<number, FollowedShard>();
  readonly #links = new Map<string, Link>();
  readonly #restUntil = new Map<string, number>();
  readonly #timer: NodeJS.Timeout;
  readonly #stopListening: () => void;
  /**
   * Each change of a database invalidates results of queries. No page has their tags, and a cache
   * in front that is slow must not hold them up.
   */
  readonly #unawaited: string[];
  #isClosed = false;

  constructor(parts: FeedParts) {
    this.#parts = parts;
    this.#unawaited = parts.namespaces.includes(queriesName) ? [] : [queriesName];
    this.#stopListening = parts.cache.on("topology", () => this.#settle());
    this.#timer = setInterval(() => this.#tick(), tickMs);
    this.#settle();
  }

  /** Of how many shards the receipts wait for this program, and how many there are. */
  get following(): { readonly shards: number; readonly of: number } {
    const shards = [...this.#shards.values()].filter(({ link }) => link?.isKnown).length;
    return { shards, of: this.#parts.cache.map.shards.length };
  }

  /** Where the feed is in each shard, as far as all news have had their effect. */
  positions(): ReadonlyMap<number, FeedPosition> {
    return new Map([...this.#shards].map(([shard, { position }]) => [shard, position]));
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#stopListening();
    for (const { client, stream } of this.#links.values()) {
      stream.cancel();
      client.close();
    }
    this.#links.clear();
  }

  #tick(): void {
    this.#settle();
    for (const link of this.#links.values()) link.stream.write({ probe: ++link.probes });
  }

  /** Follows every shard at its present primary. */
  #settle(): void {
    if (this.#isClosed) return;
    const { map } = this.#parts.cache;
    const moved = new Map<Link, number[]>();
    // A merge has freed these ids.
    for (const id of this.#shards.keys()) if (id >= map.shards.length) this.#shards.delete(id);
    for (const { id, slots, primary, primaryAddress } of map.shards) {
      const address = (primary && map.nodes.get(primary.node)?.address) || primaryAddress;
      const followed = this.#followedShard(id, slots);
      followed.slots = slots;
      if (primary === undefined || address === "") continue;
      const link = this.#linkTo(address);
      if (link === undefined || followed.link === link) continue;
      followed.link = link;
      moved.set(link, [...(moved.get(link) ?? []), id]);
    }
    for (const [link, shards] of moved) this.#follow(link, shards);
  }

  /** A shard that was split off goes on from where the other half was. */
  #followedShard(shard: number, slots: FollowedShard["slots"]): FollowedShard {
    const existing = this.#shards.get(shard);
    if (existing !== undefined) return existing;
    const from = [...this.#shards.values()].find(
      (one) => one.slots.lo <= slots.lo && slots.hi <= one.slots.hi,
    );
    const begin = { epoch: 0, sequence: 0 };
    const position = from?.position ?? this.#parts.positions.get(shard) ?? begin;
    const followed: FollowedShard = { position, slots, link: undefined, request: 0 };
    this.#shards.set(shard, followed);
    return followed;
  }

  #follow(link: Link, shards: readonly number[]): void {
    const following = ++link.requests;
    const positions = shards.map((shard) => {
      const followed = this.#shards.get(shard);
      if (followed !== undefined) followed.request = following;
      return { shard, ...followed?.position };
    });
    link.stream.write({ following, positions });
    link.stream.write({ probe: ++link.probes });
  }

  #linkTo(address: string): Link | undefined {
    const existing = this.#links.get(address);
    if (existing !== undefined) return existing;
    if ((this.#restUntil.get(address) ?? 0) > performance.now()) return undefined;
    const { dial, name, namespaces, onTrouble } = this.#parts;
    const client = dial(address);
    const { path, requestSerialize, responseDeserialize } = invalidationServiceDefinition.subscribe;
    const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    const link: Link = {
      client,
      stream,
      requests: 0,
      arrived: 0,
      probes: 0,
      isKnown: false,
      done: Promise.resolve(),
    };
    this.#links.set(address, link);
    const over = (error?: unknown): void => {
      if (this.#links.get(address) !== link) return;
      this.#links.delete(address);
      this.#restUntil.set(address, performance.now() + restMs);
      for (const followed of this.#shards.values())
        if (followed.link === link) followed.link = undefined;
      client.close();
      if (error !== undefined && !this.#isClosed) onTrouble(address, error);
    };
    stream.on("error", over);
    stream.on("end", () => over());
    stream.on("data", (message: cache.v1.SubscribeResponse) => this.#receive(link, message));
    stream.write({
      clientId: name,
      namespaces: [...namespaces],
      unawaited: this.#unawaited,
      neverLapses: true,
    });
    return link;
  }

  #receive(link: Link, message: cache.v1.SubscribeResponse): void {
    if (message.following !== 0) link.arrived = message.following;
    if (message.answers !== 0) link.isKnown = true;
    const tags = new Set<string>();
    const reached: (() => void)[] = [];
    let all: string | undefined;
    for (const news of message.shards) {
      const followed = this.#shards.get(news.shard);
      // News from before the node knew the present position prove nothing.
      if (followed?.link !== link || followed.request > link.arrived) continue;
      if (news.ended) {
        followed.link = undefined;
        continue;
      }
      // With a position, something in between may be missing. Without one, it is the beginning.
      if (news.gap && followed.position.epoch !== 0) {
        all = `invalidations of shard ${news.shard} were missed`;
      }
      for (const event of news.events) {
        if (this.#unawaited.includes(event.namespace ?? "")) continue;
        if (event.tag) tags.add(event.tag);
        else if (event.wholeNamespace) all = `namespace ${event.namespace} was invalidated`;
        // What was true before an outage counts no more. Other lost writes soon show in no page.
        else if (event.lostAfter === 0) all = "the cluster was down while the database changed";
      }
      const position = { epoch: news.epoch, sequence: news.sequence };
      reached.push(() => {
        if (followed.link === link) followed.position = position;
      });
    }
    const isNews = tags.size > 0 || all !== undefined;
    const effect = isNews ? this.#parts.hear({ tags: [...tags], all }) : undefined;
    if (effect === undefined && message.mark === 0 && reached.length === 0) return;
    // A mark confirms all messages before it, too.
    link.done = Promise.all([link.done, effect]).then(() => {
      for (const one of reached) one();
      if (message.mark !== 0 && !this.#isClosed) link.stream.write({ reached: message.mark });
    });
  }
}
