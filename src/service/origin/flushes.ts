// Flushes this node's write-behind items to their origins (PROTOCOL §14). The batches of all shards
// share one transaction, to reduce the load on the database.

import { after, type Instant, longAgo } from "../../base/time.js";
import type { FlushEnd } from "../../control/origin/flush-queue.js";
import type { FlushStats, ReadyFlush } from "../../driver/shard/shard-flushes.js";
import type { NamespaceId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import type { Clock } from "../../ports/clock.js";
import type { OriginWorkers, TaskEnd } from "./origin-workers.js";

type Namespaces = ReadonlyMap<
  string,
  { readonly id: NamespaceId; readonly config: Pick<NamespaceConfig, "writePolicy"> }
>;

/** A shard's replica on this node. */
type Replica = {
  takeFlushes(behind: ReadonlySet<NamespaceId>, now: Instant): readonly ReadyFlush[];
  flushStats(now: Instant): readonly FlushStats[];
};

export type FlushesParts = {
  readonly workers: Pick<OriginWorkers, "submit">;
  readonly clock: Clock;
  readonly copies: () => Iterable<Replica>;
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
type Lane = {
  waiting: ReadyFlush[];
  isBusy: boolean;
  nextAt: Instant;
  /** The last transaction's error; undefined if it succeeded. */
  problem: string | undefined;
};

/** The interval between transactions. A key's changes within it are coalesced. */
const intervalMs = 1000;
/** The timeout for an origin transaction. */
const flushMs = 30_000;

export class Flushes {
  readonly #parts: FlushesParts;
  readonly #lanes = new Map<string, Lane>();
  #seen: Namespaces | undefined;
  #behind: ReadonlySet<NamespaceId> = new Set();
  /** Successful transactions, and those that failed or have an unknown outcome. */
  readonly counts = { done: 0, failed: 0 };

  constructor(parts: FlushesParts) {
    this.#parts = parts;
    parts.onTick((now) => this.#tick(now));
  }

  /** Reports unflushed writes by namespace. */
  stats(): readonly FlushStats[] {
    const now = this.#parts.clock.now();
    const sums = new Map<string, FlushStats>();
    for (const replica of this.#parts.copies()) {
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

  #tick(now: Instant): void {
    const behind = this.#writeBehindNamespaces();
    // A replica with dirty items is never idle.
    if (behind.size > 0 || !this.#parts.areReplicasIdle()) {
      for (const replica of this.#parts.copies()) {
        for (const flush of replica.takeFlushes(behind, now))
          this.#laneOf(flush).waiting.push(flush);
      }
    }
    for (const [namespace, lane] of this.#lanes) {
      const isDue = !lane.isBusy && lane.waiting.length > 0 && now >= lane.nextAt;
      if (isDue) this.#send(namespace, lane, now);
    }
  }

  #writeBehindNamespaces(): ReadonlySet<NamespaceId> {
    const namespaces = this.#parts.namespaces();
    if (this.#seen !== namespaces) {
      this.#seen = namespaces;
      const behind = [...namespaces.values()].filter(
        ({ config }) => config.writePolicy === "write_behind",
      );
      this.#behind = new Set(behind.map(({ id }) => id));
    }
    return this.#behind;
  }

  #laneOf({ namespace }: ReadyFlush): Lane {
    const idle = { waiting: [], isBusy: false, nextAt: longAgo, problem: undefined };
    const lane: Lane = this.#lanes.get(namespace) ?? idle;
    this.#lanes.set(namespace, lane);
    return lane;
  }

  #send(namespace: string, lane: Lane, now: Instant): void {
    const parts = batchesWithinLimit(lane.waiting);
    lane.waiting = lane.waiting.slice(parts.length);
    lane.isBusy = true;
    lane.nextAt = after(now, intervalMs);
    const { workers, clock } = this.#parts;
    const scope = { namespace, deadline: after(now, flushMs) };
    workers.submit({ kind: "flush", parts }, scope, (end) => {
      lane.isBusy = false;
      const problem = errorOf(end);
      this.counts[problem === undefined ? "done" : "failed"]++;
      if (problem !== lane.problem) this.#parts.onProblem?.(namespace, problem);
      lane.problem = problem;
      for (const [at, part] of parts.entries()) part.ended(endOf(end, at), clock.now());
    });
  }
}

/** The first batches that fit into one message. */
function batchesWithinLimit(waiting: readonly ReadyFlush[]): readonly ReadyFlush[] {
  let bytes = 0;
  const count = waiting.findIndex(({ rows }) => {
    for (const { key, value } of rows) bytes += key.length + (value?.length ?? 0);
    return bytes > limits.flushBytesMax;
  });
  return count < 0 ? waiting : waiting.slice(0, Math.max(1, count));
}

/** Why the flush wrote nothing; undefined if it succeeded. */
function errorOf(end: TaskEnd): string | undefined {
  if (end.kind === "failed") return end.error.message;
  if (end.kind !== "flushed") return "unexpected response from the origin worker";
  if (end.outdated.length === 0) return undefined;
  return "the origin has a newer batch for these slots; check whether another cluster writes to it";
}

/** Derives one batch's outcome from the transaction's outcome. */
function endOf(end: TaskEnd, part: number): FlushEnd {
  if (end.kind !== "flushed" || end.outdated.includes(part)) return { kind: "failed" };
  // Another batch was outdated, so nothing was written.
  if (end.outdated.length > 0) return { kind: "again" };
  const refused = end.refused.filter((one) => one.part === part);
  const delayed = end.delayed.filter((one) => one.part === part);
  return {
    kind: "written",
    refused: new Map(refused.map(({ row, message }) => [row, message])),
    delayed: new Set(delayed.map(({ row }) => row)),
  };
}
