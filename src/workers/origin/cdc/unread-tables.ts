// Decides which tables need no invalidations, because they change often and no application caches
// their queries. Applications learn of a decision late, so a table passes through an intermediate
// state in both directions:
//
//   state     readers use the cache   the worker invalidates, writers wait
//   active    yes                     yes
//   draining  no                      yes
//   paused    no                      no
//   resuming  no                      yes
//
// Invariant: no two processes act on `active` and `paused` at the same time, and results from
// before a pause are never used after it.

export type TableState = "active" | "draining" | "paused" | "resuming";

type Table = {
  state: TableState;
  /** When it entered the state, and when it was last busy. */
  since: number;
  busyAt: number;
  /** Batches of changes since the last review. */
  changes: number;
  generation: number;
};

/** A table is busy if it has this many batches of changes between two reviews. */
const busyMin = 10;
/** A paused table resumes after this long without being busy. */
const quietMs = 30_000;

export class UnreadTables {
  readonly #transitionMs: number;
  readonly #tables = new Map<string, Table>();

  /** @param transitionMs how long an application may act on an earlier state */
  constructor(transitionMs: number) {
    this.#transitionMs = transitionMs;
  }

  stateOf(name: string): TableState {
    return this.#tables.get(name)?.state ?? "active";
  }

  /** How often the table has been paused. Part of the cache keys of its results. */
  generationOf(name: string): number {
    return this.#tables.get(name)?.generation ?? 0;
  }

  /** Counts a batch of changes, and returns whether it must be invalidated. */
  recordChange(name: string): boolean {
    let table = this.#tables.get(name);
    table ??= { state: "active", since: 0, busyAt: 0, changes: 0, generation: 0 };
    this.#tables.set(name, table);
    table.changes++;
    return table.state !== "paused";
  }

  /** The tables whose next state depends on whether they have readers. */
  candidates(): string[] {
    return [...this.#tables].flatMap(([name, { state, changes }]) =>
      state !== "active" || changes >= busyMin ? name : [],
    );
  }

  /**
   * Call about once a second. Returns the tables whose state changed.
   * @param unread the {@link candidates} without readers
   */
  updateStates(unread: ReadonlySet<string>, now: number): string[] {
    const changed: string[] = [];
    for (const [name, table] of this.#tables) {
      if (table.changes >= busyMin) table.busyAt = now;
      table.changes = 0;
      const shouldPause = unread.has(name) && now - table.busyAt < quietMs;
      const state = nextState(table.state, shouldPause, now - table.since >= this.#transitionMs);
      if (state === "active" && table.generation === 0) this.#tables.delete(name);
      if (state === table.state) continue;
      if (state === "paused") table.generation++;
      table.state = state;
      table.since = now;
      changed.push(name);
    }
    return changed;
  }
}

function nextState(state: TableState, shouldPause: boolean, hasPropagated: boolean): TableState {
  if (state === "resuming") return hasPropagated ? "active" : state;
  if (state === "paused") return shouldPause ? state : "resuming";
  if (!shouldPause) return "active";
  return state === "draining" && hasPropagated ? "paused" : "draining";
}
