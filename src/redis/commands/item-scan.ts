// HSCAN, SSCAN and ZSCAN. A small collection is returned in one call, a large one page by page.

import { emptyBytes } from "../../base/bytes.js";
import { matchesGlob } from "../../model/glob.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, CommandError, integerOf, syntaxError, textOf, upper } from "../types/args.js";
import type { NamedElements } from "../types/collection-access.js";
import type { WorkMeter } from "../types/work.js";

/** An element's name and its associated values. */
type ScanEntry = readonly [name: Uint8Array, ...rest: Reply[]];

/** The default COUNT. */
const defaultCount = 10;
/** A count is only a hint, so a larger one is not an error. */
const countMax = 2000;

/**
 * @param format converts an element to its reply
 * @param namesOnlyOption the option that returns names without values, if any
 * @throws {CommandError} when the options are malformed
 */
export function scanItem<E>(
  { args, work }: { readonly args: Args; readonly work: WorkMeter },
  open: () => NamedElements<E>,
  format: (element: E) => ScanEntry,
  namesOnlyOption?: string,
): Reply {
  const cursor = textOf(args[2] ?? emptyBytes);
  if (!/^\d{1,20}$/.test(cursor)) throw new CommandError("ERR invalid cursor");
  const all = open();
  // As in Redis, the options are not examined when there is nothing to scan.
  if (all.size === 0) return ["0", []];
  let count = defaultCount;
  let pattern: Uint8Array | undefined;
  let isNamesOnly = false;
  for (let at = 3; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === namesOnlyOption) {
      isNamesOnly = true;
      continue;
    }
    const value = args[++at];
    if (value === undefined) throw new CommandError(syntaxError);
    if (option === "MATCH") pattern = value;
    else if (option !== "COUNT" || integerOf(value) < 1) throw new CommandError(syntaxError);
    else count = Math.min(integerOf(value), countMax);
  }
  const part = all.scan(Number(cursor), count);
  // A single call is always within the work limit, but a transaction may have thousands.
  work.spend(Math.min(part.count, countMax, work.max), "scan outside of the transaction");
  work.charge(Math.max(0, part.count - countMax));
  const page = Array.from(all.from(part.index, part.count), format);
  const chosen = page.filter(([name]) => pattern === undefined || matchesGlob(pattern, name));
  return [String(part.next), isNamesOnly ? chosen.map(([name]) => name) : chosen.flat()];
}
