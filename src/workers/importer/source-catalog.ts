// Lists the databases of a source server, even if an ACL or a managed service blocks INFO.

import { errorTextOf, parseReply } from "../../protocol/resp/reply-parser.js";
import { type Connection, listOf, textOf, unwrapReply } from "./connection.js";
import { throwUnusable } from "./databases.js";
import { RedisServer } from "./redis-server.js";
import { type SourceAddress, sourceDial } from "./source-address.js";

/** Redis has this many databases by default, and the cluster creates this many on demand. */
const defaultCount = 16;
const probedMax = 10_000;

/**
 * Methods must not be called concurrently. They throw ORIGIN_FAILED when the server cannot be used.
 */
export class SourceCatalog {
  readonly #sourceAddress: SourceAddress;
  readonly #server: RedisServer;
  /** By node. They are not shared, because probing changes the selected database. */
  readonly #connections = new Map<string, Connection>();

  constructor(source: SourceAddress) {
    this.#sourceAddress = source;
    this.#server = new RedisServer(source.address, sourceDial(source, 0));
  }

  /** The databases that have keys on any primary. A Valkey cluster may have several. */
  async listNonEmpty(): Promise<number[]> {
    await this.#server.discover().catch(throwUnusable);
    const lists = this.#server.primaries.map((address) =>
      this.#withConnection(nonEmptyDatabases, address),
    );
    // No connection may still be opening when the caller closes the catalog.
    await Promise.allSettled(lists);
    return [...new Set((await Promise.all(lists)).flat())].sort((a, b) => a - b);
  }

  /** Returns the default databases that the importer can select. */
  listSelectable(): Promise<number[]> {
    return this.#withConnection(async (connection) => {
      const numbers = Array.from({ length: defaultCount }, (_, database) => database);
      const replies = await Promise.all(numbers.map((one) => connection.send(["SELECT", one])));
      return replies.flatMap((reply, at) =>
        at === 0 || errorTextOf(reply) === undefined ? at : [],
      );
    });
  }

  /** The reply to INFO, which may be an error. */
  info(): Promise<string> {
    return this.#withConnection(async (connection) => textOf(await connection.send(["INFO"])));
  }

  /** How the server keeps its data on disk; undefined if it does not, or does not report it. */
  persistence(): Promise<string | undefined> {
    return this.#withConnection(async (connection) => {
      if (/^aof_enabled:1/m.test(textOf(await connection.send(["INFO"])))) return "an AOF";
      const [, save] = listOf(parseReply(await connection.send(["CONFIG", "GET", "save"])));
      return textOf(save) === "" ? undefined : "snapshots";
    });
  }

  /** The commands that a standalone server has run since it started; none for a Redis Cluster. */
  standaloneCommands(): Promise<string[]> {
    return this.#withConnection(async (connection) => {
      if (/^cluster_enabled:1/m.test(textOf(await connection.send(["INFO"])))) return [];
      const stats = textOf(await connection.send(["INFO", "commandstats"]));
      return Array.from(stats.matchAll(/^cmdstat_(\w+):calls=[1-9]/gm), ([, name = ""]) => name);
    });
  }

  close(): void {
    this.#server.close();
    for (const connection of this.#connections.values()) connection.close();
  }

  async #withConnection<T>(
    work: (connection: Connection) => Promise<T>,
    address = this.#sourceAddress.address,
  ): Promise<T> {
    try {
      let connection = this.#connections.get(address);
      if (connection?.isClosed !== false) {
        connection = await this.#server.dial(address, 2);
        this.#connections.set(address, connection);
      }
      return await work(connection);
    } catch (error) {
      return throwUnusable(error);
    }
  }
}

async function nonEmptyDatabases(connection: Connection): Promise<number[]> {
  const info = textOf(await connection.send(["INFO", "keyspace"]));
  if (!/^# Keyspace/im.test(info)) return probe(connection);
  return Array.from(info.matchAll(/^db(\d+):/gm), ([, number]) => Number(number));
}

async function probe(connection: Connection): Promise<number[]> {
  const used: number[] = [];
  for (let database = 0; database < probedMax; database++) {
    const [selected, size] = await Promise.all([
      connection.send(["SELECT", database]),
      connection.send(["DBSIZE"]),
    ]);
    const error = errorTextOf(selected);
    if (error?.startsWith("ERR")) return database <= 1 ? [0] : used;
    const denial = error ?? errorTextOf(size);
    if (denial !== undefined) {
      const fix = "grant its user +info, or +select +dbsize, or choose them with --databases";
      throw new Error(`its databases cannot be listed (${denial}); ${fix}`);
    }
    if (unwrapReply(size) !== 0) used.push(database);
  }
  throw new Error("its databases cannot be listed; choose them with --databases");
}
