// Pipelines scripts and transactions: a connection may start the next before the previous one has a
// reply. A shared queue keeps their per-slot operations in order (service/ordered-requests.ts). A
// request whose operations are not all known in advance waits for the earlier replies instead.

import { emptyBytes } from "../../base/bytes.js";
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
  const { namespace, transaction, watched, services } = client;
  if (command.name === "exec") {
    if (transaction === undefined || watched.length > 0) return false;
    const { queued } = transaction;
    // It would wait for its holds outside the queue, and later requests would overtake it.
    // ⚑ holder-is-not-queued
    return hasKnownSteps(client, queued) && !needsHolds(client, queued);
  }
  if (!isScript(command) || !usesQueues(client)) return false;
  const { tag, slotOf } = services.dispatcher.options.meta.of(namespace);
  if (tag !== undefined) return true;
  // The slot of a script without keys is known only after a first attempt.
  const keys = keysOf(command, args);
  if (!keys[0]?.length) return false;
  return keys.length === 1 || new Set(keys.map(slotOf)).size === 1;
}

/** Whether all steps of a transaction without watched keys can enter a queue at once. */
export function hasKnownSteps(client: Client, queued: readonly QueuedCommand[]): boolean {
  const isOneSlot = client.services.dispatcher.options.meta.of(client.namespace).tag !== undefined;
  const isBulk = !isOneSlot && queued.length >= bulkCommandsMin;
  return usesQueues(client) && !isBulk && queued.every(isOneSlotCommand);
}

/** @param queued commands of one slot each, in the client's database */
function needsHolds({ services, namespace }: Client, queued: readonly QueuedCommand[]): boolean {
  const { holds, meta } = services.dispatcher.options;
  const { slotOf } = meta.of(namespace);
  const slots = queued.map(({ command, args }) => slotOf(keysOf(command, args)[0] ?? emptyBytes));
  return holds.isEnabled && slots.some((slot) => slot !== slots[0]);
}

function usesQueues({ namespace, tracker, services }: Client): boolean {
  const { isImported, isUnused } = services.dispatcher.options.meta.of(namespace);
  return tracker === undefined && !isImported && !isUnused;
}

function isOneSlotCommand({ command, args }: QueuedCommand): boolean {
  if (isClientCommand(command)) return false;
  const keys = keysOf(command, args).length;
  return keys === 1 || (keys > 1 && command.spread === undefined);
}
