// The cluster's own reports about a run: its history and loss records. They are read through the
// admin API repeatedly, since the control state keeps only the newest rows.

import { setTimeout as delay } from "node:timers/promises";
import {
  coldStartsIn,
  type EpochEvent,
  epochKinds,
} from "../../../src/drill/history/run-events.js";
import type { cache } from "../../../src/gen/messages.js";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import type { Operator } from "./operator.js";
import { SlotHistory } from "./slot-history.js";

/** A row of the cluster's history with the time of the run at which it was proposed. */
export type WatchedRow = {
  readonly index: number;
  readonly at: number;
  readonly kind: string;
  readonly shards: readonly number[];
  readonly from: string;
  readonly to: string;
};

export type WatchedLoss = {
  readonly shard: number;
  readonly fromEpoch: number;
  readonly toEpoch: number;
  readonly clean: boolean;
  /** The last sequence that the new epoch kept. */
  readonly keptThrough: number;
  readonly lostCount: number | undefined;
};

const pollMs = 1000;
/** The rows' times are whole milliseconds of the wall clock. */
const roundingMs = 2;

export class ClusterWatch {
  readonly rows: WatchedRow[] = [];
  slots = new SlotHistory([], 0);
  /** The Raft index from which the cluster is watched, and its epochs at that time. */
  #since = 0;
  #initial: EpochEvent[] = [];
  readonly #losses = new Map<string, WatchedLoss>();
  readonly #operator: Operator;
  readonly #now: () => number;
  readonly #stopped = new AbortController();
  #running: Promise<void> = Promise.resolve();

  /** @param now milliseconds since the run began */
  constructor(operator: Operator, now: () => number) {
    this.#operator = operator;
    this.#now = now;
  }

  /** Starts polling once a second. */
  start(shards: readonly ShardView[]): void {
    this.#since = Math.max(...shards.map(({ epoch }) => epoch));
    this.slots = new SlotHistory(
      shards.map(({ slots }) => slots),
      this.#since,
    );
    this.#initial = shards.map(({ id: shard, slots: { lo, hi }, epoch, primary }) => {
      const owner = { shard, epoch, primary: primary?.node ?? "" };
      return { kind: "epoch", at: 0, slots: [lo, hi], how: "install", ...owner };
    });
    this.#running = this.#poll();
  }

  /** Stops polling and reads once more. Returns false if no node responded. */
  async stop(): Promise<boolean> {
    this.#stopped.abort();
    await this.#running;
    return this.read();
  }

  get losses(): readonly WatchedLoss[] {
    return [...this.#losses.values()];
  }

  /** When the shard of a slot started empty or promoted its standby, at the latest. */
  coldStartsOf(slot: number): number[] {
    const rows = this.rows.filter(({ kind }) => kind === "cold-start" || kind === "promotion");
    return coldStartsIn(this.#epochEventsOf(rows), slot).map((at) => at - roundingMs);
  }

  /** Counts the events of a kind, once for each shard. */
  count(kind: string): number {
    const rows = this.rows.filter((row) => row.kind === kind);
    return rows.reduce((sum, row) => sum + Math.max(1, row.shards.length), 0);
  }

  /** The beginnings of epochs, for the report. */
  epochEvents(): EpochEvent[] {
    return [...this.#initial, ...this.#epochEventsOf(this.rows)];
  }

  #epochEventsOf(rows: readonly WatchedRow[]): EpochEvent[] {
    return rows.flatMap(({ at, index, kind: how, to: primary, shards }) => {
      if (!epochKinds.includes(how)) return [];
      // The second shard of a merge no longer exists.
      return (how === "merge" ? shards.slice(0, 1) : shards).map((shard): EpochEvent => {
        const { lo, hi } = this.slots.slotsAt(shard, index);
        return { kind: "epoch", at, shard, slots: [lo, hi], epoch: index, primary, how };
      });
    });
  }

  /** Reads new rows. Returns false if no node responded. */
  async read(): Promise<boolean> {
    const last = this.rows.at(-1)?.index ?? this.#since;
    // In this order, each response explains the shard IDs of the previous one.
    const losses = await this.#operator.losses();
    const rows = await this.#operator.historyAfter(last);
    const isResharded = rows?.some(({ kind }) => kind === "split" || kind === "merge");
    const operations = isResharded ? await this.#operator.operations(true) : [];
    if (losses === undefined || rows === undefined || operations === undefined) return false;
    this.slots.apply(operations);
    const startedAt = Date.now() - this.#now();
    for (const row of rows) if ((row.index ?? 0) > last) this.rows.push(rowOf(row, startedAt));
    for (const loss of losses.map(lossOf).filter(({ toEpoch }) => toEpoch > this.#since)) {
      this.#losses.set(`${loss.shard}/${loss.fromEpoch}/${loss.toEpoch}`, loss);
    }
    return true;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await this.read();
      await delay(pollMs, undefined, { signal }).catch(() => undefined);
    }
  }
}

function rowOf(row: cache.v1.HistoryRow.$Properties, startedAt: number): WatchedRow {
  const { index, time, kind, shards, from, to } = row;
  return {
    index: index ?? 0,
    at: (time ?? 0) - startedAt,
    kind: kind ?? "",
    shards: [...(shards ?? [])],
    from: from ?? "",
    to: to ?? "",
  };
}

function lossOf(loss: cache.v1.Loss.$Properties): WatchedLoss {
  return {
    shard: loss.shard ?? 0,
    fromEpoch: loss.fromEpoch ?? 0,
    toEpoch: loss.toEpoch ?? 0,
    clean: loss.clean ?? false,
    keptThrough: loss.keptThrough ?? 0,
    lostCount: loss.lostCount ?? undefined,
  };
}
