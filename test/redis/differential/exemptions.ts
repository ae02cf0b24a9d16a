// Known differences from Redis, and how generated episodes exempt them.
import { isDeepStrictEqual } from "node:util";
import type { Case } from "./cases.js";
import type { Exemptions } from "./compare.js";
import type { Command, Reply } from "./messages.js";

/**
 * A known difference, with steps that reproduce it. It needs `skips`, `excuses` or `mask` only if
 * the generators can produce it.
 */
export type ListedDifference = Case &
  Partial<Exemptions> & {
    /** A pattern for the reply of Holdfast, as JSON, so that no other difference matches. */
    readonly holdfast: RegExp;
    /** Removes the part that differs from the replies of both servers. */
    readonly mask?: (reply: Reply, command: Command) => Reply;
  };

export function exemptionsOf(listed: readonly ListedDifference[]): Exemptions {
  const masked = (reply: Reply, command: Command): Reply =>
    listed.reduce((rest, { mask }) => mask?.(rest, command) ?? rest, reply);
  return {
    skips: (command, mode) => listed.some(({ skips }) => skips?.(command, mode)),
    excuses: (difference) => {
      const { command, redis, holdfast } = difference;
      if (listed.some(({ excuses }) => excuses?.(difference))) return true;
      return isDeepStrictEqual(masked(redis, command), masked(holdfast, command));
    },
  };
}
