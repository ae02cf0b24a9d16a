// RENAME or COPY between hash slots at cluster version 5, whose primaries cannot lock keys. It
// relies on versions alone, so it fails if a key keeps changing. Delete it with the support for
// that version.

import { bytesEqual } from "../../../base/bytes.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { CommandError } from "../../../redis/types/args.js";
import type { Move } from "./move.js";

/** Returns undefined if one of the keys changed meanwhile. */
export async function attemptWithoutHolds(move: Move): Promise<Reply | undefined> {
  const mark = await destinationMark(move);
  const value = await move.readSource();
  if (value === undefined || (!move.replaces && mark !== "" && move.written === undefined))
    return 0;
  if (!(await move.writeDestination(value, { watched: [{ key: move.to, mark }] })))
    return undefined;
  return move.isCopy || (await move.deleteSource(value)) ? move.successReply : undefined;
}

/** A retry may overwrite only the value that it wrote earlier, or it could undo another write. */
async function destinationMark(move: Move): Promise<string> {
  if (move.written === undefined) return move.markOf(move.to);
  const current = await move.read(move.to);
  if (current !== undefined && bytesEqual(current.payload, move.written)) return current.mark;
  throw new CommandError("other clients have changed both keys");
}
