// Polls the mapped tables for schema changes, which logical replication does not report, and
// invalidates what they affect. `nextWatchStep` makes the decisions.

import { setTimeout as delay } from "node:timers/promises";
import type { LogPosition } from "../../changes/log-position.js";
import {
  type Catalogue,
  gapOf,
  hasSameRows,
  nameOf,
  type SchemaSnapshot,
} from "../../changes/schema-snapshot.js";
import {
  mayDiscardWal,
  mayHandOver,
  nextWatchStep,
  type Visibility,
  visibility,
  type WatchFacts,
} from "../../changes/table-watch.js";
import { Targets } from "../../changes/targets.js";
import type { Database } from "../../postgres/database.js";
import { serverCode } from "../../postgres/server-errors.js";
import { queriesName } from "../../sdk/query-board.js";
import { fingerprintOf, inspect, neverFilled } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";
import { type OpenSlot, waitingFor } from "./slot.js";

export type TableWatcherParts = {
  readonly database: Database;
  readonly settings: Pick<OriginSettings, "publication" | "tables" | "queries">;
  readonly slot: OpenSlot;
  /** The snapshot used to decode the log so far. */
  readonly catalogue: Catalogue;
  /** The previous stream's last snapshot, if this stream continues it. */
  readonly before: Catalogue | undefined;
  /** Switches WAL decoding to another schema snapshot. */
  readonly read: (catalogue: Catalogue) => void;
  /** Whether all replicas have replayed the WAL up to a position. */
  readonly isReplayed: (position: LogPosition) => Promise<boolean>;
  readonly clear: (suspect: Targets) => Promise<void>;
  /** The tags of all cached results of queries that read a table. */
  readonly queried: (table: SchemaSnapshot) => readonly string[];
  /** Called repeatedly while all earlier commits are invalidated. */
  readonly onFollowing: (gap: Gap | undefined) => void;
  /** Called when, in addition, no invalidation is pending for the current snapshot. */
  readonly onSettled: (catalogue: Catalogue) => void;
  readonly onWaiting: (reason: string | undefined) => void;
  readonly signal: AbortSignal;
};

/** Changes that logical replication does not report. */
export type Gap = { readonly reason: string; readonly namespaces: readonly string[] };

/** The slot was renamed, so streaming must restart under the new name. */
export class SlotRenamed extends Error {
  override readonly name = "SlotRenamed";
}

/**
 * Milliseconds between table checks, and the maximum fraction of time that they take.
 */
const pauseMs = 1000;
const shareMax = 0.1;
/** Milliseconds between checks for the end of transactions, and before they are reported. */
const waitMsMin = 20;
const reportMs = 2000;
/** Transactions usually end within this many milliseconds, so one invalidation suffices. */
const timeoutMs = 100;

/** The SQLSTATE code for no free replication slot, and the retry delay. */
const noFreeSlot = "53400";
const slotMs = 5000;
const noFreeSlotText =
  "max_replication_slots is too small: " +
  "without a second free slot, the next worker must flush the namespaces";

/** The transaction and WAL position at which a schema snapshot was taken. */
type SnapshotPoint = {
  /** The next transaction ID. */
  readonly next: bigint;
  /**
   * The end of the WAL after all earlier transactions finished; undefined means some are running.
   */
  end: LogPosition | undefined;
};

export class TableWatcher {
  readonly #parts: TableWatcherParts;
  #catalogue: Catalogue;
  /** Items that may be stale. */
  #suspect = new Targets();
  #facts: WatchFacts;
  #snapshotPoint: SnapshotPoint = { next: 0n, end: undefined };
  #snapshotAt = 0;
  #quickCheckMs = 0;
  /** When to retry after finding no free slot. */
  #slotAt = 0;

  constructor(parts: TableWatcherParts) {
    const { catalogue, slot } = parts;
    this.#parts = parts;
    this.#catalogue = catalogue;
    const reach = visibility.everywhere;
    const cleared = slot.tables === catalogue.text ? reach : undefined;
    this.#facts = { isChanged: false, reach, cleared, isNamed: this.#hasName() };
  }

  /** The schema snapshot used to decode the WAL. */
  get catalogue(): Catalogue {
    return this.#catalogue;
  }

  /** Whether the database may discard the WAL that was read. */
  get mayDiscardWal(): boolean {
    // No other worker uses a temporary slot, so none relies on its name.
    return this.#parts.slot.isTemporary || mayDiscardWal(this.#facts);
  }

  /** Whether the next worker can safely resume from this position. */
  get mayHandOver(): boolean {
    return mayHandOver(this.#facts);
  }

  /**
   * Runs until the signal is aborted.
   * @throws {SlotRenamed} when the stream must restart
   */
  async run(): Promise<never> {
    const { slot, before } = this.#parts;
    const isKnown = before !== undefined && slot.name === slot.nameFor(before.text);
    if (this.#facts.cleared === undefined) await this.#compare(isKnown ? before : undefined);
    for (;;) {
      this.#parts.signal.throwIfAborted();
      await this.#step();
    }
  }

  async #step(): Promise<void> {
    const { database, settings, read, clear } = this.#parts;
    switch (nextWatchStep(this.#facts)) {
      case "read": {
        const before = this.#catalogue;
        this.#catalogue = await inspect(database, settings);
        read(this.#catalogue);
        const gap = this.#gap();
        if (gap !== undefined) this.#parts.onFollowing(gap);
        await this.#compare(before);
        return;
      }
      case "clear": {
        const { reach } = this.#facts;
        await clear(this.#suspect);
        if (reach === visibility.everywhere) this.#suspect = new Targets();
        this.#facts = { ...this.#facts, cleared: reach };
        return;
      }
      case "wait":
        await this.#wait();
        return;
      case "name":
        if (performance.now() >= this.#slotAt) await this.#renameSlot();
        await this.#awaitNextCheck();
        return;
      case "rest":
        this.#report();
        await this.#awaitNextCheck();
    }
  }

  /**
   * Copies the slot under its new name, unless no slot is free.
   * @throws {SlotRenamed} on success
   */
  async #renameSlot(): Promise<void> {
    const { database, slot, onFollowing, onSettled, onWaiting } = this.#parts;
    const name = slot.nameFor(this.#catalogue.text) ?? slot.name;
    try {
      await database.keepSlot(slot.name, name);
    } catch (error) {
      if (serverCode(error) !== noFreeSlot) throw error;
      this.#slotAt = performance.now() + slotMs;
      onFollowing(this.#gap());
      onSettled(this.#catalogue);
      onWaiting(noFreeSlotText);
      return;
    }
    throw new SlotRenamed(`the replication slot was renamed to ${name}`);
  }

  async #awaitNextCheck(): Promise<void> {
    await this.#pause(Math.max(pauseMs, this.#quickCheckMs / shareMax));
    await this.#quickCheck();
  }

  /** Determines which items a schema change may have made stale. */
  async #compare(before: Catalogue | undefined): Promise<void> {
    const { database } = this.#parts;
    const { tables } = this.#catalogue;
    const oids = new Set(before?.tables.flatMap(({ parts }) => parts.map(({ oid }) => oid)));
    const parts = tables.flatMap((table) => table.parts.map(({ oid }) => oid));
    const added = before === undefined ? [] : parts.filter((oid) => !oids.has(oid));
    const empty = await neverFilled(database, added);
    this.#markSuspect(before, empty);
    this.#snapshotAt = performance.now();
    this.#snapshotPoint = { next: (await database.snapshot()).next, end: undefined };
    let reach: Visibility = visibility.everywhere;
    const isSuspect = this.#suspect.size > 0;
    for (let isFirst = true; isSuspect; isFirst = false) {
      if (!isFirst) await this.#pause(waitMsMin);
      reach = await this.#reach();
      if (reach === visibility.everywhere || this.#ageMs() > timeoutMs) break;
    }
    const cleared = isSuspect ? undefined : reach;
    this.#facts = { isChanged: false, reach, cleared, isNamed: this.#hasName() };
  }

  /** @param empty OIDs of the partitions that have never had a row */
  #markSuspect(before: Catalogue | undefined, empty: ReadonlySet<string>): void {
    const { settings, queried } = this.#parts;
    const current = new Map(this.#catalogue.tables.map((one) => [nameOf(one), one]));
    const old = new Map(before?.tables.map((one) => [nameOf(one), one]));
    const isSame = (name: string): boolean => {
      const [one, other] = [old.get(name), current.get(name)];
      return one !== undefined && other !== undefined && hasSameRows(one, other, empty);
    };
    for (const table of settings.tables) {
      if (isSame(nameOf(table))) continue;
      for (const { namespace } of table.mappings) this.#suspect.addWhole(namespace);
    }
    // Applications do not cache queries on a new table until the worker tracks it.
    for (const [name, table] of before === undefined ? current : old) {
      if (isSame(name)) continue;
      for (const tag of queried(table)) this.#suspect.addTag(queriesName, tag);
    }
  }

  async #reach(): Promise<Visibility> {
    const { database, isReplayed } = this.#parts;
    const point = this.#snapshotPoint;
    if ((await database.snapshot()).oldest < point.next) return visibility.hidden;
    // Only now does the WAL contain all their commits, which the replicas must replay.
    point.end ??= await database.logEnd();
    return (await isReplayed(point.end)) ? visibility.everywhere : visibility.visible;
  }

  async #wait(): Promise<void> {
    const { database, onWaiting } = this.#parts;
    const isLong = this.#ageMs() > reportMs;
    await this.#pause(isLong ? pauseMs : waitMsMin);
    const reach = await this.#reach();
    this.#facts = { ...this.#facts, reach };
    if (reach !== visibility.hidden && this.#facts.cleared === reach) this.#report();
    if (!isLong) return;
    const writer = reach === visibility.hidden ? await database.oldestWriter() : undefined;
    if (writer !== undefined) onWaiting(waitingFor(writer));
    await this.#quickCheck();
  }

  async #quickCheck(): Promise<void> {
    const { database, settings } = this.#parts;
    const startedAt = performance.now();
    const isChanged = (await fingerprintOf(database, settings)) !== this.#catalogue.text;
    this.#quickCheckMs = performance.now() - startedAt;
    this.#facts = { ...this.#facts, isChanged };
  }

  #report(): void {
    this.#parts.onWaiting(undefined);
    this.#parts.onFollowing(this.#gap());
    this.#parts.onSettled(this.#catalogue);
  }

  #gap(): Gap | undefined {
    const { tables: named } = this.#parts.settings;
    const reasons = this.#catalogue.tables.slice(0, named.length).map(gapOf);
    const [reason] = reasons.filter((one) => one !== undefined);
    if (reason === undefined) return undefined;
    const tables = named.filter((_table, at) => reasons[at] !== undefined);
    const mappings = tables.flatMap((table) => table.mappings);
    return { reason, namespaces: mappings.map(({ namespace }) => namespace) };
  }

  /** Whether the slot's name matches the snapshot. A temporary slot's name need not match. */
  #hasName(): boolean {
    const { slot } = this.#parts;
    const name = slot.nameFor(this.#catalogue.text);
    return name === undefined || name === slot.name;
  }

  #ageMs(): number {
    return performance.now() - this.#snapshotAt;
  }

  #pause(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.#parts.signal });
  }
}
