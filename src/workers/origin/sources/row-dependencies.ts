// Decides how to retry a row of a write-behind batch that the database has rejected on its own.
// Splitting a batch separates rows that reference each other or hand over unique values, so the
// rows that it depends on are written first, or with it.

import { appendTo } from "../../../base/maps.js";
import { sqlStateOf } from "../../postgres/server-errors.js";
import type { FlushBudget } from "./flush-budget.js";
import type { PendingRow } from "./pending-rows.js";
import type { RowAttempts } from "./row-attempts.js";
import type { RowOutcomes } from "./row-outcomes.js";
import { isReferenceError, RowReferences } from "./row-references.js";
import { RowSwaps, swapProblemOf, type UniqueConflict, uniqueViolation } from "./row-swaps.js";

/** A row that has failed, and waits for the next one on a path. */
type Waiting = {
  readonly row: PendingRow;
  readonly error: Error;
  conflict?: UniqueConflict | undefined;
};

export type BatchState = {
  readonly attempts: RowAttempts;
  readonly outcomes: RowOutcomes;
  readonly budget: FlushBudget;
};

export class RowDependencies {
  readonly #state: BatchState;
  readonly #rows: ReadonlyMap<string, PendingRow>;
  readonly #swaps: RowSwaps;
  readonly #references: RowReferences;

  constructor(state: BatchState, rows: readonly PendingRow[]) {
    this.#state = state;
    this.#rows = new Map(rows.map((row) => [row.key, row]));
    this.#swaps = new RowSwaps(state.attempts);
    this.#references = new RowReferences(state.attempts.client, this.#rows);
  }

  /** Whether other rows of the batch may resolve the error. */
  async mayResolve(row: PendingRow, error: Error): Promise<boolean> {
    if (isReferenceError(error)) return (await this.#references.neededBy(row)).length > 0;
    return sqlStateOf(error) === uniqueViolation;
  }

  /** Gives the row an outcome, unless the time runs out. */
  async resolve(row: PendingRow, error: Error): Promise<void> {
    const { outcomes, budget } = this.#state;
    if (isReferenceError(error) && (await this.#writeWithReferences(row))) return;
    const path: Waiting[] = [{ row, error }];
    const endsAt = performance.now() + budget.statementMs;
    const settled = outcomes.size;
    while (path.length > 0 && !budget.isSpent) {
      if (performance.now() < endsAt) await this.#advance(path);
      else if (outcomes.size > settled) return;
      // No transaction would reach the end of this chain.
      else for (const one of path.splice(0)) await outcomes.fail(one.row, one.error);
    }
  }

  /** Extends the path by a row that its last one waits for, or else decides about that one. */
  async #advance(path: Waiting[]): Promise<void> {
    const { outcomes } = this.#state;
    const last = path.at(-1) as Waiting;
    const blockers = await this.#blockersOf(last);
    // ⚑ dependencies-come-first
    const blocker = blockers.find((one) => outcomes.kindOf(one) === "open");
    const cycleAt = path.findIndex(({ row }) => row === blocker);
    if (cycleAt >= 0) await this.#writeCycle(path.splice(cycleAt));
    else if (blocker !== undefined) {
      if (!(await this.#tryOrWait(path, blocker))) return;
    } else {
      path.pop();
      const isDelayed = blockers.some((one) => outcomes.kindOf(one) === "delayed");
      if (isDelayed) outcomes.delay(last.row, "the row depends on one that was deferred");
      else await outcomes.fail(last.row, last.error);
    }
    await this.#retry(path);
  }

  /** Writes the rows of the path from its end, until one fails again. */
  async #retry(path: Waiting[]): Promise<void> {
    const { outcomes, budget } = this.#state;
    for (let next = path.pop(); next !== undefined && !budget.isSpent; next = path.pop()) {
      if (outcomes.kindOf(next.row) === "open" && !(await this.#tryOrWait(path, next.row))) return;
    }
  }

  /** Returns whether the row was written. Otherwise it is appended to the path. */
  async #tryOrWait(path: Waiting[], row: PendingRow): Promise<boolean> {
    const error = await this.#state.attempts.write([row]);
    if (error === undefined) this.#state.outcomes.setWritten([row]);
    else path.push({ row, error });
    return error === undefined;
  }

  async #blockersOf(waiting: Waiting): Promise<readonly PendingRow[]> {
    const { row, error } = waiting;
    if (isReferenceError(error)) return this.#references.neededBy(row);
    waiting.conflict = await this.#swaps.conflictOf(row, error);
    const holder = waiting.conflict && this.#rows.get(waiting.conflict.holder);
    return holder?.table === row.table ? [holder] : [];
  }

  async #writeCycle(cycle: readonly Waiting[]): Promise<void> {
    const { outcomes } = this.#state;
    const rows = cycle.map(({ row }) => row);
    const conflicts = cycle.flatMap(({ conflict }) => conflict ?? []);
    if (conflicts.length < cycle.length) {
      if (await this.#writeWithReferences(...rows)) return;
      for (const { row, error } of cycle) await outcomes.fail(row, error);
      return;
    }
    const failure = await this.#swaps.write(conflicts);
    if (failure === undefined) return outcomes.setWritten(rows);
    for (const { row, error, conflict } of cycle) {
      await outcomes.fail(row, failure, `${error.message}; ${conflict && swapProblemOf(conflict)}`);
    }
  }

  /**
   * Writes the rows with all open rows that they need, directly or not, since foreign keys are
   * checked only at the end of a statement. Returns whether that has succeeded.
   */
  async #writeWithReferences(...first: readonly PendingRow[]): Promise<boolean> {
    const { attempts, outcomes, budget } = this.#state;
    const rows = new Set(first);
    const endsAt = performance.now() + budget.statementMs;
    for (const row of rows) {
      if (performance.now() > endsAt) return false;
      for (const needed of await this.#references.neededBy(row)) {
        if (outcomes.kindOf(needed) === "open") rows.add(needed);
      }
    }
    if (rows.size === 1) return false;
    const statements = new Map<string, PendingRow[]>();
    for (const row of [...rows].reverse()) appendTo(statements, row.statement, row);
    if ((await attempts.writeTogether([...statements.values()])) !== undefined) return false;
    outcomes.setWritten([...rows]);
    return true;
  }
}
