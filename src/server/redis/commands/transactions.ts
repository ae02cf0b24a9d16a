// Transactions. Commands and scripts on keys of one slot run as one step. Over the proxy port, keys
// may be in several slots: then each slot is a step of its own.

import { emptyBytes } from "../../../base/bytes.js";
import type { Slot } from "../../../model/ids.js";
import { errorReply, ok, type Reply } from "../../../resp/reply.js";
import {
  actionOf,
  type Client,
  type Command,
  clientCommands,
  isClientCommand,
  type Transaction,
  type WatchedKey,
} from "../client.js";
import { type ItemCommand, keysOf } from "../command.js";
import { commandsOf, encodedText } from "../data.js";
import { CommandError, textOf, type Words } from "../words.js";
import { isScript, mixedWork } from "./scripting.js";

type Queued = Transaction["queued"][number];
type Part = { readonly key: Uint8Array; readonly indexes: number[]; readonly commands: Words[] };

const execAborted = "EXECABORT Transaction discarded because of previous errors.";
const apart =
  "CROSSSLOT Watched keys and the transaction's must be in one slot; give them a common {tag}";

/** Scripts of a transaction that run as one step. More would hold their node for too long. */
const scriptsTogetherMax = 256;
/** The cluster version from which on a step may have several scripts. */
const mixedSince = 3;

type SlotOf = (key: Uint8Array) => Slot;

/** How the client's database finds the slot of a key. */
function slotsFor({ services, namespace }: Client): SlotOf {
  return services.data.options.slots.slotsOf(namespace);
}

/** The slot of a command's keys; undefined = several, or no key. */
function slotFor({ command, words }: Queued, slotOf: SlotOf): Slot | undefined {
  const slots = new Set(keysOf(command, words).map(slotOf));
  return slots.size === 1 ? [...slots][0] : undefined;
}

/**
 * Commands on items, by slot, and behind them those that concern no items; or one that concerns
 * many items at once, or the database itself.
 */
type Run =
  | { readonly parts: Map<Slot, Part>; readonly after: number[] }
  | { readonly alone: number };

/** Whether it may run behind commands on items that follow it. */
function isIndependent({ name, group }: Command): boolean {
  return group === "pubsub" || group === "cluster" || (group === "connection" && name !== "select");
}

function runsOf(queued: readonly Queued[], slotOf: SlotOf): Run[] {
  const runs: Run[] = [];
  const present = (): Extract<Run, { parts: unknown }> => {
    const last = runs.at(-1);
    if (last !== undefined && "parts" in last) return last;
    const next = { parts: new Map<Slot, Part>(), after: [] };
    runs.push(next);
    return next;
  };
  for (const [at, one] of queued.entries()) {
    const slot = isClientCommand(one.command) ? undefined : slotFor(one, slotOf);
    if (slot !== undefined) {
      const { parts } = present();
      const [key = emptyBytes] = keysOf(one.command, one.words);
      const part = parts.get(slot) ?? { key, indexes: [], commands: [] };
      part.indexes.push(at);
      part.commands.push(one.words);
      parts.set(slot, part);
    } else if (isIndependent(one.command)) present().after.push(at);
    else runs.push({ alone: at });
  }
  return runs;
}

/** Whether a watched key has changed, when there is no step that could check it. */
async function hasChanged(
  client: Client,
  watched: readonly WatchedKey[],
): Promise<Reply | boolean> {
  const { kind, version, tracker, services } = client;
  for (const one of watched) {
    const { key, namespace } = one;
    const how = { work: commandsOf([]), isRead: true, watched: [one] };
    const answer = await services.data.step({ kind, version, tracker, namespace }, key, how);
    if ("kind" in answer) return answer;
    if (answer.isAborted) return true;
  }
  return false;
}

/** Whether all commands on items, and the watched keys, are in one step. */
function areTogether(client: Client, runs: readonly Run[]): boolean {
  const { watched, namespace } = client;
  const slotOf = slotsFor(client);
  const slots = runs.flatMap((run) => ("parts" in run ? [...run.parts.keys()] : []));
  if (slots.length !== 1) return false;
  return watched.every((one) => one.namespace === namespace && slotOf(one.key) === slots[0]);
}

/**
 * Runs a transaction with scripts as one step, so that nobody sees half a flow of jobs, even if a
 * node dies. undefined = nothing has happened, and each script needs a step of its own: they are in
 * several slots, or too much for one step, or one fails and must not undo the others.
 */
async function execWithScripts(
  client: Client,
  queued: Transaction["queued"],
  watched: readonly WatchedKey[],
): Promise<Reply | undefined> {
  const { namespace, tracker, services } = client;
  const scripts = queued.filter(({ command }) => isScript(command)).length;
  if (scripts > scriptsTogetherMax || tracker !== undefined) return undefined;
  const { clusterVersion, imports } = services.data.options;
  if (clusterVersion() < mixedSince || imports.relays(namespace)) return undefined;
  const slotOf = slotsFor(client);
  const onItems = queued.filter(({ command }) => !isIndependent(command));
  const [key] = onItems.flatMap(({ command, words }) => keysOf(command, words));
  if (key === undefined) return undefined;
  const isHome = (one: Queued): boolean =>
    (isScript(one.command) || !isClientCommand(one.command)) &&
    slotFor(one, slotOf) === slotOf(key);
  const isWatchedHome = (one: WatchedKey): boolean =>
    one.namespace === namespace && slotOf(one.key) === slotOf(key);
  const work = onItems.every(isHome) && watched.every(isWatchedHome) && mixedWork(client, onItems);
  if (!work) return undefined;
  const isRead = onItems.every(({ command }) => command.writes !== true);
  const denied = client.denial(isRead ? "read" : "write", namespace);
  const answer = denied ?? (await services.data.step(client, key, { work, isRead, watched }));
  if ("kind" in answer) {
    const code = "code" in answer ? answer.code : undefined;
    const isTooMuch = code === "INVALID_ARGUMENT" || code === "ITEM_TOO_LARGE";
    return isTooMuch && watched.length === 0 ? undefined : answer;
  }
  if (answer.isAborted) return { kind: "no-list" };
  const replies: Reply[] = [];
  let next = 0;
  for (const one of queued) {
    const isLater = isIndependent(one.command);
    replies.push(isLater ? await alone(client, one) : (answer.replies[next++] ?? null));
  }
  return replies;
}

async function exec(client: Client): Promise<Reply> {
  const { transaction, watched } = client;
  const runs = runsOf(transaction?.queued ?? [], slotsFor(client));
  const isTogether = areTogether(client, runs);
  client.transaction = undefined;
  client.watched = [];
  if (transaction === undefined) return errorReply("ERR EXEC without MULTI");
  if (transaction.failed) return errorReply(execAborted);
  const { queued } = transaction;
  // Nothing is awaited for the usual transaction, which takes effect in the turn of its EXEC.
  if (queued.some(({ command }) => isScript(command))) {
    const whole = await execWithScripts(client, queued, watched);
    if (whole !== undefined) return whole;
  }
  const hasItems = queued.some(({ command }) => !isClientCommand(command));
  if (client.kind === "cluster" && hasItems && !isTogether) return errorReply(apart);
  if (watched.length > 0 && !isTogether) {
    if (hasItems) return errorReply(apart);
    const changed = await hasChanged(client, watched);
    if (changed !== false) return changed === true ? { kind: "no-list" } : changed;
  }
  const replies: Reply[] = queued.map(() => null);
  const keeps = client.services.data.keepsNext(client);
  const runAlone = async (indexes: readonly number[]): Promise<void> => {
    for (const at of indexes) {
      const one = queued[at];
      if (one !== undefined) replies[at] = await alone(client, one);
    }
  };
  for (const run of runs) {
    if ("alone" in run) {
      await runAlone([run.alone]);
      continue;
    }
    for (const { key, indexes, commands } of run.parts.values()) {
      const isRead = indexes.every((at) => queued[at]?.command.writes !== true);
      const how = {
        work: commandsOf(commands),
        isRead,
        keeps,
        watched: isTogether ? watched : [],
      };
      // The transaction may have opened another database since they were allowed.
      const denied = client.denial(isRead ? "read" : "write", client.namespace);
      const answer = denied ?? (await client.services.data.step(client, key, how));
      if (!("kind" in answer) && answer.isAborted) return { kind: "no-list" };
      // Nothing has happened yet.
      if ("kind" in answer && isTogether) return answer;
      for (const [i, at] of indexes.entries()) {
        replies[at] = "kind" in answer ? answer : (answer.replies[i] ?? null);
      }
    }
    await runAlone(run.after);
  }
  return replies;
}

async function alone(client: Client, { command, words }: Queued): Promise<Reply> {
  const action = actionOf(command);
  const denied = action && client.denial(action, client.namespace);
  if (denied !== undefined) return denied;
  try {
    if (isClientCommand(command) && command.tells !== undefined) {
      const replies = command.tells(client, words);
      return replies.length === 1 ? (replies[0] ?? null) : replies;
    }
    if (isClientCommand(command)) return (await command.serve(client, words)) ?? null;
    return await client.services.data.run(client, command satisfies ItemCommand, words);
  } catch (error) {
    if (error instanceof CommandError) return errorReply(error.message);
    throw error;
  }
}

async function watch(client: Client, [, ...keys]: Words): Promise<Reply> {
  if (client.transaction !== undefined) return errorReply("ERR WATCH inside MULTI is not allowed");
  const { watched, namespace, services } = client;
  const watchedKeys = new Set(
    watched.map((one) => (one.namespace === namespace ? textOf(one.key) : "")),
  );
  const added = new Map<Slot, Map<string, Uint8Array>>();
  const slotOf = slotsFor(client);
  for (const key of keys) {
    const slot = slotOf(key);
    const together = added.get(slot) ?? new Map<string, Uint8Array>();
    if (!watchedKeys.has(textOf(key))) added.set(slot, together.set(textOf(key), key.slice()));
  }
  for (const together of added.values()) {
    const fresh = [...together.values()];
    const work = { kind: "marks", keys: fresh } as const;
    const answer = await services.data.step(client, fresh[0] ?? emptyBytes, { work, isRead: true });
    if ("kind" in answer) return answer;
    for (const [at, key] of fresh.entries()) {
      watched.push({ key, namespace, mark: encodedText(answer.replies[at] ?? null) });
    }
  }
  return ok;
}

const immediate = { isImmediate: true } as const;

export const transactionCommands = clientCommands("transactions", {
  multi: [
    1,
    "Begins a transaction.",
    {
      ...immediate,
      serve: (client) => {
        if (client.transaction !== undefined)
          return errorReply("ERR MULTI calls can not be nested");
        client.transaction = { queued: [], failed: false };
        return ok;
      },
    },
  ],
  exec: [
    1,
    "Runs the transaction.",
    {
      ...immediate,
      serve: (client) => {
        client.isExecuting = true;
        return exec(client).finally(() => {
          client.isExecuting = false;
        });
      },
    },
  ],
  discard: [
    1,
    "Gives the transaction up.",
    {
      ...immediate,
      serve: (client) => {
        if (client.transaction === undefined) return errorReply("ERR DISCARD without MULTI");
        client.transaction = undefined;
        client.watched = [];
        return ok;
      },
    },
  ],
  watch: [
    -2,
    "Lets the next transaction fail if a key changes before.",
    { ...immediate, keys: { first: 1, last: -1, step: 1 }, serve: watch },
  ],
  unwatch: [
    1,
    "Forgets the watched keys.",
    {
      serve: (client) => {
        client.watched = [];
        return ok;
      },
    },
  ],
});
