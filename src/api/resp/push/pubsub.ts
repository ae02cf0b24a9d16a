// Redis Pub/Sub: this node's subscriptions, and message delivery to subscribers on all nodes.
// Delivery is best effort, as in Redis: messages are not stored.

import { matchesGlob } from "../../../model/glob.js";
import { bytesOf, textOf } from "../../../redis/types/args.js";
import type { Reply } from "../../../resp/reply.js";
import type { PeerRows, Peers, Published, Viewer } from "../peers.js";

/** Channels, patterns and sharded channels are apart from each other. */
export type ChannelKind = "channel" | "pattern" | "shard";

/** A client's subscriptions, by kind. Names as in {@link textOf}. */
export type Followed = { readonly [Kind in ChannelKind]: Set<string> };

/** About the bytes that a name costs beside its characters. */
const nameBytes = 200;

export type Subscriber = {
  readonly followed: Followed;
  /** Bytes of the names, with what it costs to keep them. */
  followedBytes: number;
  push(message: Reply): void;
  may(action: "read", namespace: string): boolean;
  isVisibleTo(viewer: Viewer): boolean;
};

export function nothingFollowed(): Followed {
  return { channel: new Set(), pattern: new Set(), shard: new Set() };
}

export class PubSub {
  readonly #peers: Pick<Peers, "publish" | "rows">;
  readonly #followers: { readonly [Kind in ChannelKind]: Map<string, Set<Subscriber>> } = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };

  constructor(peers: Pick<Peers, "publish" | "rows">) {
    this.#peers = peers;
  }

  follow(subscriber: Subscriber, kind: ChannelKind, name: string): void {
    const names = subscriber.followed[kind];
    if (!names.has(name)) subscriber.followedBytes += nameBytes + name.length;
    names.add(name);
    const followers = this.#followers[kind].get(name) ?? new Set();
    this.#followers[kind].set(name, followers.add(subscriber));
  }

  leave(subscriber: Subscriber, kind: ChannelKind, name: string): void {
    const wasThere = subscriber.followed[kind].delete(name);
    if (wasThere) subscriber.followedBytes -= nameBytes + name.length;
    const followers = this.#followers[kind].get(name);
    followers?.delete(subscriber);
    if (followers?.size === 0) this.#followers[kind].delete(name);
  }

  leaveAll(subscriber: Subscriber): void {
    for (const kind of ["channel", "pattern", "shard"] as const) {
      for (const name of [...subscriber.followed[kind]]) this.leave(subscriber, kind, name);
    }
  }

  /** Sends messages to all nodes. Resolves with the number of subscribers that got them. */
  async publish(messages: readonly Published[]): Promise<number> {
    const here = this.deliver(messages);
    return here + (await this.#peers.publish(messages));
  }

  /** The same without waiting. A message that does not arrive is lost. */
  send(messages: readonly Published[]): void {
    this.publish(messages).catch(() => undefined);
  }

  /** Passes messages on to the subscribers here; returns their number. */
  deliver(messages: readonly Published[]): number {
    return messages.reduce((receivers, one) => receivers + this.#deliver(one), 0);
  }

  #deliver({ namespace, channel, message, isSharded }: Published): number {
    const name = textOf(channel);
    const mayHear = (one: Subscriber) => namespace === undefined || one.may("read", namespace);
    let receivers = 0;
    for (const one of this.#followers[isSharded ? "shard" : "channel"].get(name) ?? []) {
      if (!mayHear(one)) continue;
      one.push({ kind: "push", items: [isSharded ? "smessage" : "message", channel, message] });
      receivers++;
    }
    if (isSharded) return receivers;
    for (const [pattern, followers] of this.#followers.pattern) {
      const glob = bytesOf(pattern);
      if (!matchesGlob(glob, channel)) continue;
      for (const one of followers) {
        if (!mayHear(one)) continue;
        one.push({ kind: "push", items: ["pmessage", glob, channel, message] });
        receivers++;
      }
    }
    return receivers;
  }

  /** How many names of a kind the subscribers here follow. */
  count(kind: ChannelKind): number {
    return this.#followers[kind].size;
  }

  /**
   * The names that subscribers here follow, or these names, with their numbers of subscribers.
   * Only subscribers that the viewer may see count.
   */
  rows(kind: ChannelKind, names: readonly Uint8Array[], viewer: Viewer | undefined): PeerRows {
    const followers = this.#followers[kind];
    const countOf = (name: string): number => {
      const all = followers.get(name) ?? new Set();
      return viewer === undefined
        ? all.size
        : [...all].filter((one) => one.isVisibleTo(viewer)).length;
    };
    const all = names.length > 0 ? names.map(textOf) : [...followers.keys()];
    const rows = all.map((name) => ({ name: bytesOf(name), count: countOf(name) }));
    return names.length > 0 ? rows : rows.filter(({ count }) => count > 0);
  }

  /** The same for the subscribers of all nodes. */
  rowsEverywhere(
    kind: ChannelKind,
    names: readonly Uint8Array[],
    viewer: Viewer | undefined,
  ): Promise<PeerRows> {
    return this.#peers.rows({ of: kind, names, viewer });
  }

  /** A line for each client of all nodes that the viewer may see. */
  clients(viewer: Viewer | undefined): Promise<PeerRows> {
    return this.#peers.rows({ of: "client", names: [], viewer });
  }
}
