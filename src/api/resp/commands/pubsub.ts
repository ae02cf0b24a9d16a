// Redis Pub/Sub commands: SUBSCRIBE, PUBLISH, PUBSUB and their pattern and shard variants.

import { emptyBytes } from "../../../base/bytes.js";
import { matchesGlob } from "../../../model/glob.js";
import { type Args, bytesOf, textOf, upper } from "../../../redis/types/args.js";
import type { Reply } from "../../../resp/reply.js";
import { type Client, type ClientCommand, clientCommands } from "../client.js";
import { viewerOf } from "../client-visibility.js";
import type { ChannelKind } from "../push/pubsub.js";
import { mayMatchEvents } from "../push/remote-subscribers.js";

const none = emptyBytes;
const verbs: { readonly [Kind in ChannelKind]: string } = { channel: "", pattern: "p", shard: "s" };

/** The number that the client follows, as Redis counts them. */
function countOf({ followed }: Client, kind: ChannelKind): number {
  return kind === "shard" ? followed.shard.size : followed.channel.size + followed.pattern.size;
}

function news(client: Client, verb: string, name: Reply, kind: ChannelKind): Reply {
  return { kind: "push", items: [verb, name, countOf(client, kind)] };
}

type Tells = NonNullable<ClientCommand["tells"]>;

const follow =
  (kind: ChannelKind): Tells =>
  (client, words) =>
    words.slice(1).map((name) => {
      client.services.pubsub.follow(client, kind, textOf(name));
      return news(client, `${verbs[kind]}subscribe`, name, kind);
    });

const leave =
  (kind: ChannelKind): Tells =>
  (client, words) => {
    const named = words.slice(1).map(textOf);
    const names = named.length > 0 ? named : [...client.followed[kind]];
    const verb = `${verbs[kind]}unsubscribe`;
    if (names.length === 0) return [news(client, verb, null, kind)];
    return names.map((name) => {
      client.services.pubsub.leave(client, kind, name);
      return news(client, verb, bytesOf(name), kind);
    });
  };

/** Clients are told what they follow even if they want no replies. */
function telling(tells: Tells): Pick<ClientCommand, "serve" | "tells" | "isForSubscribers"> {
  return {
    isForSubscribers: true,
    tells,
    serve: (client, words) => {
      for (const one of tells(client, words)) client.push(one);
      return undefined;
    },
  };
}

/**
 * Nodes generate keyspace events only for known subscribers, so the confirmation waits for that.
 */
function subscribing(kind: ChannelKind): ReturnType<typeof telling> {
  const row = telling(follow(kind));
  const serveLater = async (client: Client, args: Args): Promise<Reply> => {
    // The empty reply first takes its place in the output, and holds back what is pushed after it.
    await Promise.resolve();
    row.serve(client, args);
    await client.services.pubsub.remote.propagated();
    return { kind: "encoded", bytes: none };
  };
  const serve: ClientCommand["serve"] = (client, args) => {
    const isForEvents = args.slice(1).some((name) => mayMatchEvents(kind, textOf(name)));
    return isForEvents ? serveLater(client, args) : row.serve(client, args);
  };
  return { ...row, serve };
}

const publish =
  (isSharded: boolean) =>
  ({ services, namespace }: Client, [, channel = none, message = none]: Args) =>
    services.pubsub.publish([{ namespace, channel, message, isSharded }]);

/** Clients of a cluster ask each node; all others expect the answer for everybody. */
async function pubsub(client: Client, words: Args): Promise<Reply> {
  const name = upper(words[1]);
  const kind = name === "NUMPAT" ? "pattern" : name.startsWith("SHARD") ? "shard" : "channel";
  const isCount = name.endsWith("NUMSUB");
  const names = isCount ? words.slice(2) : [];
  if (isCount && names.length === 0) return [];
  const { pubsub: hub } = client.services;
  const asked = [kind, names, viewerOf(client)] as const;
  const rows = client.kind === "cluster" ? hub.rows(...asked) : await hub.rowsEverywhere(...asked);
  if (name === "NUMPAT") return rows.length;
  if (isCount) return rows.flatMap((row): Reply[] => [row.name, row.count]);
  const [, , pattern] = words;
  return rows
    .map((row) => row.name)
    .filter((one) => pattern === undefined || matchesGlob(pattern, one));
}

// Messages leave in their order. Only the number of receivers has to be awaited.
const sends = { writes: true, isOvertaken: true } as const;
const parts = { channels: -2, shardchannels: -2, numsub: -2, shardnumsub: -2, numpat: 2 };

export const pubsubCommands = clientCommands("pubsub", {
  subscribe: [-2, "Subscribes to channels.", subscribing("channel")],
  unsubscribe: [-1, "Unsubscribes from channels.", telling(leave("channel"))],
  psubscribe: [-2, "Subscribes to channel patterns.", subscribing("pattern")],
  punsubscribe: [-1, "Unsubscribes from channel patterns.", telling(leave("pattern"))],
  ssubscribe: [-2, "Subscribes to shard channels.", telling(follow("shard"))],
  sunsubscribe: [-1, "Unsubscribes from shard channels.", telling(leave("shard"))],
  publish: [
    3,
    "Publishes a message to subscribers on all nodes.",
    { ...sends, serve: publish(false) },
  ],
  spublish: [3, "Publishes a message to a shard channel.", { ...sends, serve: publish(true) }],
  pubsub: [
    -2,
    "Reports subscriptions; on the cluster port, only those of this node.",
    { parts, serve: pubsub },
  ],
});
