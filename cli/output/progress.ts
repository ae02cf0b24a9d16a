// Shows the progress of a long command on stderr: a bar or status line on a terminal, periodic
// plain lines otherwise. Commands that finish within a second show nothing.

import { Presets, SingleBar } from "cli-progress";
import type { Terminal } from "../terminal.js";
import { coloursFor } from "./colour.js";
import { terminalText } from "./terminal-text.js";

export type ProgressOptions = {
  /** The label, for example `waiting for …` or `replay`. */
  readonly what: string;
  /** The amount of work; undefined means unknown. */
  readonly total: number | undefined;
  /** Describes the work that continues in the background if the user interrupts the command. */
  readonly backgroundWork?: string | undefined;
  readonly onEnd?: () => void;
};

type ProgressTerminal = Pick<Terminal, "err" | "errIsTerminal" | "env">;

const showAfterMs = 1000;
const barIntervalMs = 200;
const plainIntervalMs = 5000;

/** The progress of one command. Dispose it before writing anything else. */
export class ProgressBar implements Disposable {
  readonly #terminal: ProgressTerminal;
  readonly #options: ProgressOptions;
  readonly #startedAt = performance.now();
  readonly #timer: NodeJS.Timeout;
  #bar: SingleBar | undefined;
  #done = 0;
  #detail = "";
  #shownAt = 0;
  #lineOpen = false;

  constructor(terminal: ProgressTerminal, options: ProgressOptions) {
    this.#terminal = terminal;
    this.#options = options;
    this.#timer = setInterval(() => this.#show(), barIntervalMs);
    this.#timer.unref();
  }

  /** Sets the completed amount and a short description. */
  update(done: number, detail = ""): void {
    this.#done = done;
    this.#detail = detail;
  }

  /** The message if the user interrupts the command now. */
  get exitMessage(): string {
    const { what, backgroundWork } = this.#options;
    return backgroundWork ?? `interrupted while ${what}`;
  }

  /** Removes the bar or line from the screen and stops showing progress. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#bar?.stop();
    if (this.#lineOpen) this.#terminal.err("\r\x1b[K");
    this.#lineOpen = false;
    this.#options.onEnd?.();
  }

  #show(): void {
    const elapsed = performance.now() - this.#startedAt;
    if (elapsed < showAfterMs) return;
    if (!this.#terminal.errIsTerminal) this.#showPlain(elapsed);
    else if (this.#options.total === undefined) this.#showLine(elapsed);
    else this.#showBar(this.#options.total);
  }

  #showPlain(elapsed: number): void {
    if (this.#shownAt > 0 && elapsed - this.#shownAt < plainIntervalMs) return;
    this.#shownAt = elapsed;
    this.#terminal.err(`${this.#text(elapsed)}\n`);
  }

  #showLine(elapsed: number): void {
    this.#lineOpen = true;
    this.#terminal.err(`\r\x1b[K${terminalText(this.#text(elapsed))}`);
  }

  #showBar(total: number): void {
    const detail = terminalText(this.#detail);
    if (this.#bar === undefined) {
      const { cyan } = coloursFor(true, this.#terminal.env);
      this.#bar = new SingleBar(
        {
          format: terminalText(`${this.#options.what} ${cyan("{bar}")} {percentage}%  {detail}`),
          stream: process.stderr,
          clearOnComplete: true,
          hideCursor: true,
          // The bar would otherwise catch Ctrl-C and let the command run on.
          gracefulExit: false,
        },
        Presets.shades_classic,
      );
      this.#bar.start(total, this.#done, { detail });
    }
    this.#bar.update(Math.min(this.#done, total), { detail });
  }

  #text(elapsed: number): string {
    const { what, total } = this.#options;
    const percent =
      total === undefined || total === 0 ? "" : ` ${Math.floor((100 * this.#done) / total)}%`;
    const detail = this.#detail === "" ? "" : `  ${this.#detail}`;
    return `${what}${percent} (${Math.floor(elapsed / 1000)}s)${detail}`;
  }
}
