// Limits of an atomic operation (step) that the client's node checks before it sends the step, so
// that an oversized request costs the primary nothing.

import { byteText } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { keysOf } from "../../redis/commands/command.js";
import { itemCommand } from "../../redis/commands/item-commands.js";
import type { Args } from "../../redis/types/args.js";

/** The keys that a command may change. A script has its own limit, and yields none. */
function changedKeysOf(args: Args): readonly Uint8Array[] {
  const command = itemCommand(args[0]);
  if (command?.writes !== true) return [];
  const keys = keysOf(command, args);
  const isPairs = command.keys !== undefined && "step" in command.keys && command.keys.step === 2;
  // Other commands, such as SUNIONSTORE, read many keys but change at most two.
  return command.spread !== undefined || isPairs ? keys : keys.slice(0, 2);
}

/** Returns an error if these commands may change too many distinct keys for one step. */
export function checkChangedKeys(commands: readonly Args[]): CacheError | undefined {
  const keysMax = limits.commandChangesMax;
  let argCount = 0;
  for (const { length } of commands) argCount += length;
  if (argCount <= keysMax) return undefined;
  const changed = new Set<string>();
  for (const args of commands) {
    for (const key of changedKeysOf(args)) {
      if (changed.add(byteText(key)).size <= keysMax) continue;
      const text = `a command or transaction may change at most ${keysMax} keys of one slot`;
      return new CacheError("ITEM_TOO_LARGE", `${text}; send it in several parts`);
    }
  }
  return undefined;
}
