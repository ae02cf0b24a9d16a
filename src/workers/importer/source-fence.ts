// Keeps deposed importers from writing to the source server (PROTOCOL §19). A process can freeze
// between checking its claim and writing, so the check alone proves nothing.
//
// Invariant: a connection is named before its importer checks the claim, and a successor claims
// before it closes the connections of older terms. So either the check fails, or the successor
// finds the connection and closes it before sending anything else to that node.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { type Connection, messageOf, textOf, Unreachable } from "./connection.js";
import type { RedisServer } from "./redis-server.js";
import { clientName } from "./source-address.js";

export type Term = {
  readonly clusterId: string;
  readonly database: number;
  readonly number: number;
  /** Resolves if this importer still has the claim of this term. */
  readonly confirm: () => Promise<void>;
};

export class SourceFence {
  /** The source server, through connections that belong to this term. */
  readonly server: RedisServer;
  /** Why the source does not let importers close each other's connections, if it does not. */
  problem: string | undefined;
  readonly #term: Term;
  readonly #prefix: string;
  readonly #connections = new Map<number, Connection>();
  #lastSerial = 0;
  /** For each node, the number of lost connections when its old connections were last closed. */
  readonly #sweptAt = new Map<string, number>();

  constructor(source: RedisServer, term: Term) {
    this.#term = term;
    this.#prefix = `${clientName}:${term.clusterId.replace(/[^\w-]/g, "")}:${term.database}:`;
    this.server = source.withSetup((connection, address) => this.#admit(connection, address));
  }

  /**
   * Resolves once no node can run a write of an older term, or one of this term that timed out.
   * @throws {Unreachable} @throws {ServerError}
   */
  async seal(): Promise<void> {
    await this.server.discover();
    await this.server.callAll("PING");
  }

  close(): void {
    this.server.close();
    for (const connection of this.#connections.values()) connection.close();
  }

  async #admit(connection: Connection, address: string): Promise<void> {
    for (const [serial, one] of this.#connections)
      if (one.isClosed) this.#connections.delete(serial);
    const serial = ++this.#lastSerial;
    this.#connections.set(serial, connection);
    const name = `${this.#prefix}${this.#term.number}:${serial}`;
    await this.#ifAllowed(() => connection.call("CLIENT", "SETNAME", name));
    // ⚑ connection-confirms-claim
    await this.#term.confirm().catch((error: unknown) => {
      throw new Unreachable(messageOf(error), false);
    });
    // Listing the clients is expensive, and nothing new can appear unless a connection was lost.
    const { disconnects } = this.server;
    if (this.#sweptAt.get(address) === disconnects) return;
    // ⚑ successor-closes-connections
    await this.#ifAllowed(() => this.#closeOutdated(connection));
    this.#sweptAt.set(address, disconnects);
  }

  async #closeOutdated(connection: Connection): Promise<void> {
    const clients = textOf(await connection.call("CLIENT", "LIST"));
    const outdated = [...clients.matchAll(/^id=(\d+) .*? name=(\S+)/gm)].flatMap(
      ([, id = "", name = ""]) => (this.#isOutdated(name) ? id : []),
    );
    await Promise.all(outdated.map((id) => connection.call("CLIENT", "KILL", "ID", id)));
  }

  /** The network may still deliver the writes of a connection that this term has given up. */
  #isOutdated(name: string): boolean {
    if (!name.startsWith(this.#prefix)) return false;
    const [term = 0, serial = 0] = name.slice(this.#prefix.length).split(":").map(Number);
    if (term !== this.#term.number) return term < this.#term.number;
    return this.#connections.get(serial)?.isClosed !== false;
  }

  /** Managed servers and narrow ACLs refuse these commands, and a migration must still work. */
  async #ifAllowed(work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof ServerError) || !/^(?:ERR|NOPERM) /.test(error.message)) throw error;
      this.problem = error.message;
    }
  }
}
