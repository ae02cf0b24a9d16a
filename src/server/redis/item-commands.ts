// All commands on items, by name.

import { tagsProblem } from "../../model/argument-check.js";
import { demand, type ItemCommand, itemCommands } from "./command.js";
import { bitCommands } from "./commands/bits.js";
import { blockingListCommands, blockingSetCommands } from "./commands/blocking.js";
import { fieldExpiryCommands } from "./commands/field-expiry.js";
import { geoCommands } from "./commands/geo.js";
import { geoSearchCommands } from "./commands/geo-search.js";
import { hashCommands } from "./commands/hashes.js";
import { hyperLogLogCommands } from "./commands/hyperloglogs.js";
import { keyCommands } from "./commands/keys.js";
import { listCommands } from "./commands/lists.js";
import { setAlgebraCommands } from "./commands/set-algebra.js";
import { setCommands } from "./commands/sets.js";
import { sortedSetAlgebraCommands } from "./commands/sorted-set-algebra.js";
import { sortedSetCommands } from "./commands/sorted-sets.js";
import { sortCommands } from "./commands/sorting.js";
import { streamGroupCommands } from "./commands/stream-groups.js";
import { streamInfoCommands } from "./commands/stream-info.js";
import { streamReadCommands } from "./commands/stream-reads.js";
import { streamCommands } from "./commands/streams.js";
import { set, setOptions, stringCommands } from "./commands/strings.js";
import { subsequenceCommands } from "./commands/subsequence.js";

const taggedCommands = itemCommands("tags", {
  "holdfast.set": [
    -3,
    "Writes a string like SET; tags may follow at the end: TAGS a b.",
    { writes: true, run: set, precheck: (words) => demand(tagsProblem(setOptions(words, 0).tags)) },
  ],
});

export const allItemCommands: readonly ItemCommand[] = [
  ...stringCommands,
  ...subsequenceCommands,
  ...bitCommands,
  ...hyperLogLogCommands,
  ...keyCommands,
  ...sortCommands,
  ...hashCommands,
  ...fieldExpiryCommands,
  ...setCommands,
  ...setAlgebraCommands,
  ...listCommands,
  ...blockingListCommands,
  ...sortedSetCommands,
  ...blockingSetCommands,
  ...sortedSetAlgebraCommands,
  ...geoCommands,
  ...geoSearchCommands,
  ...streamCommands,
  ...streamReadCommands,
  ...streamGroupCommands,
  ...streamInfoCommands,
  ...taggedCommands,
];

const byName = new Map(allItemCommands.map((command) => [command.name, command]));

/** @param name in lower case */
export function itemCommand(name: string): ItemCommand | undefined {
  return byName.get(name);
}
