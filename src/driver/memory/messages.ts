// The peer messages of memory management: usage reports, memory grants and samples of recent reads
// (PROTOCOL §C2).

import {
  bits32,
  counter,
  flag,
  intRange,
  list,
  message,
  signed,
  struct,
  union,
  type ValueOf,
} from "../../base/schema.js";
import type { Incarnation, ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { memoryGrant, shardUsage } from "../../model/memory/room.js";

/** The resend interval, and the timeout after which the receiver counts as unresponsive. */
export const resendMs = 250;
export const unresponsiveMs = 500;

const shard = intRange<ShardId>(0, limits.shardsMax - 1);

/** The incarnations of sender and receiver, and a sequence number per sender and message kind. */
const headerFields = {
  from: counter<Incarnation>(),
  to: counter<Incarnation>(),
  number: counter(),
};

const kinds = union({
  /** A sample of the reads that the sender has served. Only a hint for eviction policies. */
  reads: struct({ shards: list(struct({ shard, hashes: list(bits32) })) }),
  /** Primary → node: its usage counters, and the shards that the node replicates. */
  report: struct({
    ...headerFields,
    /** The grant in effect; 0 if none yet. */
    grant: counter(),
    /** False if the report only acknowledges that grant. */
    wantsAnswer: flag,
    grown: signed,
    pinned: signed,
    wanted: counter(),
    isEvicting: flag,
    shards: list(struct({ shard, usage: shardUsage })),
  }),
  /** Node → primary. */
  grant: struct({
    ...headerFields,
    /** The last report that the node has received. */
    report: counter(),
    wantsAnswer: flag,
    terms: memoryGrant,
    /** Shards whose catch-up to this node is paused until memory is free. */
    paused: list(shard),
    /** Joining shards that cannot fit on this node. Their writes are not charged to the grant. */
    rejected: list(shard),
  }),
});

export type MemoryMessage = ValueOf<typeof kinds>;
export type Report = Extract<MemoryMessage, { kind: "report" }>;
export type Grant = Extract<MemoryMessage, { kind: "grant" }>;
export const memoryMessage = message(kinds);
