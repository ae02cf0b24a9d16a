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

  private constructor(server: RedisServer, connections: readonly Connection[]) {
    this.#server = server;
    this.#primaries = server.primaries.join();
    this.#connections = connections;
  }

  /**
   * Resolves once every later change will be reported.
   * @throws {ServerError} when the server does not report changes
   * @throws {Unreachable}
   */
  static async begin(server: RedisServer, listener: ChangeListener): Promise<ChangeWatch> {
    const connections: Connection[] = [];
    const watch = new ChangeWatch(server, connections);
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
        await connection.call("CLIENT", "TRACKING", "ON", "BCAST");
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
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}
