// The commands that request, commit and abort a shard split (PROTOCOL §7, ADR 15). The primary must
// pause (release) the shard first. Only splits add shards to a cluster.

import type { ShardId, Slot } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { ordinalLimit } from "../../../model/sequence.js";
import { lastRenumbering, memberText, type Shard, sameMember } from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { activeMerge, type SplitOperation, splitsByShard } from "../state/operation.js";
import { isEligible } from "../state/registry.js";
import type { BeginSplit, CommandResult, Split } from "./command.js";
import { abortHandOver } from "./hand-over.js";
import { Batch, conflict, type Refusal } from "./outcome.js";
import { hasEpochsLeft, withNewEpoch } from "./shard-change.js";

/** Records the request; the result's value is the operation's id. */
export function applyBeginSplit(draft: Draft, command: BeginSplit): CommandResult {
  const { at, reason, isAutomatic } = command;
  const batch = new Batch(draft);
  let id = 0;
  batch.shard(command.shard, (shard) => {
    const refusal = splitSlotRefusal(draft, shard, at);
    if (refusal !== undefined) return refusal;
    const head = { kind: "split", shard: shard.id, basis: shard.epoch, phase: "queued" } as const;
    const mark = isAutomatic === true ? { isAutomatic } : {};
    id = draft.beginOperation({ ...head, at, into: undefined, reason, ...mark });
    return undefined;
  });
  return batch.result(id);
}

function splitSlotRefusal(draft: Draft, shard: Shard, at: Slot): Refusal | undefined {
  const { lo, hi } = shard.slots;
  if (lo === hi) return conflict(`shard ${shard.id} cannot be split: it has only one slot`);
  if (at <= lo || at > hi) {
    const message = `shard ${shard.id} can be split at slots ${lo + 1} to ${hi}, not at ${at}`;
    return { code: "INVALID_ARGUMENT", message };
  }
  const existing = splitsByShard(draft.inProgress).get(shard.id);
  if (existing !== undefined)
    return conflict(`operation ${existing.id} is already splitting shard ${shard.id}`);
  const merge = activeMerge(draft.inProgress);
  if (merge !== undefined)
    return conflict(`operation ${merge.id} merges shards; wait for it to finish`);
  return shardLimitRefusal(draft);
}

function shardLimitRefusal(draft: Draft): Refusal | undefined {
  if (draft.shards.length < limits.shardsMax) return undefined;
  return conflict(`the limit of ${limits.shardsMax} shards is reached; merge shards first`);
}

/**
 * Splits a shard. The primary waited until every in-sync replica had its last record, so any of
 * them can succeed it in either shard.
 */
export function applySplit(draft: Draft, command: Split): CommandResult {
  const batch = new Batch(draft);
  batch.applyIfCurrent(command.expect, (shard) => {
    const split = splitsByShard(draft.inProgress).get(shard.id);
    const refusal = splitRefusal(draft, shard, split);
    if (refusal !== undefined || split === undefined) return refusal;
    commitSplit(draft, shard, split);
    return undefined;
  });
  return batch.result();
}

function splitRefusal(
  draft: Draft,
  shard: Shard,
  split: SplitOperation | undefined,
): Refusal | undefined {
  const { primary } = shard;
  if (split === undefined || !sameMember(draft.handOverOf(shard)?.to, primary)) {
    return conflict(`shard ${shard.id} is not released to be split`);
  }
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  if (primary === undefined || !isEligible(draft.nodes, primary)) {
    return conflict(`${memberText(primary)} is fenced or stale`);
  }
  return shardLimitRefusal(draft);
}

function commitSplit(draft: Draft, shard: Shard, split: SplitOperation): void {
  const { primary } = shard;
  if (primary === undefined) return;
  const { lo, hi } = shard.slots;
  const into = draft.shards.length as ShardId;
  draft.endHandOver(shard, "done");
  const next = withNewEpoch(shard, {
    index: draft.index,
    primary,
    takeover: "clean",
    beginning: "kept",
  });
  draft.putShard({ ...next, slots: { lo, hi: (split.at - 1) as Slot } });
  const { isSplitOff, ...upper } = { ...next, id: into, slots: { lo: split.at, hi } };
  const mark = split.isAutomatic === true ? { isSplitOff: true } : {};
  draft.putShard({ ...withFreedId(draft, upper), ...mark });
  draft.putOperation({ ...split, phase: "done", into, endedAt: draft.index });
  const shards = [shard.id, into];
  draft.record({ kind: "split", shards, to: primary.node, reason: split.reason });
}

/** After a merge, the next id may have had other slots. Its sequences continue above theirs. */
function withFreedId({ shards }: Draft, shard: Shard): Shard {
  // ⚑ freed-id-is-marked
  if (lastRenumbering(shards) === 0) return shard;
  const highest = shards.reduce((max, { ordinal }) => Math.max(max, ordinal), shard.ordinal);
  const ordinal = highest + 1 < ordinalLimit ? highest + 1 : highest;
  return { ...shard, ordinal, idSince: shard.epoch };
}

/** Cancels a split that has not taken effect yet. */
export function cancelSplit(
  draft: Draft,
  split: SplitOperation,
  reason: string,
): Refusal | undefined {
  const shard = draft.shard(split.shard);
  const isPausing = shard !== undefined && sameMember(draft.handOverOf(shard)?.to, shard.primary);
  const refusal = isPausing ? abortHandOver(draft, shard, reason) : undefined;
  if (refusal !== undefined) return refusal;
  draft.putOperation({ ...split, phase: "aborted", outcome: reason, endedAt: draft.index });
  draft.record({ kind: "split-aborted", shards: [split.shard], reason });
  return undefined;
}
