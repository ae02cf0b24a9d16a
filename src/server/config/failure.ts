// Prints the startup error of a `holdfast` program with passwords redacted. Such errors quote user
// input, and any flag may contain a URL with a password.

import { redactArguments } from "../../base/redaction.js";

/** Prints the failure without passwords, and returns the printed message. */
export function printFailure(failure: unknown): string {
  const text = failure instanceof Error ? failure.message : String(failure);
  const message = redactArguments(text, process.argv.slice(2));
  process.stderr.write(`holdfast: ${message}\n`);
  return message;
}
