// Identifies a key across this node's shards, for the queues of pending loads.

import type { Brand } from "../../../base/brand.js";
import type { ShardId } from "../../../model/ids.js";

/** A shard and the hash of a key in it, as one number. */
export type KeyAddress = Brand<number, "KeyAddress">;

const hashRange = 2 ** 32;

export function keyAddress(shard: ShardId, hash: number): KeyAddress {
  return (shard * hashRange + hash) as KeyAddress;
}

export function shardOfAddress(address: KeyAddress): ShardId {
  return Math.floor(address / hashRange) as ShardId;
}

export function hashOfAddress(address: KeyAddress): number {
  return address % hashRange;
}
