// Returns the invalidations since a position, for callers that poll instead of subscribing.

import {
  bytes,
  counter,
  flag,
  list,
  optional,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/shape.js";
import { slotRange } from "../../model/data-request.js";
import type { Epoch, Sequence, ShardId } from "../../model/ids.js";
import type { ShardNews } from "./shard-news.js";
import type { ReadPosition } from "./subscription.js";
import type { Subscriptions } from "./subscriptions.js";

const named = { namespace: text(), sequence: counter<Sequence>() };

/** News as nodes tell them to each other. */
export const shardNews = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  sequence: counter<Sequence>(),
  events: list(
    union({
      key: struct({ ...named, key: bytes }),
      tag: struct({ ...named, tag: text() }),
      namespace: struct(named),
      lost: struct({ after: counter<Sequence>(), sequence: counter<Sequence>() }),
    }),
  ),
  gap: flag,
  slots: optional(slotRange),
  ended: flag,
});
export type SentNews = ValueOf<typeof shardNews>;

export const readPosition = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  sequence: counter<Sequence>(),
});

/** The events since these positions. Shards that this node does not lead are left out. */
export function newsSince(
  subscriptions: Subscriptions,
  positions: readonly ReadPosition[],
): readonly ShardNews[] {
  const heard: ShardNews[] = [];
  const subscribed = subscriptions.open({
    name: "",
    namespaces: undefined,
    tell: ({ shards }) => {
      heard.push(...shards);
      return true;
    },
  });
  subscribed.follow(positions, 1);
  subscribed.close();
  return heard;
}
