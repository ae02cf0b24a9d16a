// Finds clients that still use the source server directly. Their writes would be lost after the
// cutover.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { textOf } from "./connection.js";
import { isTransient } from "./key-writer.js";
import type { RedisServer } from "./redis-server.js";
import { clientName } from "./source-address.js";

export type SourceClients = {
  /** Some of them, by address and last command. */
  readonly examples: readonly string[];
  /** Why they are unknown, with the remedy. */
  readonly denial?: string;
};

const examplesMax = 5;
/** How many seconds a client counts as active after its last command. */
const activeSeconds = 5;
/** Commands sent by monitors, replicas and idle pools. */
const ignoredCommands = new Set([
  ...["NULL", "ping", "info", "client", "config", "cluster", "command", "hello", "auth", "select"],
  ...["replconf", "psync", "slowlog", "latency", "memory", "role", "dbsize", "time"],
]);

/**
 * @param databases those that are migrated; undefined means all
 * @param withinMs the length of an interruption, which extends the time that counts as recent
 */
export async function listSourceClients(
  server: RedisServer,
  databases: readonly number[] | undefined,
  withinMs: number,
): Promise<SourceClients> {
  const unknown = (cause: string): SourceClients => ({
    examples: [],
    denial: `the source's clients cannot be listed (${cause})`,
  });
  try {
    if (server.isCluster) await server.discover();
    const [lists, roles] = await Promise.all([
      server.callAll("CLIENT", "LIST"),
      Promise.all(server.primaries.map((address) => server.isReplica(address))),
      // Without their names, importers would count as applications.
      server.callAll("CLIENT", "SETNAME", clientName),
    ]);
    if (roles.includes(true)) {
      // After a failover, the same host name resolves to the new primary.
      server.disconnect();
      return unknown("it is a replica, and they use its primary");
    }
    if (roles.includes(undefined)) return unknown("it may be a replica; grant its user +role");
    const lines = lists.flatMap((list) => textOf(list).split("\n"));
    return { examples: activeClients(lines, databases, withinMs).slice(0, examplesMax) };
  } catch (error) {
    if (!(error instanceof ServerError) || isTransient(error)) throw error;
    return unknown(`${error.message}; grant its user +client|list +client|setname`);
  }
}

function activeClients(
  lines: readonly string[],
  databases: readonly number[] | undefined,
  withinMs: number,
): string[] {
  const idleSecondsMax = Math.max(activeSeconds, withinMs / 1000);
  return lines.flatMap((line) => {
    const field = (name: string) => new RegExp(`(?:^| )${name}=(\\S*)`).exec(line)?.[1] ?? "";
    const [command, flags] = [field("cmd"), field("flags")];
    // Clients blocked on a job or a message appear idle, but would wait forever.
    const isActive = Number(field("idle")) < idleSecondsMax || /[bP]/.test(flags);
    const isInternal = field("name").split(":")[0] === clientName || /[MS]/.test(flags);
    const isSentinel = /^sentinel-\w+-(?:cmd|pubsub)$/.test(field("name"));
    if (command === "" || isSentinel || isInternal || !isActive) return [];
    // Channels belong to no database.
    if (!flags.includes("P") && databases?.includes(Number(field("db"))) === false) return [];
    const isIgnored = ignoredCommands.has(command.split("|")[0] ?? "") && !flags.includes("P");
    // A pool's health check hides the writes of an application that has returned to the source.
    const isNew = withinMs > 0 && Number(field("age")) <= idleSecondsMax;
    const mayHaveReturned = isNew && command === "ping";
    return isIgnored && !mayHaveReturned ? [] : `${field("addr")} (${command})`;
  });
}
