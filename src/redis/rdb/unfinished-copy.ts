// Recognizes the temporary keys of imports, which scans and exports omit.

import { slotOf, tagOf } from "../../model/slot.js";
import { textOf } from "../types/args.js";

/** An import builds a large collection under such a name, with a TTL. */
const temporaryName = /^\{[^}]+\}import:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

export function isUnfinishedCopy(key: Uint8Array): boolean {
  if (key[0] !== 0x7b) return false;
  const name = textOf(key);
  return (
    temporaryName.test(name) && name.startsWith(`{${String.fromCharCode(...tagOf(slotOf(key)))}}`)
  );
}
