// Runs a write or atomic operation on a shard's primary: evaluates it, checks locks and replicas,
// logs its records, and responds once replication and the lease allow it.
// Hot path: `npm run bench -- mix`.

import { ApplyError, assert } from "../../base/assert.js";
import type { Instant } from "../../base/time.js";
import type { Replica } from "../../core/replication/replica.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataRecord } from "../../model/data-record.js";
import {
  type DataReply,
  type DataRequest,
  isRead,
  valueBytesOf,
} from "../../model/data-request.js";
import { errorFor, hasReason } from "../../model/error-reason.js";
import { FastPathItem } from "../../model/fast-path-item.js";
import type { Sequence } from "../../model/ids.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { counterOf, counterThresholds } from "../../model/sequence.js";
import type {
  Evaluation,
  Eviction,
  MutationRequest,
  StoreNamespaces,
  StoreWrites,
  UsedKeys,
} from "../../model/shard-store.js";
import type { KeyUses } from "../hot-keys/key-uses.js";
import type { NodeWarnings } from "../node-warnings.js";
import type { EvictionWaiters } from "./eviction-waiters.js";
import type { AckRequirement } from "./held-replies.js";
import type { KeyHolds } from "./key-holds.js";
import type { WriteCause } from "./link-records.js";
import type { LongSteps } from "./long-steps.js";
import { epochExhausted, indeterminate, leaseExpired, overloaded } from "./refusals.js";
import {
  isEmptyStep,
  type ReplicaRequirements,
  readDependency,
  waitsForPrimaryOnly,
} from "./replica-requirements.js";
import { hasLargeResult, type ReplyContext, replyTo } from "./replies.js";
import type { RetainedResults } from "./retained-results.js";
import { refuse, type ShardCall } from "./shard-call.js";
import type { ShardFlushes } from "./shard-flushes.js";
import type { ShardLoads } from "./shard-loads.js";
import type { ShardResponses } from "./shard-responses.js";
import type { ShardWaits } from "./shard-waits.js";
import type { WriteThrottles } from "./write-throttles.js";

/** What writes need of their shard's driver. */
type PrimaryShard = {
  readonly store: StoreNamespaces & StoreWrites;
  readonly replica: Replica;
  readonly uses: KeyUses;
  readonly isListed: boolean;
  readonly fastPath: { readonly mayHaveWaiters: boolean };
  mayServe(): boolean;
  execute(request: DataRequest, call: ShardCall): boolean;
};

type ShardWritesDeps = {
  readonly driver: PrimaryShard;
  /** What the shards of the node share. */
  readonly node: {
    readonly longSteps: LongSteps;
    readonly holds: KeyHolds;
    readonly warnings: Pick<NodeWarnings, "raise">;
    readonly evictionWaiters: EvictionWaiters;
    readonly throttles: WriteThrottles;
    readonly retained: RetainedResults;
  };
  readonly responses: ShardResponses;
  readonly requirements: ReplicaRequirements;
  readonly loads: ShardLoads;
  readonly waits: ShardWaits;
  readonly flushes: Pick<ShardFlushes, "onBaseNeeded" | "blocker" | "onNamespaceInvalidated">;
  /** Reports that there are effects to carry out. */
  readonly markDirty: () => void;
  readonly log: (records: readonly DataRecord[], now: Instant, cause?: WriteCause) => Sequence;
  /** Runs the follow-up work of `log` for records that are already logged. */
  readonly onLogged: (records: readonly DataRecord[], now: Instant) => void;
  readonly evict: (evictions: readonly Eviction[], now: Instant) => void;
  readonly replyContext: (now: Instant, sequence: Sequence) => ReplyContext;
};

/** A request that can wait. `insync` means its caller waits for the backups anyway. */
type Source = WriteCause & {
  readonly call: ShardCall;
  readonly insync: boolean;
  readonly needsRegions: boolean;
  readonly used: UsedKeys | undefined;
};

/** Not an object with a `kind`, which every write would have to allocate. */
type LogOutcome =
  /** The write is logged, up to this sequence. */
  | Sequence
  /** The write is rejected, and has had no effect. */
  | CacheError
  /** The write waits for a lock or for its replicas, and will be evaluated again. */
  | "queued"
  /** The write would have to wait, but cannot. The caller repeats it on the general path. */
  | "declined";

type Rejected = Extract<Evaluation, { kind: "refuse" }>;
type Accepted = Exclude<Evaluation, Rejected>;

export class ShardWrites {
  readonly #deps: ShardWritesDeps;

  constructor(deps: ShardWritesDeps) {
    this.#deps = deps;
  }

  /**
   * Calls `respond` once, unless it returns false. The caller has checked that the shard serves.
   */
  run(request: MutationRequest, call: ShardCall): boolean {
    const { driver, node, requirements, waits, markDirty } = this.#deps;
    const { replica, store, uses } = driver;
    const { retained } = node;
    if (request.kind === "step" && request.hold !== undefined) {
      if (!node.holds.admit(driver, request, request.hold, call)) return true;
      const blocker =
        request.hold.action === "prepare-delete" &&
        this.#blocker(requirements.replicasFor(request), requirements.needsRegions(request));
      if (blocker) return refuse(call, blocker);
    }
    const now = replica.shardTime(call.now);
    // The store checks for a repetition before anything else, even before the namespace.
    const evaluation = store.evaluate(request, { now, last: replica.last(), retained });
    uses.recordEvaluated(request, evaluation);
    if (evaluation.kind === "refuse") return this.#reject(request, evaluation, call);
    if (request.kind === "step" && evaluation.kind === "answer") {
      if ((request.waitMs ?? 0) > 0 && evaluation.awaits !== undefined) {
        waits.add(request, call, evaluation.awaits);
        // An idle replica is ticked too rarely for blocked clients.
        markDirty();
        return true;
      }
      // ⚑ transaction-awaits-held-key
      if (node.holds.blocksUse(driver, { request, call, used: evaluation.used })) return true;
    }
    const { flushes } = this.#deps;
    const needsBase = evaluation.kind === "answer" && evaluation.status === "UNREAD";
    if (request.kind === "behind" && (needsBase || evaluation.kind === "apply")) {
      const blocker = flushes.blocker(request.namespace);
      // ⚑ taken-shard-rejects-writes
      if (blocker !== undefined) return refuse(call, blocker);
    }
    if (needsBase) flushes.onBaseNeeded(request.namespace);
    if (request.kind === "invalidate" && request.tags.length === 0) {
      flushes.onNamespaceInvalidated(request.namespace);
    }
    return this.#accept(request, evaluation, call);
  }

  #reject(request: MutationRequest, evaluation: Rejected, call: ShardCall): boolean {
    const { driver, node, loads, log, markDirty } = this.#deps;
    if (request.kind === "step" && hasReason(evaluation, "slice-exceeded")) {
      return node.longSteps.add(driver, request, call);
    }
    if (evaluation.records !== undefined) {
      if (request.kind === "fill") loads.onUnstorable(request);
      log(evaluation.records, call.now);
    }
    const error = new CacheError(evaluation.code, evaluation.message);
    if (evaluation.awaitsEviction) {
      markDirty();
      const retry = (retried: ShardCall): boolean => driver.execute(request, retried);
      if (node.evictionWaiters.add({ call, bytes: valueBytesOf(request), error, retry }))
        return true;
    }
    const isFull = error.code === "OUT_OF_MEMORY" && !evaluation.isDiskFull;
    if (isFull) this.#warnIfUnevictable(request.namespace, call.now);
    return refuse(call, error);
  }

  /** Such a namespace stays full until an operator or the application makes room. */
  #warnIfUnevictable(name: string, now: Instant): void {
    const { driver, node } = this.#deps;
    const config = driver.store.resolve(name)?.config;
    if (config === undefined || !isUnevictable(config)) return;
    const remedy = "delete items, raise its limits or add memory";
    const text = `namespace ${name} is full and rejects writes: ${remedy}`;
    node.warnings.raise({ kind: "namespace_full", text }, now);
  }

  /**
   * The only place where a client's write enters the log.
   * @param minInSync the number of replicas that must acknowledge; 0 for an asynchronous write
   * @param source absent in a batch, whose requests cannot wait
   * @param cause decides what linked clusters receive; without it, the records do
   */
  logWrite(
    change: FastPathItem | readonly DataRecord[],
    evictions: readonly Eviction[] | undefined,
    minInSync: number,
    now: Instant,
    source?: Source,
    cause: WriteCause | undefined = source,
  ): LogOutcome {
    const { driver, node } = this.#deps;
    const { longSteps, holds, throttles } = node;
    if (counterOf(driver.replica.last()) >= counterThresholds.rejectWrites) return epochExhausted();
    const blocked = source === undefined ? "declined" : "queued";
    // ⚑ long-step-locks-keys
    const isLocked =
      source === undefined || change instanceof FastPathItem
        ? longSteps.isRunningOn(driver.store)
        : longSteps.blocks(driver, source.request, change, source.call);
    if (isLocked) return blocked;
    // ⚑ write-needs-its-hold
    if (source !== undefined && holds.isLost(driver, source.request, change))
      return errorFor("hold-lost");
    // A long operation has left the background thread by now. The owner may need that thread.
    // ⚑ held-key-blocks-writes
    if (holds.blocks(driver, change, source)) return blocked;
    const blocker =
      source !== undefined || minInSync > 0
        ? this.#blocker(minInSync, source?.needsRegions)
        : undefined;
    if (blocker !== undefined) return blocker;
    if (throttles.has(driver)) {
      if (!source || throttles.delays(driver, source.request, source.call, source.insync))
        return blocked;
    }
    if (evictions !== undefined && evictions.length > 0) this.#deps.evict(evictions, now);
    if (!(change instanceof FastPathItem)) return this.#deps.log(change, now, cause);
    try {
      driver.replica.logPlain(change, now);
      if (driver.fastPath.mayHaveWaiters || !driver.isListed) this.#deps.onLogged([change], now);
    } catch (error) {
      throw new ApplyError(error);
    }
    return change.sequence;
  }

  #blocker(minInSync: number, needsRegions = minInSync > 0): CacheError | undefined {
    const { requirements, responses } = this.#deps;
    return (
      requirements.blocker(minInSync, needsRegions) ?? (responses.full ? overloaded() : undefined)
    );
  }

  /** @param isAwaited whether the request changes something, and its reply waits for replicas */
  requirementOf(
    request: MutationRequest,
    evaluation: Accepted,
    isAwaited: boolean,
  ): AckRequirement {
    const { requirements } = this.#deps;
    const isStrict = isAwaited && evaluation.acceptsFewReplicas !== true;
    const minInSync = isStrict ? requirements.replicasFor(request) : 0;
    return { needsRegions: isStrict && requirements.needsRegions(request, evaluation), minInSync };
  }

  replyTo(request: MutationRequest, evaluation: Accepted, last: Sequence, now: Instant): DataReply {
    return replyTo(request, evaluation, this.#deps.replyContext(now, last));
  }

  #accept(request: MutationRequest, evaluation: Accepted, call: ShardCall): boolean {
    const { driver, responses } = this.#deps;
    const { replica } = driver;
    const insync = evaluation.insync && !waitsForPrimaryOnly(request);
    const mutation = !isRead(request) && !isEmptyStep(evaluation);
    const requirement = this.requirementOf(request, evaluation, insync && mutation);
    const { needsRegions, minInSync } = requirement;
    const sequence =
      evaluation.kind === "apply"
        ? this.#apply(request, evaluation, call, requirement)
        : (this.#blocker(minInSync, needsRegions) ?? evaluation.dependsOn);
    assert(sequence !== "declined", "a request with a caller can wait");
    if (sequence === "queued") return true;
    if (typeof sequence !== "number") {
      // Never tell a retry that the write did not happen: the first attempt may have succeeded.
      const repeated = evaluation.kind === "answer" && evaluation.status === "REPEATED";
      return refuse(call, repeated ? indeterminate(sequence.message) : sequence);
    }
    if (mutation) call.onApplied?.();
    // ⚑ ack-needs-replicas
    const requiredSequence = insync ? sequence : readDependency(evaluation);
    const reply = (): DataReply => this.replyTo(request, evaluation, sequence, call.now);
    // No other node could replay this reply, so it waits for the lease to be renewed.
    // ⚑ large-reply-awaits-lease
    const awaitsLease = hasLargeResult(evaluation) && !driver.mayServe();
    if (requiredSequence <= replica.acked() && !awaitsLease) {
      if (driver.mayServe()) call.respond({ ok: true, reply: reply() });
      else call.respond({ ok: false, error: leaseExpired() });
      return true;
    }
    // The changes that it reveals may have been sent long ago.
    if (evaluation.kind === "answer" || requiredSequence !== sequence) replica.requestAcks();
    responses.write(call, reply, requiredSequence, mutation ? requirement : undefined);
    return true;
  }

  #apply(
    request: MutationRequest,
    evaluation: Extract<Evaluation, { kind: "apply" }>,
    call: ShardCall,
    { minInSync, needsRegions }: AckRequirement,
  ): LogOutcome {
    const { step, elsewhere, records } = evaluation;
    const insync = evaluation.insync && !waitsForPrimaryOnly(request);
    const emptied = step?.emptied;
    const used = step?.used;
    // ⚑ link-sends-absent
    const source = {
      request,
      call,
      insync,
      needsRegions,
      used,
      emptied,
      recreated: step?.recreated,
    };
    const sequence = this.logWrite(records, elsewhere, minInSync, call.now, source);
    if (typeof sequence !== "number" || request.kind !== "step") return sequence;
    if (request.identity && step && hasLargeResult(evaluation)) {
      const { driver, node } = this.#deps;
      node.retained.add(request.identity, {
        shard: driver.store.shard,
        record: sequence,
        result: step.result,
        deadline: call.deadline,
      });
    }
    return sequence;
  }
}
