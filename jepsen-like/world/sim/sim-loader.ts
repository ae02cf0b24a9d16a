// A simulated caller of `getOrLoad`: asks for a key, loads it if it gets the lease, and stores the
// value, sometimes far too late or never. Sometimes it changes a row and invalidates its values.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import {
  isEmpty,
  type LoadHistory,
  loadedNamespace,
  type RowChange,
} from "../../../src/drill/history/load-history.js";
import type { DataRequest, GetReply } from "../../../src/model/data-request.js";
import { clientId, type NodeId } from "../../../src/model/ids.js";
import type { EventCounts } from "./facts.js";
import type { LimitedOrigin } from "./limited-origin.js";
import type { Scheduler } from "./scheduler.js";
import type { Attempt, SimListener, SimRequest } from "./sim-listener.js";

export type SimLoaderOptions = {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: readonly NodeId[];
  readonly history: LoadHistory;
  readonly facts: EventCounts;
  readonly origin: LimitedOrigin;
  /** Longest pause between two loads, in true milliseconds. */
  readonly thinkMsMax: number;
};

const { name: namespace } = loadedNamespace;
const keys = ["loaded-1", "loaded-2", "loaded-3"];
/** How long it tries one of its operations, and how long it waits for one node. */
const timeoutMs = 4000;
const attemptMs = 1200;
const retryPauseMs = 40;

export class SimLoader {
  readonly #options: SimLoaderOptions;
  #requestSeq = 0;
  #stopped = false;
  #busy = false;

  constructor(options: SimLoaderOptions) {
    this.#options = options;
  }

  /** Whether it loads, or waits for a response. */
  get busy(): boolean {
    return this.#busy;
  }

  start(): void {
    this.#think();
  }

  /** Finishes its current operation and begins no more. */
  stop(): void {
    this.#stopped = true;
  }

  #think(): void {
    const { scheduler, random, thinkMsMax } = this.#options;
    this.#busy = false;
    scheduler.after(random.float() * thinkMsMax, () => {
      if (this.#stopped) return;
      this.#busy = true;
      if (random.chance(0.25)) this.#change();
      else this.#read(random.pick(keys));
    });
  }

  #read(key: string): void {
    const { scheduler, random, history, id, facts } = this.#options;
    const invokedAt = scheduler.now;
    const request: DataRequest = {
      kind: "load",
      namespace,
      key: utf8(key),
      lease: random.pick(["if-miss", "if-miss-or-stale"]),
      leaseMs: random.pick([300, 1000, 3000]),
      waitMs: random.pick([0, 200, 1000]),
      acceptStale: random.chance(0.5),
      near: false,
    };
    this.#send({ kind: "data", request, epoch: 0 }, (attempt) => {
      const reply = attempt?.kind === "reply" ? attempt.reply : undefined;
      if (reply?.kind !== "get") return this.#think();
      const endedAt = scheduler.now;
      const lease = reply.lease?.stamp;
      const { status } = reply;
      history.reads.push({
        ...{ client: id, key, invokedAt, endedAt, status, lease },
        row: rowOf(reply),
      });
      if (lease === undefined) return this.#think();
      facts.loadLeases++;
      return this.#load(key, lease, reply.lease?.leaseMs ?? 0);
    });
  }

  /** The row is read now, and arrives some time later. */
  #load(key: string, lease: number, leaseMs: number): void {
    const { scheduler, random, history } = this.#options;
    const row = history.row(key);
    if (random.chance(0.1)) {
      this.#think();
      return;
    }
    const takesMs = random.pick([1, 20, 200, 1500]);
    // Afterwards the value still arrives, but the origin has long ended the load.
    this.#options.origin.recordLoad(Math.min(takesMs, leaseMs));
    scheduler.after(takesMs, () => this.#fill(key, lease, row));
  }

  #fill(key: string, lease: number, row: number): void {
    const { scheduler, random, history, id, facts } = this.#options;
    const invokedAt = scheduler.now;
    const requestSeq = ++this.#requestSeq;
    const loaded = isEmpty(row)
      ? ({ kind: "not-found" } as const)
      : ({ kind: "value", value: utf8(`${row}`) } as const);
    const request: DataRequest = {
      kind: "fill",
      namespace,
      key: utf8(key),
      lease,
      loaded: random.chance(0.1) ? { kind: "failed" } : loaded,
      ttl: isEmpty(row) ? "default" : random.pick([100, 1000, 5000]),
      ttlJitterPct: undefined,
      tags: [key],
      graceMs: undefined,
      writeConcern: random.pick(["async", "insync"]),
      identity: { clientId: clientId(`loader-${id}`), requestSeq, ackedUpTo: requestSeq - 1 },
    };
    this.#send({ kind: "data", request, epoch: 0 }, (attempt) => {
      const reply = attempt?.kind === "reply" ? attempt.reply : undefined;
      const status = reply?.kind === "fill" ? reply.status : "unknown";
      history.fills.push({ client: id, key, lease, row, invokedAt, status });
      if (status === "SUPERSEDED") facts.fencedFills++;
      this.#think();
    });
  }

  #change(): void {
    const { scheduler, random, history } = this.#options;
    const key = random.pick(keys);
    const allKeys = random.chance(0.2);
    const change = history.change(allKeys ? keys : [key], allKeys, scheduler.now);
    this.#send(this.#invalidation(change), (attempt) => {
      if (attempt !== undefined) change.invalidatedAt = scheduler.now;
      this.#think();
    });
  }

  #invalidation({ key }: RowChange): SimRequest {
    if (key === undefined) {
      return { kind: "invalidate", namespace, tags: [], wholeNamespace: true };
    }
    if (this.#options.random.chance(0.5)) {
      return { kind: "invalidate", namespace, tags: [key], wholeNamespace: false };
    }
    return { kind: "data", request: { kind: "delete", namespace, key: utf8(key) }, epoch: 0 };
  }

  /** Retries at random nodes until one succeeds. Passes undefined on a timeout or final error. */
  #send(
    request: SimRequest,
    done: (attempt: Attempt | undefined) => void,
    until = this.#options.scheduler.now + timeoutMs,
  ): void {
    const { listener, random, nodes, scheduler } = this.#options;
    listener.ask(random.pick(nodes), request, attemptMs, (attempt) => {
      const isDone = attempt.kind === "reply" || (attempt.kind === "receipt" && attempt.complete);
      const isFinal = attempt.kind === "error" && !attempt.error.retryable;
      if (isDone) done(attempt);
      else if (isFinal || scheduler.now >= until) done(undefined);
      else {
        const pauseMs = random.float() * retryPauseMs;
        scheduler.after(pauseMs, () => this.#send(request, done, until));
      }
    });
  }
}

function rowOf({ status, value }: GetReply): number | undefined {
  return status === "HIT" || status === "STALE" ? Number(fromUtf8(value)) : undefined;
}
