// Peer messages that report which replicas and near caches have applied an invalidation.

import { concatBytes } from "../../base/bytes.js";
import {
  counter,
  flag,
  list,
  message,
  omittable,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type { Sequence, ShardId } from "../../model/ids.js";

/** A node or near cache, and the milliseconds until it confirmed; undefined means not in time. */
export const deliveryAck = struct({ name: text(), ms: optional(counter()) });
export type DeliveryAck = ValueOf<typeof deliveryAck>;

/** Asks a primary which replicas have its shards' records up to these sequences. */
const requestShape = struct({
  positions: list(struct({ shard: counter<ShardId>(), sequence: counter<Sequence>() })),
  /** Only the replicas in this region, and no near caches; undefined means all. */
  region: optional(text()),
  /** Whether a caller waits for the response. Otherwise it is only for later traces. */
  isAwaited: flag,
  /** The invalidated namespace; empty means unknown. */
  namespace: omittable(text(), ""),
});
export type DeliveryRequest = ValueOf<typeof requestShape> & {
  /** Whether no tag and no whole namespace was invalidated. */
  readonly isKeysOnly?: boolean;
  /** Whether it was withheld from linked clusters. */
  readonly isLocal?: boolean;
  /** Whether the whole namespace was invalidated. */
  readonly isFlush?: boolean;
};
export type InvalidationScope = Pick<DeliveryRequest, "namespace" | "isKeysOnly">;
const deliveryRequest = message(requestShape, {
  what: "an invalidation progress request",
  format: 0,
});

export function encodeRequest(request: DeliveryRequest): Uint8Array {
  const bytes = deliveryRequest.encode(request);
  const flags =
    (request.isKeysOnly ? 1 : 0) | (request.isLocal ? 2 : 0) | (request.isFlush ? 4 : 0);
  if (flags === 0) return bytes;
  // A second 0 announces the flags, since the position count is never 0.
  return concatBytes([Uint8Array.of(0, 0, flags), bytes]);
}

export function decodeRequest(bytes: Uint8Array): DeliveryRequest {
  if (bytes[0] === 0 && bytes[1] === 0) {
    const [, , flags = 0] = bytes;
    const scope = { isKeysOnly: (flags & 1) !== 0, isLocal: (flags & 2) !== 0 };
    return { isFlush: (flags & 4) !== 0, ...scope, ...deliveryRequest.decode(bytes.subarray(3)) };
  }
  return deliveryRequest.decode(bytes);
}

/** A primary's response, once all have confirmed, or at the deadline. */
const responseShape = struct({
  /** The requested shards that it serves. */
  shards: list(struct({ shard: counter<ShardId>(), copies: list(deliveryAck) })),
  nearCaches: list(deliveryAck),
});
export type DeliveryReport = ValueOf<typeof responseShape>;
export const deliveryResponse = message(responseShape);
