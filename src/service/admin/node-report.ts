// The status report that a node sends to the peer that handles an admin request.

import { counter, list, message, struct, type ValueOf, word } from "../../base/shape.js";
import { nodeNameOrNone, type ShardId } from "../../model/ids.js";
import type { Role } from "../../raft/ready.js";

const report = struct({
  pid: counter(),
  role: word<Role>(["follower", "preCandidate", "candidate", "leader", "learner"]),
  term: counter(),
  leader: nodeNameOrNone,
  bytesUsed: counter(),
  /** Shards that the node serves as primary with a valid lease. */
  serving: list(counter<ShardId>()),
});
export type NodeReport = ValueOf<typeof report>;

export const nodeReport = message(report);
