// Assertions, which stay on in production, and the exhaustiveness check of tagged unions.

/** A broken invariant is a programmer error. driver/internal-errors.ts decides what it stops. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/** An exception that interrupted a change of replicated state. That state cannot be trusted. */
export class ApplyError extends AssertionError {
  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    if (cause instanceof Error && cause.stack !== undefined) this.stack = cause.stack;
  }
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

/**
 * The exhaustiveness check for a core's output. Pass the rest of a destructuring: it does not
 * compile once the core has a field that the driver does not take.
 */
export function allHandled(_rest: Record<string, never>): void {}
