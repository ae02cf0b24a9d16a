// Redis Pub/Sub commands: SUBSCRIBE, PUBLISH, PUBSUB and their pattern and shard variants.

import { setImmediate as nextTurn } from "node:timers/promises";
import { emptyBytes } from "../../../base/bytes.js";
import { matchesGlob } from "../../../model/glob.js";
import { runInSlices } from "../../../platform/time-slicer.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { type Args, bytesOf, textOf, upper } from "../../../redis/types/args.js";
import { type Client, type ClientCommand, type Confirmations, clientCommands } from "../client.js";
import { viewerOf } from "../client-visibility.js";
import type { PeerRows } from "../peers.js";
import { type ChannelKind, namesAtOnce } from "../push/pubsub.js";
import { mayMatchEvents } from "../push/remote-subscribers.js";

const none = emptyBytes;
/** The channels whose subscribers are counted in one turn. */
const countedAtOnce = 4096;
const prefixes: { readonly [Kind in ChannelKind]: string } = {
  channel: "",
  pattern: "p",
  shard: "s",
};

/** The client's subscription count, as Redis reports it. */
function countOf({ subscribed }: Client, kind: ChannelKind): number {
  return kind === "shard"
    ? subscribed.shard.size
    : subscribed.channel.size + subscribed.pattern.size;
}

function notification(client: Client, verb: string, name: Reply, kind: ChannelKind): Reply {
  return { kind: "push", items: [verb, name, countOf(client, kind)] };
}

type Pushes = NonNullable<ClientCommand["pushes"]>;

const subscribe = (kind: ChannelKind): Pushes =>
  function* (client, args) {
    const { pubsub: hub } = client.services;
    for (let at = 1; at < args.length; at += namesAtOnce) {
      const names = args.slice(at, at + namesAtOnce);
      const replies = names.map((name) => {
        hub.subscribe(client, kind, textOf(name));
        return notification(client, `${prefixes[kind]}subscribe`, name, kind);
      });
      const isForEvents = names.some((name) => mayMatchEvents(kind, textOf(name)));
      yield { replies, ready: hub.remote.awaitPropagation(isForEvents) };
    }
  };

const unsubscribe = (kind: ChannelKind): Pushes =>
  function* (client, args) {
    const names = args.length > 1 ? args.slice(1) : [...client.subscribed[kind]];
    const verb = `${prefixes[kind]}unsubscribe`;
    if (names.length === 0) yield { replies: [notification(client, verb, null, kind)] };
    for (let at = 0; at < names.length; at += namesAtOnce) {
      const replies = names.slice(at, at + namesAtOnce).map((one) => {
        const name = typeof one === "string" ? one : textOf(one);
        client.services.pubsub.unsubscribe(client, kind, name);
        return notification(client, verb, bytesOf(name), kind);
      });
      yield { replies };
    }
  };

/** Passes on the confirmations of a command. Returns undefined if it has ended in this turn. */
export function runPushes(
  parts: Iterable<Confirmations>,
  take: (part: Confirmations) => void,
): Promise<void> | undefined {
  function* steps(): Generator<void> {
    for (const part of parts) yield take(part);
  }
  return runInSlices(steps(), 1);
}

/** Subscriptions are confirmed even if replies are turned off. */
function pushCommand(
  pushes: Pushes,
): Pick<ClientCommand, "serve" | "pushes" | "allowsSubscribers"> {
  return {
    allowsSubscribers: true,
    pushes,
    serve: (client, args) =>
      runPushes(pushes(client, args), ({ replies, ready }) => {
        if (ready !== undefined) client.holdOutput(ready);
        for (const one of replies) client.push(one);
      })?.then((): Reply => ({ kind: "encoded", bytes: none })),
  };
}

const publish =
  (isSharded: boolean) =>
  ({ services, namespace }: Client, [, channel = none, message = none]: Args) =>
    services.pubsub.publish([{ namespace, channel, message, isSharded }]);

/** Cluster clients query each node; all other clients expect a cluster-wide result. */
async function rowsOf(client: Client, kind: ChannelKind, names: Args): Promise<PeerRows> {
  const { pubsub: hub } = client.services;
  const requested = [kind, names, viewerOf(client)] as const;
  return client.kind === "cluster" ? hub.rows(...requested) : hub.clusterRows(...requested);
}

/** One count for each name, even a repeated one. */
async function countSubscribers(client: Client, kind: ChannelKind, names: Args): Promise<Reply> {
  const reply: Reply[] = [];
  for (let at = 0; at < names.length; at += countedAtOnce) {
    if (at > 0) await nextTurn();
    const part = names.slice(at, at + countedAtOnce);
    const distinct = new Map(part.map((name) => [textOf(name), name]));
    const rows = await rowsOf(client, kind, [...distinct.values()]);
    const counts = new Map(rows.map(({ name, count }) => [textOf(name), count]));
    for (const name of part) reply.push(name, counts.get(textOf(name)) ?? 0);
  }
  return reply;
}

async function pubsub(client: Client, args: Args): Promise<Reply> {
  const name = upper(args[1]);
  const kind = name === "NUMPAT" ? "pattern" : name.startsWith("SHARD") ? "shard" : "channel";
  if (name.endsWith("NUMSUB")) return countSubscribers(client, kind, args.slice(2));
  const rows = await rowsOf(client, kind, []);
  if (name === "NUMPAT") return rows.length;
  const [, , pattern] = args;
  return rows
    .map((row) => row.name)
    .filter((one) => pattern === undefined || matchesGlob(pattern, one));
}

// Messages are sent in order. Only the number of receivers has to be awaited.
const publishFlags = { writes: true, isPipelined: true } as const;
const parts = { channels: -2, shardchannels: -2, numsub: -2, shardnumsub: -2, numpat: 2 };

export const pubsubCommands = clientCommands("pubsub", {
  subscribe: [-2, "Subscribes to channels.", pushCommand(subscribe("channel"))],
  unsubscribe: [-1, "Unsubscribes from channels.", pushCommand(unsubscribe("channel"))],
  psubscribe: [-2, "Subscribes to channel patterns.", pushCommand(subscribe("pattern"))],
  punsubscribe: [-1, "Unsubscribes from channel patterns.", pushCommand(unsubscribe("pattern"))],
  ssubscribe: [-2, "Subscribes to shard channels.", pushCommand(subscribe("shard"))],
  sunsubscribe: [-1, "Unsubscribes from shard channels.", pushCommand(unsubscribe("shard"))],
  publish: [
    3,
    "Publishes a message to subscribers on all nodes.",
    { ...publishFlags, serve: publish(false) },
  ],
  spublish: [
    3,
    "Publishes a message to a shard channel.",
    { ...publishFlags, serve: publish(true) },
  ],
  pubsub: [
    -2,
    "Reports subscriptions; on the cluster port, only those of this node.",
    { parts, serve: pubsub },
  ],
});
