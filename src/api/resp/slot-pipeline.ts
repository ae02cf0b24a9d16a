// Runs one client's pipelined commands for a slot on another node, in order. Forwarded requests are
// queued and retried independently, so two in flight could be reordered. Only one is therefore in
// flight at a time, carrying as many commands as it can (PROTOCOL §16).

import { emptyBytes } from "../../base/bytes.js";
import type { ErrorCode } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import { type CommandGroup, type ItemCommand, keysOf } from "../../redis/commands/command.js";
import { mayShareStep } from "../../redis/pipeline-step.js";
import type { Args } from "../../redis/types/args.js";
import type { Reply } from "../../resp/reply.js";
import type { Client } from "./client.js";
import type { Facts } from "./namespace-facts.js";
import type { Due } from "./replies-due.js";

/** A command that has a place for its reply, and has not begun. */
export type Pipelined = {
  readonly command: ItemCommand;
  readonly words: Args;
  /** One for each key. */
  readonly slots: readonly Slot[];
  readonly due: Due;
};

/** What a pipeline needs of its connection. */
export type PipelineHost = {
  readonly client: Client;
  /** Runs a command and answers it. */
  runAlone(one: Pipelined): Promise<void>;
  answer(due: Due, reply: Reply): void;
  /** Settles when the client has taken enough of its replies; undefined = it has. */
  roomFor(due: Due): Promise<void> | undefined;
  /** What has not begun when the client is gone must not meet what it sends after its return. */
  isGone(): boolean;
};

/** Commands of one slot's pipeline. If the slot comes here meanwhile, all run in one turn. */
export const pipelinedMax = 1024;
/** Commands of one step, and their bytes: the primary serves nobody else meanwhile. */
const stepCommandsMax = 128;
const stepBytesMax = 256 * 1024;
/** The cluster version from which on a step may be a pipeline. */
const pipelinesSince = 3;

/** Refusals that one command of a step may have caused. The step has had no effect. */
export const refusalsOfOne: ReadonlySet<ErrorCode | undefined> = new Set([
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
 * Whether a command on a local slot may share a step with its neighbours. A record has only the
 * last change of a key, so commands that invalidate keys may not, and neither may any where an
 * overwrite has another write concern than a first write.
 */
export function mayJoin({ writes, waitMs, group }: ItemCommand, facts: Facts): boolean {
  if (writes !== true || waitMs !== undefined || !collectionGroups.has(group)) return false;
  const { isAnnounced, isImported, isUnused, config } = facts;
  return !isAnnounced && !isImported && !isUnused && config.writeConcern !== "coherent";
}

function isWrite({ command }: Pipelined): boolean {
  return command.writes === true;
}

/** Runs and answers the commands. They take effect in their order. */
export async function runInOrder(all: readonly Pipelined[], host: PipelineHost): Promise<void> {
  const { client } = host;
  /** The commands before this index were in a step that was refused. */
  let aloneUntil = 0;
  /** Steps that end early are not sent much more than they take. */
  let most = stepCommandsMax;
  for (let at = 0, next = all[0]; next !== undefined; next = all[at]) {
    const room = host.roomFor(next.due);
    if (room !== undefined) await room;
    if (host.isGone()) return;
    const shared = at < aloneUntil ? [] : nextStep(all.slice(at, at + most), client);
    const [first] = shared;
    if (first === undefined || shared.length === 1) {
      const alone = nextAlone(all, at);
      await Promise.all(alone.map((one) => host.runAlone(one)));
      at += alone.length;
      continue;
    }
    const [key = emptyBytes] = keysOf(first.command, first.words);
    const work = { kind: "pipeline", commands: shared.map(({ words }) => words) } as const;
    const answer = await client.services.data.step(client, key, { work, isRead: false });
    if ("kind" in answer && refusalsOfOne.has(answer.code)) {
      aloneUntil = at + shared.length;
      continue;
    }
    const replies = "kind" in answer ? shared.map(() => answer) : answer.replies;
    for (const [i, { due }] of shared.slice(0, replies.length).entries()) {
      host.answer(due, replies[i] ?? null);
    }
    at += replies.length;
    most = Math.min(stepCommandsMax, 4 * replies.length);
  }
}

/** One write, or all reads up to the next write: reads may overtake each other. */
function nextAlone(all: readonly Pipelined[], at: number): readonly Pipelined[] {
  const write = all.findIndex((one, index) => index >= at && isWrite(one));
  return all.slice(at, write < 0 ? all.length : Math.max(write, at + 1));
}

/** The first commands, as far as they may share a step. It begins with a write. */
function nextStep(next: readonly Pipelined[], client: Client): readonly Pipelined[] {
  const { namespace, readMode, services } = client;
  const { clusterVersion, imports } = services.data.options;
  if (clusterVersion() < pipelinesSince || imports.relays(namespace)) return [];
  // Events would make the result too long to be remembered.
  if (services.databases.announcesCommands(namespace)) return [];
  let bytes = 0;
  const end = next.findIndex((one, at) => {
    bytes += one.due.bytes;
    // A read that copies may answer does not depend on the primary.
    if (!isWrite(one) && (at === 0 || readMode !== "linearizable")) return true;
    return bytes > stepBytesMax || !mayShareStep(one.command, one.words);
  });
  return end < 0 ? next : next.slice(0, end);
}
