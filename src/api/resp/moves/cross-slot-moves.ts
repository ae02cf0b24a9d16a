// RENAME, RENAMENX and COPY between slots (PROTOCOL §16): repeats attempts that had no effect, and
// reports those that stopped halfway. Nothing is rolled back, since the destination may have been
// read.

import { CacheError } from "../../../model/cache-error.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import type { ItemCommand } from "../../../redis/commands/command.js";
import { type Args, CommandError } from "../../../redis/types/args.js";
import type { Client } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import type { NamespaceMeta } from "../namespace-meta.js";
import { attemptWithHolds } from "./held-move.js";
import { Move } from "./move.js";

const attemptsMax = 8;
const moveCommands = new Set(["rename", "renamenx", "copy"]);

export function mayMove(client: Client, { name }: ItemCommand, meta: NamespaceMeta): boolean {
  if (client.kind !== "proxy" || client.isImporter || meta.isRelayed) return false;
  return moveCommands.has(name);
}

/** @throws {CommandError | CacheError} when it fails without effect */
export async function moveAcrossSlots(
  client: Client,
  { name }: ItemCommand,
  args: Args,
): Promise<Reply> {
  const move = new Move(client, name, args);
  const { dispatcher } = client.services;
  try {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const reply = await attemptWithHolds(move, dispatcher.newHoldOwner());
      if (reply !== undefined) return reply;
    }
    throw new CommandError(
      "TRYAGAIN the keys are in different slots, and their holds were lost repeatedly",
    );
  } catch (error) {
    const isReply = error instanceof CommandError || error instanceof CacheError;
    if (!move.isWritten || !isReply) throw error;
    const text = "the destination was written, but the rename did not complete";
    return errorOf(new CacheError("INDETERMINATE", `${text}: ${error.message}`));
  }
}
