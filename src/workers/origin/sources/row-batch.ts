// Writes the rows of a write-behind batch in one transaction. Rows that the table rejects, that
// other transactions have locked, or for which no time is left, are skipped and reported.

import type { PoolClient } from "pg";
import { appendTo } from "../../../base/maps.js";
import { type Flushed, flushStages } from "../../../model/flush.js";
import { statementMsFor } from "../../postgres/pooled-cancel.js";
import { isCancelledStatement, isLockTimeout } from "../../postgres/server-errors.js";
import { FlushBudget } from "./flush-budget.js";
import type { PendingRow } from "./pending-rows.js";
import { RowAttempts, type Statement } from "./row-attempts.js";
import { type BatchState, RowDependencies } from "./row-dependencies.js";
import { RowOutcomes } from "./row-outcomes.js";

/** The retry limit for rows that may depend on others in ways that the catalog does not show. */
const retriesMax = 3;
/** More rejected rows than this would delay the commit. Their node retries them anyway. */
const retriedRowsMax = 32;
/** More statements than this first share a savepoint, since a transaction has few. */
const separateStatementsMax = 16;
/** After this many rejected rows, a statement's other rows count as a flood. */
const rejectionsMax = 8;
const firstFloodSize = 16;
/** The lock timeout in milliseconds: initially, and after `lockWaitsMax` waits. */
const lockMs = { first: 200, last: 1 };
const lockWaitsMax = 10;

const lockedRowMessage = "the row is locked by another transaction";

export class RowBatch {
  readonly #rows: readonly PendingRow[];
  readonly #state: BatchState;
  readonly #dependencies: RowDependencies;
  #lockWaits = 0;
  /** The number of rows that had an outcome when the stage began. */
  #settledBefore = 0;

  constructor(client: PoolClient, rows: readonly PendingRow[], signal: AbortSignal) {
    const attempts = new RowAttempts(client, signal);
    const budget = new FlushBudget(statementMsFor(signal));
    this.#rows = rows;
    this.#state = { attempts, budget, outcomes: new RowOutcomes(attempts) };
    this.#dependencies = new RowDependencies(this.#state, rows);
  }

  /**
   * Returns the rows that were rejected, deferred, or stored with other values.
   * @throws when the table rejects all rows regardless of their values
   */
  async write(): Promise<Omit<Flushed, "outdated">> {
    const { attempts, outcomes, budget } = this.#state;
    // Check deferred constraints now, so that a violation rejects only its own row.
    await attempts.keep(
      "SET CONSTRAINTS ALL IMMEDIATE",
      `SET LOCAL lock_timeout = ${lockMs.first}`,
      ...timeoutSql(budget.statementMs),
    );
    // Rows of the later stages have been slow or bad before, so they begin with small statements.
    await this.#writeStage(this.#rowsOf(flushStages.fresh), Number.POSITIVE_INFINITY);
    await this.#writeStage(inTurns(this.#rowsOf(flushStages.postponed)), 1);
    const failed = this.#rowsOf(flushStages.failed);
    // These may have failed only for lack of the other rows.
    if (failed.length > 0 && outcomes.size + failed.length === this.#rows.length) {
      await attempts.keep(...timeoutSql(budget.lastResortMs));
      await this.#writeStage(failed, 1, "lastStage");
    }
    for (let retry = 0; retry < retriesMax && outcomes.size === this.#rows.length; retry++) {
      await this.#writeStage(outcomes.reopenRejected(this.#rows, retriedRowsMax), 1, "lastStage");
    }
    return { ...outcomes.report(this.#rows), altered: attempts.altered };
  }

  #rowsOf(stage: number): readonly PendingRow[] {
    return this.#rows.filter((row) => row.stage === stage && this.#isOpen(row));
  }

  #isOpen(row: PendingRow): boolean {
    return this.#state.outcomes.kindOf(row) === "open";
  }

  /** A stage decides about at least one row, or else a backlog could stay forever. */
  #isStageOver(): boolean {
    const { attempts, budget, outcomes } = this.#state;
    if (attempts.isFull) return true;
    // ⚑ flush-commits-in-time
    return budget.isSpent || (budget.stageMsLeft < 0 && outcomes.size > this.#settledBefore);
  }

  async #writeStage(rows: Statement, firstSize: number, kind?: "lastStage"): Promise<void> {
    const { attempts, budget, outcomes } = this.#state;
    if (rows.length === 0) return;
    budget.beginStage(kind);
    this.#settledBefore = outcomes.size;
    const statements = new Map<string, PendingRow[]>();
    for (const row of rows) appendTo(statements, row.statement, row);
    if (firstSize > 1 && statements.size > separateStatementsMax) {
      const hasTime = (): boolean => budget.stageMsLeft > 0;
      const written = await attempts.writeFirst([...statements.values()], hasTime);
      if (written.length > 0) outcomes.setWritten(written.flat());
      else budget.beginStage(kind);
    }
    for (const statement of statements.values()) {
      const rest = await this.#writeInPieces(statement, firstSize, rejectionsMax);
      // A flood of bad rows must not hold up the changes that came after it.
      const flood = newestFirst(rest);
      await this.#writeFlood(flood);
      await this.#writeInPieces(flood, 1, Number.POSITIVE_INFINITY);
    }
  }

  /** Rejects many rows at once. Those that need an attempt of their own stay open. */
  async #writeFlood(rows: Statement): Promise<void> {
    const { attempts, outcomes, budget } = this.#state;
    for (let [from, size] = [0, firstFloodSize]; from < rows.length && !this.#isStageOver(); ) {
      const startedAt = performance.now();
      let piece = rows.slice(from, from + size).filter((row) => this.#isOpen(row));
      from += size;
      while (piece.length > 0 && !this.#isStageOver()) {
        const error = await attempts.write(piece);
        if (error === undefined) {
          outcomes.setWritten(piece);
          break;
        }
        if (isLockTimeout(error) || isCancelledStatement(error)) return;
        const culprits = await attempts.culpritsOf(piece, budget.stageMsLeft);
        if (culprits.size === 0) return;
        for (const [row, cause] of culprits) await this.#rejectInFlood(row, cause);
        piece = piece.filter((row) => !culprits.has(row));
      }
      if (2 * (performance.now() - startedAt) < budget.stageMsLeft) size *= 2;
    }
  }

  /** Looking for the rows that it depends on is slow, and so is left to the row's retries. */
  async #rejectInFlood(row: PendingRow, error: Error): Promise<void> {
    if (row.stage === flushStages.failed && (await this.#dependencies.mayResolve(row, error)))
      return;
    await this.#state.outcomes.fail(row, error);
  }

  /** Stops after this many rejected rows, and then returns the remaining ones. */
  async #writeInPieces(rows: Statement, firstSize: number, rejections: number): Promise<Statement> {
    const { outcomes } = this.#state;
    let [from, size, rejected] = [0, firstSize, 0];
    while (from < rows.length && !this.#isStageOver()) {
      if (rejected >= rejections) return rows.slice(from);
      const piece = rows.slice(from, from + size).filter((row) => this.#isOpen(row));
      if (piece.length > 0) size = await this.#writePiece(piece);
      for (; from < rows.length && !this.#isOpen(rows[from] as PendingRow); from++) {
        if (outcomes.kindOf(rows[from] as PendingRow) === "rejected") rejected++;
      }
    }
    return [];
  }

  /** Returns the size of the next piece: larger after a success, and smaller after a failure. */
  async #writePiece(piece: Statement): Promise<number> {
    const { attempts, outcomes, budget } = this.#state;
    const startedAt = performance.now();
    const error = await attempts.write(piece);
    if (error === undefined) {
      outcomes.setWritten(piece);
      const hasTime = 2 * (performance.now() - startedAt) < budget.stageMsLeft;
      return hasTime ? 2 * piece.length : piece.length;
    }
    if (isLockTimeout(error) && (await this.#deferLocked(piece))) return piece.length;
    if (piece.length === 1) await this.#dependencies.resolve(piece[0] as PendingRow, error);
    else if (isCancelledStatement(error)) budget.beginStage();
    else return Math.ceil(piece.length / 2);
    return 1;
  }

  /** Returns whether any rows are locked. @throws when the table itself is locked */
  async #deferLocked(piece: Statement): Promise<boolean> {
    const { attempts, outcomes } = this.#state;
    // A lock wait also delays the rows already written, and the callers that wait for them.
    if (++this.#lockWaits === lockWaitsMax) {
      await attempts.keep(`SET LOCAL lock_timeout = ${lockMs.last}`);
    }
    const keys = await attempts.lockedKeys(piece);
    const locked = piece.filter(({ key }) => keys.has(key));
    for (const row of locked) outcomes.delay(row, lockedRowMessage);
    return locked.length > 0;
  }
}

/** Takes one row of each part in turn, so that no shard's backlog starves another's. */
function inTurns(rows: readonly PendingRow[]): readonly PendingRow[] {
  const ranks = new Map<number, number>();
  const ranked = rows.map((row) => {
    // The order of the parts varies, since the time may not suffice for one row of each.
    const rank = ranks.get(row.part) ?? Math.random();
    ranks.set(row.part, rank + 1);
    return { row, rank };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ row }) => row);
}

/** Each part lists its oldest change first. */
function newestFirst(rows: Statement): Statement {
  const lastOfPart = new Map(rows.map(({ part }, at) => [part, at]));
  const aged = rows.map((row, at) => ({ row, age: (lastOfPart.get(row.part) ?? at) - at }));
  return aged.sort((a, b) => a.age - b.age).map(({ row }) => row);
}

function timeoutSql(ms: number): readonly string[] {
  if (!Number.isFinite(ms)) return [];
  return [`SET LOCAL statement_timeout = ${Math.max(1, Math.ceil(ms))}`];
}
