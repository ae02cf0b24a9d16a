// The reasons why a node cannot use its data directory. The message is one line for the user.

/**
 * `locked`: another process uses it. `unusable`: it cannot be read or written. `newer`: a later
 * release wrote it. `full`: its disk has no room.
 */
export type DataDirectoryProblem = "locked" | "unusable" | "newer" | "full";

/** A data directory that cannot be opened, although no damage is known. */
export class DataDirectoryError extends Error {
  override readonly name = "DataDirectoryError";
  readonly problem: DataDirectoryProblem;

  constructor(problem: DataDirectoryProblem, message: string, cause?: unknown) {
    super(message, { cause });
    this.problem = problem;
  }
}
