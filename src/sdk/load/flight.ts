// Request coalescing (single flight) within one process. One read or load serves all callers that
// arrived before it was sent. A later caller may know of a newer change, so it needs its own.

export class Flight<Result> {
  /** Set by whoever asks for the answer, who also calls {@link answers} at the right moments. */
  declare result: Promise<Result>;
  /** When the turn ended in which it began, by `performance.now()`; undefined = not yet. */
  sentAt: number | undefined;
  /** Makes the answer for each caller but the first; undefined = they may share it. */
  copy: (() => Result) | undefined;
  /** Whether the answer now depends on a running loader. */
  isLoading = false;
  #callers = 0;
  #answered = 0;

  /** Adds a caller. Returns its place. */
  join(): number {
    return ++this.#callers;
  }

  /** The number of callers so far, for {@link answers}. */
  get callers(): number {
    return this.#callers;
  }

  /** The answer will be valid for the first `callers` callers, or more. */
  answers(callers: number): void {
    this.#answered = Math.max(this.#answered, callers);
  }

  /** Whether the answer is valid for the caller at this place. */
  isFor(ticket: number): boolean {
    return ticket <= this.#answered;
  }
}
