// Follows what a cluster reports about itself during a drill: its events, loss records and eviction
// counters. It polls, since the control state keeps only the newest rows. Everything is timed by
// when it was first seen, so that the nodes' clocks do not matter.

import { setTimeout as delay } from "node:timers/promises";
import { limits } from "../model/limits.js";
import { slotCount } from "../model/slot.js";
import { type AdminOptions, type CacheClient, CacheError, type LossView } from "../sdk/index.js";
import type { DrillFacts, ReportedLoss } from "./history/drill-facts.js";
import { type EpochEvent, epochKinds } from "./history/run-events.js";
import type { ClusterEvent } from "./report/cluster-events.js";

/** Between these times of the drill, something appeared in the control state. */
type Sighting = { readonly from: number; readonly seenAt: number };

type Reported = Pick<DrillFacts, "losses" | "evictions"> & {
  /** Whether every loss record has been read. */
  readonly hasAllRecords: boolean;
};

const pollMs = 500;
/** Statistics are collected from every node. */
const statsPollMs = 2000;
/** A leader that is short of CPU extends the lease by itself. */
const leaseExtensionMs = 10_000;
const eventsMax = 20_000;
const allSlots = [0, slotCount - 1] as const;

export class ClusterObserver {
  readonly events: ClusterEvent[] = [];
  readonly epochs: EpochEvent[] = [];
  /** The lease at the start. */
  leaseMs = 0;
  readonly #client: CacheClient;
  readonly #now: () => number;
  readonly #losses = new Map<string, Sighting & { loss: LossView }>();
  /** Periods for which loss records may be missing. */
  readonly #blindSpots: Sighting[] = [];
  readonly #stopped = new AbortController();
  #polling: Promise<unknown> = Promise.resolve();
  #namespace = "";
  #lastIndex = 0;
  /** The start of the last poll that the Raft leader confirmed. */
  #confirmedAt = 0;
  #oldLosses = new Set<string>();
  #slots: readonly (readonly [number, number])[] = [];
  #hasEvicted = false;
  #areCountersComplete = true;

  /** @param now milliseconds since the drill began */
  constructor(client: CacheClient, now: () => number) {
    this.#client = client;
    this.#now = now;
  }

  /** Notes what happened before the drill, and starts polling. @throws {CacheError} */
  async start(namespace: string): Promise<void> {
    const { admin } = this.#client;
    this.#namespace = namespace;
    this.#lastIndex = (await admin.history(1)).at(-1)?.index ?? 0;
    this.#oldLosses = new Set((await admin.losses()).map(idOf));
    this.leaseMs = (await admin.cluster()).leaseMs;
    const { shards } = this.#client.map;
    this.#slots = shards.map(({ slots }) => [slots.lo, slots.hi]);
    for (const { id, epoch, primary } of shards) {
      this.#addEpoch(id, { at: 0, epoch, primary: primary?.node ?? "", how: "install" });
    }
    const { signal } = this.#stopped;
    const poll = async (intervalMs: number, read: (options: AdminOptions) => Promise<void>) => {
      while (!signal.aborted) {
        await succeeds(read({ signal }));
        await delay(intervalMs, undefined, { signal }).catch(() => undefined);
      }
    };
    this.#polling = Promise.all([
      poll(pollMs, (options) => this.#readRecords(options)),
      poll(statsPollMs, (options) => this.#readEvictions(options)),
    ]);
    // `stop` reports errors; until then they must not count as unhandled.
    this.#polling.catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#polling;
  }

  /**
   * Reads once more, and returns all that was reported.
   * @param waitMs how long it retries while no Raft leader confirms the records
   */
  async finish(waitMs: number): Promise<Reported> {
    await this.stop();
    const endedAt = this.#now();
    const [, hasCounters] = await Promise.all([
      succeeds(this.#readRecords({})),
      succeeds(this.#readEvictions({})),
    ]);
    while (this.#confirmedAt < endedAt && this.#now() < endedAt + waitMs) {
      await delay(pollMs);
      await succeeds(this.#readRecords({}));
    }
    if (this.#confirmedAt < endedAt) {
      this.#blindSpots.push({ from: this.#confirmedAt, seenAt: endedAt });
    }
    const uncounted = hasCounters && this.#areCountersComplete ? "none" : "unknown";
    return {
      losses: this.#reportedLosses(),
      evictions: this.#hasEvicted ? "counted" : uncounted,
      hasAllRecords: this.#blindSpots.length === 0,
    };
  }

  async #readRecords(options: AdminOptions): Promise<void> {
    const { admin } = this.#client;
    const startedAt = this.#now();
    let isConfirmed = false;
    const losses = await admin.losses({
      ...options,
      onAnswer: ({ confirmed }) => {
        isConfirmed = confirmed;
      },
    });
    const rows = await admin.history(0, { ...options, afterIndex: this.#lastIndex });
    const sighting = { from: this.#confirmedAt, seenAt: this.#now() };
    if (isConfirmed) this.#confirmedAt = startedAt;
    const isNew = (loss: LossView): boolean =>
      !this.#oldLosses.has(idOf(loss)) && !this.#losses.has(idOf(loss));
    const hasOverflowed = losses.length >= limits.lossRowsMax && losses.every(isNew);
    if (hasOverflowed || rows.length >= limits.historyRowsMax) this.#blindSpots.push(sighting);
    for (const loss of losses.filter(isNew)) this.#losses.set(idOf(loss), { ...sighting, loss });
    const wallClockOffset = Date.now() - this.#now();
    for (const { time, ...row } of rows) {
      this.#lastIndex = row.index;
      // The leader's clock only refines the time.
      const at = Math.min(sighting.seenAt, Math.max(sighting.from, time - wallClockOffset));
      if (this.events.length < eventsMax) this.#addEvent({ at, ...row });
      else if (this.#blindSpots.at(-1) !== sighting) this.#blindSpots.push(sighting);
    }
  }

  #addEvent(event: ClusterEvent): void {
    const { kind, at, index: epoch, shards, from, to } = event;
    this.events.push(event);
    // An operator may flush or shrink the namespace.
    if (from === this.#namespace || to === this.#namespace) this.#areCountersComplete = false;
    if (!epochKinds.includes(kind)) return;
    this.#areCountersComplete = false;
    for (const shard of shards) this.#addEpoch(shard, { at, epoch, primary: to, how: kind });
  }

  #addEpoch(shard: number, epoch: Pick<EpochEvent, "at" | "epoch" | "primary" | "how">): void {
    const range = this.#client.map.shards[shard]?.slots;
    if (range === undefined) return;
    this.epochs.push({ kind: "epoch", shard, slots: [range.lo, range.hi], ...epoch });
  }

  async #readEvictions(options: AdminOptions): Promise<void> {
    const { admin } = this.#client;
    const { stats, silentNodes } = await admin.namespaceStats({ name: this.#namespace }, options);
    if (silentNodes.length > 0) this.#areCountersComplete = false;
    this.#hasEvicted ||= stats.some(
      ({ evictions: { maxBytes, maxItems, shrunk } }) => maxBytes + maxItems + shrunk > 0,
    );
  }

  #reportedLosses(): ReportedLoss[] {
    const indexesOf = (...kinds: string[]): Set<number> =>
      new Set(this.events.flatMap(({ kind, index }) => (kinds.includes(kind) ? index : [])));
    const promotions = indexesOf("promotion");
    // Splits and merges give a shard's id to other slots.
    const firstResharding = Math.min(...indexesOf("split", "merge"));
    // A deposed primary may serve until its lease ends.
    const afterMs = 2 * this.leaseMs + leaseExtensionMs;
    const periodOf = ({ from, seenAt }: Sighting) => ({ from, until: seenAt + afterMs });
    const recorded = [...this.#losses.values()].flatMap(({ loss, ...seen }): ReportedLoss[] => {
      const { clean, shard, toEpoch, isEmptied, standby, staleNamespaces } = loss;
      if (clean || staleNamespaces?.includes(this.#namespace) === false) return [];
      const slots = (toEpoch < firstResharding ? this.#slots[shard] : undefined) ?? allSlots;
      // Items become stale before their primary reports it.
      if (staleNamespaces) return [{ extent: "total", slots, ...periodOf(seen), from: 0 }];
      const isTotal = isEmptied || standby !== undefined || promotions.has(toEpoch);
      return [{ extent: isTotal ? "total" : "failover", slots, ...periodOf(seen) }];
    });
    const assumed = this.#blindSpots.map(
      (period): ReportedLoss => ({ extent: "total", slots: allSlots, ...periodOf(period) }),
    );
    return [...recorded, ...assumed];
  }
}

function idOf({ shard, fromEpoch, toEpoch, time }: LossView): string {
  return `${shard}/${fromEpoch}/${toEpoch}/${time}`;
}

async function succeeds(request: Promise<void>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (error instanceof CacheError) return false;
    throw error;
  }
}
