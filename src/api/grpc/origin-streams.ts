// gRPC handlers of OriginService: the task streams of origin workers, and the operator methods that
// list workers, inspect items and retry or discard rejected write-behind changes.

import type { ServerDuplexStream, UntypedServiceImplementation } from "@grpc/grpc-js";
import { oneLine } from "../../base/one-line.js";
import type { Random } from "../../base/random.js";
import { TurnBatch, type TurnBatchOptions } from "../../base/turn-batch.js";
import type { NodeWarnings } from "../../driver/node-warnings.js";
import type { cache } from "../../gen/messages.js";
import type { ItemAction } from "../../model/access.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { FlushPart, FlushRow } from "../../model/flush.js";
import { limits } from "../../model/limits.js";
import type { ShardMap } from "../../model/shard-map.js";
import type { CacheService } from "../../service/cache-service.js";
import type { JobWatch } from "../../service/health/job-watch.js";
import type {
  AssignedTask,
  OriginWorkers,
  TaskOutcome,
} from "../../service/origin/origin-workers.js";
import { type ReclaimParts, reclaimOrigins } from "../../service/origin/reclaim.js";
import { type RefusedItems, settleRefused } from "../../service/origin/refused-items.js";
import { sampleKeys } from "../../service/origin/sample-keys.js";
import { errorStatus } from "./error-status.js";
import { callerOf } from "./guarded.js";
import { dropForbiddenOffers, isOutdated, type Permits, reportedJobs } from "./job-reports.js";
import { checkRange, namespaceName } from "./request-fields.js";
import { type CallContext, type Reply, unary } from "./unary.js";

type Call = ServerDuplexStream<cache.v1.WorkerMessage, cache.v1.OriginTask.$Properties>;

export type OriginBackend = {
  readonly workers: OriginWorkers<cache.v1.OriginWorker>;
  readonly jobs: Pick<JobWatch, "report" | "disconnect">;
  readonly cache: Pick<CacheService, "execute">;
  readonly map: () => ShardMap;
  readonly random: Random;
  readonly warnings: Pick<NodeWarnings, "raise">;
  readonly namespaces: ReclaimParts["namespaces"];
};

const path = "/cache.v1.OriginService/Work";
const loadBatchOptions: TurnBatchOptions<cache.v1.OriginTask.$Properties> = {
  defer: (work) => setImmediate(work),
  itemsMax: 1000,
  bytesMax: 256 * 1024,
  bytesOf: ({ load }) => load?.length ?? 0,
};
const noRoleText = "a worker needs the role reader or invalidator on a namespace";

export class OriginStreams {
  readonly #context: CallContext;
  readonly #backend: OriginBackend;
  /** Each stream, with a function that ends it if its caller has lost a permission. */
  readonly #calls = new Map<Call, () => void>();
  #closeReason: string | undefined;

  constructor(context: CallContext, backend: OriginBackend) {
    this.#context = context;
    this.#backend = backend;
    context.guard.onAccessChange(() => {
      for (const recheck of this.#calls.values()) recheck();
    });
  }

  get handlers(): UntypedServiceImplementation {
    const { workers } = this.#backend;
    return {
      work: (call: Call) => this.#accept(call, true),
      report: (call: Call) => this.#accept(call, false),
      sampleKeys: unary<cache.v1.SampleKeysRequest, cache.v1.SampleKeysResponse.$Properties>(
        this.#context,
        ({ namespace, count }, deadline, reply) => {
          checkRange("count", count, 1, limits.inspectedItemsMax);
          const query = { namespace: namespaceName(namespace), count, deadline };
          sampleKeys(this.#backend, query, (keys) => {
            if (keys instanceof CacheError) reply.fail(keys);
            else reply.ok({ keys: [...keys] });
          });
        },
      ),
      listWorkers: unary<unknown, cache.v1.ListWorkersResponse.$Properties>(
        this.#context,
        (_request, _deadline, reply) => {
          // Column names are not for everyone who may see the cluster.
          const views = workers.views().map((view) => ({ ...view, mappings: {}, jobs: [] }));
          reply.ok({ workers: views });
        },
      ),
      listFailed: unary<cache.v1.ListFailedRequest, cache.v1.FailedItems.$Properties>(
        this.#context,
        ({ namespace }, deadline, reply) => {
          const query = { namespace: namespaceName(namespace), action: "list", keys: [] } as const;
          settleRefused(this.#backend, { ...query, deadline }, respondWith(reply));
        },
      ),
      settleFailed: unary<cache.v1.SettleFailedRequest, cache.v1.FailedItems.$Properties>(
        this.#context,
        ({ namespace, keys, drop }, deadline, reply) => {
          checkRange("keys", keys.length, 0, limits.invalidateTargetsMax);
          const action = drop ? "drop" : "retry";
          const query = { namespace: namespaceName(namespace), action, keys, deadline } as const;
          settleRefused(this.#backend, query, respondWith(reply));
        },
      ),
      reclaim: unary<unknown, cache.v1.ReclaimResponse.$Properties>(
        this.#context,
        (_request, deadline, reply) => {
          reclaimOrigins(this.#backend, deadline, (reclaimed) => {
            if (reclaimed instanceof CacheError) reply.fail(reclaimed);
            else reply.ok({ namespaces: [...reclaimed] });
          });
        },
      ),
      inspect: unary<cache.v1.InspectRequest, cache.v1.Inspection.$Properties>(
        this.#context,
        ({ namespace, sample }, deadline, reply) => {
          checkRange("sample", sample, 1, limits.inspectedItemsMax);
          const target = { namespace: namespaceName(namespace), deadline };
          workers.submit({ kind: "inspect", sample }, target, (outcome) => {
            if (outcome.kind === "inspection")
              reply.ok({ ...outcome, wrongKeys: [...outcome.wrongKeys] });
            else reply.fail(outcome.kind === "failed" ? outcome.error : malformedResult());
          });
        },
      ),
    };
  }

  /** Closes all streams. Their workers reconnect later or to other nodes. */
  closeAll(): void {
    // The workers keep their results, so clients may retry through another node.
    this.#closeReason = "this node stopped during the write";
    for (const call of this.#calls.keys()) call.end();
  }

  /**
   * Requires write permission, since a worker supplies values to readers and sees all writes.
   * @throws {CacheError} PERMISSION_DENIED or UNAUTHENTICATED
   */
  #authorize(call: Call, worker: cache.v1.OriginWorker | undefined): void {
    const revoked = this.#context.guard.checkAccess(callerOf(call), "see");
    if (revoked !== undefined) throw revoked;
    if (worker === undefined) return;
    const { loadsFor, writesFor, flushesFor, relaysFor } = worker;
    const imported = Object.keys(relaysFor);
    for (const namespace of new Set([...loadsFor, ...writesFor, ...flushesFor, ...imported])) {
      const refusal = this.#context.guard.checkAccess(callerOf(call), "write", namespace);
      if (refusal !== undefined) throw refusal;
    }
  }

  /** Such a worker reconnects several times a second, and does not log the reason. */
  #refuseOutdated({ name }: cache.v1.OriginWorker): CacheError {
    const problem = "is older than 1.0.0-rc.3; upgrade it to the release of the nodes";
    const effect = "until it is stopped, it can keep its replacement waiting";
    const text = `worker ${oneLine(name)} ${problem}; ${effect}`;
    const warning = { kind: "worker_failing", subject: "outdated", text } as const;
    this.#backend.warnings.raise(warning, this.#context.clock.now());
    return invalid(`this worker ${problem}`);
  }

  /** Without a namespace, whether the caller has the permission on any. */
  #permits(call: Call, action: ItemAction, namespace?: string): boolean {
    const allowed = this.#context.guard.view(callerOf(call), action);
    if (allowed === undefined) return true;
    if (namespace !== undefined) return allowed.has(namespace);
    return [...this.#backend.namespaces().keys()].some((name) => allowed.has(name));
  }

  #accept(call: Call, takesTasks: boolean): void {
    const { workers, jobs } = this.#backend;
    let accepted: cache.v1.OriginWorker | undefined;
    const loads = new TurnBatch(loadBatchOptions, ([first, ...others]) => {
      if (this.#calls.has(call)) call.write({ others, ...first });
    });
    const send = (assigned: AssignedTask): void => {
      if (assigned.task.kind === "load" && accepted?.takesBatches) loads.add(taskMessage(assigned));
      else call.write(taskMessage(assigned));
    };
    const link = takesTasks ? workers.join(send) : undefined;
    const permits: Permits = (action, namespace) => this.#permits(call, action, namespace);
    const onClose = (): void => {
      this.#calls.delete(call);
      jobs.disconnect(call);
      link?.close(this.#closeReason);
    };
    const fail = (error: unknown): void => {
      onClose();
      call.emit("error", errorStatus(this.#context.errors.report(error, path)));
    };
    this.#calls.set(call, () => {
      try {
        this.#authorize(call, accepted);
      } catch (error) {
        fail(error);
      }
    });
    for (const event of ["cancelled", "close", "error"]) call.on(event, onClose);
    call.on("end", () => {
      onClose();
      call.end();
    });
    call.on("data", ({ worker, result, others }: cache.v1.WorkerMessage) => {
      if (!this.#calls.has(call)) return;
      try {
        if (worker) {
          dropForbiddenOffers(worker, permits);
          this.#authorize(call, worker);
          if (!takesTasks && !permits("follow"))
            throw new CacheError("PERMISSION_DENIED", noRoleText);
          if (isOutdated(worker)) throw this.#refuseOutdated(worker);
          if (accepted === undefined) call.write({});
          accepted = worker;
          link?.updateView(worker);
          const reported = reportedJobs(worker, permits, callerOf(call).name);
          jobs.report(call, reported, this.#context.clock.now());
        }
        for (const one of result ? [result, ...others] : []) link?.complete(one.id, outcomeOf(one));
      } catch (error) {
        fail(error);
      }
    });
  }
}

function respondWith(
  reply: Reply<cache.v1.FailedItems.$Properties>,
): (items: RefusedItems | CacheError) => void {
  return (items) => {
    if (items instanceof CacheError) reply.fail(items);
    else reply.ok({ items: [...items] });
  };
}

function taskMessage({
  id,
  namespace,
  task,
  waitMs,
}: AssignedTask): cache.v1.OriginTask.$Properties {
  const header = { id, namespace, deadlineMs: waitMs };
  switch (task.kind) {
    case "load":
      return { ...header, load: task.key };
    case "inspect":
      return { ...header, inspect: task.sample };
    case "relay":
      return { ...header, relay: task.payload };
    case "reclaim":
      return { ...header, reclaim: true };
    case "write": {
      const condition = task.condition && {
        ifPresent: true,
        ifValue: task.condition.value ?? null,
      };
      return { ...header, write: { ...rowMessage(task), ...condition } };
    }
    case "flush":
      return {
        ...header,
        flush: { parts: task.parts.map(partMessage), mayDelay: true, mapsByKey: true },
      };
  }
}

function partMessage(part: FlushPart): cache.v1.FlushPart.$Properties {
  const { batch, rows, fence = null, registration = null } = part;
  return { batch, rows: rows.map(rowMessage), fence, registration, yields: true };
}

function rowMessage({ key, value, carried = [], stage = 0 }: FlushRow): cache.v1.WriteTask.$Shape {
  if (value === undefined) return { key, delete: true, stage };
  return { key, value, carried: [...carried], stage };
}

function outcomeOf(result: cache.v1.TaskResult): TaskOutcome {
  const { item, notFound, existed, failure, inspection, flushed, conditionNotMet } = result;
  if (typeof result.reclaimed === "number") return { kind: "reclaimed", slots: result.reclaimed };
  if (item) {
    const { value, tags, ttlMs } = item;
    return { kind: "item", value, tags, ttlMs: ttlMs ?? undefined };
  }
  if (notFound) return { kind: "not-found", existed };
  if (conditionNotMet) return { kind: "condition-not-met" };
  if (inspection) return { ...inspection, kind: "inspection" };
  if (flushed) return { ...flushed, kind: "flushed" };
  if (!failure) return { kind: "failed", error: malformedResult() };
  const code = failure.isUnknown ? "INDETERMINATE" : "ORIGIN_FAILED";
  return { kind: "failed", error: new CacheError(code, failure.message) };
}

function malformedResult(): CacheError {
  return new CacheError("INTERNAL", "unexpected response type from the origin worker");
}
