// Abstracts the process environment of a command: stdin, stdout, stderr, TTY detection, environment
// variables and signals. Tests substitute their own.

import { once } from "node:events";
import { fstatSync, readFileSync, writeSync } from "node:fs";
import { createInterface } from "node:readline/promises";
import { buffer } from "node:stream/consumers";
import { repeatedSignalMs } from "../src/base/repeated-signals.js";

/** A signal that ends a running command. */
export type TerminationSignal = "SIGINT" | "SIGTERM";

export type Terminal = {
  /** Writes to stdout. @throws {OutputError} when not all of it can be written */
  readonly out: (text: string | Uint8Array) => void;
  /** Resolves once the reader of stdout has caught up, so that long output does not pile up. */
  readonly drained?: (signal: AbortSignal) => Promise<void>;
  /** Makes it an error if the reader of stdout stops early, as for a backup. */
  readonly requireWholeOutput?: () => void;
  readonly err: (text: string) => void;
  readonly outIsTerminal: boolean;
  readonly errIsTerminal: boolean;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads stdin to its end. */
  readonly input: () => Promise<Uint8Array>;
  /** Prompts the user for yes or no; undefined means not interactive, as in a script. */
  readonly ask?: ((prompt: string) => Promise<boolean>) | undefined;
  /**
   * Calls `handler` at Ctrl-C or SIGTERM, until the returned function is called. Only the first
   * signal is caught. A second one ends the process at once.
   */
  readonly onInterrupt: (handler: (signal: TerminationSignal) => void) => () => void;
  /**
   * The raw command line, with each argument terminated by a NUL byte. Not available on every
   * system.
   */
  readonly commandLine?: () => Buffer | undefined;
};

/** The output is incomplete, for example because the disk is full. */
export class OutputError extends Error {
  override readonly name = "OutputError";

  constructor(cause: unknown, what = "output") {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`cannot write ${what}: ${reason}`, { cause });
  }
}

export function processTerminal(): Terminal {
  let mayTruncate = true;
  const isFile = !process.stdout.isTTY && isFileOrDevice(1);
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    // Writes to a file throw, so a failed command has already reported this.
    if (isFile && process.exitCode) return;
    // A reader that has closed its end (`cachectl … | head`) is not an error.
    if (error.code === "EPIPE" && mayTruncate) process.exit(process.exitCode ?? 0);
    process.stderr.write(`cachectl: ${new OutputError(error).message}\n`);
    process.exit(1);
  });
  // There is nowhere left to report the error.
  process.stderr.on("error", () => {});
  return {
    out: (text) => {
      if (isFile) writeAll(1, Buffer.from(text as string));
      else process.stdout.write(text);
    },
    drained: async (signal) => {
      if (process.stdout.writableNeedDrain) await once(process.stdout, "drain", { signal });
    },
    requireWholeOutput: () => {
      mayTruncate = false;
    },
    err: (text) => process.stderr.write(text),
    outIsTerminal: process.stdout.isTTY === true,
    errIsTerminal: process.stderr.isTTY === true,
    env: process.env,
    input: () => buffer(process.stdin),
    // A script may also have a terminal, but it captures the output.
    ask:
      process.stdin.isTTY && process.stdout.isTTY && process.stderr.isTTY ? promptUser : undefined,
    onInterrupt: (handler) => {
      const release = (): void => {
        process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
      };
      const onSignal = (signal: TerminationSignal): void => {
        const ignore = (): void => {};
        process.on(signal, ignore);
        setTimeout(() => process.off(signal, ignore), repeatedSignalMs).unref();
        release();
        handler(signal);
      };
      process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
      return release;
    },
    commandLine: ownCommandLine,
  };
}

async function promptUser(prompt: string): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D close the prompt, after which the question may never settle.
  const closed = new Promise<string>((resolve) => lines.once("close", () => resolve("")));
  const response = lines.question(`${prompt} [y/N] `).catch(() => "");
  try {
    return /^\s*y(?:es)?\s*$/i.test(await Promise.race([response, closed]));
  } finally {
    lines.close();
  }
}

function ownCommandLine(): Buffer | undefined {
  try {
    return readFileSync("/proc/self/cmdline");
  } catch {
    return undefined;
  }
}

/**
 * The first argument whose bytes were not UTF-8, so that Node.js replaced them by U+FFFD. An
 * argument may also contain this character itself.
 * @param commandLine see {@link Terminal}
 */
export function malformedArgument(
  args: readonly string[],
  commandLine: Buffer | undefined,
): string | undefined {
  const rawArgs = commandLine?.toString("latin1").split("\0").slice(0, -1).slice(-args.length);
  return args.find((arg, at) => {
    if (!arg.includes("\ufffd")) return false;
    return rawArgs === undefined || Buffer.from(arg).toString("latin1") !== rawArgs[at];
  });
}

function isFileOrDevice(descriptor: number): boolean {
  try {
    const stats = fstatSync(descriptor);
    return stats.isFile() || stats.isCharacterDevice();
  } catch {
    // A Windows handle may be writable although it cannot be inspected.
    return false;
  }
}

/**
 * Writes all bytes to a file. `process.stdout` would silently lose the rest when the disk accepts
 * only a part of them.
 * @throws {OutputError} when the disk is full
 */
export function writeAll(
  descriptor: number,
  bytes: Uint8Array,
  write: (descriptor: number, bytes: Uint8Array, offset: number) => number = writeSync,
): void {
  try {
    for (let at = 0; at < bytes.length; ) at += write(descriptor, bytes, at);
  } catch (error) {
    throw new OutputError(error);
  }
}
