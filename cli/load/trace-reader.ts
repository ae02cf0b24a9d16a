// Streams the keys of a trace file, one per line, without loading the whole file. Concurrent
// readers receive the keys in file order.

import { createReadStream, type ReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { pipeline, type Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { UsageError } from "../exit-code.js";
import { withoutTrailingBlanks } from "../key-file.js";

/** The longest line in bytes. A file without line endings is not a trace. */
const lineBytesMax = 64 * 1024;
/** LF, CRLF and CR line endings. */
const lineEnd = /\r\n|\n|\r/;
/** The byte order mark of UTF-8, with one character for each byte. */
const byteOrderMark = /^\xef\xbb\xbf/;
/** The read size. It is small, so that the bytes read track the reader's progress. */
const fileChunkBytes = 16 * 1024;

export class TraceReader implements AsyncDisposable {
  readonly #name: string;
  /** Undefined for standard input. */
  readonly #file: ReadStream | undefined;
  /** 0 for a pipe. */
  readonly #fileBytes: number;
  readonly #chunks: AsyncIterator<string>;
  #isAtStart = true;
  #lines: string[] = [];
  #lineIndex = 0;
  #partialLine = "";
  #ended = false;
  /** The fraction of the file read, excluding and including the current lines. */
  #fractionBefore = 0;
  #fractionAfter = 0;
  #refill: Promise<void> | undefined;

  private constructor(path: string, fileBytes: number) {
    const file =
      path === "-" ? undefined : createReadStream(path, { highWaterMark: fileChunkBytes });
    let bytes: Readable = file ?? process.stdin;
    // Errors also reach the reader of the last stream.
    if (path.endsWith(".gz")) bytes = pipeline(bytes, createGunzip(), () => undefined);
    this.#name = file === undefined ? "standard input" : path;
    this.#file = file;
    this.#fileBytes = fileBytes;
    this.#chunks = bytes.setEncoding("latin1")[Symbol.asyncIterator]();
  }

  /**
   * Opens a trace; `-` is standard input, and a name that ends in `.gz` means gzip.
   * @throws {UsageError} when it cannot be read, or does not begin like a trace
   */
  static async open(path: string): Promise<TraceReader> {
    // The first read reports a missing file.
    const stats = path === "-" ? undefined : await stat(path).catch(() => undefined);
    const reader = new TraceReader(path, stats?.size ?? 0);
    await reader.#read().catch(async (error: unknown) => {
      await reader[Symbol.asyncDispose]();
      throw error;
    });
    return reader;
  }

  /** The approximate fraction of the file consumed so far, 0 to 1; undefined if unknown. */
  get fractionRead(): number | undefined {
    if (this.#ended && this.#lineIndex >= this.#lines.length) return 1;
    if (this.#fileBytes === 0) return undefined;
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

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  async #read(): Promise<void> {
    const chunk = await this.#nextChunk();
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
    this.#fractionAfter = Math.min(1, (this.#file?.bytesRead ?? 0) / (this.#fileBytes || 1));
  }

  async #nextChunk(): Promise<string | undefined> {
    const { done, value } = await this.#chunks.next().catch((error: Error) => {
      throw new UsageError(`cannot read ${this.#name}: ${error.message}`);
    });
    if (done) return undefined;
    // Keys may have any other byte, so nothing else tells a trace from a binary file.
    if (value.includes("\0")) {
      throw new UsageError(
        `${this.#name} has NUL bytes, as UTF-16 and compressed files do; ` +
          "save it in UTF-8, and decompress it unless it is a gzip file named *.gz",
      );
    }
    const text = this.#isAtStart ? value.replace(byteOrderMark, "") : value;
    this.#isAtStart = false;
    return text;
  }
}
