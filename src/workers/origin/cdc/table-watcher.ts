// Polls the mapped tables for schema changes, which logical replication does not report, and
// invalidates what they affect. `nextWatchStep` makes the decisions.

import { setTimeout as delay } from "node:timers/promises";
import type { LogPosition } from "../../../core/changes/log-position.js";
import {
  type Catalogue,
  hasSameRows,
  qualifiedName,
  replicationProblem,
  type SchemaSnapshot,
} from "../../../core/changes/schema-snapshot.js";
import {
  mayDiscardWal,
  mayHandOver,
  nextWatchStep,
  type Visibility,
  visibility,
  type WatchState,
} from "../../../core/changes/table-watch.js";
import { Targets } from "../../../core/changes/targets.js";
import { queriesNamespace } from "../../../sdk/query-contract.js";
import type { Database } from "../../postgres/database.js";
import { sqlStateOf } from "../../postgres/server-errors.js";
import { findAlwaysEmptyTables, fingerprintOf, readCatalogue } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";
import { blockedByMessage, type OpenSlot } from "./slot.js";

export type TableWatcherDeps = {
  readonly database: Database;
  readonly settings: Pick<OriginSettings, "publication" | "tables" | "queries">;
  readonly slot: OpenSlot;
  /** The snapshot used to decode the log so far. */
  readonly catalogue: Catalogue;
  /** The previous stream's last snapshot, if this stream continues it. */
  readonly previous: Catalogue | undefined;
  /** Switches WAL decoding to another schema snapshot. */
  readonly useSchema: (catalogue: Catalogue) => void;
  /** Whether all replicas have replayed the WAL up to a position. */
  readonly isReplayed: (position: LogPosition) => Promise<boolean>;
  readonly clear: (suspect: Targets) => Promise<void>;
  /** The tags of all cached results of queries that read a table. */
  readonly queryTagsOf: (table: SchemaSnapshot) => readonly string[];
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
const checkIntervalMs = 1000;
const shareMax = 0.1;
/** Milliseconds between checks for the end of transactions, and before they are reported. */
const waitMsMin = 20;
const reportMs = 2000;
/** Transactions usually end within this many milliseconds, so one invalidation suffices. */
const timeoutMs = 100;

/** The SQLSTATE code for no free replication slot, and the retry delay. */
const noFreeSlot = "53400";
const slotRetryMs = 5000;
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
  readonly #deps: TableWatcherDeps;
  #catalogue: Catalogue;
  /** Items that may be stale. */
  #maybeStale = new Targets();
  #state: WatchState;
  #snapshotPoint: SnapshotPoint = { next: 0n, end: undefined };
  #snapshotAt = 0;
  #quickCheckMs = 0;
  /** When to retry after finding no free slot. */
  #slotRetryAt = 0;

  constructor(deps: TableWatcherDeps) {
    const { catalogue, slot } = deps;
    this.#deps = deps;
    this.#catalogue = catalogue;
    const reach = visibility.everywhere;
    const cleared = slot.tables === catalogue.text ? reach : undefined;
    this.#state = { isChanged: false, reach, cleared, isNamed: this.#isSlotNameCurrent() };
  }

  /** The schema snapshot used to decode the WAL. */
  get catalogue(): Catalogue {
    return this.#catalogue;
  }

  /** Whether the database may discard the WAL that was read. */
  get mayDiscardWal(): boolean {
    // No other worker uses a temporary slot, so none relies on its name.
    return this.#deps.slot.isTemporary || mayDiscardWal(this.#state);
  }

  /** Whether the next worker can safely resume from this position. */
  get mayHandOver(): boolean {
    return mayHandOver(this.#state);
  }

  /**
   * Runs until the signal is aborted.
   * @throws {SlotRenamed} when the stream must restart
   */
  async run(): Promise<never> {
    const { slot, previous } = this.#deps;
    const isKnown = previous !== undefined && slot.name === slot.nameFor(previous.text);
    if (this.#state.cleared === undefined) await this.#compare(isKnown ? previous : undefined);
    for (;;) {
      this.#deps.signal.throwIfAborted();
      await this.#step();
    }
  }

  async #step(): Promise<void> {
    const { database, settings, useSchema, clear } = this.#deps;
    switch (nextWatchStep(this.#state)) {
      case "read": {
        const before = this.#catalogue;
        this.#catalogue = await readCatalogue(database, settings);
        useSchema(this.#catalogue);
        const gap = this.#findGap();
        if (gap !== undefined) this.#deps.onFollowing(gap);
        await this.#compare(before);
        return;
      }
      case "clear": {
        const { reach } = this.#state;
        await clear(this.#maybeStale);
        if (reach === visibility.everywhere) this.#maybeStale = new Targets();
        this.#state = { ...this.#state, cleared: reach };
        return;
      }
      case "wait":
        await this.#wait();
        return;
      case "name":
        if (performance.now() >= this.#slotRetryAt) await this.#renameSlot();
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
    const { database, slot, onFollowing, onSettled, onWaiting } = this.#deps;
    const name = slot.nameFor(this.#catalogue.text) ?? slot.name;
    try {
      await database.keepSlot(slot.name, name);
    } catch (error) {
      if (sqlStateOf(error) !== noFreeSlot) throw error;
      this.#slotRetryAt = performance.now() + slotRetryMs;
      onFollowing(this.#findGap());
      onSettled(this.#catalogue);
      onWaiting(noFreeSlotText);
      return;
    }
    throw new SlotRenamed(`the replication slot was renamed to ${name}`);
  }

  async #awaitNextCheck(): Promise<void> {
    await this.#sleep(Math.max(checkIntervalMs, this.#quickCheckMs / shareMax));
    await this.#quickCheck();
  }

  /** Determines which items a schema change may have made stale. */
  async #compare(before: Catalogue | undefined): Promise<void> {
    const { database } = this.#deps;
    const { tables } = this.#catalogue;
    const oids = new Set(before?.tables.flatMap(({ parts }) => parts.map(({ oid }) => oid)));
    const parts = tables.flatMap((table) => table.parts.map(({ oid }) => oid));
    const added = before === undefined ? [] : parts.filter((oid) => !oids.has(oid));
    const empty = await findAlwaysEmptyTables(database, added);
    this.#markStale(before, empty);
    this.#snapshotAt = performance.now();
    this.#snapshotPoint = { next: (await database.snapshot()).next, end: undefined };
    let reach: Visibility = visibility.everywhere;
    const isSuspect = this.#maybeStale.size > 0;
    for (let isFirst = true; isSuspect; isFirst = false) {
      if (!isFirst) await this.#sleep(waitMsMin);
      reach = await this.#checkVisibility();
      if (reach === visibility.everywhere || this.#ageMs() > timeoutMs) break;
    }
    const cleared = isSuspect ? undefined : reach;
    this.#state = { isChanged: false, reach, cleared, isNamed: this.#isSlotNameCurrent() };
  }

  /** @param empty OIDs of the partitions that have never had a row */
  #markStale(before: Catalogue | undefined, empty: ReadonlySet<string>): void {
    const { settings, queryTagsOf } = this.#deps;
    const current = new Map(this.#catalogue.tables.map((one) => [qualifiedName(one), one]));
    const old = new Map(before?.tables.map((one) => [qualifiedName(one), one]));
    const isSame = (name: string): boolean => {
      const [one, other] = [old.get(name), current.get(name)];
      return one !== undefined && other !== undefined && hasSameRows(one, other, empty);
    };
    for (const table of settings.tables) {
      if (isSame(qualifiedName(table))) continue;
      for (const { namespace } of table.mappings) this.#maybeStale.addNamespace(namespace);
    }
    // Applications do not cache queries on a new table until the worker tracks it.
    for (const [name, table] of before === undefined ? current : old) {
      if (isSame(name)) continue;
      for (const tag of queryTagsOf(table)) this.#maybeStale.addTag(queriesNamespace, tag);
    }
  }

  async #checkVisibility(): Promise<Visibility> {
    const { database, isReplayed } = this.#deps;
    const point = this.#snapshotPoint;
    if ((await database.snapshot()).oldest < point.next) return visibility.hidden;
    // Only now does the WAL contain all their commits, which the replicas must replay.
    point.end ??= await database.logEnd();
    return (await isReplayed(point.end)) ? visibility.everywhere : visibility.visible;
  }

  async #wait(): Promise<void> {
    const { database, onWaiting } = this.#deps;
    const isLong = this.#ageMs() > reportMs;
    await this.#sleep(isLong ? checkIntervalMs : waitMsMin);
    const reach = await this.#checkVisibility();
    this.#state = { ...this.#state, reach };
    if (reach !== visibility.hidden && this.#state.cleared === reach) this.#report();
    if (!isLong) return;
    const writer = reach === visibility.hidden ? await database.oldestWriter() : undefined;
    if (writer !== undefined) onWaiting(blockedByMessage(writer));
    await this.#quickCheck();
  }

  async #quickCheck(): Promise<void> {
    const { database, settings } = this.#deps;
    const startedAt = performance.now();
    const isChanged = (await fingerprintOf(database, settings)) !== this.#catalogue.text;
    this.#quickCheckMs = performance.now() - startedAt;
    this.#state = { ...this.#state, isChanged };
  }

  #report(): void {
    this.#deps.onWaiting(undefined);
    this.#deps.onFollowing(this.#findGap());
    this.#deps.onSettled(this.#catalogue);
  }

  #findGap(): Gap | undefined {
    const { tables: named } = this.#deps.settings;
    const reasons = this.#catalogue.tables.slice(0, named.length).map(replicationProblem);
    const [reason] = reasons.filter((one) => one !== undefined);
    if (reason === undefined) return undefined;
    const tables = named.filter((_table, at) => reasons[at] !== undefined);
    const mappings = tables.flatMap((table) => table.mappings);
    return { reason, namespaces: mappings.map(({ namespace }) => namespace) };
  }

  /** Whether the slot's name matches the snapshot. A temporary slot's name need not match. */
  #isSlotNameCurrent(): boolean {
    const { slot } = this.#deps;
    const name = slot.nameFor(this.#catalogue.text);
    return name === undefined || name === slot.name;
  }

  #ageMs(): number {
    return performance.now() - this.#snapshotAt;
  }

  #sleep(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.#deps.signal });
  }
}
