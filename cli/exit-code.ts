// The exit codes of `cachectl`, and the mapping from errors to exit codes. Scripts depend on them.

import { CommanderError } from "commander";
import { exitCodeOf } from "../src/model/cache-error.js";
import { CacheError } from "../src/sdk/index.js";
import { OutputError, type TerminationSignal } from "./terminal.js";

/**
 * 0 ok · 1 refused or failed · 2 usage · 3 not found · 4 indeterminate · 130 ended by Ctrl-C, 143
 * by SIGTERM, following shell conventions.
 */
export const exitCodes = {
  ok: 0,
  failed: 1,
  usage: 2,
  notFound: 3,
  indeterminate: 4,
  interrupted: 130,
  terminated: 143,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** The command line is invalid, and nothing was attempted. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

export class NotFoundError extends Error {
  override readonly name = "NotFoundError";
}

/** The user interrupted a waiting command. The message describes any work that continues. */
export class InterruptedError extends Error {
  override readonly name = "InterruptedError";
  readonly signal: TerminationSignal;

  constructor(signal: TerminationSignal, message: string) {
    super(message);
    this.signal = signal;
  }
}

export function exitCodeOfSignal(signal: TerminationSignal): ExitCode {
  return signal === "SIGINT" ? exitCodes.interrupted : exitCodes.terminated;
}

/** A failure in the form in which it is reported. */
export type Failure = {
  readonly exitCode: ExitCode;
  /** A code of docs/reference/errors.md, or USAGE, INTERRUPTED or OUTPUT. */
  readonly code: string;
  readonly outcome: "refused" | "indeterminate";
  readonly message: string;
};

/** The exit code and report for an error. */
export function toFailure(error: unknown): Failure {
  if (error instanceof UsageError) return makeFailure("usage", "USAGE", error.message);
  if (error instanceof NotFoundError) return makeFailure("notFound", "NOT_FOUND", error.message);
  if (error instanceof CommanderError) return makeFailure("usage", "USAGE", error.message);
  if (error instanceof OutputError) return makeFailure("failed", "OUTPUT", error.message);
  if (error instanceof InterruptedError) {
    const { message, signal } = error;
    const exitCode = exitCodeOfSignal(signal);
    return { exitCode, code: "INTERRUPTED", outcome: "indeterminate", message };
  }
  if (!(error instanceof CacheError)) {
    return makeFailure(
      "failed",
      "INTERNAL",
      error instanceof Error ? error.message : String(error),
    );
  }
  const { code, message, outcome } = error;
  if (code === "NOT_FOUND" || code === "UNKNOWN_NAMESPACE") {
    return makeFailure("notFound", code, message);
  }
  return { exitCode: exitCodeOf(outcome), code, outcome, message };
}

function makeFailure(exit: keyof typeof exitCodes, code: string, message: string): Failure {
  return { exitCode: exitCodes[exit], code, outcome: "refused", message };
}
