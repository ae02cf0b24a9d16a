// Option validation shared by the worker programs. It keeps passwords out of error messages.

import { redactedIn } from "../base/redaction.js";
import { CacheError } from "../model/cache-error.js";

/**
 * Errors about options quote what is wrong, and a URL with a password can end up in any field.
 * @throws {CacheError} that of `check`, without the passwords in the options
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

/** The field `endpoints_only`, which is text if an environment variable gave it. */
export function endpointsOnlyOf(given: unknown): boolean | undefined {
  if (given === undefined || typeof given === "boolean") return given;
  if (given === "true" || given === "false") return given === "true";
  throw new CacheError("INVALID_ARGUMENT", "endpoints_only must be true or false");
}
