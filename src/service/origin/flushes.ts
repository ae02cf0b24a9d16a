// Flushes this node's write-behind items to their origins (PROTOCOL §14). The batches of all shards
// share one transaction, to reduce the load on the database.

import { getOrCreate } from "../../base/maps.js";
import { after, distantPast, type Instant, later } from "../../base/time.js";
import type { FlushOutcome } from "../../core/control/origin/flush-queue.js";
import type { NodeWarnings } from "../../driver/node-warnings.js";
import type { FlushStats, ReadyFlush, Registrations } from "../../driver/shard/shard-flushes.js";
import { flushBytesOf, flushStages } from "../../model/flush.js";
import type { NamespaceId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import type { Clock } from "../../ports/clock.js";
import type { OriginWorkers, TaskOutcome } from "./origin-workers.js";

type Namespaces = ReadonlyMap<
  string,
  { readonly id: NamespaceId; readonly config: Pick<NamespaceConfig, "writePolicy"> }
>;

/** A shard's replica on this node. */
type Replica = {
  takeFlushes(
    writeBehind: ReadonlySet<NamespaceId>,
    now: Instant,
    registrations: Registrations,
  ): readonly ReadyFlush[];
  flushStats(now: Instant): readonly FlushStats[];
};

export type FlushesDeps = {
  readonly workers: Pick<OriginWorkers, "submit">;
  readonly clock: Clock;
  readonly warnings: Pick<NodeWarnings, "raise">;
  readonly shardDrivers: () => Iterable<Replica>;
  readonly areReplicasIdle: () => boolean;
  readonly namespaces: () => Namespaces; // The same object until a namespace changes.
  /** Calls the listener regularly. */
  readonly onTick: (listener: (now: Instant) => void) => void;
  /**
   * Called with the reason why a namespace's writes are stalled; undefined means that they resumed.
   */
  readonly onProblem?: (namespace: string, problem: string | undefined) => void;
};

/** The batches of one namespace. */
type FlushQueue = {
  waiting: ReadyFlush[];
  isBusy: boolean;
  nextAt: Instant;
  /** The last transaction's error; undefined if it succeeded. */
  problem: string | undefined;
  /** The cluster's registration in the origin; empty until a worker has reported it. */
  registration: string;
};

/** The interval between transactions. A key's changes within it are coalesced. */
const intervalMs = 1000;
/** The pause after a transaction that deleted rows which the next one inserts again. */
const reinsertMs = 100;
/** The pause in which all shards begin their next batches, so that these share a transaction. */
const gatherMs = 200;
/** The timeout for an origin transaction. */
const flushTimeoutMs = 30_000;

const takenText =
  "another cluster has the origin's tables; if this cluster should write them, stop the writes " +
  'to the other and run "cachectl origin reclaim" on this one, ' +
  "whose unflushed changes then overwrite the other's rows";

export class Flushes {
  readonly #deps: FlushesDeps;
  readonly #queues = new Map<string, FlushQueue>();
  #lastNamespaces: Namespaces | undefined;
  #writeBehindIds: ReadonlySet<NamespaceId> = new Set();
  /** Successful transactions, and those that failed or have an unknown outcome. */
  readonly counts = { done: 0, failed: 0 };

  constructor(deps: FlushesDeps) {
    this.#deps = deps;
    deps.onTick((now) => this.#tick(now));
  }

  /** Reports unflushed writes by namespace. */
  stats(): readonly FlushStats[] {
    const now = this.#deps.clock.now();
    const sums = new Map<string, FlushStats>();
    for (const replica of this.#deps.shardDrivers()) {
      for (const one of replica.flushStats(now)) {
        const sum = sums.get(one.namespace);
        sums.set(one.namespace, {
          namespace: one.namespace,
          waiting: one.waiting + (sum?.waiting ?? 0),
          refused: one.refused + (sum?.refused ?? 0),
          oldestMs: Math.max(one.oldestMs, sum?.oldestMs ?? 0),
        });
      }
    }
    return [...sums.values()];
  }

  /** The error of a namespace's last transaction. */
  errorOf(namespace: string): string | undefined {
    return this.#queues.get(namespace)?.problem;
  }

  #tick(now: Instant): void {
    const writeBehind = this.#writeBehindNamespaces();
    // A replica with dirty items is never idle.
    if (writeBehind.size > 0 || !this.#deps.areReplicasIdle()) {
      for (const replica of this.#deps.shardDrivers()) {
        for (const flush of replica.takeFlushes(writeBehind, now, this.#queues))
          this.#queueOf(flush).waiting.push(flush);
      }
    }
    for (const [namespace, queue] of this.#queues) {
      if (!queue.isBusy && isDue(queue, now)) this.#send(namespace, queue, now);
      const isEmpty = !queue.isBusy && queue.waiting.length === 0;
      if (isEmpty && !this.#deps.namespaces().has(namespace)) this.#queues.delete(namespace);
    }
  }

  #writeBehindNamespaces(): ReadonlySet<NamespaceId> {
    const namespaces = this.#deps.namespaces();
    if (this.#lastNamespaces !== namespaces) {
      this.#lastNamespaces = namespaces;
      const writeBehind = [...namespaces.values()].filter(
        ({ config }) => config.writePolicy === "write_behind",
      );
      this.#writeBehindIds = new Set(writeBehind.map(({ id }) => id));
    }
    return this.#writeBehindIds;
  }

  #queueOf({ namespace }: ReadyFlush): FlushQueue {
    return getOrCreate(this.#queues, namespace, () => ({
      waiting: [],
      isBusy: false,
      nextAt: distantPast,
      problem: undefined,
      registration: "",
    }));
  }

  #send(namespace: string, queue: FlushQueue, now: Instant): void {
    const parts = batchesWithinLimit(disjointBatches(queue.waiting));
    queue.waiting = queue.waiting.slice(parts.length);
    queue.isBusy = true;
    queue.nextAt = after(now, intervalMs);
    const { workers, clock } = this.#deps;
    const scope = { namespace, deadline: after(now, flushTimeoutMs) };
    workers.submit({ kind: "flush", parts }, scope, (outcome) => {
      queue.isBusy = false;
      if (outcome.kind === "flushed" && outcome.registration) {
        queue.registration = outcome.registration;
        queue.nextAt = after(clock.now(), gatherMs);
        // These batches may have been overtaken. New ones get the new registration.
        for (const part of parts) part.onComplete({ kind: "again" }, clock.now());
      } else {
        if (!isSpare(parts, outcome)) this.#report(namespace, queue, errorOf(outcome));
        this.#complete(queue, parts, outcome);
      }
    });
  }

  #report(namespace: string, queue: FlushQueue, problem: string | undefined): void {
    const { onProblem, warnings, clock } = this.#deps;
    this.counts[problem === undefined ? "done" : "failed"]++;
    if (problem !== queue.problem) onProblem?.(namespace, problem);
    queue.problem = problem;
    if (problem !== takenText) return;
    const text = `write-behind of namespace ${namespace} has stopped: ${takenText}`;
    // A successful flush does not end the warning, since it may be that of other shards.
    warnings.raise({ kind: "origin_taken", text }, clock.now());
  }

  #complete(queue: FlushQueue, parts: readonly ReadyFlush[], outcome: TaskOutcome): void {
    const now = this.#deps.clock.now();
    if (outcome.kind === "flushed" && outcome.outdated.length === 0) {
      const { refused, delayed } = outcome;
      if (delayed.some(({ stage }) => stage === flushStages.postponed)) {
        queue.nextAt = after(now, gatherMs);
      } else if (parts.some(({ rows }) => rows.some((row) => row.precedesSet))) {
        queue.nextAt = after(now, reinsertMs);
      } else if (refused.length + delayed.length > 0) {
        // A long transaction has used up the interval.
        queue.nextAt = later(queue.nextAt, after(now, gatherMs));
      }
    }
    for (const [at, part] of parts.entries()) part.onComplete(outcomeOf(outcome, at), now);
  }
}

function isDue({ waiting, nextAt }: FlushQueue, now: Instant): boolean {
  if (now >= nextAt) return waiting.length > 0;
  // A client's write waits for such a fence.
  return waiting.some(({ rows, isAwaited }) => rows.length === 0 && isAwaited);
}

/**
 * The first batches that share no slot. A batch of a shard's previous epoch may still be waiting,
 * and the origin neither orders nor fences the batches of one transaction against each other.
 */
function disjointBatches(waiting: readonly ReadyFlush[]): readonly ReadyFlush[] {
  const count = waiting.findIndex(({ slots: { lo, hi } }, at) =>
    waiting.some(({ slots }, earlier) => earlier < at && slots.lo <= hi && lo <= slots.hi),
  );
  // ⚑ one-batch-per-slot
  return count < 0 ? waiting : waiting.slice(0, count);
}

/** The first batches that fit into one message. */
function batchesWithinLimit(waiting: readonly ReadyFlush[]): readonly ReadyFlush[] {
  let bytes = 0;
  const count = waiting.findIndex(({ rows }) => {
    for (const row of rows) bytes += flushBytesOf(row);
    return bytes > limits.flushBytesMax;
  });
  return count < 0 ? waiting : waiting.slice(0, Math.max(1, count));
}

/** Whether another cluster has the slots only of shards that have nothing to write. */
function isSpare(parts: readonly ReadyFlush[], outcome: TaskOutcome): boolean {
  if (outcome.kind !== "flushed" || !outcome.isTaken) return false;
  return outcome.outdated.every((at) => parts[at]?.rows.length === 0 && !parts[at].isAwaited);
}

/** Why the flush wrote nothing; undefined if it succeeded. */
function errorOf(outcome: TaskOutcome): string | undefined {
  if (outcome.kind === "failed") return outcome.error.message;
  if (outcome.kind !== "flushed") return "unexpected response from the origin worker";
  if (outcome.outdated.length === 0) return undefined;
  if (outcome.isTaken) return takenText;
  return "the origin has a newer batch for these slots; check whether another cluster writes to it";
}

/** Derives one batch's outcome from the transaction's outcome. */
function outcomeOf(outcome: TaskOutcome, part: number): FlushOutcome {
  if (outcome.kind !== "flushed") return { kind: "failed" };
  if (outcome.outdated.includes(part)) return { kind: outcome.isTaken ? "taken" : "failed" };
  // Another batch was outdated, so nothing was written.
  if (outcome.outdated.length > 0) return { kind: "again" };
  const refused = outcome.refused.filter((one) => one.part === part);
  const delayed = outcome.delayed.filter((one) => one.part === part);
  return {
    kind: "written",
    refused: new Map(refused.map(({ row, message }) => [row, message])),
    delayed: new Set(delayed.flatMap(({ row, stage }) => (stage ? [] : row))),
    postponed: new Map(delayed.flatMap(({ row, stage }) => (stage ? [[row, stage]] : []))),
    altered: (outcome.altered ?? []).filter((one) => one.part === part).map(({ row }) => row),
    hasYielded: outcome.yielded?.includes(part) === true,
  };
}
