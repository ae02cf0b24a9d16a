// Recognizes replicas that cannot become in sync, because their shard needs a journal and their
// node's disk is nearly full or fails (PROTOCOL §21). Other shards can still use such a node.

import { hasMember, type Member, type Shard } from "../../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import { durableIdsIn } from "../../state/durable-namespaces.js";
import type { LeaderView } from "../roster.js";

export function needsJournal({ slots }: Shard, state: ControlState): boolean {
  return state.settings.journal !== "off" && durableIdsIn(state, slots).length > 0;
}

export function isBlockedByDisk(shard: Shard, member: Member, cluster: LeaderView): boolean {
  const entry = cluster.roster.current(member);
  if (entry?.live !== true || entry.heartbeat?.hasBadDisk !== true) return false;
  return !hasMember(shard.inSync, member) && needsJournal(shard, cluster.state);
}
