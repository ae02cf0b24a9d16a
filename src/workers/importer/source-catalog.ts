// Lists the databases of a source server, even if an ACL or a managed service blocks INFO.

import { CacheError } from "../../model/cache-error.js";
import { errorTextOf, parseReply } from "../../protocol/resp/reply-parser.js";
import { type Connection, listOf, messageOf, textOf, unwrapReply } from "./connection.js";
import { type SourceAddress, sourceDial } from "./source-address.js";

/** Redis has this many databases by default, and the cluster creates this many on demand. */
const defaultCount = 16;
const probedMax = 10_000;

/**
 * Methods must not be called concurrently. They throw ORIGIN_FAILED when the server cannot be used.
 */
export class SourceCatalog {
  readonly #sourceAddress: SourceAddress;
  /** Not shared, because probing changes the selected database. */
  #connection: Connection | undefined;

  constructor(source: SourceAddress) {
    this.#sourceAddress = source;
  }

  /** The databases that have keys. */
  listNonEmpty(): Promise<number[]> {
    return this.#withConnection(async (connection) => {
      const info = textOf(await connection.send(["INFO"]));
      // One node of a Redis Cluster knows only its own keys.
      if (/^cluster_enabled:1/m.test(info)) return [0];
      if (!/^# Keyspace/im.test(info)) return probe(connection);
      return Array.from(info.matchAll(/^db(\d+):/gm), ([, number]) => Number(number));
    });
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
    this.#connection?.close();
  }

  async #withConnection<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    try {
      if (this.#connection?.isClosed !== false) {
        this.#connection = await sourceDial(this.#sourceAddress, 0)(this.#sourceAddress.address, 2);
      }
      return await work(this.#connection);
    } catch (error) {
      throw new CacheError("ORIGIN_FAILED", `cannot use the source server: ${messageOf(error)}`);
    }
  }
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
      const fix = "grant the user INFO, or SELECT and DBSIZE, or choose databases with --databases";
      throw new Error(`its databases cannot be listed (${denial}); ${fix}`);
    }
    if (unwrapReply(size) !== 0) used.push(database);
  }
  throw new Error("its databases cannot be listed; choose them with --databases");
}
