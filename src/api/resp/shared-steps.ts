// Decides which consecutive commands on one slot may share an atomic operation (step), and with it
// a round trip and a replication record (PROTOCOL §16).

import type { ErrorCode } from "../../model/cache-error.js";
import type { CommandGroup, ItemCommand } from "../../redis/commands/command.js";
import { mayShareStep } from "../../redis/pipeline-step.js";
import { type Client, type Command, isClientCommand } from "./client.js";
import type { NamespaceMeta } from "./namespace-meta.js";
import { readsThrough } from "./origin-reads.js";
import type { SlotCommand } from "./slot-queues.js";

/** Limits on a step's commands and bytes, since the primary serves no other client meanwhile. */
const writesMax = 128;
const readsMax = 512;
const stepBytesMax = 256 * 1024;

/** Errors that a single command of a step may have caused. The step had no effect. */
export const perCommandErrors: ReadonlySet<ErrorCode | undefined> = new Set([
  "INVALID_ARGUMENT",
  "KEY_TOO_LARGE",
  "ITEM_TOO_LARGE",
  "OUT_OF_MEMORY",
  "ORIGIN_BUSY",
  "NOT_ENOUGH_REPLICAS",
] as const);

const collectionGroups: ReadonlySet<CommandGroup> = new Set([
  "hash",
  "set",
  "list",
  "sorted-set",
  "stream",
  "geo",
  "bitmap",
  "hyperloglog",
]);

/**
 * Whether a command on a local slot may share a step with adjacent commands. A record holds only a
 * key's last change, which excludes commands that invalidate keys, and namespaces where overwrites
 * and first writes have different write concerns.
 */
export function mayJoin({ writes, waitMs, group }: ItemCommand, meta: NamespaceMeta): boolean {
  if (writes !== true || waitMs !== undefined || !collectionGroups.has(group)) return false;
  const { emitsEvents, isImported, isUnused, config } = meta;
  return !emitsEvents() && !isImported && !isUnused && config.writeConcern !== "coherent";
}

/**
 * How many commands at the head of a queue may run concurrently. Besides unordered reads, these are
 * consecutive loads or consecutive fills, since leases decide their outcome.
 */
export function concurrentCount(
  queue: readonly SlotCommand[],
  client: Client,
  meta: NamespaceMeta,
): number {
  const { command: first } = queue[0] as SlotCommand;
  const mayOverlap = (command: Command): boolean =>
    isClientCommand(first)
      ? command === first
      : !isClientCommand(command) && isServedElsewhere(command, client, meta);
  const end = queue.findIndex(({ command, isPaused }) => isPaused || !mayOverlap(command));
  return end < 0 ? queue.length : end;
}

/**
 * Whether a replica, an origin's loader or an import's source may serve a read. It then need not
 * keep its order relative to other reads.
 */
function isServedElsewhere(command: ItemCommand, client: Client, meta: NamespaceMeta): boolean {
  if (command.writes === true) return false;
  if (meta.config.origin === "read_through" && readsThrough(command.name)) return true;
  return client.readMode !== "linearizable" || !hasPipelines(meta);
}

/** How many commands at the head of a remote slot's queue may share a step. */
export function batchableCount(
  queue: readonly SlotCommand[],
  client: Client,
  meta: NamespaceMeta,
): number {
  const first = queue[0];
  if (first === undefined || queue.length === 1 || !hasPipelines(meta)) return 1;
  const isWrite = first.command.writes === true;
  // Events and tracked keys would make the result too large for its record.
  if (isWrite && (meta.emitsEvents() || client.tracker !== undefined || client.isImporter))
    return 1;
  let bytes = 0;
  const end = queue.findIndex((one, at) => {
    const { command, args, isTracked } = one;
    for (const arg of args) bytes += arg.length;
    if (at === (isWrite ? writesMax : readsMax) || bytes > stepBytesMax || at === first.batchMax)
      return true;
    if (isClientCommand(command)) return true;
    if (one.retrySeq || one.isPaused || isServedElsewhere(command, client, meta)) return true;
    if (isWrite) return !mayShareStep(command, args);
    return command.writes === true || isTracked !== first.isTracked;
  });
  return end < 0 ? queue.length : Math.max(1, end);
}

function hasPipelines({ isRelayed, isUnused }: NamespaceMeta): boolean {
  return !isRelayed && !isUnused;
}
