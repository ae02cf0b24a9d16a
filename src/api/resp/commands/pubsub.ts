// Redis Pub/Sub commands: SUBSCRIBE, PUBLISH, PUBSUB and their pattern and shard variants.

import { emptyBytes } from "../../../base/bytes.js";
import { matchesGlob } from "../../../model/glob.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { type Args, bytesOf, textOf, upper } from "../../../redis/types/args.js";
import { type Client, type ClientCommand, clientCommands } from "../client.js";
import { viewerOf } from "../client-visibility.js";
import type { ChannelKind } from "../push/pubsub.js";
import { mayMatchEvents } from "../push/remote-subscribers.js";

const none = emptyBytes;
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

const subscribe =
  (kind: ChannelKind): Pushes =>
  (client, args) => {
    const replies = args.slice(1).map((name) => {
      client.services.pubsub.subscribe(client, kind, textOf(name));
      return notification(client, `${prefixes[kind]}subscribe`, name, kind);
    });
    const isForEvents = args.slice(1).some((name) => mayMatchEvents(kind, textOf(name)));
    return { replies, ready: client.services.pubsub.remote.awaitPropagation(isForEvents) };
  };

const unsubscribe =
  (kind: ChannelKind): Pushes =>
  (client, args) => {
    const named = args.slice(1).map(textOf);
    const names = named.length > 0 ? named : [...client.subscribed[kind]];
    const verb = `${prefixes[kind]}unsubscribe`;
    if (names.length === 0) return { replies: [notification(client, verb, null, kind)] };
    const replies = names.map((name) => {
      client.services.pubsub.unsubscribe(client, kind, name);
      return notification(client, verb, bytesOf(name), kind);
    });
    return { replies };
  };

/** Subscriptions are confirmed even if replies are turned off. */
function pushCommand(
  pushes: Pushes,
): Pick<ClientCommand, "serve" | "pushes" | "allowsSubscribers"> {
  return {
    allowsSubscribers: true,
    pushes,
    serve: (client, args) => {
      const { replies, ready } = pushes(client, args);
      if (ready !== undefined) client.holdOutput(ready);
      for (const one of replies) client.push(one);
      return undefined;
    },
  };
}

const publish =
  (isSharded: boolean) =>
  ({ services, namespace }: Client, [, channel = none, message = none]: Args) =>
    services.pubsub.publish([{ namespace, channel, message, isSharded }]);

/** Cluster clients query each node; all other clients expect a cluster-wide result. */
async function pubsub(client: Client, args: Args): Promise<Reply> {
  const name = upper(args[1]);
  const kind = name === "NUMPAT" ? "pattern" : name.startsWith("SHARD") ? "shard" : "channel";
  const isCount = name.endsWith("NUMSUB");
  const names = isCount ? args.slice(2) : [];
  if (isCount && names.length === 0) return [];
  const { pubsub: hub } = client.services;
  const requested = [kind, names, viewerOf(client)] as const;
  const rows =
    client.kind === "cluster" ? hub.rows(...requested) : await hub.clusterRows(...requested);
  if (name === "NUMPAT") return rows.length;
  if (isCount) return rows.flatMap((row): Reply[] => [row.name, row.count]);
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
