// The commands that request and commit a shard merge (PROTOCOL §7, ADR 35). Both shards must be on
// the same nodes and paused by their primaries. Shard ids are contiguous, so the last shard takes
// the freed id.

import type { Epoch, Sequence, ShardId, ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import {
  departedMembersOf,
  hasMember,
  type Merge,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import {
  activeMerge,
  type MergeOperation,
  movesByShard,
  pauseOf,
  shardsPausedBy,
  splitsByShard,
} from "../state/operation.js";
import { mergedGaps } from "../state/recovery-gaps.js";
import { isActive } from "../state/registry.js";
import type { BeginMerge, CommandResult, MergeShards } from "./command.js";
import { abortHandOver } from "./hand-over.js";
import { mergedLockWait } from "./lock-waits.js";
import { checkExpectation, done, type Refusal, refused } from "./outcome.js";
import { mergedRecoverySet } from "./recovery-sets.js";
import { hasEpochsLeft, withNewEpoch } from "./shard-change.js";

/** A shard's state at its release. */
type PausedShard = { readonly shard: Shard; readonly last: Sequence; readonly time: ShardTime };

/** The initial state shared by all shards that one entry creates. */
type MergeBase = Omit<Merge, "parts" | "time" | "count"> & { readonly ordinal: number };

/** Records the request; the result's value is the operation's id. */
export function applyBeginMerge(draft: Draft, { at, reason }: BeginMerge): CommandResult {
  const [shard, other] = draft.shards.filter(({ slots }) => slots.hi + 1 === at || slots.lo === at);
  if (shard === undefined || other === undefined) {
    return refused(draft, "CONFLICT", `slot ${at} is not the boundary between two shards`);
  }
  if (hasLinkedNamespace(draft)) return refused(draft, "CONFLICT", linkedMessage);
  const [earlier = activeMerge(draft.inProgress)] = splitsByShard(draft.inProgress).values();
  if (earlier !== undefined) {
    const text = `operation ${earlier.id} ${earlier.kind}s shard ${earlier.shard}`;
    return refused(draft, "CONFLICT", `${text}; wait for it to finish`);
  }
  const head = { kind: "merge", shard: shard.id, basis: shard.epoch, phase: "queued" } as const;
  const id = draft.beginOperation({ ...head, other: other.id, renumbered: undefined, reason });
  return done(draft, id);
}

const linkedMessage =
  "shards cannot be merged while a namespace is linked: other regions would have to flush it";

function hasLinkedNamespace({ namespaces }: Pick<ControlState, "namespaces">): boolean {
  // ⚑ link-refuses-merges
  return [...namespaces.values()].some(({ config }) => config.link !== "none");
}

/** Why the shards of a merge cannot pause for it now; undefined if they can. */
export function mergeBlocker(
  state: Pick<ControlState, "shards" | "nodes" | "inProgress" | "namespaces">,
  merge: MergeOperation,
): string | undefined {
  const { shards, nodes, inProgress } = state;
  if (hasLinkedNamespace(state)) return linkedMessage;
  const paused = shardsPausedBy(merge, shards);
  const moves = movesByShard(inProgress);
  for (const shard of paused) {
    const { id, primary, inSync } = shard;
    if (primary === undefined) return `shard ${id} has no primary`;
    if (moves.has(id)) return `shard ${id} is being moved`;
    // ⚑ closed-shards-do-not-merge
    if (shard.recovery || departedMembersOf(shard).length > 0)
      return `shard ${id} is being recovered`;
    if (!hasEpochsLeft(shard)) return `shard ${id} has used up its epochs`;
    // A stopping node would checkpoint a replica that no shard can use.
    const ineligible = replicasOf(shard).find(
      (one) => !hasMember(inSync, one) || !isActive(nodes, one),
    );
    if (ineligible !== undefined)
      return `the copy of shard ${id} on ${ineligible.node} is not ready`;
  }
  const [shard, other] = paused;
  // ⚑ merged-on-the-same-nodes
  const isColocated = shard !== undefined && other !== undefined && areColocated(shard, other);
  return isColocated
    ? undefined
    : `shards ${merge.shard} and ${merge.other} are on different nodes`;
}

function areColocated(a: Shard, b: Shard): boolean {
  const isSame = a.inSync.length === b.inSync.length && sameMember(a.primary, b.primary);
  return isSame && a.inSync.every((member) => hasMember(b.inSync, member));
}

/** Merges two shards. Every in-sync replica has all their records, and can combine them. */
export function applyMerge(draft: Draft, { items }: MergeShards): CommandResult {
  const operation = activeMerge(draft.inProgress);
  if (operation === undefined) return refused(draft, "CONFLICT", "no merge is under way");
  const blocker = mergeBlocker(draft, operation);
  if (blocker !== undefined) return refused(draft, "CONFLICT", blocker);
  const released: PausedShard[] = [];
  for (const shard of shardsPausedBy(operation, draft.shards)) {
    const item = items.find(({ expect }) => expect.shard === shard.id);
    const isReleased = item !== undefined && checkExpectation(draft, item.expect) === shard;
    if (!isReleased || pauseOf(draft.inProgress, shard) === undefined) {
      return refused(draft, "CONFLICT", `shard ${shard.id} is not released to be merged`);
    }
    released.push({ shard, last: item.lastSequence, time: item.time });
  }
  commitMerge(draft, operation, released);
  return done(draft, operation.id);
}

function commitMerge(
  draft: Draft,
  operation: MergeOperation,
  released: readonly PausedShard[],
): void {
  const { shard: id, other, reason } = operation;
  const beginning = mergeBaseOf(draft, released);
  for (const { shard } of released) draft.endHandOver(shard, "done");
  const [pair, last] = [released.slice(0, 2), released.slice(2)];
  putMerged(draft, { id, parts: pair }, beginning);
  putMerged(draft, { id: other, parts: last }, beginning);
  draft.dropLastShard();
  const renumbered = last[0]?.shard.id;
  draft.putOperation({ ...operation, phase: "done", renumbered, endedAt: draft.index });
  const to = draft.shard(id)?.primary?.node ?? "";
  draft.record({ kind: "merge", shards: [id, other], to, reason });
  if (renumbered === undefined) return;
  const message = `shard ${renumbered} is now shard ${other}`;
  draft.record({ kind: "renumber", shards: [renumbered, other], reason: message });
}

function mergeBaseOf({ inProgress, losses }: Draft, released: readonly PausedShard[]): MergeBase {
  const max = (of: (part: PausedShard) => number): number => Math.max(...released.map(of));
  const isTruncated = losses.length >= limits.lossRowsMax;
  const lossEpochs = losses.filter(({ clean }) => !clean).map(({ toEpoch }) => toEpoch);
  return {
    // The index of the entry that began the last pause was never used as an epoch.
    epoch: max(({ shard }) => pauseOf(inProgress, shard)?.beganAt ?? 0) as Epoch,
    last: max(({ last }) => last) as Sequence,
    // ⚑ merged-above-all-parts
    ordinal: max(({ shard }) => shard.ordinal),
    lossEpochs: [...new Set(lossEpochs)],
    lossesKnownAfter: (isTruncated ? (losses[0]?.toEpoch ?? 0) : 0) as Epoch,
  };
}

/**
 * Adds a shard with the slots of all parts, on the first part's nodes. Does nothing without parts.
 */
function putMerged(
  draft: Draft,
  { id, parts }: { readonly id: ShardId; readonly parts: readonly PausedShard[] },
  { ordinal, ...beginning }: MergeBase,
): void {
  const inOrder = parts.toSorted((a, b) => a.shard.slots.lo - b.shard.slots.lo);
  const [first, lower, upper] = [parts[0]?.shard, inOrder[0]?.shard, inOrder.at(-1)?.shard];
  if (first?.primary === undefined || lower === undefined || upper === undefined) return;
  const time = Math.max(...parts.map((part) => part.time)) as ShardTime;
  const merge: Merge = {
    ...beginning,
    time,
    parts: inOrder.map(({ shard: { slots, epoch }, last, time: own }) => {
      // ⚑ merged-clocks-differ
      return { slots, epoch, last, behindMs: time - own };
    }),
    count: Math.max(...parts.map(({ shard }) => shard.merge?.count ?? 0)) + 1,
  };
  const options = { index: draft.index, primary: first.primary, takeover: "clean" } as const;
  const next = withNewEpoch({ ...first, ordinal }, { ...options, beginning: "kept" });
  draft.putShard({
    ...next,
    id,
    slots: { lo: lower.slots.lo, hi: upper.slots.hi },
    coldEpoch: merge.epoch,
    staleEpoch: undefined,
    merge,
    idSince: next.epoch,
    isSplitOff: lower.isSplitOff,
    recoverySet: mergedRecoverySet(parts.map(({ shard }) => shard)),
    gaps: mergedGaps(parts.map(({ shard }) => shard)),
    lockWait: mergedLockWait(parts.map(({ shard }) => shard)),
  });
}

/** Resumes the shards that were paused for a merge, without changing them. */
export function resumePausedShards(
  draft: Draft,
  merge: MergeOperation,
  reason: string,
): Refusal | undefined {
  for (const shard of shardsPausedBy(merge, draft.shards)) {
    const isPaused = pauseOf(draft.inProgress, shard) !== undefined;
    const refusal = isPaused ? abortHandOver(draft, shard, reason) : undefined;
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
