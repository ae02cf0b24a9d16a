// Finds clients that still use the source server directly. Their writes would be lost after the
// cutover.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { textOf } from "./connection.js";
import type { RedisServer } from "./redis-server.js";
import { clientName } from "./source-address.js";

/** How many seconds a client counts as active after its last command. */
const activeSeconds = 5;
/** Commands sent by monitors, replicas and idle pools. */
const ignoredCommands = new Set([
  ...["NULL", "ping", "info", "client", "config", "cluster", "command", "hello", "auth", "select"],
  ...["replconf", "psync", "slowlog", "latency", "memory", "role", "dbsize", "time"],
]);

/**
 * Lists the source's clients by address and last command; null if it does not report them.
 * @param databases those that are migrated; undefined means all
 */
export async function listSourceClients(
  server: RedisServer,
  databases: readonly number[] | undefined,
): Promise<string[] | null> {
  let lines: string[];
  try {
    lines = (await server.callAll("CLIENT", "LIST")).flatMap((list) => textOf(list).split("\n"));
  } catch (error) {
    if (error instanceof ServerError) return null;
    throw error;
  }
  return lines.flatMap((line) => {
    const field = (name: string) => new RegExp(`(?:^| )${name}=(\\S*)`).exec(line)?.[1] ?? "";
    const [command, flags] = [field("cmd"), field("flags")];
    // Clients blocked on a job or a message appear idle, but would wait forever.
    const isActive = Number(field("idle")) < activeSeconds || /[bP]/.test(flags);
    const isInternal = field("name").split(":")[0] === clientName || /[MS]/.test(flags);
    const isSentinel = /^sentinel-\w+-(?:cmd|pubsub)$/.test(field("name"));
    if (command === "" || isSentinel || isInternal || !isActive) return [];
    // Channels belong to no database.
    if (!flags.includes("P") && databases?.includes(Number(field("db"))) === false) return [];
    const isIgnored = ignoredCommands.has(command.split("|")[0] ?? "") && !flags.includes("P");
    return isIgnored ? [] : `${field("addr")} (${command})`;
  });
}
