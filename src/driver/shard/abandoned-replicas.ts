// Saves the irreplaceable items of replicas that a cold start is about to discard (PROTOCOL §12).
// A node that was partitioned or paused for too long may have had their only copy.

import type { Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { isUnjournaled } from "../../core/control/state/durable-namespaces.js";
import type { Member } from "../../model/shard-map.js";
import type { Checkpoints } from "../../ports/checkpoints.js";
import { encodeSummary } from "../checkpoint-summary.js";
import type { ShardDriver } from "./shard-driver.js";

type Saver = {
  readonly self: Member;
  readonly checkpoints: Pick<Checkpoints, "setAside"> | undefined;
  readonly wall: () => number;
};

/** Call this before the replicas see `state`. It blocks, which costs a fenced node nothing. */
export function setAsideAbandoned(
  drivers: Iterable<ShardDriver>,
  state: ControlState,
  { self, checkpoints, wall }: Saver,
  now: Instant,
): void {
  const saved = [...drivers].flatMap((driver) => {
    const { record, shard, replica } = driver;
    const parts = record && isAbandoned(driver, state) ? replica.serialize(now) : undefined;
    if (record === undefined || parts === undefined) return [];
    return { parts, summary: { shard, ...record.slots, last: replica.last(), alone: false } };
  });
  const { clusterId } = state;
  if (saved.length === 0 || clusterId === undefined) return;
  const copies = { incarnation: self.incarnation, copies: saved.map(({ summary }) => summary) };
  // ⚑ abandoned-replica-is-set-aside
  checkpoints?.setAside?.({
    *parts() {
      for (const { parts } of saved) yield* parts.essentialWithoutLog;
    },
    summary: () => encodeSummary({ clusterId, wall: wall(), copies }),
  });
}

function isAbandoned({ shard, record, store }: ShardDriver, state: ControlState): boolean {
  const next = state.shards[shard];
  if (record === undefined || next === undefined || next.coldEpoch <= record.epoch) return false;
  // A merge keeps the items. The replicas of a closed shard hold none that are irreplaceable.
  if (next.coldEpoch === next.merge?.epoch || record.recovery !== undefined) return false;
  const populated = new Set(store.populatedNamespaces());
  const namespaces = [...state.namespaces.values()];
  return (
    store.hasDirty() || namespaces.some((one) => populated.has(one.id) && isUnjournaled(one, state))
  );
}
