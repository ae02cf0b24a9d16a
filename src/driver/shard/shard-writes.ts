// Runs a write or atomic operation on a shard's primary: evaluates it, checks locks and replicas,
// logs its records, and responds once replication and the lease allow it. Hot path: bench:mix.

import type { Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataRecord } from "../../model/data-record.js";
import {
  type DataReply,
  type DataRequest,
  isRead,
  valueBytesOf,
} from "../../model/data-request.js";
import type { Sequence } from "../../model/ids.js";
import { isExceedsSlice } from "../../model/long-steps/signals.js";
import type { Evaluation, Eviction, MutationRequest, ShardStore } from "../../model/shard-store.js";
import type { Replica } from "../../replication/replica.js";
import type { KeyUses } from "../hot-keys/key-uses.js";
import { type CopyDemands, isEmptyStep, readBy, waitsForPrimaryOnly } from "./copy-demands.js";
import type { Cause } from "./link-records.js";
import type { LongSteps } from "./long-steps.js";
import { indeterminate, lapsed, overloaded } from "./refusals.js";
import { hasLargeResult, type ReplyContext, replyTo } from "./replies.js";
import type { RetainedResults } from "./retained-results.js";
import type { RoomWaits } from "./room-waits.js";
import type { ShardAnswers } from "./shard-answers.js";
import { refuse, type ShardCall } from "./shard-call.js";
import type { ShardLoads } from "./shard-loads.js";
import type { ShardWaits } from "./shard-waits.js";
import type { WriteThrottles } from "./write-throttles.js";

type Driver = Parameters<LongSteps["add"]>[0] &
  Parameters<WriteThrottles["holds"]>[0] & {
    readonly store: ShardStore;
    readonly replica: Replica;
    readonly uses: KeyUses;
    mayServe(): boolean;
    execute(request: DataRequest, call: ShardCall): boolean;
  };

type ShardWritesParts = {
  readonly driver: Driver;
  /** What the shards of the node share. */
  readonly node: {
    readonly longSteps: LongSteps;
    readonly roomWaits: RoomWaits;
    readonly throttles: WriteThrottles;
    readonly retained: RetainedResults;
  };
  readonly answers: ShardAnswers;
  readonly demands: CopyDemands;
  readonly loads: ShardLoads;
  readonly waits: ShardWaits;
  /** Reports that there are effects to carry out. */
  readonly dirty: () => void;
  readonly append: (records: readonly DataRecord[], now: Instant, cause?: Cause) => Sequence;
  readonly evict: (evictions: readonly Eviction[], now: Instant) => void;
  readonly replyContext: (now: Instant, sequence: Sequence) => ReplyContext;
};

type Rejected = Extract<Evaluation, { kind: "refuse" }>;
type Accepted = Exclude<Evaluation, Rejected>;

export class ShardWrites {
  readonly #parts: ShardWritesParts;

  constructor(parts: ShardWritesParts) {
    this.#parts = parts;
  }

  /**
   * Calls `respond` once, unless it returns false. The caller has checked that the shard serves.
   */
  run(request: MutationRequest, call: ShardCall): boolean {
    const { driver, node, waits, dirty } = this.#parts;
    const { replica, store, uses } = driver;
    const { longSteps, retained } = node;
    uses.write(request);
    const now = replica.shardTime(call.now);
    // The store checks for a repetition before anything else, even before the namespace.
    const evaluation = store.evaluate(request, { now, last: replica.last(), retained });
    // ⚑ long-step-locks-keys
    const isBlocked =
      evaluation.kind === "apply" && longSteps.blocks(driver, request, evaluation.records, call);
    if (isBlocked) return true;
    if (evaluation.kind === "refuse") return this.#reject(request, evaluation, call);
    if (request.kind === "step" && evaluation.kind === "answer") {
      uses.furtherReads(request.namespace, evaluation.keysRead);
      if ((request.waitMs ?? 0) > 0 && evaluation.awaits !== undefined) {
        waits.add(request, call, evaluation.awaits);
        // An idle replica is ticked too rarely for blocked clients.
        dirty();
        return true;
      }
    }
    return this.#commit(request, evaluation, call);
  }

  #reject(request: MutationRequest, evaluation: Rejected, call: ShardCall): boolean {
    const { driver, node, loads, append, dirty } = this.#parts;
    if (request.kind === "step" && isExceedsSlice(evaluation)) {
      return node.longSteps.add(driver, request, call);
    }
    if (evaluation.records !== undefined) {
      if (request.kind === "fill") loads.cannotStore(request);
      append(evaluation.records, call.now);
    }
    const error = new CacheError(evaluation.code, evaluation.message);
    if (evaluation.isEarly) {
      dirty();
      const again = (later: ShardCall): boolean => driver.execute(request, later);
      if (node.roomWaits.add({ call, bytes: valueBytesOf(request), error, again })) return true;
    }
    return refuse(call, error);
  }

  #commit(request: MutationRequest, evaluation: Accepted, call: ShardCall): boolean {
    const { driver, node, demands, answers, replyContext } = this.#parts;
    const { replica } = driver;
    const insync = evaluation.insync && !waitsForPrimaryOnly(request);
    const mutation = !isRead(request) && !isEmptyStep(evaluation);
    const isStrict = insync && mutation && evaluation.acceptsFewReplicas !== true;
    const minInSync = isStrict ? demands.copiesFor(request) : 1;
    const obstacle =
      demands.obstacle(minInSync, isStrict) ?? (answers.full ? overloaded() : undefined);
    if (obstacle !== undefined) {
      // Never tell a retry that the write did not happen: the first attempt may have succeeded.
      const repeated = evaluation.kind === "answer" && evaluation.status === "REPEATED";
      return refuse(call, repeated ? indeterminate(obstacle.message) : obstacle);
    }
    if (evaluation.kind === "apply" && node.throttles.holds(driver, request, call, insync))
      return true;
    const sequence = this.#log(request, evaluation, call);
    // ⚑ ack-needs-copies
    const need = insync ? sequence : readBy(evaluation);
    const reply = (): DataReply => replyTo(request, evaluation, replyContext(call.now, sequence));
    // No other node could replay this reply, so it waits for the lease to be renewed.
    // ⚑ large-reply-awaits-lease
    const awaitsLease = hasLargeResult(evaluation) && !driver.mayServe();
    if (need <= replica.acked() && !awaitsLease) {
      if (driver.mayServe()) call.respond({ ok: true, reply: reply() });
      else call.respond({ ok: false, error: lapsed() });
      return true;
    }
    // The changes that it reveals may have been sent long ago.
    if (evaluation.kind === "answer" || need !== sequence) replica.askForAcks();
    answers.write(call, reply, need, mutation ? { insync: isStrict, minInSync } : undefined);
    return true;
  }

  /** Logs and applies an evaluation. Returns the sequence that its reply reveals. */
  #log(request: MutationRequest, evaluation: Accepted, { now, deadline }: ShardCall): Sequence {
    if (evaluation.kind !== "apply") return evaluation.reveals;
    const { node, evict, append } = this.#parts;
    const { step, elsewhere } = evaluation;
    if (elsewhere !== undefined) evict(elsewhere, now);
    const recreated = step?.recreated;
    // ⚑ link-sends-absent
    const sequence = append(evaluation.records, now, { request, recreated });
    if (request.kind === "step" && request.identity && step && hasLargeResult(evaluation)) {
      node.retained.add(request.identity, sequence, step.result, deadline);
    }
    return sequence;
  }
}
