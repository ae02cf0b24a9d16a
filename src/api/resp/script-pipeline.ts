// Pipelines scripts and transactions: a connection may start the next before the previous one has a
// reply. A shared queue keeps their per-slot operations in order (service/ordered-requests.ts). A
// request whose operations are not all known in advance waits for the earlier replies instead.

import { keysOf } from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import { ConnectionQueue } from "../../service/request-context.js";
import { type Client, type Command, isClientCommand, type QueuedCommand } from "./client.js";
import { isScript } from "./commands/scripting.js";
import { bulkCommandsMin } from "./transaction-plan.js";

const inFlightMax = 64;

export class ScriptPipeline {
  readonly queue = new ConnectionQueue();
  inFlight = 0;

  constructor(isCongested: () => boolean) {
    this.queue.isCongested = isCongested;
  }

  /** Whether a request has to wait for those in flight. */
  mustDelay(client: Client, command: Command, args: Args): boolean {
    if (this.inFlight === 0 || command.name === "multi") return false;
    return this.inFlight >= inFlightMax || !mayQueue(client, command, args);
  }
}

/** Whether a request is a script or transaction whose steps can be queued. */
export function mayQueue(client: Client, command: Command, args: Args): boolean {
  if (command.name !== "exec" && !isScript(command)) return false;
  const { namespace, tracker, transaction, services } = client;
  const { isImported, isUnused, tag, slotOf } = services.data.options.meta.of(namespace);
  if (tracker !== undefined || isImported || isUnused) return false;
  const isOneSlot = tag !== undefined;
  if (command.name === "exec") {
    if (transaction === undefined || client.watched.length > 0) return false;
    return (
      (isOneSlot || transaction.queued.length < bulkCommandsMin) &&
      transaction.queued.every(isOneSlotCommand)
    );
  }
  if (isOneSlot) return true;
  // The slot of a script without keys is known only after a first attempt.
  const keys = keysOf(command, args);
  if (!keys[0]?.length) return false;
  return keys.length === 1 || new Set(keys.map(slotOf)).size === 1;
}

function isOneSlotCommand({ command, args }: QueuedCommand): boolean {
  if (isClientCommand(command)) return false;
  const keys = keysOf(command, args).length;
  return keys === 1 || (keys > 1 && command.spread === undefined);
}
