// No loss without a cause: unevictable items survive, and durable ones are served or kept on disk.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import type { Call } from "../call.js";
import { type Finding, finding, type Tolerance } from "./finding.js";

/** The only, acknowledged SET of a key, and the final GET. */
export type StoredItem = { readonly write: Call; readonly read: Call };

export type Storage = {
  readonly isDurable: boolean;
  /** Whether a file of any node still contains the key. */
  readonly isOnDisk: (key: string) => boolean;
};

function isMissing({ write, read }: StoredItem): boolean {
  return read.reply !== write.command[2];
}

/** The items are only a sample: the lost end of a journal may hold none of them. */
export function hasLostWrites(
  items: readonly StoredItem[],
  { isDurable }: Storage,
  { revertsJournal = false }: Pick<Tolerance, "revertsJournal">,
): boolean {
  return (isDurable && revertsJournal) || items.some(isMissing);
}

/** @param items of one namespace */
export function checkSurvival(
  items: readonly StoredItem[],
  { isDurable, isOnDisk }: Storage,
  { losesMemory }: Pick<Tolerance, "losesMemory">,
): Finding[] {
  const wrong = items.find((item) => isMissing(item) && item.read.reply !== null);
  if (wrong !== undefined) {
    return [finding("loss/corrupted", "an item has another value", [wrong.write, wrong.read])];
  }
  if (losesMemory && !isDurable) return [];
  const lost = items.filter((item) => {
    countCheck("loss");
    // Setting a journal aside is acceptable only after the loss of all replicas.
    return isMissing(item) && !(losesMemory && isOnDisk(String(item.write.command[1])));
  });
  if (lost.length === 0) return [];
  const calls = [...lost.slice(0, 2), ...lost.slice(-1)].flatMap(({ write, read }) => [
    write,
    read,
  ]);
  const message = `${lost.length} of ${items.length} acknowledged items are gone`;
  return [finding(isDurable ? "loss/durable" : "loss/unevictable", message, calls)];
}
