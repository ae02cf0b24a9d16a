// Error messages of control commands in the wording of cluster versions 1 to 3. The result of an
// admin request is part of the hashed state, and nodes replay old entries until the log is
// compacted, so every release must produce these texts for them.

import type { ClusterVersion } from "../../../model/cluster-version.js";
import { introducedIn } from "../../../model/feature-versions.js";

/** The current and the released text. Both have the same values, `{}`, in the same order. */
const rewordings: readonly (readonly [string, string])[] = [
  [
    "shard {} has no other in-sync replica; wait for a backup to catch up",
    "shard {} has no other in-sync copy",
  ],
  ['node "{}" does not exist', 'no node "{}"'],
  [
    "{} has no in-sync replica of shard {}; eligible nodes: {}",
    "{} has no in-sync copy of shard {} to take over; have: {}",
  ],
  [
    "shard {} has no live primary; wait for its failover",
    "shard {} has no primary that could hand over",
  ],
  [
    "operation {} is in progress on shard {}; wait for it to finish",
    "operation {} is under way on shard {}",
  ],
  ["slot {} is not the boundary between two shards", "no two shards meet at slot {}"],
  ["{}; wait for it to finish", "{}; wait for its end"],
  ["shard {} cannot be split: it has only one slot", "shard {} has one slot only"],
  [
    "shard {} can be split at slots {} to {}, not at {}",
    "shard {} can be cut at slots {} to {}, not at {}",
  ],
  ["operation {} is already splitting shard {}", "operation {} splits shard {} already"],
  [
    "the limit of {} shards is reached; merge shards first",
    "the cluster has {} shards already, which is the most",
  ],
  [
    "the limit of {} namespaces is reached; delete one first",
    "the cluster has {} namespaces already, which is the most",
  ],
  [
    "the limit of {} nodes is reached; remove one first",
    "the cluster has {} nodes already, which is the most",
  ],
  [
    "the limit of {} users is reached; delete one first",
    "the cluster has {} users already, which is the most",
  ],
  ['namespace "{}" does not exist', 'no namespace is called "{}"'],
  ["redis_db {} is already assigned to namespace {}", "redis_db {} is namespace {} already"],
  ["user {} does not exist", "no user is called {}"],
  [
    "user {} has all permissions; its role cannot be changed",
    "user {} may do everything; its role cannot be changed",
  ],
  ["a rebalance is already in progress (operation {})", "operation {} rebalances already"],
  ["replicas must be in {}, but {} is in {}", "copies belong in {}, and {} is in {}"],
  [
    "{} was removed; it can rejoin with an empty data directory",
    "{} is gone; it may register anew",
  ],
  ["namespace {} or {} changed concurrently; retry", "{} or {} has changed meanwhile"],
  [
    "{} is sized as a percentage of memory; change its max_bytes_pct instead",
    "{} has a part of the nodes' memory, not a size: change its max_bytes_pct instead",
  ],
];

const templates = rewordings.map(([current, released]) => ({
  pattern: new RegExp(`^${current.replace(/[()]/g, "\\$&").replaceAll("{}", "(.*)")}$`, "s"),
  parts: released.split("{}"),
}));

/** The text that a cluster of `version` stores for an error message. */
export function messageForVersion(version: ClusterVersion, message: string): string {
  if (version >= introducedIn.rewordedMessages) return message;
  for (const { pattern, parts } of templates) {
    const values = pattern.exec(message);
    if (values !== null) return parts.map((part, at) => part + (values[at + 1] ?? "")).join("");
  }
  return message;
}
