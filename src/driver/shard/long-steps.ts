// Schedules the long operations of a node (PROTOCOL §16). One runs at a time, in the background;
// writes to the keys that it has read wait for it. These locks only ensure progress: read-set.ts
// ensures atomicity, so tag invalidations and eviction never have to wait.
//
//   queued → running → committed
//      │        ├────→ restarted, if something that it read has changed
//      └────────┴────→ rejected, at its deadline or when the primary changes

import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { type DataRecord, recordsIn } from "../../model/data-record.js";
import type { RequestIdentity } from "../../model/data-request.js";
import { type DataRequest, type StepRequest, valueBytesOf } from "../../model/data-request.js";
import type { ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import {
  fetchResponse,
  type LongOutcome,
  longJob,
  longOutcome,
} from "../../model/long-steps/messages.js";
import { needsTime } from "../../model/long-steps/signals.js";
import { defaultNamespaceConfig } from "../../model/namespace-config.js";
import type { MutationRequest, ShardStore } from "../../model/shard-store.js";
import { payloadBytes, type StepProgram } from "../../model/step.js";
import { WaitQueue } from "../../model/wait-queue.js";
import type { Clock } from "../../ports/clock.js";
import type { StepRunner } from "../../ports/step-runner.js";
import type { Timer, Timers } from "../../ports/timers.js";
import type { Replica } from "../../replication/replica.js";
import { ReadSet } from "./read-set.js";
import { overloaded } from "./refusals.js";
import { type Executed, refuse, type ShardCall } from "./shard-call.js";

/** The primary replica of a shard. */
type Primary = {
  readonly store: ShardStore;
  readonly replica: Replica;
  /** Returns false, without a response, when it may not serve now. */
  execute(request: DataRequest, call: ShardCall): boolean;
};

export type LongStepsOptions = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly stepRunner: StepRunner;
};

type Waiting<Request = MutationRequest> = {
  readonly primary: Primary;
  readonly request: Request;
  readonly call: ShardCall;
  /** When it is rejected: early enough for a forwarding node to receive the response. */
  readonly until: Instant;
};

type Running = Waiting<StepRequest> & { readonly reads: ReadSet; readonly run: { cancel(): void } };

/** The time that a request must have left to be accepted as a long operation. */
const startMsMin = limits.longDeadlineMs / 10;
/** The share of its remaining time that a request may spend here. */
const waitShare = 0.7;
const restartsMax = 3;
const checkMs = 50;
/** Blocked writes that resume in one turn. */
const resumedAtOnce = 512;

export class LongSteps {
  /** Grows whenever a request is accepted without taking effect at once. */
  begun = 0;
  readonly #options: LongStepsOptions;
  readonly #queued = new WaitQueue<Waiting<StepRequest>>(({ request }) => valueBytesOf(request));
  readonly #blocked = new WaitQueue<Waiting>(({ request }) => valueBytesOf(request));
  #running: Running | undefined;
  #timer: Timer | undefined;

  constructor(options: LongStepsOptions) {
    this.#options = options;
  }

  /** Whether some keys of this store may be locked. */
  isRunningOn(store: ShardStore): boolean {
    return this.#running?.primary.store === store;
  }

  /** Accepts a step that has exceeded its slice. */
  add(primary: Primary, request: StepRequest, call: ShardCall): true {
    if (deadlineOf(call) - call.now < startMsMin) return refuse(call, needsTime());
    this.#enqueue(this.#queued, primary, request, call);
    this.#advanceSoon();
    return true;
  }

  /** Accepts a write if its records change a locked key. False = it may proceed. */
  blocks(
    primary: Primary,
    request: MutationRequest,
    records: readonly DataRecord[],
    call: ShardCall,
  ): boolean {
    const running = this.#running;
    if (running?.primary !== primary || running.request.namespace !== request.namespace)
      return false;
    if (request.kind === "invalidate" || request.kind === "fill") return false;
    // A delete may be an invalidation, so it waits only for an operation that is starving.
    if (request.kind === "delete" && running.call.restarts === undefined) return false;
    const isLocked = records
      .flatMap(recordsIn)
      .some(
        (record) => record.kind !== "evict" && "key" in record && running.reads.has(record.key),
      );
    if (isLocked) this.#enqueue(this.#blocked, primary, request, call);
    return isLocked;
  }

  /** Rejects all requests of a replica whose epoch has ended: it may no longer own their slots. */
  abort(primary: Primary): void {
    this.#reject((one) => one.primary === primary, primaryChanged);
  }

  /** Rejects a blocking command whose client has left, so that it pops nothing later. */
  cancel({ clientId, requestSeq }: Pick<RequestIdentity, "clientId" | "requestSeq">): void {
    this.#reject(
      ({ request }) =>
        request.kind === "step" &&
        request.identity?.clientId === clientId &&
        request.identity.requestSeq === requestSeq,
      primaryChanged,
    );
  }

  #enqueue<Request>(
    queue: WaitQueue<Waiting<Request>>,
    primary: Primary,
    request: Request,
    call: ShardCall,
  ): void {
    const until = after(call.now, (deadlineOf(call) - call.now) * waitShare);
    this.begun++;
    if (queue.add({ primary, request, call, until })) this.#watchDeadlines();
    else refuse(call, overloaded());
  }

  #watchDeadlines(): void {
    this.#timer ??= this.#options.timers.after(checkMs, () => {
      this.#timer = undefined;
      const now = this.#options.clock.now();
      this.#reject(({ until, call }) => until <= now || call.isWanted?.() === false, needsTime);
      const waiting = this.#queued.length + this.#blocked.length;
      if (waiting > 0 || this.#running !== undefined) this.#watchDeadlines();
    });
  }

  #reject(isOver: (one: Waiting) => boolean, error: () => CacheError): void {
    const over: Waiting[] = [...this.#queued.take(isOver), ...this.#blocked.take(isOver)];
    if (this.#running !== undefined && isOver(this.#running)) {
      this.#running.run.cancel();
      over.push(this.#running);
      this.#running = undefined;
      this.#advanceSoon();
    }
    for (const { call } of over) refuse(call, error());
  }

  #advanceSoon(): void {
    this.#options.timers.after(0, () => this.#advance());
  }

  /** Resumes all blocked writes before the next operation can lock their keys again. */
  #advance(): void {
    if (this.#running !== undefined) return;
    for (const { primary, request, call } of this.#blocked.take(undefined, resumedAtOnce)) {
      this.#execute(primary, request, call);
    }
    if (this.#blocked.length > 0) this.#advanceSoon();
    else for (const next of this.#queued.take(undefined, 1)) this.#start(next);
  }

  #start(waiting: Waiting<StepRequest>): void {
    const { primary, request } = waiting;
    const startedAt = primary.replica.shardTime(this.#options.clock.now());
    const job = inspect(
      waiting,
      startedAt,
      (payload, { key, hasWaited, now, last, namespace: stored }) => {
        const call = payloadBytes(payload);
        const namespace = {
          name: stored.name,
          config: { ...defaultNamespaceConfig, ...stored.config },
        };
        return longJob.encode({
          call,
          key,
          isRead: request.isRead,
          hasWaited,
          now,
          last,
          namespace,
        });
      },
    );
    if (job instanceof CacheError) {
      refuse(waiting.call, job);
      this.#advanceSoon();
      return;
    }
    const reads = new ReadSet();
    const run = this.#options.stepRunner.start({
      job,
      fetch: (asked) => {
        const found = inspect(waiting, startedAt, (_call, items) => reads.serve(asked, items));
        if (!(found instanceof CacheError)) return found;
        return fetchResponse.encode([{ kind: "error", code: found.code, message: found.message }]);
      },
      done: (outcome) => {
        this.#running = undefined;
        this.#commit(
          waiting,
          reads,
          outcome instanceof Error ? failure(outcome) : longOutcome.decode(outcome),
        );
        this.#advance();
      },
    });
    this.#running = { ...waiting, reads, run };
  }

  #commit(
    { primary, request, call }: Waiting<StepRequest>,
    reads: ReadSet,
    outcome: LongOutcome,
  ): void {
    const { restarts = 0 } = call;
    const respond = (executed: Executed): void => {
      if (executed.ok || !reads.hasConflict || restarts === restartsMax) call.respond(executed);
      else this.#execute(primary, request, { ...call, restarts: restarts + 1 });
    };
    const program: StepProgram = (_call, items) => reads.commit(outcome, items);
    this.#execute(primary, { ...request, program }, { ...call, respond });
  }

  #execute(primary: Primary, request: DataRequest, call: ShardCall): void {
    const later = { ...call, now: this.#options.clock.now(), deadline: deadlineOf(call) };
    const isTaken = call.isWanted?.() !== false && primary.execute(request, later);
    if (!isTaken) refuse(call, primaryChanged());
  }
}

function deadlineOf({ deadline, longDeadline }: ShardCall): Instant {
  return longDeadline ?? deadline;
}

/** Reads for a long operation. That needs no lease, since the commit validates it under one. */
function inspect(
  { primary, request }: Waiting<StepRequest>,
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
