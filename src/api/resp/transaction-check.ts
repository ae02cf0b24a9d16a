// Validates a command when MULTI queues it. Any rejection that is known in advance aborts the whole
// transaction; otherwise a DEL could run although the command that saves its data was rejected.

import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { type ErrorReply, errorReply, queued, type Reply } from "../../protocol/resp/reply.js";
import { keysOf, requireOneSlot } from "../../redis/commands/command.js";
import { type Args, CommandError } from "../../redis/types/args.js";
import { type Client, type Command, isClientCommand, type Transaction } from "./client.js";
import { errorOf } from "./command-dispatch.js";
import { isScript, mayUseSeveralSlots } from "./commands/scripting.js";

/** Queues a command of this many bytes for EXEC. Returns the reply. */
export function enqueue(
  client: Client,
  transaction: Transaction,
  { command, args }: { readonly command: Command; readonly args: Args },
  bytes: number,
): Reply {
  transaction.bytes += bytes;
  const isTooLarge =
    transaction.bytes > limits.respRequestBytesMax ||
    transaction.queued.length >= limits.respQueuedCommandsMax;
  if (isTooLarge) {
    transaction.queued.length = 0;
    transaction.bytes = 0;
    transaction.failed = true;
    return errorReply("ERR the transaction exceeds the size limit and will be discarded");
  }
  const rejection = admitToTransaction(client, transaction, command, args);
  if (rejection !== undefined) return rejection;
  // The arguments are views, and must not keep the whole input buffer alive.
  const retained = transaction.failed ? [] : args.map((arg) => arg.slice());
  const { database, namespace } = transaction.selected;
  transaction.queued.push({ command, args: retained, database, namespace });
  return queued;
}

/**
 * Checks a command before queueing it, and tracks SELECT. If the command is rejected, marks the
 * transaction as failed and returns the reply. The caller checks permissions.
 */
function admitToTransaction(
  client: Client,
  transaction: Transaction,
  command: Command,
  args: Args,
): ErrorReply | undefined {
  try {
    if (command.name !== "select") check(client, transaction.selected.namespace, command, args);
    else transaction.selected = client.services.databases.parseIndex(args[1], client.kind);
    // Cluster clients expect a redirection at queue time, and treat an EXEC error as final.
    const [key] = client.kind === "cluster" ? keysOf(command, args) : [];
    const moved = key && client.services.dispatcher.checkRedirect(client, key);
    transaction.failed ||= moved !== undefined;
    return moved;
  } catch (error) {
    transaction.failed = true;
    if (error instanceof CacheError) return errorOf(error);
    if (error instanceof CommandError) return errorReply(error.message);
    throw error;
  }
}

/** @throws {CacheError} when the command would be rejected, whatever the data */
function check(client: Client, namespace: string, command: Command, args: Args): void {
  const { dispatcher } = client.services;
  const slotOf = dispatcher.options.slots.slotsOf(namespace);
  const keys = keysOf(command, args);
  try {
    command.precheck?.(args, slotOf);
  } catch (error) {
    // Redis reports malformed options when the command runs, and runs the other commands.
    if (!(error instanceof CommandError)) throw error;
  }
  // A script need not use the keys that it declares.
  if (!isScript(command)) dispatcher.checkArguments(namespace, command, args);
  const maySpread = isClientCommand(command)
    ? isScript(command) && mayUseSeveralSlots(client, args, slotOf)
    : command.spread !== undefined && client.kind === "proxy";
  if (!maySpread) requireOneSlot(keys, slotOf);
}
