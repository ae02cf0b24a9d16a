// Redis Pub/Sub: this node's subscriptions, and message delivery to subscribers on all nodes.
// Delivery is best effort, as in Redis: messages are not stored.

import { pooledCopy } from "../../../base/byte-pool.js";
import { matchesGlob } from "../../../model/glob.js";
import { runInSlices } from "../../../platform/time-slicer.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import type { SubscriberQuery } from "../../../redis/executor.js";
import { bytesOf, textOf } from "../../../redis/types/args.js";
import type { PeerRows, Peers, PubSubMessage, Viewer } from "../peers.js";
import { Deliveries, type Delivery } from "./deliveries.js";
import { PatternIndex } from "./pattern-index.js";
import { RemoteSubscribers } from "./remote-subscribers.js";
import { type ChannelKind, type Counts, channelKinds, nameBytes } from "./subscriber-updates.js";

export type { ChannelKind };

/** A client's subscriptions, by kind. Names as in {@link textOf}. */
export type Followed = { readonly [Kind in ChannelKind]: Set<string> };

export type Subscriber = {
  readonly kind: "cluster" | "proxy";
  readonly subscribed: Followed;
  readonly caller: { readonly name: string | undefined } | undefined;
  /** The size of the subscribed names, including overhead. */
  subscribedBytes: number;
  push(message: Reply): void;
  may(action: "read", namespace: string): boolean;
  isVisibleTo(viewer: Viewer): boolean;
};

export function noSubscriptions(): Followed {
  return { channel: new Set(), pattern: new Set(), shard: new Set() };
}

/** More names than this are subscribed or unsubscribed in time slices. */
export const namesAtOnce = 256;
/** Estimated microseconds for testing a pattern, and for writing a message to a socket. */
const matchMicros = 0.5;
const pushMicros = (bytes: number): number => 20 + bytes / 500;

export class PubSub {
  readonly remote: RemoteSubscribers;
  /** Whether a message is withheld from the clients of the cluster port. */
  isForOtherNode: (message: PubSubMessage) => boolean = () => false;
  readonly #peers: Peers;
  readonly #mayRead: (user: string, namespace: string) => boolean;
  readonly #deliveries = new Deliveries();
  readonly #subscribers = {
    channel: new Map<string, Set<Subscriber>>(),
    pattern: new PatternIndex<Set<Subscriber>>(),
    shard: new Map<string, Set<Subscriber>>(),
  };

  /** @param mayRead authorizes the subscribers of other nodes */
  constructor(peers: Peers, mayRead: (user: string, namespace: string) => boolean) {
    this.#peers = peers;
    this.#mayRead = mayRead;
    this.remote = new RemoteSubscribers({
      ...peers.forSubscriberCounts(),
      names: (kind) => this.#subscribers[kind].keys(),
      counts: (kind, name) => countsByUser(this.#subscribers[kind].get(name) ?? []),
    });
  }

  subscribe(subscriber: Subscriber, kind: ChannelKind, name: string): void {
    const names = subscriber.subscribed[kind];
    if (!names.has(name)) subscriber.subscribedBytes += nameBytes + name.length;
    names.add(name);
    const subscribers = this.#subscribers[kind].get(name) ?? new Set();
    this.#subscribers[kind].set(name, subscribers.add(subscriber));
    this.remote.changed(kind, name);
  }

  unsubscribe(subscriber: Subscriber, kind: ChannelKind, name: string): void {
    const wasSubscribed = subscriber.subscribed[kind].delete(name);
    if (wasSubscribed) subscriber.subscribedBytes -= nameBytes + name.length;
    const subscribers = this.#subscribers[kind].get(name);
    subscribers?.delete(subscriber);
    if (subscribers?.size === 0) this.#subscribers[kind].delete(name);
    if (wasSubscribed) this.remote.changed(kind, name);
  }

  /** Returns undefined if the subscriber had few enough names to end in this turn. */
  unsubscribeAll(subscriber: Subscriber): Promise<void> | undefined {
    return runInSlices(this.#unsubscribeEach(subscriber), namesAtOnce);
  }

  *#unsubscribeEach(subscriber: Subscriber): Generator<void> {
    for (const kind of channelKinds) {
      for (const name of subscriber.subscribed[kind])
        yield this.unsubscribe(subscriber, kind, name);
    }
  }

  /** Sends messages to their subscribers on all nodes. Resolves with the number that got them. */
  async publish(messages: readonly PubSubMessage[]): Promise<number> {
    const [local, remote] = await Promise.all([
      this.deliver(messages),
      this.#peers.publish(messages, this.remote.recipientFilter(messages)),
    ]);
    return local + remote;
  }

  /** Publishes without waiting. Undelivered messages are not retried. */
  send(messages: readonly PubSubMessage[]): void {
    this.publish(messages).catch(() => undefined);
  }

  /** Delivers messages to local subscribers. Resolves with the number of receivers. */
  deliver(messages: readonly PubSubMessage[]): Promise<number> {
    const { channel: channels, pattern, shard } = this.#subscribers;
    const mayHaveSubscribers = ({ channel, isSharded }: PubSubMessage): boolean =>
      isSharded ? shard.has(textOf(channel)) : pattern.size > 0 || channels.has(textOf(channel));
    let bytes = 0;
    // The bytes may be borrowed, and the delivery may have to wait.
    const retained = messages.filter(mayHaveSubscribers).map((one) => {
      bytes += nameBytes + one.channel.length + one.message.length;
      return { ...one, channel: pooledCopy(one.channel), message: pooledCopy(one.message) };
    });
    if (retained.length === 0) return Promise.resolve(0);
    return this.#deliveries.add(this.#delivery(retained), bytes);
  }

  *#delivery(messages: readonly PubSubMessage[]): Delivery {
    let receivers = 0;
    for (const published of messages) {
      const { namespace, channel, message, isSharded } = published;
      const excluded = this.isForOtherNode(published) ? "cluster" : undefined;
      const kind = isSharded ? "smessage" : "message";
      for (const { glob, value: subscribers } of this.#candidates(channel, isSharded)) {
        yield matchMicros;
        if (glob !== undefined && !matchesGlob(glob, channel)) continue;
        const items = glob ? ["pmessage", glob, channel, message] : [kind, channel, message];
        // A client that subscribes again during the delivery must not get the message twice.
        for (const one of [...subscribers]) {
          if (!subscribers.has(one) || one.kind === excluded || !one.may("read", namespace))
            continue;
          one.push({ kind: "push", items });
          receivers++;
          yield pushMicros(message.length);
        }
      }
    }
    return receivers;
  }

  /** Yields the subscribers of a channel and of the patterns that may match it. */
  *#candidates(
    channel: Uint8Array,
    isSharded: boolean,
  ): Generator<{ readonly glob?: Uint8Array; readonly value: ReadonlySet<Subscriber> }> {
    const name = textOf(channel);
    const value = this.#subscribers[isSharded ? "shard" : "channel"].get(name);
    if (value !== undefined) yield { value };
    if (!isSharded) yield* [...this.#subscribers.pattern.candidates(name)];
  }

  /** How many subscribers in the cluster a message would reach. Counts from other nodes may lag. */
  subscribers({ namespace, channel, isSharded }: SubscriberQuery): number {
    let count = this.remote.count(channel, isSharded, (user) => this.#mayRead(user, namespace));
    for (const { glob, value: subscribers } of this.#candidates(channel, isSharded)) {
      if (glob !== undefined && !matchesGlob(glob, channel)) continue;
      for (const one of subscribers) if (one.may("read", namespace)) count++;
    }
    return count;
  }

  /** The number of names of this kind that have local subscribers. */
  count(kind: ChannelKind): number {
    return this.#subscribers[kind].size;
  }

  /**
   * Subscriber counts for these names, or for all local subscriptions. Counts only subscribers that
   * are visible to the viewer.
   */
  rows(kind: ChannelKind, names: readonly Uint8Array[], viewer: Viewer | undefined): PeerRows {
    const subscribers = this.#subscribers[kind];
    const countOf = (name: string): number => {
      const all = subscribers.get(name) ?? new Set();
      return viewer === undefined
        ? all.size
        : [...all].filter((one) => one.isVisibleTo(viewer)).length;
    };
    const all = names.length > 0 ? names.map(textOf) : [...subscribers.keys()];
    const rows = all.map((name) => ({ name: bytesOf(name), count: countOf(name) }));
    return names.length > 0 ? rows : rows.filter(({ count }) => count > 0);
  }

  /** Collects the subscription rows of all nodes. */
  clusterRows(
    kind: ChannelKind,
    names: readonly Uint8Array[],
    viewer: Viewer | undefined,
  ): Promise<PeerRows> {
    return this.#peers.rows({ of: kind, names, viewer });
  }

  /** The CLIENT LIST lines of all nodes, filtered for the viewer. */
  clients(viewer: Viewer | undefined): Promise<PeerRows> {
    return this.#peers.rows({ of: "client", names: [], viewer });
  }
}

function countsByUser(subscribers: Iterable<Subscriber>): Counts {
  const counts = new Map<string, number>();
  for (const { caller } of subscribers) {
    const user = caller?.name ?? "";
    counts.set(user, (counts.get(user) ?? 0) + 1);
  }
  return Array.from(counts, ([user, count]) => ({ user, count }));
}
