// The request and response from which a replica bounds its staleness. One exchange covers all
// shards that two nodes share, and lists only those whose position changed.

import { counter, double, list, message, struct, type ValueOf } from "../../base/schema.js";
import { position } from "../../model/data-request.js";
import type { Incarnation, ShardId } from "../../model/ids.js";

/** The last response that the requester received, and its sender's incarnation; 0 if none. */
const requestShape = struct({ from: counter<Incarnation>(), heard: counter() });
export type AgeRequest = ValueOf<typeof requestShape>;
export const ageRequest = message(requestShape);

/** The position of a shard's primary. Epoch 0 means that the node does not serve the shard. */
const shardPosition = struct({ shard: counter<ShardId>(), ...position.fields });
export type ShardPosition = ValueOf<typeof shardPosition>;

const responseShape = struct({
  from: counter<Incarnation>(),
  /** The response's sequence number within this process, from 1. */
  number: counter(),
  /** The sender's monotonic clock in milliseconds, which drives its shard clocks. */
  at: double(),
  /** The positions that the requester may not know yet. All others are still the same. */
  positions: list(shardPosition),
});
export type AgeResponse = ValueOf<typeof responseShape>;
export const ageResponse = message(responseShape);
