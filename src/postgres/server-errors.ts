// Classifies PostgreSQL errors by SQLSTATE: whether a row is at fault, whether a commit definitely
// failed, and whether the connection is still usable.

/**
 * Classes of errors that no row is to blame for: the connection, conflicts with others, the
 * server's resources and state, its operators and its files; and codes for a server that has become
 * a replica, and a table that is gone.
 */
const besidesRows = /^(?:08|28|40|53|55|57|58|25006|42P01)/;
/** Errors that may also come after a commit: the connection is ended, or the server is failing. */
const afterCommit = /^(?:08|57|58|XX)/;

/** PostgreSQL's code of an error; undefined = it did not come from the server. */
export function serverCode(error: unknown): string | undefined {
  const { code, syscall } = (error ?? {}) as {
    readonly code?: unknown;
    readonly syscall?: unknown;
  };
  // Codes of sockets may look the same, as EPIPE does.
  const isServers = typeof code === "string" && syscall === undefined && /^[0-9A-Z]{5}$/.test(code);
  return isServers && code !== "EPIPE" ? code : undefined;
}

/** Whether the error is specific to one row, so that the other rows can still be written. */
export function isOfRow(error: unknown): boolean {
  const code = serverCode(error);
  return code !== undefined && !besidesRows.test(code);
}

/** Whether values cause the error, those of other rows included, and not the table itself. */
export function isOfValue(error: unknown): boolean {
  return /^2[23]/.test(serverCode(error) ?? "");
}

/** Whether a lock wait timed out. */
export function isOfLock(error: unknown): boolean {
  return serverCode(error) === "55P03";
}

/** Whether this error means that PostgreSQL definitely rejected the commit. */
export function isRefusedCommit(error: unknown): boolean {
  const code = serverCode(error);
  return code !== undefined && !afterCommit.test(code);
}

/** Whether the connection still works after a statement that failed so. */
export function isUsableAfter(error: unknown): boolean {
  const code = serverCode(error);
  return code !== undefined && !/^(?:08|57P|58|XX)/.test(code);
}
