// Shows the progress of a long command on standard error: a status line that is rewritten on a
// terminal, and an occasional line in a log.

type Output = {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
};

const logIntervalMs = 10_000;
const eraseLine = "\r\u001b[K";

export class Progress {
  readonly #output: Output;
  #loggedAt = Number.NEGATIVE_INFINITY;

  constructor(output: Output = process.stderr) {
    this.#output = output;
  }

  show(text: string, now = performance.now()): void {
    const { isTTY, columns } = this.#output;
    // A line that wraps could not be erased.
    if (isTTY) this.#output.write(eraseLine + text.slice(0, (columns || 80) - 1));
    else if (now - this.#loggedAt >= logIntervalMs) {
      this.#loggedAt = now;
      this.#output.write(`${text}\n`);
    }
  }

  /** Call this before printing anything else. */
  clear(): void {
    if (this.#output.isTTY) this.#output.write(eraseLine);
  }
}
