// The errors of the client for `fetch`: the same class to applications, without the table of all
// codes, which would be half of the client.

import type { ErrorCode, Outcome } from "../../model/cache-error.js";

/** By this, the errors of every copy of `CacheError` know each other. */
const mark: unique symbol = Symbol.for("holdfast.CacheError") as never;

type Facts = {
  readonly outcome?: Outcome | undefined;
  readonly retryable?: boolean | undefined;
  readonly cause?: unknown;
};

export class CacheError extends Error {
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === "object" && value !== null && mark in value;
  }

  override readonly name = "CacheError";
  /** See docs/reference/errors.md. */
  readonly code: ErrorCode;
  /** Whether the operation surely had no effect, or may have had one. */
  readonly outcome: Outcome;
  /** Whether the same request may succeed later. The client has already retried it. */
  readonly retryable: boolean;

  constructor(code: ErrorCode, message: string, facts: Facts = {}) {
    super(message, facts.cause === undefined ? undefined : { cause: facts.cause });
    this.code = code;
    this.outcome = facts.outcome ?? "refused";
    this.retryable = facts.retryable ?? false;
  }

  /** @internal */
  get [mark](): true {
    return true;
  }
}

export function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
