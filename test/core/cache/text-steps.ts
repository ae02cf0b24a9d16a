// A minimal interpreter for testing atomic operations. A call is a verb followed by keys.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { payloadBytes, type StepProgram } from "../../../src/model/atomic-operation.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { coordinate, isCoordination } from "../../../src/model/coordination/coordinate.js";
import { addNote, dropNotes, notesOf } from "./paged-notes.js";

/**
 * `read k…` returns the values. `put v k…` writes one value under all keys. `add k…` adds one to
 * each and returns the sums. `fail k…` writes, and then throws. `note v k…` appends a note to each
 * key's paged list, `drop k…` removes the oldest notes, and `notes k…` returns them. `take k`
 * removes an item, blocking until one exists.
 */
export const textSteps: StepProgram = (payload, items) => {
  const call = payloadBytes(payload);
  if (isCoordination(call)) return coordinate(call, items);
  const [action = "", ...args] = fromUtf8(call).split(" ");
  const hasValue = action === "put" || action === "note";
  const keys = (hasValue ? args.slice(1) : args).map(utf8);
  const write = (key: Uint8Array, text: string): void => {
    items.set(key, utf8(text), { ttl: "none", tags: [] });
  };
  const read = (key: Uint8Array): string => {
    const item = items.get(key);
    return item === undefined ? "-" : fromUtf8(item.value);
  };
  for (const key of keys) {
    if (action === "put") write(key, args[0] ?? "");
    if (action === "add") write(key, String((Number(read(key)) || 0) + 1));
    if (action === "fail") write(key, "half");
    if (action === "note") addNote(items, key, args[0] ?? "");
    if (action === "drop") dropNotes(items, key);
  }
  if (action === "take") {
    const [key = new Uint8Array(0)] = keys;
    const item = read(key);
    if (item === "-") items.wait({ keys, line: "take" });
    else items.delete(key);
    return utf8(item);
  }
  if (action === "fail") throw new CacheError("INVALID_ARGUMENT", "the program gives up");
  const isPaged = action === "note" || action === "drop" || action === "notes";
  return utf8(keys.map((key) => (isPaged ? notesOf(items, key) : read(key))).join(" "));
};
