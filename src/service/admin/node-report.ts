// The status report that a node sends to the peer that handles an admin request.

import {
  counter,
  enumOf,
  flag,
  list,
  type Message,
  message,
  omittable,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type { Role } from "../../core/raft/ready.js";
import { introducedIn } from "../../model/feature-versions.js";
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
  delays: omittable(since(introducedIn.fullNodeReports, optional(delays), undefined), undefined),
  disk: omittable(since(introducedIn.fullNodeReports, optional(disk), undefined), undefined),
  links: omittable(
    since(introducedIn.fullNodeReports, optional(list(linkHealth)), undefined),
    undefined,
  ),
  /** From the leader: how long shards will still wait before they start without absent nodes. */
  coldStarts: omittable(
    since(introducedIn.coldStartReports, optional(list(coldStart)), undefined),
    undefined,
  ),
  warnings: omittable(
    since(introducedIn.warningReports, optional(list(text())), undefined),
    undefined,
  ),
  /** From the leader: how long it will still await each absent node. */
  returns: omittable(
    since(introducedIn.returnReports, optional(list(awaitedNode)), undefined),
    undefined,
  ),
});
export type NodeReport = ValueOf<typeof report>;

/** The format that a request asks for. Its payload is a cluster version, or empty for the first. */
export function nodeReportFormat([version = 1]: Uint8Array): Message<NodeReport> {
  return message(report, undefined, version);
}
