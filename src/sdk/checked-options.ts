// Option validation shared by the worker programs. It keeps passwords out of error messages.

import { redactedIn } from "../base/redaction.js";
import { CacheError } from "../model/cache-error.js";

/**
 * Validation errors quote the invalid value, and a URL with a password can end up in any field.
 * @throws {CacheError} the error of `check`, with passwords redacted
 */
export function checkedOptions<Options, Settings>(
  options: Options,
  check: (options: Options) => Settings,
): Settings {
  try {
    return check(options);
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    throw new CacheError(error.code, redactedIn(error.message, options));
  }
}

/**
 * What to call an unknown field in a message. In YAML's `{ … }`, the commas of an unquoted password
 * turn its parts into fields without a value.
 */
export function unknownFieldName(given: object, name: string): string {
  const hasValue = (given as Readonly<Record<string, unknown>>)[name] !== null;
  return hasValue ? name : "(a field without a value; quote values that contain commas)";
}

/** Parses `endpoints_only`, which is a string if it came from an environment variable. */
export function endpointsOnlyOf(given: unknown): boolean | undefined {
  if (given === undefined || typeof given === "boolean") return given;
  if (given === "true" || given === "false") return given === "true";
  throw new CacheError("INVALID_ARGUMENT", "endpoints_only must be true or false");
}
