// The permission that each Redis command requires (RBAC), and the check that enforces it. A command
// without an entry is denied to everyone, so a new command cannot be left open by accident.

import type { Action, Permission } from "../../model/access.js";
import { type ErrorReply, errorReply } from "../../protocol/resp/reply.js";
import { isHelp } from "../../redis/commands/command.js";
import { type Args, textOf } from "../../redis/types/args.js";
import { type Client, type Command, isClientCommand } from "./client.js";
import { callName } from "./command-stats.js";
import { invalidationChannel } from "./reply-queue.js";

export type CommandPermission = Permission & {
  /**
   * The databases that must permit the action, if not the selected database: the one given as an
   * `argument`, `any` database, or `every` database.
   */
  readonly databases?: "argument" | "any" | "every";
};

const unrestricted: CommandPermission = { scope: "connection", action: "none" };
const ownConnection: CommandPermission = { scope: "connection", action: "see" };
const read: CommandPermission = { scope: "namespace", action: "read" };
const write: CommandPermission = { scope: "namespace", action: "write" };
const seeNode: CommandPermission = { scope: "node", action: "see" };
const operateNode: CommandPermission = { scope: "node", action: "operate" };
const seeCluster: CommandPermission = { scope: "cluster", action: "see" };
const readAny: CommandPermission = { scope: "cluster", action: "read", databases: "any" };
const followAny: CommandPermission = { ...readAny, action: "follow" };

/** Commands by permission. `name|subcommand` where a command has subcommands. */
const commandsByPermission: readonly (readonly [CommandPermission, commands: string])[] = [
  [unrestricted, "auth hello quit reset"],
  [
    ownConnection,
    `ping echo readonly readwrite asking multi exec discard unwatch wait waitaof unsubscribe
     punsubscribe sunsubscribe
     client|id client|getname client|setname client|setinfo client|info client|reply
     client|caching client|getredir client|trackinginfo client|no-evict client|no-touch`,
  ],
  [{ scope: "namespace", action: "follow", databases: "argument" }, "select"],
  [read, "scan keys dbsize randomkey watch eval_ro evalsha_ro holdfast.load"],
  [
    write,
    `eval evalsha publish spublish holdfast.limit holdfast.lock|take holdfast.lock|renew
     holdfast.lock|leave holdfast.fill`,
  ],
  [{ scope: "namespace", action: "invalidate" }, "flushdb holdfast.invalidate"],
  // These show or affect only what belongs to the caller; see client-visibility.ts. CONFIG SET
  // checks each setting that it would change.
  [
    seeNode,
    `info time role command command|count command|docs command|getkeys command|info command|list
     config|get config|set module|list function|list function|flush script|kill slowlog|get
     slowlog|len slowlog|reset client|kill client|unblock`,
  ],
  [operateNode, "config|resetstat config|rewrite"],
  [
    seeCluster,
    `cluster client|list pubsub|channels pubsub|shardchannels pubsub|numsub pubsub|shardnumsub
     pubsub|numpat`,
  ],
  // Each message and invalidation is checked against the database that it comes from.
  [followAny, "client|tracking"],
  [readAny, "subscribe psubscribe ssubscribe script|load script|exists"],
  [{ scope: "cluster", action: "write", databases: "every" }, "flushall"],
  [{ scope: "node", action: "administer" }, "monitor"],
  [{ scope: "cluster", action: "operate" }, "script|flush"],
];

/** The permissions of non-data commands. Those of data commands follow from their `writes` flag. */
export const commandPermissions: ReadonlyMap<string, CommandPermission> = new Map(
  commandsByPermission.flatMap(([permission, names]) =>
    names.split(/\s+/).map((name) => [name, permission]),
  ),
);

/** The permission that a well-formed request needs; undefined means none is declared. */
export function permissionOf(command: Command, args: Args): CommandPermission | undefined {
  if (!isClientCommand(command)) return command.writes === true ? write : read;
  if (command.parts !== undefined && isHelp(args)) return ownConnection;
  if (command.name === "subscribe" && args.slice(1).map(textOf).every(isInvalidations))
    return followAny;
  return commandPermissions.get(callName(command, args));
}

/**
 * Why a client may not run a well-formed request; undefined if it may.
 * @param namespace the namespace that is selected when the request runs
 */
export function checkPermission(
  client: Client,
  namespace: string,
  command: Command,
  args: Args,
): ErrorReply | undefined {
  const permission = permissionOf(command, args);
  if (permission === undefined)
    return errorReply(`NOPERM no permission is defined for ${command.name}`);
  const { scope, action, databases: which } = permission;
  const { databases, settings } = client.services;
  if (action === "none") return undefined;
  switch (which) {
    case "argument": {
      const target = databases.namespaceOf(Number(textOf(args[1] ?? new Uint8Array(0))));
      // SELECT itself reports a database that does not exist.
      return target === undefined ? client.denial("see") : client.denial(action, target);
    }
    case "any":
      return mayInAnyDatabase(client, action) ? undefined : client.denial(action, namespace);
    case "every": {
      const denied = databases.all().find(([, name]) => !client.may(action, name));
      return denied && client.denial(action, denied[1]);
    }
    default: {
      const denial = client.denial(action, scope === "namespace" ? namespace : undefined);
      if (denial !== undefined || callName(command, args) !== "config|set") return denial;
      return settings.denial(args.slice(2).map(textOf), client, namespace);
    }
  }
}

/** Whether a client may keep its subscriptions and its tracking. */
export function mayListen(client: Client): boolean {
  if (!client.isSubscriber) return !client.tracker || mayInAnyDatabase(client, "follow");
  const { channel, pattern, shard } = client.subscribed;
  const hasMessages = pattern.size + shard.size > 0 || ![...channel].every(isInvalidations);
  return mayInAnyDatabase(client, hasMessages ? "read" : "follow");
}

function isInvalidations(channel: string): boolean {
  return channel === invalidationChannel;
}

function mayInAnyDatabase(client: Client, action: Action): boolean {
  if (client.may(action, client.namespace)) return true;
  return client.services.databases.namespaces().some((name) => client.may(action, name));
}
