// Tracks the origin workers connected to this node and assigns tasks to them. A task without a
// worker waits briefly, since one may be connecting.

import { after, distantFuture, earlier, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { failureFor } from "../../model/error-reason.js";
import type {
  Flushed,
  FlushPart,
  FlushRow,
  TableMapping,
  WriteCondition,
} from "../../model/flush.js";
import { limits } from "../../model/limits.js";
import type { Clock } from "../../ports/clock.js";
import { mappingOfKey } from "./key-mappings.js";

/** A task that a worker runs for a node. */
export type OriginTask =
  | { readonly kind: "load"; readonly key: Uint8Array }
  /** An undefined `value` deletes the row. */
  | {
      readonly kind: "write";
      readonly key: Uint8Array;
      readonly value: Uint8Array | undefined;
      readonly condition?: WriteCondition | undefined;
    }
  | { readonly kind: "inspect"; readonly sample: number }
  | { readonly kind: "flush"; readonly parts: readonly FlushPart[] }
  | { readonly kind: "reclaim" }
  /** For the source Redis of an import; see model/relay. */
  | { readonly kind: "relay"; readonly payload: Uint8Array; readonly isRead: boolean };

/** An item as stored in the origin. */
export type OriginItem = {
  readonly value: Uint8Array;
  readonly tags: readonly string[];
  /** 0 means do not cache; undefined means the namespace's default. */
  readonly ttlMs: number | undefined;
};

export type Inspection = {
  readonly sampled: number;
  readonly compared: number;
  readonly wrong: number;
  readonly wrongKeys: readonly Uint8Array[];
};

/** The outcome of a task. */
export type TaskOutcome =
  | ({ readonly kind: "item" } & OriginItem)
  /** The origin has no such item. After a delete, `existed` says whether it had one. */
  | { readonly kind: "not-found"; readonly existed?: boolean }
  | { readonly kind: "reclaimed"; readonly slots: number }
  | { readonly kind: "condition-not-met" }
  | ({ readonly kind: "inspection" } & Inspection)
  | ({ readonly kind: "flushed" } & Flushed)
  /**
   * With INDETERMINATE, a write may have happened. `isUnused` means that the origin was not
   * contacted.
   */
  | { readonly kind: "failed"; readonly error: CacheError; readonly isUnused?: boolean };

/** A worker's self-reported status. */
export type WorkerView = {
  readonly name: string;
  /** The namespaces that the worker can load, write, and write in batches. */
  readonly loadsFor: readonly string[];
  readonly writesFor: readonly string[];
  readonly flushesFor: readonly string[];
  /** By namespace. */
  readonly mappings?: Readonly<Record<string, TableMapping>>;
  /** Namespaces whose requests it relays to the source Redis, with its term. */
  readonly relaysFor?: Readonly<Record<string, number>>;
};

/** A task as sent to a worker. */
export type AssignedTask = {
  readonly id: number;
  readonly namespace: string;
  readonly task: OriginTask;
  readonly waitMs: number;
};

export type TaskScope = {
  readonly namespace: string;
  readonly deadline: Instant;
  /** Replaces `deadline` for the result of a task that a worker has received. */
  readonly resultDeadline?: Instant | undefined;
  /** Whether the caller still waits; otherwise the task is not sent to a worker. */
  readonly isAwaited?: (() => boolean) | undefined;
  /** Called if the task has timed out at a worker, once that responds or disconnects. */
  readonly onLateResult?: (() => void) | undefined;
};

type PendingTask = TaskScope & {
  readonly id: number;
  readonly task: OriginTask;
  readonly resultDeadline: Instant;
  /** The deadline for finding a worker. */
  readonly assignDeadline: Instant;
  readonly done: (outcome: TaskOutcome) => void;
};

/** A write that waits for a capable worker. */
type PendingRequest = {
  readonly namespace: string;
  readonly assignDeadline: Instant;
  readonly done: (refusal: CacheError | undefined) => void;
};

type Worker<View extends WorkerView> = {
  view: View | undefined;
  readonly send: (task: AssignedTask) => void;
  readonly tasks: Map<number, PendingTask>;
};

/** A worker's connection. */
export type WorkerLink<View extends WorkerView> = {
  /** Updates the worker's self-reported status. */
  readonly updateView: (view: View) => void;
  readonly complete: (id: number, outcome: TaskOutcome) => void;
  /** The connection has ended. Running writes fail with `reason`, by default a lost worker. */
  readonly close: (reason?: string) => void;
};

/**
 * How long a write waits for a worker. Clients soon retry on another node, after which a rejection
 * no longer proves that nothing was written.
 */
const workerWaitMs = 400;

export class OriginWorkers<View extends WorkerView = WorkerView> {
  readonly #clock: Clock;
  readonly #workers = new Set<Worker<View>>();
  /** The last declared mappings, which still apply while no worker is connected. */
  readonly #mappings = new Map<string, TableMapping>();
  #waiting: PendingTask[] = [];
  #pendingRequests: PendingRequest[] = [];
  #lastId = 0;

  /** @param onTick calls the listener regularly */
  constructor(clock: Clock, onTick: (listener: (now: Instant) => void) => void) {
    this.#clock = clock;
    onTick((now) => {
      if (this.#waiting.length + this.#pendingRequests.length + this.#workers.size === 0)
        return false;
      this.#tick(now);
      return "again";
    });
  }

  /** The workers that have reported their status. */
  views(): readonly View[] {
    return [...this.#workers].flatMap(({ view }) => (view === undefined ? [] : [view]));
  }

  /** Returns undefined until a worker for the namespace has connected. */
  mappingOf(namespace: string, key: Uint8Array): TableMapping | undefined {
    const mapping = this.#mappings.get(namespace);
    if (mapping !== undefined) return mappingOfKey(mapping, key);
    return this.#workerFor("flush", namespace) && undeclared;
  }

  canLoadRow(namespace: string, key: Uint8Array): boolean {
    const isRow = this.mappingOf(namespace, key)?.isRow === true;
    return isRow && this.#workerFor("load", namespace) !== undefined;
  }

  #recordMappings(view: View): void {
    if (this.#mappings.size > limits.namespacesMax) this.#mappings.clear();
    for (const namespace of view.flushesFor) {
      const mapping = declaredMapping(view, namespace);
      // A worker may not have read the columns yet, so another may know more.
      const isLessExact = mapping?.isRow && mapping.columns.length === 0 && !mapping.byKey?.length;
      if (mapping === undefined || (isLessExact && this.#mappings.get(namespace)?.isRow)) continue;
      this.#mappings.set(namespace, mapping);
    }
  }

  /** Registers a worker. `send` delivers a task to it. */
  join(send: (task: AssignedTask) => void): WorkerLink<View> {
    const worker: Worker<View> = { view: undefined, send, tasks: new Map() };
    this.#workers.add(worker);
    return {
      updateView: (view) => {
        worker.view = view;
        this.#recordMappings(view);
        for (const pending of this.#waiting.splice(0)) this.#assign(pending);
        for (const pending of this.#pendingRequests.splice(0)) this.#awaitWorker(pending);
      },
      complete: (id, outcome) => {
        const pending = worker.tasks.get(id);
        worker.tasks.delete(id);
        pending?.done(outcome);
      },
      close: (reason = failureFor("worker-lost").message) => {
        if (!this.#workers.delete(worker)) return;
        for (const pending of worker.tasks.values()) {
          // Another worker can repeat anything but a write.
          if (!mayHaveWritten(pending.task)) this.#assign(pending);
          else pending.done(indeterminate(reason));
        }
      },
    };
  }

  /**
   * Waits briefly for a worker that can write items of the namespace. Calls `done` once, with the
   * reason if there is none. Call this first, so that an impossible write has no side effects.
   */
  whenWritable(
    { namespace, deadline }: { readonly namespace: string; readonly deadline: Instant },
    done: PendingRequest["done"],
  ): void {
    const assignDeadline = earlier(deadline, after(this.#clock.now(), workerWaitMs));
    this.#awaitWorker({ namespace, assignDeadline, done });
  }

  #awaitWorker(pending: PendingRequest): void {
    const { namespace, assignDeadline, done } = pending;
    const worker = this.#workerFor("write", namespace);
    if (worker !== undefined) done(isFull(worker) ? workerFullError(worker) : undefined);
    else if (this.#clock.now() >= assignDeadline) done(noWorkerError("write", namespace));
    else if (this.#pendingRequests.length < limits.originTasksMax)
      this.#pendingRequests.push(pending);
    else done(new CacheError("OVERLOADED", queueFullText));
  }

  /** Assigns a task to a worker. Calls `done` once, by the deadline at the latest. */
  submit(
    task: OriginTask,
    { namespace, deadline, resultDeadline = deadline, isAwaited, onLateResult }: TaskScope,
    done: (outcome: TaskOutcome) => void,
  ): void {
    const assignDeadline = earlier(deadline, after(this.#clock.now(), limits.ownerWaitMs));
    this.#assign({
      id: ++this.#lastId,
      namespace,
      task,
      deadline,
      resultDeadline,
      assignDeadline,
      isAwaited,
      onLateResult,
      done,
    });
  }

  #assign(pending: PendingTask): void {
    const { id, namespace, task, deadline } = pending;
    const worker = this.#workerFor(task.kind, namespace);
    const now = this.#clock.now();
    if (pending.isAwaited?.() === false) {
      const error = new CacheError("DEADLINE_EXCEEDED", "the caller cancelled the request");
      pending.done(unassigned(error));
    } else if (worker === undefined && now < pending.assignDeadline) {
      if (this.#waiting.length < limits.originTasksMax) this.#waiting.push(pending);
      else pending.done(unassigned(new CacheError("OVERLOADED", queueFullText)));
    } else if (worker === undefined) {
      pending.done(unassigned(noWorkerError(task.kind, namespace)));
    } else if (isFull(worker)) {
      pending.done(unassigned(workerFullError(worker)));
    } else {
      worker.tasks.set(id, pending);
      const mapping = declaredMapping(worker.view, namespace) ?? this.#mappings.get(namespace);
      const sent = mapping === undefined ? task : withMergedRows(task, mapping);
      worker.send({ id, namespace, task: sent, waitMs: Math.max(1, Math.floor(deadline - now)) });
    }
  }

  /** The least busy worker that can do the task. */
  #workerFor(kind: OriginTask["kind"], namespace: string): Worker<View> | undefined {
    if (kind === "relay") return this.#importerOf(namespace);
    let best: Worker<View> | undefined;
    for (const worker of this.#workers) {
      if (worker.view === undefined || !namespacesFor(kind, worker.view).includes(namespace))
        continue;
      if (best === undefined || worker.tasks.size < best.tasks.size) best = worker;
    }
    return best;
  }

  /** Returns the importer with the highest term, which has replaced all others. */
  #importerOf(namespace: string): Worker<View> | undefined {
    let best: { readonly worker: Worker<View>; readonly term: number } | undefined;
    for (const worker of this.#workers) {
      const term = worker.view?.relaysFor?.[namespace];
      if (typeof term === "number" && term > (best?.term ?? 0)) best = { worker, term };
    }
    return best?.worker;
  }

  #tick(now: Instant): void {
    const overdue = this.#waiting.filter(({ assignDeadline }) => assignDeadline <= now);
    if (overdue.length > 0) {
      this.#waiting = this.#waiting.filter(({ assignDeadline }) => assignDeadline > now);
      for (const pending of overdue) this.#assign(pending);
    }
    if (this.#pendingRequests.some(({ assignDeadline }) => assignDeadline <= now)) {
      for (const pending of this.#pendingRequests.splice(0)) this.#awaitWorker(pending);
    }
    for (const { tasks } of this.#workers) {
      for (const [id, pending] of tasks) {
        const { task, resultDeadline, done, onLateResult } = pending;
        if (resultDeadline > now) continue;
        // A retained task counts against the worker's limit, and diverts others from it.
        // ⚑ late-result-invalidates
        if (onLateResult === undefined) tasks.delete(id);
        else tasks.set(id, { ...pending, resultDeadline: distantFuture, done: onLateResult });
        const text = "timed out waiting for the origin";
        if (mayHaveWritten(task)) done(indeterminate(text));
        else done({ kind: "failed", error: new CacheError("ORIGIN_FAILED", text) });
      }
    }
  }
}

const undeclared: TableMapping = { isRow: false, columns: [] };

function declaredMapping(
  view: WorkerView | undefined,
  namespace: string,
): TableMapping | undefined {
  const mappings = view?.mappings ?? {};
  return Object.hasOwn(mappings, namespace) ? mappings[namespace] : undefined;
}

function withMergedRows(task: OriginTask, mapping: TableMapping): OriginTask {
  if (task.kind !== "flush") return task;
  const merge = (row: FlushRow): FlushRow =>
    row.merged && mappingOfKey(mapping, row.key).isRow ? { ...row, ...row.merged } : row;
  const parts = task.parts.map((part) => ({ ...part, rows: part.rows.map(merge) }));
  return { kind: "flush", parts };
}

const queueFullText = "no origin worker is available, and too many tasks are waiting for one";

function isFull({ tasks }: Worker<WorkerView>): boolean {
  return tasks.size >= limits.originTasksMax;
}

function workerFullError({ view }: Worker<WorkerView>): CacheError {
  return new CacheError("OVERLOADED", `origin worker ${view?.name} has too many tasks`);
}

function noWorkerError(kind: OriginTask["kind"], namespace: string): CacheError {
  const text = `no origin worker that can ${kind} items of ${namespace} is connected to this node`;
  return new CacheError("ORIGIN_FAILED", text);
}

function namespacesFor(kind: OriginTask["kind"], view: WorkerView): readonly string[] {
  if (kind === "write") return view.writesFor;
  return kind === "flush" || kind === "reclaim" ? view.flushesFor : view.loadsFor;
}

function mayHaveWritten(task: OriginTask): boolean {
  if (task.kind === "relay") return !task.isRead;
  return task.kind === "write" || task.kind === "flush" || task.kind === "reclaim";
}

/** The outcome of a task that no worker received. */
function unassigned(error: CacheError): TaskOutcome {
  return { kind: "failed", error, isUnused: true };
}

function indeterminate(message: string): TaskOutcome {
  return { kind: "failed", error: new CacheError("INDETERMINATE", message) };
}
