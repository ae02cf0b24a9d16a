// Assertions, which stay on in production, and the exhaustiveness check of tagged unions.

/** A broken invariant is a programmer error, so the process must stop. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Throws if `condition` does not hold.
 * @param message the message, or a function if building it costs more than the check
 * @throws {AssertionError} naming `message` when the condition is false
 */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
  if (condition) return;
  throw new AssertionError(
    `Invariant broken: ${typeof message === "string" ? message : message()}`,
  );
}

/**
 * The exhaustiveness check for a tagged union. Only reached when a case was forgotten.
 * @throws {AssertionError} always
 */
export function unreachable(value: never): never {
  throw new AssertionError(`Unreachable case: ${JSON.stringify(value)}`);
}
