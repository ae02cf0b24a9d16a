// A simulated database: rows, a log, snapshots and replication slots, with the traits of PostgreSQL
// that matter to a cache. A commit is in the log before readers see it, a replica lags behind, a
// table can be replaced without logging row changes, and a restored backup lacks the latest
// commits.

import type { LogPosition, Snapshot } from "../../../src/core/changes/log-position.js";
import type { Scheduler } from "./scheduler.js";

/** A committed change in the log. */
export type LogEntry = {
  readonly id: number;
  /** Undefined if the log does not identify the changed rows. */
  readonly key: string | undefined;
  /** The number of other, unread rows that the same transaction changes first. */
  readonly others: number;
  /** The position after it. */
  readonly end: LogPosition;
};

type Backup = {
  readonly tables: number;
  readonly rows: ReadonlyMap<string, string>;
  readonly log: readonly LogEntry[];
  readonly slots: ReadonlyMap<string, LogPosition>;
};

const firstTransaction = 100;
const entryBytes = 16n;

export class SimDatabase {
  readonly system = "7000000000000000001";
  timeline = 1;
  /** Whether the table is temporarily renamed, and therefore unreadable. */
  isRenamed = false;
  /** How long the replica takes to replay a change, in milliseconds. */
  replicaLagMs = 0;
  /** Persistent slots and their confirmed positions. */
  readonly slots = new Map<string, LogPosition>();
  /** Slots that were invalidated for retaining too much WAL. */
  readonly lostSlots = new Set<string>();
  readonly #scheduler: Scheduler;
  readonly #rows = new Map<string, string>();
  readonly #replica = new Map<string, string>();
  readonly #log: LogEntry[] = [];
  readonly #running = new Set<number>();
  #nextXid = firstTransaction;
  #tableVersion = 0;
  #replayed: LogPosition = entryBytes;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** The end of the log. */
  get end(): LogPosition {
    return this.#log.at(-1)?.end ?? entryBytes;
  }

  /** The table's catalog entry. */
  get catalogue(): string {
    return `${this.#tableVersion}${this.isRenamed ? " is away" : ""}`;
  }

  /** The replica's replay position. */
  get replayed(): LogPosition {
    return this.#replayed;
  }

  /** Whether all commits are visible. */
  get isQuiet(): boolean {
    return this.#running.size === 0 && this.#replayed === this.end;
  }

  /**
   * Commits a row. It appears in the WAL at once, and readers see it `lateMs` later, as with a
   * synchronous standby. Call it again for the same row only after that: the row is locked.
   */
  commit(key: string, value: string, lateMs = 0, others = 0): void {
    this.#write(new Map([[key, value]]), { key, lateMs, others });
  }

  /** Replaces the table with a new one of the same name. */
  replaceTable(rows: ReadonlyMap<string, string>): void {
    this.#tableVersion++;
    this.#write(rows, { key: undefined, lateMs: 0, others: 0 });
  }

  #write(
    rows: ReadonlyMap<string, string>,
    options: { readonly key: string | undefined; readonly lateMs: number; readonly others: number },
  ): void {
    const { key, lateMs, others } = options;
    const id = this.#nextXid++;
    const end = this.end + entryBytes;
    const { timeline } = this;
    this.#running.add(id);
    this.#log.push({ id, key, others, end });
    const put = (into: Map<string, string>): void => {
      for (const [name, value] of rows) into.set(name, value);
    };
    const makeVisible = (): void => {
      // The server was restored meanwhile.
      if (this.timeline !== timeline || !this.#running.delete(id)) return;
      put(this.#rows);
    };
    if (lateMs === 0) makeVisible();
    else this.#scheduler.after(lateMs, makeVisible);
    this.#scheduler.after(this.replicaLagMs, () => {
      if (this.timeline !== timeline) return;
      put(this.#replica);
      this.#replayed = end;
    });
  }

  /** The row as a reader sees it now. */
  read(key: string, from: "primary" | "replica" = "primary"): string | undefined {
    if (this.isRenamed) return undefined;
    return (from === "primary" ? this.#rows : this.#replica).get(key);
  }

  snapshot(): Snapshot {
    const running = new Set([...this.#running].map(BigInt));
    const next = BigInt(this.#nextXid);
    return { oldest: BigInt(Math.min(this.#nextXid, ...this.#running)), next, running };
  }

  /** Committed changes after a position. */
  entriesAfter(position: LogPosition): readonly LogEntry[] {
    return this.#log.filter(({ end }) => end > position);
  }

  /** Invalidates all slots, as if their WAL had been removed. */
  loseSlots(): void {
    for (const name of this.slots.keys()) this.lostSlots.add(name);
  }

  dropSlot(name: string): void {
    this.slots.delete(name);
    this.lostSlots.delete(name);
  }

  backUp(): Backup {
    const [rows, log, slots] = [new Map(this.#rows), [...this.#log], new Map(this.slots)];
    return { tables: this.#tableVersion, rows, log, slots };
  }

  /**
   * Restores a backup, slots included.
   * @param isNewTimeline whether the server begins a new timeline, as after a promotion; a copy of
   * its disk does not
   */
  restore({ tables, rows, log, slots }: Backup, isNewTimeline: boolean): void {
    if (isNewTimeline) this.timeline++;
    this.#tableVersion = tables;
    this.#running.clear();
    for (const [current, old] of [
      [this.#rows, rows],
      [this.#replica, rows],
      [this.slots, slots],
    ] as const) {
      current.clear();
      for (const [name, value] of old) (current as Map<string, unknown>).set(name, value);
    }
    this.#log.splice(0, this.#log.length, ...log);
    this.#replayed = this.end;
  }
}
