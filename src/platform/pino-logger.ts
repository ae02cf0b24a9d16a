// Implements the `Logger` interface with pino, as JSON lines.

import { openSync } from "node:fs";
import { dirname } from "node:path";
import { pino } from "pino";
import type { LogFields, Logger } from "../ports/logger.js";
import type { LogLevel } from "./log-level.js";
import { LogSink } from "./log-sink.js";
import { makeDirectory } from "./make-directory.js";

export type PinoLogger = Logger & {
  /** Sets the minimum level to write. */
  setLevel(level: LogLevel): void;
  /** Reopens the log file at the next line if it has been moved. */
  reopen(): void;
  /** Flushes buffered lines synchronously, at process exit. */
  flush(): void;
};

export type PinoLoggerOptions = {
  /**
   * The file to append to, created with its folders if missing; undefined means standard output.
   */
  readonly file?: string;
  /** Default: info. */
  readonly level?: LogLevel;
  /** Fields on every line, for example the node's id. */
  readonly fields?: LogFields;
  /** Called with the number of lines that could not be written. */
  readonly onLost?: (lines: number) => void;
};

/** Opens a log. @throws {Error} when the file cannot be opened */
export function openPinoLogger(options: PinoLoggerOptions = {}): PinoLogger {
  const sink = new LogSink({
    ...(options.file === undefined ? { fd: 1 } : { fd: openLog(options.file), file: options.file }),
    onLost: options.onLost ?? (() => undefined),
    onRecovered: (lines, reason) => logger.warn({ lines, reason }, "log lines were lost"),
    onReopenFailed: (reason) =>
      logger.warn({ reason }, "cannot reopen the log file; still writing to the rotated file"),
  });
  const logger = pino(
    {
      level: options.level ?? "info",
      base: { pid: process.pid, ...options.fields },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    sink,
  );
  return {
    debug: (message, fields = {}) => logger.debug(fields, message),
    info: (message, fields = {}) => logger.info(fields, message),
    warn: (message, fields = {}) => logger.warn(fields, message),
    error: (message, fields = {}) => logger.error(fields, message),
    setLevel: (level) => {
      logger.level = level;
    },
    reopen: () => sink.recheck(),
    flush: () => sink.flush(),
  };
}

/** Opens the file before anything is logged, so that a wrong path is reported at the start. */
function openLog(file: string): number {
  makeDirectory(dirname(file));
  return openSync(file, "a");
}
