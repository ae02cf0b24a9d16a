// How every `holdfast` program prints why it cannot run. Such a message quotes what the user gave,
// and a URL with a password can end up in any flag.

import { redactedArguments } from "../../base/redaction.js";

/** Prints the failure without passwords, and returns the printed message. */
export function printFailure(failure: unknown): string {
  const text = failure instanceof Error ? failure.message : String(failure);
  const shown = redactedArguments(text, process.argv.slice(2));
  process.stderr.write(`holdfast: ${shown}\n`);
  return shown;
}
