// Chooses the error to report when all attempts of an operation have failed.

import { CacheError } from "../../model/cache-error.js";
import { failureOf } from "./call-failure.js";
import { isMutation, type OperationKind } from "./operation.js";

/** An operation that ended without a response. */
export type FailedOperation = {
  readonly kind: OperationKind;
  readonly attempts: number;
  /** Whether an attempt may have taken effect. */
  readonly maybeApplied: boolean;
  /** The last rejection that indicates a cluster failure. */
  readonly refusal: CacheError | undefined;
};

/**
 * A write is indeterminate if any of its attempts was. Otherwise a node's rejection is reported
 * first, since it is more informative than a timeout.
 */
export function finalError(failure: CacheError, operation: FailedOperation): CacheError {
  const error = errorOf(failure, operation);
  // The error came from a timer or socket, so its stack trace would only clutter logs.
  error.stack = String(error);
  return error;
}

function errorOf(failure: CacheError, operation: FailedOperation): CacheError {
  const { kind, attempts, maybeApplied, refusal } = operation;
  const suffix = attempts <= 1 ? "" : ` (after ${attempts} attempts)`;
  const options = { cause: failure, details: failure.details };
  if (!isMutation(kind)) {
    if (refusal !== undefined) return withSuffix(refusal, suffix);
    if (failure.code !== "INDETERMINATE") {
      // A read has no effect, so its outcome is never in doubt.
      const { code, message, details, outcome } = failure;
      if (outcome === "refused") return withSuffix(failure, suffix);
      return new CacheError(code, `${message}${suffix}`, { cause: failure, details });
    }
    if (failureOf(failure) === undefined) {
      // The caller cancelled it; no attempt failed.
      return new CacheError("DEADLINE_EXCEEDED", failure.message, { cause: failure.cause });
    }
    const text = `get timed out: ${failure.message}${suffix}`;
    return new CacheError("DEADLINE_EXCEEDED", text, options);
  }
  const inDoubt = maybeApplied || failure.outcome === "indeterminate";
  if (!inDoubt) return withSuffix(refusal ?? failure, suffix);
  const refused =
    refusal === undefined || refusal === failure
      ? ""
      : `; another attempt returned ${refusal.code}: ${refusal.message}`;
  if (failure.outcome === "indeterminate") return withSuffix(failure, `${refused}${suffix}`);
  const text = `${kind} may or may not have taken effect: ${failure.message}${refused}${suffix}`;
  return new CacheError("INDETERMINATE", text, options);
}

function withSuffix(failure: CacheError, suffix: string): CacheError {
  if (suffix === "") return failure;
  const { code, message, details, outcome } = failure;
  return new CacheError(code, `${message}${suffix}`, { cause: failure, details, outcome });
}
