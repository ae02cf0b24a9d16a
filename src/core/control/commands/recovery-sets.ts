// Tracks the nodes whose write-ahead logs could restore each shard (its recovery set), and makes
// its durable namespaces unavailable until recovery if it restarts empty (PROTOCOL §21). A node
// leaves the recovery set only when the primary removes it from the in-sync set.

import type { Epoch } from "../../../model/ids.js";
import { firstSequence, noSequence } from "../../../model/sequence.js";
import {
  hasMember,
  isWithin,
  type Member,
  type RecoveryMember,
  type Shard,
} from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { durableIdsIn, durableNamespaces } from "../state/durable-namespaces.js";
import { withGap } from "../state/recovery-gaps.js";
import { recoverySourceOf } from "../state/recovery-source.js";

export function updateRecoverySets(draft: Draft, before: ControlState): void {
  if (durableNamespaces(draft).length + durableNamespaces(before).length === 0) return;
  const isSame = draft.namespaces === before.namespaces;
  for (const shard of draft.shards) {
    const earlier = before.shards[shard.id];
    if (isSame && earlier === shard && shard.recovery === undefined) continue;
    const next = withRecoveryState(draft, shard, earlier);
    const isChanged = next.recovery !== shard.recovery || next.recoverySet !== shard.recoverySet;
    if (isChanged) draft.putShard(next);
  }
}

function withRecoveryState(draft: Draft, shard: Shard, earlier: Shard | undefined): Shard {
  const ids = durableIdsIn(draft, shard.slots);
  if (ids.length === 0) return { ...shard, recovery: undefined, recoverySet: undefined };
  const since = draft.index as Epoch;
  const isColdStart = shard.coldEpoch === since && shard.restored?.epoch !== since;
  let { recovery } = shard;
  // ⚑ cold-start-closes
  if (isColdStart && shard.recoverySet !== undefined) {
    recovery ??= { since, namespaces: ids, offers: [], isOverdue: false, isForced: false };
  }
  if (recovery === undefined) {
    // A promoted read replica starts a new history.
    const retained = shard.staleEpoch === since ? resetRecovery(draft, shard) : shard;
    return { ...retained, recoverySet: withInSync(draft, retained, earlier) };
  }
  // Offers are for the slots of one shard.
  const isSplit = earlier === undefined || !isWithin(earlier.slots, shard.slots);
  if (isSplit) recovery = { ...recovery, since, offers: [] };
  const namespaces = recovery.namespaces.filter((id) => ids.includes(id));
  if (namespaces.length < recovery.namespaces.length) recovery = { ...recovery, namespaces };
  const closed = { ...shard, recovery };
  if (namespaces.length > 0 && recoverySourceOf(draft, closed).kind !== "empty") return closed;
  // ⚑ empty-reopening-is-recorded
  if (namespaces.length > 0) recordTotalLoss(draft, shard);
  const open = resetRecovery(draft, shard);
  return { ...open, recoverySet: withInSync(draft, open, undefined) };
}

/** Restarts the shard's recovery state, abandoning all its journals. */
function resetRecovery(draft: Draft, shard: Shard): Shard {
  const ended = { recovery: undefined, recoveryNotes: undefined, recoverySet: undefined };
  return withGap(draft, { ...shard, ...ended }, noSequence);
}

function recordTotalLoss(draft: Draft, { id, epoch }: Shard): void {
  const where = { shard: id, fromEpoch: epoch, toEpoch: draft.index as Epoch, from: undefined };
  draft.addLoss({ ...where, clean: false, keptThrough: 0, lostCount: 0, durable: "lost" });
  draft.record({ kind: "durable-loss", shards: [id], reason: "no node has the durable data" });
}

/** The recovery set with all in-sync members. */
function withInSync(draft: Draft, shard: Shard, earlier: Shard | undefined): Shard["recoverySet"] {
  let set = shard.recoverySet;
  for (const member of shard.inSync) {
    if (set !== undefined && hasMember(set, member)) continue;
    const former = set?.find(({ node }) => node === member.node);
    // A process restored from a checkpoint initially has only its predecessor's journal.
    const isResumed = former !== undefined && hasMember(earlier?.inSync ?? [], former);
    const added = isResumed ? { ...former, ...member } : recoveryMember(draft, shard, member);
    set = [...(set ?? []).filter((one) => one !== former), added];
  }
  return set;
}

/** The entry of a member that has the first record of the shard's epoch. */
export function recoveryMember(draft: Draft, { ordinal }: Shard, member: Member): RecoveryMember {
  const storeId = draft.nodes.get(member.node)?.storeId ?? ("" as RecoveryMember["storeId"]);
  const { node, incarnation } = member;
  return { node, incarnation, storeId, floor: firstSequence(ordinal) };
}

/** The recovery set of a merged shard. Both parts have the same members, or none. */
export function mergedRecoverySet(parts: readonly Shard[]): Shard["recoverySet"] {
  const members = parts.flatMap(({ recoverySet }) => recoverySet ?? []);
  const lowest = members
    .toSorted((a, b) => a.floor - b.floor)
    .filter((one, at, all) => all.findIndex(({ node }) => node === one.node) === at);
  return lowest.length === 0 ? undefined : lowest;
}
