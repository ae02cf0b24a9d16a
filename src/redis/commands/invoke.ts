// The only place that calls the handler of a Redis data command. Hot path: `npm run bench -- mix`.

import { errorReply, isError, type Reply } from "../../protocol/resp/reply.js";
import { type Args, CommandError } from "../types/args.js";
import type { Items } from "../types/items.js";
import type { ItemCommand } from "./command.js";
import { forwardNoOpWrite } from "./linked-writes.js";

/**
 * Runs a well-formed command. If its reply is an error, it has changed nothing.
 * @param isNoTouch whether the client has set CLIENT NO-TOUCH
 * @throws {CacheError} when the whole atomic operation must be rejected, or run elsewhere
 */
export function invoke(items: Items, command: ItemCommand, args: Args, isNoTouch = false): Reply {
  items.work.charge(args.length / 2);
  items.countLookups(command.reads, command.touches ?? !isNoTouch);
  try {
    const { changeCount } = items;
    const reply = command.run(items, args);
    if (command.writes === true && items.changeCount === changeCount && !isError(reply)) {
      forwardNoOpWrite(items, command, args);
    }
    return reply;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return errorReply(error.message);
  } finally {
    items.countLookups(false, false);
    items.work.endCommand();
  }
}
