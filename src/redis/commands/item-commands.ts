// The table of all Redis data commands, which run on a shard, with lookup by name.

import { assertValid, tagsProblem } from "../../model/argument-check.js";
import { bitCommands } from "./bits.js";
import { blockingListCommands, blockingSetCommands } from "./blocking.js";
import { type ItemCommand, itemCommands } from "./command.js";
import { CommandIndex } from "./command-index.js";
import { dumpCommands } from "./dump.js";
import { fieldExpiryCommands } from "./field-expiry.js";
import { geoCommands } from "./geo.js";
import { geoSearchCommands } from "./geo-search.js";
import { hashCommands } from "./hashes.js";
import { hyperLogLogCommands } from "./hyperloglogs.js";
import { keyCommands } from "./keys.js";
import { listCommands } from "./lists.js";
import { setAlgebraCommands } from "./set-algebra.js";
import { setCommands } from "./sets.js";
import { sortedSetAlgebraCommands } from "./sorted-set-algebra.js";
import { sortedSetCommands } from "./sorted-sets.js";
import { sortCommands } from "./sorting.js";
import { streamDeleteCommands } from "./stream-deletes.js";
import { streamGroupCommands } from "./stream-groups.js";
import { streamInfoCommands } from "./stream-info.js";
import { streamReadCommands } from "./stream-reads.js";
import { streamCommands } from "./streams.js";
import { set, setOptions, stringCommands } from "./strings.js";
import { subsequenceCommands } from "./subsequence.js";

const taggedCommands = itemCommands("tags", {
  "holdfast.set": [
    -3,
    "Sets a string like SET, with optional trailing tags: TAGS a b.",
    {
      writes: true,
      run: set,
      precheck: (args) => assertValid(tagsProblem(setOptions(args, 0).tags)),
    },
  ],
});

export const allItemCommands: readonly ItemCommand[] = [
  ...stringCommands,
  ...subsequenceCommands,
  ...bitCommands,
  ...hyperLogLogCommands,
  ...keyCommands,
  ...dumpCommands(itemCommand),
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
  ...streamDeleteCommands,
  ...streamInfoCommands,
  ...taggedCommands,
];

const index = new CommandIndex(allItemCommands);

/** Looks up a request's command name, ignoring case. */
export function itemCommand(name: Uint8Array | undefined): ItemCommand | undefined {
  return name && index.find(name, 0, name.length);
}
