// Streams the keys of a trace file, one per line, without loading the whole file. Concurrent
// readers receive the keys in file order.

import { UsageError } from "../exit-code.js";
import { withoutTrailingBlanks } from "../key-file.js";
import { TraceText } from "./trace-text.js";

/** The longest line in bytes. A file without line endings is not a trace. */
const lineBytesMax = 64 * 1024;
/** LF, CRLF and CR line endings. */
const lineEnd = /\r\n|\n|\r/;

export class TraceReader implements AsyncDisposable {
  readonly #text: TraceText;
  #lines: string[] = [];
  #lineIndex = 0;
  #partialLine = "";
  #ended = false;
  /** The fraction of the file read, excluding and including the current lines. */
  #fractionBefore = 0;
  #fractionAfter = 0;
  #refill: Promise<void> | undefined;

  private constructor(text: TraceText) {
    this.#text = text;
  }

  /** Opens a trace; `-` is standard input. @throws {UsageError} when it cannot be read */
  static async open(path: string): Promise<TraceReader> {
    return new TraceReader(await TraceText.open(path));
  }

  /** The approximate fraction of the file consumed so far, 0 to 1; undefined if unknown. */
  get fractionRead(): number | undefined {
    if (this.#ended && this.#lineIndex >= this.#lines.length) return 1;
    if (this.#text.fractionRead === undefined) return undefined;
    const within = this.#lines.length === 0 ? 0 : this.#lineIndex / this.#lines.length;
    return this.#fractionBefore + (this.#fractionAfter - this.#fractionBefore) * within;
  }

  /**
   * The next key, or undefined at the end. It has one character for each byte (latin1). Empty lines
   * are skipped. Returns a promise only when more of the file must be read first.
   */
  next(): string | undefined | Promise<string | undefined> {
    while (this.#lineIndex < this.#lines.length) {
      const line = withoutTrailingBlanks(this.#lines[this.#lineIndex++] ?? "");
      if (line !== "") return line;
    }
    if (this.#ended) return undefined;
    this.#refill ??= this.#read().finally(() => {
      this.#refill = undefined;
    });
    return this.#refill.then(() => this.next());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#text.close();
  }

  async #read(): Promise<void> {
    const chunk = await this.#text.next();
    if (chunk === undefined) {
      this.#lines = [this.#partialLine];
      this.#partialLine = "";
      this.#ended = true;
    } else {
      this.#lines = (this.#partialLine + chunk).split(lineEnd);
      this.#partialLine = this.#lines.pop() ?? "";
      if (this.#partialLine.length > lineBytesMax) {
        throw new UsageError("a trace line is longer than 64 KiB; expected one key per line");
      }
    }
    this.#lineIndex = 0;
    this.#fractionBefore = this.#fractionAfter;
    this.#fractionAfter = this.#text.fractionRead ?? 0;
  }
}
