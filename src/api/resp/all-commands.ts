// The table of all supported Redis commands, and the advice returned for unsupported ones.

import { allItemCommands } from "../../redis/commands/item-commands.js";
import { unknownInScript } from "../../redis/step-scripts.js";
import type { Command } from "./client.js";
import { clusterCommands } from "./commands/cluster.js";
import { connectionCommands } from "./commands/connection.js";
import { coordinationCommands } from "./commands/coordination.js";
import { loadCommands } from "./commands/loads.js";
import { pubsubCommands } from "./commands/pubsub.js";
import { scriptingCommands } from "./commands/scripting.js";
import { serverCommands } from "./commands/server.js";
import { slowlogCommands } from "./commands/slowlog.js";
import { tagCommands } from "./commands/tags.js";
import { transactionCommands } from "./commands/transactions.js";
import { waitCommands } from "./commands/wait.js";

export const allCommands: readonly Command[] = [
  ...allItemCommands,
  ...connectionCommands,
  ...serverCommands,
  ...slowlogCommands,
  ...waitCommands,
  ...clusterCommands,
  ...transactionCommands,
  ...scriptingCommands,
  ...pubsubCommands,
  ...tagCommands,
  ...coordinationCommands,
  ...loadCommands,
];

const supported = new Set(allCommands.map(({ name }) => name));

/** Unsupported Redis commands, grouped by the suggested alternative. */
export const unsupported: readonly (readonly [advice: string, commands: string])[] = [
  [
    "the cluster manages replication and persistence itself; see cachectl status",
    `bgrewriteaof bgsave failover lastsave psync replicaof replconf save shutdown slaveof sync
     migrate move swapdb`,
  ],
  ["manage users and roles with cachectl user", "acl"],
  ["use the node's metrics instead; see docs/operations/monitoring.md", "debug latency lolwut"],
  ["use EVAL instead", "fcall fcall_ro"],
];

const advice = new Map(
  unsupported.flatMap(([text, names]) => names.split(/\s+/).map((name) => [name, text] as const)),
);

/** The error for a command that is not in the table. Clients match on Redis' error text. */
export function unknownCommand(name: string, args: readonly string[]): string {
  const hint = advice.get(name.toLowerCase());
  if (hint !== undefined) {
    return `ERR ${name.toUpperCase()} is not supported by Holdfast: ${hint}`;
  }
  const shown = args.slice(0, 20).map((arg) => `'${arg.slice(0, 128)}' `);
  return `ERR unknown command '${name.slice(0, 128)}', with args beginning with: ${shown.join("")}`;
}

/** The error for a script that calls anything other than a data command. */
export function scriptCommandError(name: string): string {
  const refusal = "ERR This Redis command is not allowed from script";
  if (supported.has(name)) return refusal;
  const hint = advice.get(name);
  if (hint === undefined) return unknownInScript;
  return `${refusal}, and is not supported by Holdfast: ${hint}`;
}
