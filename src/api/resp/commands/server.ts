// Redis server and keyspace commands, such as SCAN, KEYS, DBSIZE, FLUSHDB, INFO, CONFIG and
// COMMAND.

import { emptyBytes } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import { literalPrefix } from "../../../model/glob.js";
import { limits } from "../../../model/limits.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { scanOptions } from "../../../redis/commands/key-scan.js";
import { MicrosecondClock } from "../../../redis/microsecond-clock.js";
import { type Args, syntaxError, textOf, upper, wrongArity } from "../../../redis/types/args.js";
import { cursorAt } from "../../../service/key-scan.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import { redisPolicyOf } from "../database/eviction-setting.js";
import { allKeysFilter, type Sizes } from "../keyspace.js";
import { command } from "./command-info.js";

const none = emptyBytes;

async function scan(client: Client, args: Args): Promise<Reply> {
  const { cursor, count, ...options } = scanOptions(args);
  const filter = { ...options, prefix: literalPrefix(options.pattern) };
  const { keyspace, cluster } = client.services;
  const page = await keyspace.scan(client, cursor, Math.min(count, limits.scanKeysMax), filter);
  const next = page instanceof CacheError ? 0 : page.cursor;
  if (client.kind === "cluster" && !cluster.continuesScan(client, cursor, next))
    return abortScan(client);
  if (page instanceof CacheError) return errorOf(page);
  const { keys, kinds } = page;
  const items = kinds ? keys.flatMap((key, at) => [key, kinds[at] ?? "none"]) : keys;
  return [String(page.cursor), items];
}

/** Most cluster clients refresh their slot map only after a redirection or a lost connection. */
function abortScan(client: Client): Reply {
  client.end();
  return errorReply(
    "CLUSTERDOWN this node's slots have changed; refresh the slot map and scan again",
  );
}

async function flush(client: Client, args: Args, all: readonly string[]): Promise<Reply> {
  const mode = upper(args[1]);
  if (args.length > 2 || !["", "SYNC", "ASYNC"].includes(mode)) return errorReply(syntaxError);
  for (const namespace of all) {
    if (client.services.databases.isUnused(namespace)) continue;
    const receipt = await client.services.keyspace.invalidate(namespace, "everything", client);
    if (receipt instanceof CacheError) return errorOf(receipt);
    client.readYourWrites.recordAll(receipt.parts);
    const failed = receipt.parts.find(({ error }) => error !== undefined)?.error;
    if (failed !== undefined) return errorOf(failed);
  }
  await client.services.keyspace.awaitFreed(all);
  // Invalidate local tracking clients before the reply becomes visible.
  await client.services.tracking.catchUp();
  return ok;
}

async function config(client: Client, args: Args): Promise<Reply> {
  const { settings, info } = client.services;
  const rest = args.slice(2).map(textOf);
  switch (upper(args[1])) {
    case "GET":
      return { kind: "map", entries: await settings.matching(rest, client) };
    case "RESETSTAT":
      info.reset();
      return ok;
    case "REWRITE":
      return errorReply("ERR The server is running without a config file");
    // SET
    default: {
      if (rest.length % 2 === 1) return errorReply(wrongArity("config|set"));
      await settings.change(rest, client);
      return ok;
    }
  }
}

/** The cluster-wide key counts for these sections of INFO. */
function sizesFor(
  { services: { keyspace } }: Client,
  sections: readonly string[],
): Sizes | Promise<Sizes> {
  if (sections.includes("keyspace")) return keyspace.exactSizes();
  if (sections.includes("all") || sections.includes("everything")) return keyspace.sizes();
  // Clients request the default sections on connecting, which must not query every node each time.
  return sections.length === 0 || sections.includes("default") ? keyspace.recentSizes() : new Map();
}

const clock = new MicrosecondClock();

export const serverCommands = clientCommands("server", {
  scan: [-2, "Iterates over keys with a cursor.", { serve: scan }],
  keys: [
    2,
    "Lists all keys that match a pattern.",
    {
      serve: async (client, [, pattern = none]) => {
        const filter = { ...allKeysFilter, pattern, prefix: literalPrefix(pattern) };
        const keys = await client.services.keyspace.all(client, filter);
        if (client.kind === "cluster" && !client.services.cluster.continuesScan(client, 0, 0))
          return abortScan(client);
        return keys instanceof CacheError ? errorOf(keys) : keys;
      },
    },
  ],
  dbsize: [
    1,
    "Counts the keys.",
    {
      serve: async (client) => {
        const count = await client.services.keyspace.count(client);
        return count instanceof CacheError ? errorOf(count) : count;
      },
    },
  ],
  randomkey: [
    1,
    "Returns a random key.",
    {
      serve: async (client) => {
        const { keyspace } = client.services;
        for (const cursor of [cursorAt(Math.random()), 0]) {
          // Keys are spread unevenly, so most cursors may lead to the same first key.
          const page = await keyspace.scan(client, cursor, 16, allKeysFilter);
          if (page instanceof CacheError) return errorOf(page);
          const key = page.keys[Math.floor(Math.random() * page.keys.length)];
          if (key !== undefined) return key;
        }
        return null;
      },
    },
  ],
  flushdb: [
    -1,
    "Removes all keys of the database.",
    { writes: true, serve: (client, args) => flush(client, args, [client.namespace]) },
  ],
  flushall: [
    -1,
    "Removes all keys of all databases.",
    {
      writes: true,
      serve: (client, args) => {
        const databases = client.services.databases.all();
        return flush(
          client,
          args,
          databases.map(([, namespace]) => namespace),
        );
      },
    },
  ],
  info: [
    -1,
    "Returns node information and statistics.",
    {
      serve: async (client, args) => {
        const { info, databases } = client.services;
        const sections = args.slice(1).map((arg) => textOf(arg).toLowerCase());
        const items = client.kind === "cluster" ? undefined : await sizesFor(client, sections);
        // Job queues and tag-aware caches check the policy of their database.
        const overrides = {
          maxmemory_policy: redisPolicyOf(databases.configOf(client.namespace)),
          connected_slaves: `${client.services.cluster.minInSyncBackups()}`,
        };
        const isVisible = (namespace: string): boolean => client.may("see", namespace);
        return { kind: "text", text: info.format(sections, items, overrides, isVisible) };
      },
    },
  ],
  config: [
    -2,
    "Reads and changes Redis configuration parameters.",
    { parts: { get: -3, set: -4, resetstat: 2, rewrite: 2 }, serve: config },
  ],
  command: [
    -1,
    "Describes the commands.",
    {
      parts: { count: 2, docs: -2, getkeys: -4, info: -2, list: -2 },
      serve: command,
    },
  ],
  monitor: [
    1,
    "Streams the commands that this node's clients complete.",
    {
      serve: (client) => {
        if (client.isExecuting) return errorReply("ERR MONITOR is not allowed in a transaction");
        client.services.stats.monitors.add(client);
        return ok;
      },
    },
  ],
  time: [1, "Returns the node's current time.", { serve: () => clock.read(Date.now()) }],
  role: [
    1,
    "Returns the replication role, which is always master.",
    { serve: () => ["master", 0, []] },
  ],
  module: [
    -2,
    "Returns an empty list: modules are not supported.",
    { parts: { list: 2 }, serve: () => [] },
  ],
  function: [
    -2,
    "Returns an empty list: functions are not supported.",
    {
      parts: { flush: -2, list: -2 },
      serve: (_client, args) => {
        if (upper(args[1]) === "LIST") return [];
        if (args.length < 4 && ["", "SYNC", "ASYNC"].includes(upper(args[2]))) return ok;
        return errorReply("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
      },
    },
  ],
});
