// The request and response from which a replica bounds its staleness. One exchange covers all
// shards that two nodes share, and lists only those whose position changed.

import { counter, double, list, message, struct, type ValueOf } from "../base/shape.js";
import { position } from "../model/data-request.js";
import type { Incarnation, ShardId } from "../model/ids.js";

/** The last answer that the asker has, and the process that gave it; 0 = none. */
const question = struct({ from: counter<Incarnation>(), heard: counter() });
export type AgeQuestion = ValueOf<typeof question>;
export const ageQuestion = message(question);

/** The position of a shard's primary. Epoch 0 = the node does not serve the shard. */
const shardPosition = struct({ shard: counter<ShardId>(), ...position.fields });
export type ShardPosition = ValueOf<typeof shardPosition>;

const answer = struct({
  from: counter<Incarnation>(),
  /** Counts the answers of this process from 1. */
  number: counter(),
  /** Milliseconds of the node's monotonic clock, at which the times of its shards run. */
  at: double(),
  /** The positions that the asker may not know yet. All others are still the same. */
  positions: list(shardPosition),
});
export type AgeAnswer = ValueOf<typeof answer>;
export const ageAnswer = message(answer);
