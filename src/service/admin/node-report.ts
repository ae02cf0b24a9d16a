// The status report that a node sends to the peer that handles an admin request.

import {
  counter,
  enumOf,
  flag,
  list,
  message,
  omittable,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type { Role } from "../../core/raft/ready.js";
import { type NodeId, nodeNameOrNone, type ShardId } from "../../model/ids.js";
import { linkHealth } from "../../model/links.js";

const delays = struct({
  eventLoopMs: counter(),
  queueMs: counter(),
  replicationMs: counter(),
  isShedding: flag,
});

const disk = struct({
  problem: optional(text()),
  setAside: list(struct({ path: text(), bytes: counter() })),
});

const coldStart = struct({ shard: counter<ShardId>(), inMs: counter() });

/** `deferredFor` lists the shards that delay the node's registration with another store. */
const awaitedNode = struct({
  node: text<NodeId>(),
  inMs: counter(),
  deferredFor: list(counter<ShardId>()),
});

const report = struct({
  pid: counter(),
  role: enumOf<Role>(["follower", "preCandidate", "candidate", "leader", "learner"]),
  term: counter(),
  leader: nodeNameOrNone,
  bytesUsed: counter(),
  /** Shards that the node serves as primary with a valid lease. */
  serving: list(counter<ShardId>()),
  delays: omittable(optional(delays), undefined),
  disk: omittable(optional(disk), undefined),
  links: omittable(optional(list(linkHealth)), undefined),
  /** From the leader: how long shards will still wait before they start without absent nodes. */
  coldStarts: omittable(optional(list(coldStart)), undefined),
  warnings: omittable(optional(list(text())), undefined),
  /** From the leader: how long it will still await each absent node. */
  returns: omittable(optional(list(awaitedNode)), undefined),
});
export type NodeReport = ValueOf<typeof report>;

export const nodeReport = message(report);
/** The payload of a request: the cluster version of the report's format. */
export const nodeReportRequest = Uint8Array.of(10);
