// The `CacheError` of `holdfast/fetch`. It is `instanceof`-compatible with the SDK's class, but
// omits the table of error codes, which would double the bundle size.

import type { ErrorCode, Outcome } from "../../model/cache-error.js";

/** Lets `instanceof` recognize errors from any copy of `CacheError`. */
const brand: unique symbol = Symbol.for("holdfast.CacheError") as never;

type Facts = {
  readonly outcome?: Outcome | undefined;
  readonly retryable?: boolean | undefined;
  readonly cause?: unknown;
};

/** The error of a failed cache operation. Match on `code`; messages may change. */
export class CacheError extends Error {
  /** Also recognizes the errors of other copies of this package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === "object" && value !== null && brand in value;
  }

  override readonly name = "CacheError";
  /** The stable error code; see docs/reference/errors.md. */
  readonly code: ErrorCode;
  /** `refused` if the operation had no effect, `indeterminate` if it may have had one. */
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
  get [brand](): true {
    return true;
  }
}

export function invalid(message: string, cause?: unknown): CacheError {
  return new CacheError("INVALID_ARGUMENT", message, { cause });
}
