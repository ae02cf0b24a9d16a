// Writes log lines to a file or standard output without blocking the event loop. If the log cannot
// be written, lines are lost but the node continues. (pino's own destination would retry a failed
// write forever at exit.)

import { type BigIntStats, close, fstat, open, stat, write, writeSync } from "node:fs";
import { performance } from "node:perf_hooks";

export type LogSinkOptions = {
  readonly fd: number;
  /** The log file's path. If set, a new file is created there after the open one is moved. */
  readonly file?: string;
  /** Called when lines are dropped. */
  readonly onLost: (lines: number) => void;
  /** Called when writing works again, with the number of lost lines and the reason. */
  readonly onRecovered: (lines: number, reason: string) => void;
  /** Called once when the file at the path cannot be opened, so that the old one stays in use. */
  readonly onReopenFailed?: (reason: string) => void;
  /** The queue limit in characters, for a slow disk or reader. Default: 4 Mi. */
  readonly queueMax?: number;
};

/** The batch size of a write, in characters. */
const writeMax = 64 * 1024;
/** The retry delay when the pipe is full. */
const fullPipePauseMs = 50;
/**
 * Milliseconds between checks that the file still exists, while there is something to write.
 */
const pollMs = 1000;
/** The time allowed for flushing the last lines at exit. */
const flushMsMax = 500;

/** Accepts whole lines. Never throws and never blocks. */
export class LogSink {
  readonly #options: LogSinkOptions;
  #fd: number;
  #checkAt = 0;
  /** Output buffered until the destination is known. */
  #pendingChunk: Buffer | undefined;
  #lines: string[] = [];
  #queuedLength = 0;
  #isWriting = false;
  #lost = { lines: 0, reason: "" };
  /** Whether the file ends inside a line whose rest was dropped. */
  #isTorn = false;
  #hasReopenFailed = false;

  constructor(options: LogSinkOptions) {
    this.#options = options;
    this.#fd = options.fd;
  }

  /** Rechecks the path before writing the next line. Call this after log rotation. */
  recheck(): void {
    this.#checkAt = 0;
  }

  /** Queues a line, which must end with a line feed. */
  write(line: string): void {
    if (this.#queuedLength + line.length > (this.#options.queueMax ?? 4 * 1024 * 1024)) {
      this.#recordLoss(1, "the log destination is too slow");
      return;
    }
    this.#lines.push(line);
    this.#queuedLength += line.length;
    if (!this.#isWriting) this.#writeNext();
  }

  /** Writes the queued lines at process exit, blocking for at most half a second. */
  flush(): void {
    const end = performance.now() + flushMsMax;
    for (let chunk = this.#takeChunk(); chunk !== undefined; chunk = this.#takeChunk()) {
      for (let at = 0; at < chunk.length; ) {
        try {
          at += writeSync(this.#fd, chunk, at);
        } catch (error) {
          if (isFullPipe(error) && performance.now() < end) continue;
          this.#dropChunk(chunk, at, error);
          break;
        }
      }
    }
  }

  #writeNext(): void {
    const chunk = this.#takeChunk();
    this.#isWriting = chunk !== undefined;
    if (chunk === undefined) return;
    const { file } = this.#options;
    const now = performance.now();
    if (file === undefined || now < this.#checkAt) {
      this.#write(chunk, 0);
      return;
    }
    this.#checkAt = now + pollMs;
    this.#pendingChunk = chunk;
    this.#reopenIfMoved(file, () => {
      const next = this.#pendingChunk;
      this.#pendingChunk = undefined;
      if (next === undefined) this.#writeNext();
      else this.#write(next, 0);
    });
  }

  /**
   * Opens the file at the path, unless it is the open one. On failure, the old one stays in use.
   */
  #reopenIfMoved(file: string, done: () => void): void {
    const before = this.#fd;
    fstat(before, { bigint: true }, (_error, opened) => {
      stat(file, { bigint: true }, (_missing, current) => {
        if (isSameFile(opened, current)) {
          done();
          return;
        }
        open(file, "a", (error, fd) => {
          if (error === null) {
            this.#fd = fd;
            // Ignore close errors: at worst, the last lines are lost.
            close(before, () => undefined);
          } else if (!this.#hasReopenFailed) this.#options.onReopenFailed?.(error.message);
          this.#hasReopenFailed = error !== null;
          done();
        });
      });
    });
  }

  #write(chunk: Buffer, from: number): void {
    write(this.#fd, chunk, from, (error, bytes) => {
      if (isFullPipe(error)) {
        setTimeout(() => this.#write(chunk, from), fullPipePauseMs).unref();
        return;
      }
      const at = from + (error === null ? bytes : 0);
      if (error === null && at < chunk.length) {
        this.#write(chunk, at);
        return;
      }
      if (error === null) this.#recover();
      else this.#dropChunk(chunk, at, error);
      this.#writeNext();
    });
  }

  /** The next lines to write, or undefined if the queue is empty. */
  #takeChunk(): Buffer | undefined {
    if (this.#pendingChunk !== undefined) {
      const next = this.#pendingChunk;
      this.#pendingChunk = undefined;
      return next;
    }
    if (this.#lines.length === 0) return undefined;
    let size = 0;
    let count = 0;
    for (; count < this.#lines.length && size < writeMax; count++) {
      size += this.#lines[count]?.length ?? 0;
    }
    const text = this.#lines.splice(0, count).join("");
    this.#queuedLength -= size;
    const gap = this.#isTorn ? "\n" : "";
    this.#isTorn = false;
    return Buffer.from(gap + text);
  }

  #dropChunk(chunk: Buffer, written: number, error: unknown): void {
    const rest = chunk.subarray(written);
    if (written > 0) this.#isTorn = chunk[written - 1] !== lineFeed;
    this.#recordLoss(
      rest.reduce((lines, byte) => lines + (byte === lineFeed ? 1 : 0), 0),
      reasonOf(error),
    );
  }

  #recordLoss(lines: number, reason: string): void {
    this.#lost = { lines: this.#lost.lines + lines, reason };
    this.#options.onLost(lines);
  }

  #recover(): void {
    const { lines, reason } = this.#lost;
    if (lines === 0) return;
    this.#lost = { lines: 0, reason: "" };
    this.#options.onRecovered(lines, reason);
  }
}

const lineFeed = 0x0a;

/** An undefined argument stands for a missing file. */
function isSameFile(a: BigIntStats | undefined, b: BigIntStats | undefined): boolean {
  return a !== undefined && a.ino === b?.ino && a.dev === b.dev;
}

function isFullPipe(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | null)?.code === "EAGAIN";
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
