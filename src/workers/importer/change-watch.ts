// Watches a Redis server for changed keys with CLIENT TRACKING. That covers scripts, expiry and
// eviction, and needs neither CONFIG nor replication rights, which managed services withhold.

import { bytesOf, type Connection, listOf, textOf, Unreachable } from "./connection.js";
import type { RedisServer } from "./redis-server.js";

export type ChangeListener = {
  readonly onKeyChanged: (key: Uint8Array) => void;
  /** Called when any key may have changed. */
  readonly onChangesMissed: () => void;
};

export class ChangeWatch {
  readonly #server: RedisServer;
  readonly #primaries: string;
  readonly #connections: readonly Connection[];
  /** Set if tracking ends with the server's shared connections: its count of lost ones. */
  #disconnects: number | undefined;

  private constructor(server: RedisServer, connections: readonly Connection[]) {
    this.#server = server;
    this.#primaries = server.primaries.join();
    this.#connections = connections;
  }

  /**
   * Resolves once every later change will be reported.
   * @param options.omitsOwnWrites whether changes made through `server` itself are not reported
   * @throws {ServerError} when the server does not report changes
   * @throws {Unreachable}
   */
  static async begin(
    server: RedisServer,
    listener: ChangeListener,
    { omitsOwnWrites = false } = {},
  ): Promise<ChangeWatch> {
    const connections: Connection[] = [];
    const watch = new ChangeWatch(server, connections);
    if (omitsOwnWrites) watch.#disconnects = server.disconnects;
    try {
      for (const address of server.primaries) {
        const connection = await server.dial(address, 3);
        connections.push(connection);
        connection.onPush = (message) => {
          const [kind, keys] = listOf(message);
          if (textOf(kind) !== "invalidate") return;
          if (keys === null) listener.onChangesMissed();
          for (const key of listOf(keys)) listener.onKeyChanged(bytesOf(key));
        };
        if (omitsOwnWrites) await trackOthers(server, address, connection);
        else await connection.call("CLIENT", "TRACKING", "ON", "BCAST");
      }
      return watch;
    } catch (error) {
      watch.close();
      throw error;
    }
  }

  /**
   * Resolves once the listener has received every change that was acknowledged before this call.
   * @throws {Unreachable} when notifications have stopped
   */
  async catchUp(): Promise<void> {
    if (this.#server.primaries.join() !== this.#primaries) {
      throw new Unreachable("the primaries of the source cluster have changed", false);
    }
    await Promise.all(this.#connections.map((connection) => connection.call("PING")));
    if ((this.#disconnects ?? this.#server.disconnects) !== this.#server.disconnects) {
      throw new Unreachable("a connection to the source server was lost", false);
    }
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
    // Otherwise the server would keep collecting changes for the shared connections.
    if (this.#disconnects === this.#server.disconnects)
      this.#server.callAll("CLIENT", "TRACKING", "OFF").catch(() => undefined);
  }
}

/** NOLOOP omits only the writes of the tracking connection, so the one that writes must track. */
async function trackOthers(
  server: RedisServer,
  address: string,
  recipient: Connection,
): Promise<void> {
  const id = Number(await recipient.call("CLIENT", "ID"));
  await server.callAt(address, "CLIENT", "TRACKING", "OFF");
  await server.callAt(address, "CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP", "REDIRECT", id);
}
