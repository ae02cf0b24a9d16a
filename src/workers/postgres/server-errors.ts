// Classifies PostgreSQL errors by SQLSTATE: whether a row is at fault, whether a commit definitely
// failed, and whether the connection is still usable.

/**
 * Error classes not caused by a row: connection failures, conflicts, server resources and state,
 * operator actions and I/O. Also matches a demoted server and a dropped table. With 25P03 and
 * 25P04, the server has ended a session whose transaction took too long. Triggers raise 55000
 * for single rows.
 */
const nonRowErrors = /^(?:08|28|40|53|55(?!000)|57|58|25006|25P0[34]|42P01)/;
/** Errors that may also come after a commit: the connection is ended, or the server is failing. */
const indeterminateErrors = /^(?:08|25P0[34]|57|58|XX)/;

/** Returns an error's SQLSTATE, or undefined if it did not come from the server. */
export function sqlStateOf(error: unknown): string | undefined {
  const { code, syscall } = (error ?? {}) as {
    readonly code?: unknown;
    readonly syscall?: unknown;
  };
  // Socket error codes such as EPIPE can look like a SQLSTATE.
  const isServerError =
    typeof code === "string" && syscall === undefined && /^[0-9A-Z]{5}$/.test(code);
  return isServerError && code !== "EPIPE" ? code : undefined;
}

/** Whether the error is specific to one row, so that the other rows can still be written. */
export function isRowError(error: unknown): boolean {
  const code = sqlStateOf(error);
  return code !== undefined && !nonRowErrors.test(code);
}

/** Whether the error is caused by values, possibly other rows', rather than by the table itself. */
export function isValueError(error: unknown): boolean {
  return /^2[23]/.test(sqlStateOf(error) ?? "");
}

/** Whether a lock wait timed out. */
export function isLockTimeout(error: unknown): boolean {
  return sqlStateOf(error) === "55P03";
}

/** Whether a statement timed out or was cancelled. */
export function isCancelledStatement(error: unknown): boolean {
  return sqlStateOf(error) === "57014";
}

/** Whether this error means that PostgreSQL definitely rejected the commit. */
export function isRefusedCommit(error: unknown): boolean {
  const code = sqlStateOf(error);
  return code !== undefined && !indeterminateErrors.test(code);
}

/** Whether the server rejects writes, as a demoted primary does. */
export function isReadOnlyError(error: unknown): boolean {
  return sqlStateOf(error) === "25006";
}

/** Whether PgBouncer rejected a transaction, because its `pool_mode` is `statement`. */
export function isStatementPoolingError(error: unknown): boolean {
  return sqlStateOf(error) === "08P01" && /statement pooling/.test(String(error));
}

/** Whether the connection is still usable after this error. */
export function isUsableAfter(error: unknown): boolean {
  const code = sqlStateOf(error);
  return code !== undefined && !/^(?:08|25P0[34]|57P|58|XX)/.test(code);
}
