// Finds the shards that can resume only from the files in one node's data directory (PROTOCOL §12).
// If the node registered with another directory, their data would be given up, although its volume
// may only be unmounted.

import type { ShardId } from "../../../model/ids.js";
import { hasMember, type Shard } from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import { isStopped } from "../state/planned-stops.js";
import { recoverySourceOf } from "../state/recovery-source.js";
import { type Roster, type RosterEntry, wasRunning } from "./roster.js";

export type StoreView = {
  readonly state: ControlState;
  readonly roster: Roster;
  /** The last entry that this leader had applied at its election. */
  readonly electedAtIndex: number;
};

/** The shards that cannot serve now, and may resume from this node's checkpoint or journal. */
export function shardsNeedingStore(entry: RosterEntry, view: StoreView): ShardId[] {
  const hasCheckpoint = mayHaveStopped(entry, view);
  return view.state.shards.flatMap((shard) => {
    // ⚑ checkpoint-defers-a-new-store
    const needsCheckpoint =
      hasCheckpoint && !view.roster.isServed(shard) && hasMember(shard.inSync, entry.member);
    // ⚑ journal-defers-a-new-store
    return needsCheckpoint || needsJournal(shard, entry, view) ? shard.id : [];
  });
}

/**
 * A stop goes unrecorded only while there is no quorum, which other nodes end by registering. They
 * have until this node is fenced.
 */
function mayHaveStopped(entry: RosterEntry, { roster, electedAtIndex }: StoreView): boolean {
  const { record } = entry;
  if (record.checkpoint !== undefined || isStopped(record)) return true;
  // ⚑ crashed-node-is-replaced-at-once
  if (wasRunning(entry)) return false;
  const hasRestarted = (other: RosterEntry): boolean =>
    other !== entry && other.record.incarnation > electedAtIndex;
  // ⚑ unrecorded-stop-defers-a-new-store
  return record.state !== "FENCED" || roster.all.some(hasRestarted);
}

function needsJournal(shard: Shard, { record }: RosterEntry, view: StoreView): boolean {
  const { state, roster } = view;
  const isMember = shard.recoverySet?.some(
    ({ node, storeId }) => node === record.id && storeId === record.storeId,
  );
  if (isMember !== true || state.settings.journal === "off") return false;
  if (shard.recovery === undefined) return !roster.isServed(shard);
  const source = recoverySourceOf(state, shard);
  // Until the live nodes have made their offers, any member's journal may be the best.
  return source.kind === "wait";
}
