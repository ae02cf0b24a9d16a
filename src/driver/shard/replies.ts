// Creates the reply to a client from the result of a read or a write.

import { unreachable } from "../../base/assert.js";
import { emptyBytes } from "../../base/bytes.js";
import type { MutationOutcome } from "../../model/data-record.js";
import type {
  DataReply,
  GetReply,
  ReplyFence,
  ServedBy,
  WriteBehindRequest,
} from "../../model/data-request.js";
import { claimResultOf, foundItem } from "../../model/delete-outcome.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ReadResult } from "../../model/read-result.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { Evaluation, MutationRequest } from "../../model/shard-store.js";

/** The parts of a read's reply that do not come from the item. */
export type ReadContext = {
  readonly now: ShardTime;
  /** The replica's last sequence. */
  readonly last: Sequence;
  readonly servedBy: ServedBy;
  readonly origin: Omit<ReplyFence, "sequence">;
};

/** The reply to a read, with a copy of the value. */
export function replyToRead(read: ReadResult, hit: boolean, context: ReadContext): GetReply {
  const { now, last, servedBy, origin } = context;
  const sequence = Math.max(read.dependsOn, hit ? read.version : 0);
  return {
    kind: "get",
    status: hit ? "HIT" : "MISS",
    value: hit ? read.copy() : emptyBytes,
    version: hit ? read.version : 0,
    ttlMs: hit ? remainingTtl(read.expiresAt, now) : undefined,
    ageMs: hit ? Math.max(0, Math.floor(now - read.writtenAt)) : 0,
    loadStamp: hit ? 0 : last,
    servedBy,
    fence: { shard: origin.shard, epoch: origin.epoch, mapVersion: origin.mapVersion, sequence },
  };
}

/** The parts of a reply that do not come from the evaluation. */
export type ReplyContext = {
  readonly fence: ReplyFence;
  /**
   * The sequence of the mutation's record, or, without a record, the one that the reply depends on.
   */
  readonly sequence: Sequence;
  readonly achieved: number;
  readonly now: ShardTime;
  readonly slots: SlotRange;
};

/** The reply to an evaluated mutation. If it has an effect, it must be logged already. */
export function replyTo(
  request: MutationRequest,
  evaluation: Exclude<Evaluation, { kind: "refuse" }>,
  context: ReplyContext,
): DataReply {
  const { fence, sequence, achieved, slots } = context;
  const { outcome } = evaluation;
  const isNoOp = hadNoEffect(evaluation);
  const version = isNoOp ? outcome.value : versionOf(evaluation, sequence);
  const ttlMs = remainingTtl(outcome.expiresAt, context.now);
  switch (request.kind) {
    case "set": {
      const status = isNoOp ? "CONDITION_NOT_MET" : "STORED";
      return { kind: "set", status, version, achieved, fence };
    }
    case "fill": {
      const done = request.loaded.kind === "failed" ? "ENDED" : "STORED";
      const status = isNoOp ? "SUPERSEDED" : done;
      return { kind: "fill", status, version, achieved, fence };
    }
    case "delete": {
      const existed = evaluation.kind === "apply" ? evaluation.existed : foundItem(outcome);
      const claim = request.claim && claimResultOf(outcome, request.claim);
      return { kind: "delete", existed, achieved, fence, claim };
    }
    case "touch": {
      const status = isNoOp ? "MISS" : "TOUCHED";
      return { kind: "touch", status, ttlMs: isNoOp ? undefined : ttlMs, achieved, fence };
    }
    case "increment":
      return {
        kind: "increment",
        value: outcome.value,
        version,
        ttlMs,
        achieved,
        fence,
      };
    case "invalidate":
      return { kind: "invalidate", slots, sequence, achieved, fence };
    case "behind":
      if (evaluation.kind === "answer" && evaluation.status === "UNREAD") {
        return { kind: "behind", fence };
      }
      return replyTo(plainRequestOf(request), evaluation, context);
    case "step": {
      if (evaluation.kind === "apply") {
        const { result = emptyBytes } = evaluation.step ?? {};
        return { kind: "step", result, achieved, fence };
      }
      // Session reads must be monotonic, even over unacknowledged writes.
      const seen = Math.max(fence.sequence, evaluation.version);
      const { result = emptyBytes } = evaluation;
      const isWhole = evaluation.status !== "MISS";
      const { shard, epoch, mapVersion } = fence;
      const read = { shard, epoch, mapVersion, sequence: seen };
      return { kind: "step", result, achieved, fence: read, isWhole };
    }
    default:
      return unreachable(request);
  }
}

/** The equivalent request for a namespace without an origin, which gets the same form of reply. */
function plainRequestOf({ change, ...common }: WriteBehindRequest): MutationRequest {
  switch (change.kind) {
    case "delete":
      return { ...common, kind: "delete" };
    case "increment":
      return { ...common, ...change };
    case "set":
      return { ...common, ...change, ...noSetOptions };
  }
}

const noSetOptions = {
  tags: [],
  ttlJitterPct: undefined,
  graceMs: undefined,
  loadStamp: undefined,
} as const;

/** Whether the mutation had no effect, now or in its first attempt. */
function hadNoEffect({ outcome }: { readonly outcome: MutationOutcome }): boolean {
  return outcome.status === "CONDITION_NOT_MET" || outcome.status === "MISS";
}

function versionOf(
  evaluation: Exclude<Evaluation, { kind: "refuse" }>,
  sequence: Sequence,
): Sequence {
  return evaluation.kind === "apply" ? sequence : evaluation.version;
}

function remainingTtl(expiresAt: ShardTime, now: ShardTime): number | undefined {
  return expiresAt === 0 ? undefined : Math.max(1, Math.ceil(expiresAt - now));
}

/** Whether a step's result is too large for its log record. */
export function hasLargeResult(evaluation: Evaluation): boolean {
  if (evaluation.kind !== "apply") return false;
  if ((evaluation.step?.result.length ?? 0) <= limits.stepResultBytesMax) return false;
  return !evaluation.records.some((record) => "result" in record && record.result !== undefined);
}
