// Parses the `numkeys key [key ...]` arguments of multi-key commands.

import { type Args, bigintOf, CommandError, syntaxError } from "../types/args.js";

export type CountedKeys = { readonly keys: Args; readonly rest: Args };

/** The errors for a key count that is too low, exceeds the arguments, or is not a number. */
type CountErrors = {
  readonly tooFew: string;
  readonly tooMany: string;
  readonly notNumeric?: string;
};

const tooFew = "ERR numkeys should be greater than 0";
const defaults: CountErrors = { tooFew, tooMany: syntaxError, notNumeric: tooFew };

/**
 * Returns the keys that follow a key count, and the remaining arguments.
 * @throws {CommandError} when the count is invalid
 */
export function keysAfterCount(
  args: Args,
  at: number,
  errors: CountErrors = defaults,
): CountedKeys {
  const count = Number(bigintOf(args[at], errors.notNumeric));
  if (count < 1) throw new CommandError(errors.tooFew);
  if (count > args.length - at - 1) throw new CommandError(errors.tooMany);
  return { keys: args.slice(at + 1, at + 1 + count), rest: args.slice(at + 1 + count) };
}

/** Parses a command's trailing limit option; 0 means no limit. */
export function parseLimit(rest: Args, option: string): number {
  const [, given] = rest;
  if (rest.length === 0) return 0;
  if (rest.length !== 2 || option !== "LIMIT") throw new CommandError(syntaxError);
  const negative = "ERR LIMIT can't be negative";
  const limit = Number(bigintOf(given, negative));
  if (limit < 0) throw new CommandError(negative);
  return limit;
}
