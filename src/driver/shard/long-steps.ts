// Schedules a node's long scripts and commands (PROTOCOL §16). At most one writing and one
// read-only operation run at a time, in the background, and block writes to the keys that they have
// read. These locks only ensure progress: read-set.ts ensures atomicity, so tag invalidations and
// eviction never wait. Read-only operations never wait for a lock, so there is no deadlock.
//
//   queued → running → committing → committed
//      │      │ ↑          │
//      │      │ └──────────┘ read conflict: restarts and keeps its locks
//      └──────┴→ rejected, at its deadline or when the primary changes

import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import type { LogMemory } from "../../core/replication/log-memory.js";
import type { Replica } from "../../core/replication/replica.js";
import {
  payloadBytes,
  type StepItems,
  type StepPayload,
  type StepProgram,
} from "../../model/atomic-operation.js";
import { CacheError } from "../../model/cache-error.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import type { RequestIdentity } from "../../model/data-request.js";
import { type DataRequest, type StepRequest, valueBytesOf } from "../../model/data-request.js";
import { errorFor } from "../../model/error-reason.js";
import type { ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import {
  fetchResponse,
  type LongOutcome,
  longJob,
  longOutcome,
} from "../../model/long-steps/messages.js";
import { defaultNamespaceConfig } from "../../model/namespace-config.js";
import type { MutationRequest, StoreWrites } from "../../model/shard-store.js";
import { WaitQueue } from "../../model/wait-queue.js";
import type { Clock } from "../../ports/clock.js";
import type { StepRunner } from "../../ports/step-runner.js";
import type { Timer, Timers } from "../../ports/timers.js";
import type { ErrorReporter } from "../internal-errors.js";
import { type Commit, ReadSet } from "./read-set.js";
import { overloaded } from "./refusals.js";
import { deadlineOf, refuse, type ShardCall, type ShardResult } from "./shard-call.js";

/** The primary replica of a shard. */
type Primary = {
  readonly store: StoreWrites;
  readonly replica: Replica;
  /** Returns false, without a response, when it may not serve now. */
  execute(request: DataRequest, call: ShardCall): boolean;
};

export type LongStepsOptions = {
  readonly errors: ErrorReporter;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly stepRunner: StepRunner;
  readonly logMemory: LogMemory;
};

type QueuedRequest<Request = MutationRequest> = {
  readonly primary: Primary;
  readonly request: Request;
  readonly call: ShardCall;
  /** The local deadline, early enough for a forwarding node to receive the rejection. */
  readonly until: Instant;
};

/** An operation from its start until its commit has taken effect, or it has failed. */
type RunningStep = QueuedRequest<StepRequest> & {
  /** The read set of each attempt, oldest first. All their keys are locked. */
  readonly attempts: ReadSet[];
  /** Undefined while the operation commits, when the shard is responsible for the response. */
  run: { cancel(): void } | undefined;
  /** Identifies the request that commits the operation. */
  program: StepProgram | undefined;
  /** Whether this operation blocks a write that another operation has blocked before. */
  starvesWrite: boolean;
};

type Lane = {
  readonly queued: WaitQueue<QueuedRequest<StepRequest>>;
  running: RunningStep | undefined;
};

const bytesOf = ({ request }: QueuedRequest): number => valueBytesOf(request);
const newLane = (): Lane => ({
  queued: new WaitQueue<QueuedRequest<StepRequest>>(bytesOf),
  running: undefined,
});

/**
 * The time that a request must have left to be accepted as a long operation. A forwarded request
 * has less at first, so its node extends the deadline before any work can be wasted.
 */
const startMsMin = limits.defaultDeadlineMs + 100;
/** The share of its remaining time that a request may spend here. */
const waitFraction = 0.7;
const restartsMax = 3;
const checkMs = 50;
const smallOutcomeBytes = 64 * 1024;
/** A commit allocates about 700 bytes of heap per change. */
const hugeCommitChanges = 32_768;
/** The replication log's overhead per change, excluding key and value. */
const changeBytes = 96;
/** The maximum number of blocked writes resumed per turn. */
const resumedPerTurn = 512;

export class LongSteps {
  readonly #options: LongStepsOptions;
  readonly #reads = newLane();
  readonly #writes = newLane();
  readonly #lanes = [this.#reads, this.#writes];
  /** Blocked requests, grouped by the operation that they wait for. */
  readonly #blocked = new WaitQueue<QueuedRequest, RunningStep>(bytesOf);
  readonly #blockedBefore = new WeakSet<MutationRequest>();
  #timer: Timer | undefined;

  constructor(options: LongStepsOptions) {
    this.#options = options;
  }

  /** Whether some keys of this store may be locked. */
  isRunningOn(store: StoreWrites): boolean {
    return (
      this.#writes.running?.primary.store === store || this.#reads.running?.primary.store === store
    );
  }

  /** Accepts a step that has exceeded its slice. */
  add(primary: Primary, request: StepRequest, call: ShardCall): true {
    if (deadlineOf(call) - call.now < startMsMin)
      return refuse(call, errorFor("long-step-timeout"));
    this.#enqueue(this.#laneOf(request).queued, undefined, { primary, request, call });
    this.#advanceSoon();
    return true;
  }

  /** Queues a write if its records change a locked key. Returns false if it may proceed. */
  blocks(
    primary: Primary,
    request: MutationRequest,
    records: readonly DataRecord[],
    call: ShardCall,
  ): boolean {
    if (this.#writes.running === undefined && this.#reads.running === undefined) return false;
    if (request.kind === "invalidate" || request.kind === "fill") return false;
    const program = request.kind === "step" ? request.program : undefined;
    let committed: RunningStep | undefined;
    for (const { running } of this.#lanes) {
      if (running?.primary !== primary || running.request.namespace !== request.namespace) continue;
      if (program !== undefined && program === running.program) committed = running;
      else if (isLockedBy(running, request, records)) {
        running.starvesWrite ||= this.#blockedBefore.has(request);
        this.#blockedBefore.add(request);
        this.#enqueue(this.#blocked, running, { primary, request, call });
        return true;
      }
    }
    if (committed !== undefined) this.#end(committed);
    return false;
  }

  /** Rejects all requests of a replica whose epoch has ended: it may no longer own their slots. */
  abort(primary: Primary): void {
    this.#reject((one) => one.primary === primary, primaryChanged);
  }

  /** Rejects a blocking command whose client has disconnected, so that it pops nothing later. */
  cancel({ clientId, requestSeq }: Pick<RequestIdentity, "clientId" | "requestSeq">): void {
    this.#reject(
      ({ request }) =>
        request.kind === "step" &&
        request.identity?.clientId === clientId &&
        request.identity.requestSeq === requestSeq,
      primaryChanged,
    );
  }

  #laneOf({ isRead }: StepRequest): Lane {
    return isRead ? this.#reads : this.#writes;
  }

  #isRunning(running: RunningStep): boolean {
    return this.#laneOf(running.request).running === running;
  }

  #enqueue<Request, Key>(
    queue: WaitQueue<QueuedRequest<Request>, Key>,
    key: Key,
    { primary, request, call }: Omit<QueuedRequest<Request>, "until">,
  ): void {
    const until = after(call.now, (deadlineOf(call) - call.now) * waitFraction);
    call.onLong?.();
    if (queue.add({ primary, request, call, until }, key)) this.#watchDeadlines();
    else refuse(call, overloaded());
  }

  #watchDeadlines(): void {
    this.#timer ??= this.#options.timers.after(checkMs, () => {
      this.#timer = undefined;
      const now = this.#options.clock.now();
      this.#reject(
        ({ until, call }) => until <= now || call.isAwaited?.() === false,
        () => errorFor("long-step-timeout"),
      );
      const isBusy = ({ queued, running }: Lane) => queued.length > 0 || running !== undefined;
      if (this.#blocked.length > 0 || this.#lanes.some(isBusy)) this.#watchDeadlines();
    });
  }

  #reject(matches: (one: QueuedRequest) => boolean, error: () => CacheError): void {
    const rejected = this.#blocked.take(matches);
    for (const { queued, running } of this.#lanes) {
      rejected.push(...queued.take(matches));
      if (running === undefined || !matches(running)) continue;
      if (running.run !== undefined) rejected.push(running);
      running.run?.cancel();
      this.#end(running);
    }
    for (const { call } of rejected) refuse(call, error());
  }

  /** Releases the operation's locks and its lane. */
  #end(running: RunningStep): void {
    if (!this.#isRunning(running)) return;
    this.#laneOf(running.request).running = undefined;
    this.#advanceSoon();
  }

  #advanceSoon(): void {
    this.#options.timers.after(0, () => this.#advance());
  }

  /** Resumes blocked writes before the next operation can lock their keys again. */
  #advance(): void {
    if (this.#writes.running === undefined) this.#options.logMemory.releasePrepared();
    const resumed = this.#blocked.take(undefined, resumedPerTurn, (by) => !this.#isRunning(by));
    for (const { primary, request, call } of resumed) this.#execute(primary, request, call);
    if (resumed.length === resumedPerTurn) {
      this.#advanceSoon();
      return;
    }
    // Otherwise read-only and writing operations could alternate and starve a write.
    if (this.#lanes.some(({ running }) => running?.starvesWrite)) return;
    for (const lane of this.#lanes) {
      const [next] = lane.running === undefined ? lane.queued.take(undefined, 1) : [];
      if (next === undefined) continue;
      lane.running = {
        ...next,
        attempts: [],
        run: undefined,
        program: undefined,
        starvesWrite: false,
      };
      this.#attempt(lane.running);
    }
  }

  #attempt(running: RunningStep): void {
    const { primary, request, call } = running;
    const startedAt = primary.replica.shardTime(this.#options.clock.now());
    const job = this.#read(running, startedAt, (payload, items) => jobOf(request, payload, items));
    if (job instanceof CacheError) {
      this.#end(running);
      refuse(call, job);
      return;
    }
    const reads = new ReadSet();
    running.attempts.push(reads);
    running.run = this.#options.stepRunner.start({
      job,
      fetch: (requested) => {
        const found = this.#read(running, startedAt, (_call, items) =>
          reads.serve(requested, items),
        );
        if (!(found instanceof CacheError)) return found;
        return fetchResponse.encode([{ kind: "error", code: found.code, message: found.message }]);
      },
      done: (bytes) => {
        const slices = this.#prepare(reads, bytes);
        const next = (): void => {
          const { done, value } = slices.next();
          running.run = done ? undefined : this.#options.timers.after(0, next);
          if (done) this.#commit(running, reads, value);
        };
        next();
      },
    });
  }

  #read(running: RunningStep, now: ShardTime, program: StepProgram): Uint8Array | CacheError {
    try {
      return readOnPrimary(running, now, program);
    } catch (error) {
      return this.#options.errors.report(error, "long operation");
    }
  }

  /** Does the work that precedes the atomic commit. It yields only for large outcomes. */
  *#prepare(reads: ReadSet, bytes: Uint8Array | Error): Generator<void, Commit> {
    if (bytes instanceof Error) {
      // Errors with a code are the runtime's, such as a thread that has exhausted its memory.
      if (!("code" in bytes)) this.#options.errors.report(bytes, "long operation");
      return yield* reads.prepare(failure(bytes));
    }
    const isLarge = bytes.length > smallOutcomeBytes;
    if (isLarge) yield;
    const outcome = longOutcome.decode(bytes);
    if (isLarge) yield;
    const commit = yield* reads.prepare(outcome);
    if (outcome.kind === "done") {
      const changes = outcome.writes.reduce(
        (sum, { pages }) => sum + 1 + (pages?.changes.length ?? 0),
        0,
      );
      const written = bytes.length - outcome.result.length;
      yield* this.#options.logMemory.prepare(written + changes * changeBytes);
      if (changes >= hugeCommitChanges) {
        yield;
        this.#options.stepRunner.prepareHeap?.();
      }
    }
    if (isLarge) yield;
    return commit;
  }

  /** A commit may have to wait for eviction or for a long read, and keeps its locks meanwhile. */
  #commit(running: RunningStep, reads: ReadSet, commit: Commit): void {
    const { primary, request, call, attempts } = running;
    const respond = (executed: ShardResult): void => {
      const hasConflict = !executed.ok && reads.hasConflict && executed.error.outcome === "refused";
      if (!hasConflict || attempts.length > restartsMax) {
        this.#end(running);
        call.respond(executed);
      } else if (this.#isRunning(running)) {
        // A key that has expired meanwhile cannot be set again, and so cannot fail this attempt.
        this.#attempt(running);
      } else this.#execute(primary, request, call);
    };
    const program: StepProgram = (_call, items) => reads.commit(commit, items);
    running.program = program;
    this.#execute(primary, { ...request, program, isReplay: true }, { ...call, respond });
    if (commit.writes.length === 0 && running.run === undefined) this.#end(running);
  }

  #execute(primary: Primary, request: DataRequest, call: ShardCall): void {
    const resumed = { ...call, now: this.#options.clock.now(), deadline: deadlineOf(call) };
    const isAccepted = call.isAwaited?.() !== false && primary.execute(request, resumed);
    if (!isAccepted) refuse(call, primaryChanged());
  }
}

/** Whether a write has to wait for the operation. */
function isLockedBy(
  { attempts }: RunningStep,
  request: MutationRequest,
  records: readonly DataRecord[],
): boolean {
  const [first] = attempts;
  // A delete may be an invalidation, so it waits only for an operation that has had to restart.
  if (request.kind === "delete" && attempts.length === 1) {
    if (first?.hasScanned === true) first.hasConflict = true;
    return false;
  }
  return records
    .flatMap(flattenRecord)
    .some(
      (one) => one.kind !== "evict" && "key" in one && attempts.some((reads) => reads.has(one.key)),
    );
}

function jobOf({ isRead }: StepRequest, payload: StepPayload, items: StepItems): Uint8Array {
  const { key, hasWaited, now, last } = items;
  const { name, config } = items.namespace;
  const namespace = { name, config: { ...defaultNamespaceConfig, ...config } };
  return longJob.encode({
    call: payloadBytes(payload),
    key,
    isRead,
    hasWaited,
    forwardsWrites: items.forwardsWrites(),
    now,
    last,
    namespace,
  });
}

/**
 * Reads on behalf of a long operation. No lease is needed, since the commit validates under one.
 */
function readOnPrimary(
  { primary, request }: QueuedRequest<StepRequest>,
  now: ShardTime,
  program: StepProgram,
): Uint8Array | CacheError {
  const read = { ...request, isRead: true, identity: undefined, program };
  const evaluation = primary.store.evaluate(read, { now, last: primary.replica.last() });
  if (evaluation.kind === "refuse") return new CacheError(evaluation.code, evaluation.message);
  return (evaluation.kind === "answer" && evaluation.result) || emptyBytes;
}

function failure({ message }: Error): LongOutcome {
  return {
    kind: "error",
    code: "INVALID_ARGUMENT",
    message: `the operation failed, and has had no effect: ${message}`,
  };
}

function primaryChanged(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed during a long operation");
}
