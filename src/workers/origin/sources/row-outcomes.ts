// Tracks the result of each row while a write-behind batch is written to the database. A row
// without a result has yet to be written.

import { type DelayedRow, flushStages, type RefusedRow } from "../../../model/flush.js";
import {
  isCancelledStatement,
  isLockTimeout,
  isValueError,
  sqlStateOf,
} from "../../postgres/server-errors.js";
import type { PendingRow } from "./pending-rows.js";
import type { RowAttempts } from "./row-attempts.js";

type Outcome =
  | { readonly kind: "written" }
  /** `writes` is the number of writes that the transaction had made by then. */
  | { readonly kind: "rejected"; readonly message: string; readonly writes: number }
  | { readonly kind: "delayed"; readonly message: string; readonly stage: number };

const written: Outcome = { kind: "written" };
const postponedMessage = "the transaction had no time for the row";

export class RowOutcomes {
  readonly #attempts: RowAttempts;
  readonly #outcomes = new Map<PendingRow, Outcome>();
  /** The rejections that stand if no time is left to repeat them. */
  readonly #reopened = new Map<PendingRow, Outcome>();
  #writes = 0;

  constructor(attempts: RowAttempts) {
    this.#attempts = attempts;
  }

  /** The number of rows that are not open. */
  get size(): number {
    return this.#outcomes.size;
  }

  kindOf(row: PendingRow): Outcome["kind"] | "open" {
    return this.#outcomes.get(row)?.kind ?? "open";
  }

  setWritten(rows: readonly PendingRow[]): void {
    this.#writes++;
    for (const row of rows) this.#outcomes.set(row, written);
  }

  /** @param stage by default, the row is retried after a pause */
  delay(row: PendingRow, message: string, stage = 0): void {
    this.#outcomes.set(row, { kind: "delayed", message, stage });
  }

  /**
   * Rejects a row, unless the error is a timeout.
   * @throws when the table rejects all rows regardless of their values
   */
  async fail(row: PendingRow, error: Error, message = error.message): Promise<void> {
    if (isLockTimeout(error)) return this.delay(row, error.message);
    if (isCancelledStatement(error)) {
      // The last stage allows more time. A row that exceeds even that must let the others pass.
      const stage = row.stage === flushStages.failed ? 0 : flushStages.failed;
      return this.delay(row, error.message, stage);
    }
    const isFromServer = sqlStateOf(error) !== undefined;
    if (isFromServer && !isValueError(error)) await this.#attempts.checkTableWritable(row);
    this.#outcomes.set(row, { kind: "rejected", message, writes: this.#writes });
  }

  /** Opens and returns the rows that were rejected before a later write, if at most `max`. */
  reopenRejected(all: readonly PendingRow[], max: number): readonly PendingRow[] {
    const rows = all.filter((row) => {
      const outcome = this.#outcomes.get(row);
      return outcome?.kind === "rejected" && outcome.writes < this.#writes;
    });
    if (rows.length > max) return [];
    for (const row of rows) {
      this.#reopened.set(row, this.#outcomes.get(row) as Outcome);
      this.#outcomes.delete(row);
    }
    return rows;
  }

  /** The rows that were not written. Open ones are postponed. */
  report(rows: readonly PendingRow[]): { refused: RefusedRow[]; delayed: DelayedRow[] } {
    const refused: RefusedRow[] = [];
    const delayed: DelayedRow[] = [];
    for (const pending of rows) {
      const { part, row } = pending;
      const outcome = this.#outcomes.get(pending) ?? this.#reopened.get(pending);
      if (outcome === undefined) {
        const stage = Math.max(pending.stage, flushStages.postponed);
        delayed.push({ part, row, message: postponedMessage, stage });
      } else if (outcome.kind === "delayed") {
        delayed.push({ part, row, message: outcome.message, stage: outcome.stage });
      } else if (outcome.kind === "rejected") refused.push({ part, row, message: outcome.message });
    }
    return { refused, delayed };
  }
}
