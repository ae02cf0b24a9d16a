// Divides the time of a write-behind flush, so that it commits before its node gives up.

/** Fractions of the time that the flush had at its start. */
const shares = {
  /** For the rows of one stage. */
  stage: 1 / 12,
  /** For the rows that have failed before. The others' commit waits for them. */
  lastStage: 1 / 30,
  /** For one statement. An upsert has two. */
  statement: 1 / 5,
  /** After this, no statement begins. */
  total: 1 / 2,
};
/** The fraction of the remaining time for a statement whose row has failed before. */
const lastResortShare = 1 / 2;

export class FlushBudget {
  readonly #totalMs: number;
  readonly #startedAt = performance.now();
  #stageEndsAt = Number.POSITIVE_INFINITY;

  /** @param totalMs infinite if rows cannot be deferred */
  constructor(totalMs: number) {
    this.#totalMs = totalMs;
  }

  get statementMs(): number {
    return this.#totalMs * shares.statement;
  }

  get lastResortMs(): number {
    return (this.#totalMs - (performance.now() - this.#startedAt)) * lastResortShare;
  }

  /** Negative once the stage is over. */
  get stageMsLeft(): number {
    return this.#stageEndsAt - performance.now();
  }

  get isSpent(): boolean {
    return performance.now() - this.#startedAt > this.#totalMs * shares.total;
  }

  beginStage(kind: "stage" | "lastStage" = "stage"): void {
    this.#stageEndsAt = performance.now() + this.#totalMs * shares[kind];
  }
}
