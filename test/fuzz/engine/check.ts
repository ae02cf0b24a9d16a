// Assertions that are cheap when they pass, since dozens run on every step.

/** @throws {Error} when a value is not the expected one */
export function checkEqual(what: string, actual: unknown, expected: unknown): void {
  if (actual === expected) return;
  throw new Error(`${what}: found ${format(actual)}, expected ${format(expected)}`);
}

/** @throws {Error} if the condition is false */
export function check(what: string, condition: boolean): void {
  if (!condition) throw new Error(`it does not hold that ${what}`);
}

function format(value: unknown): string {
  const text = typeof value === "string" ? JSON.stringify(value) : String(value);
  return text.length <= 200 ? text : `${text.slice(0, 200)}… (${text.length} characters)`;
}
