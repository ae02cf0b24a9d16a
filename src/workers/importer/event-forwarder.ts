// Forwards the source server's keyspace notifications to the cluster's subscribers before the
// cutover. The cluster emits none then, because they would describe the copying of keys.

import { defaultNamespaceName } from "../../model/namespace-config.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { bytesOf, type Connection, listOf, messageOf, textOf } from "./connection.js";
import type { ServerPair } from "./redis-server.js";

/** Events beyond this limit are dropped, as a node does for slow subscribers. */
const inFlightMax = 50_000;

export class EventForwarder {
  readonly #sides: ServerPair;
  readonly #database: number;
  /** The connections, and a description of what they were opened for. */
  #session: { readonly route: string; readonly connections: Connection[] } | undefined;
  #inFlight = 0;

  /** @param database the database number on the source server */
  constructor(sides: ServerPair, database: number) {
    this.#sides = sides;
    this.#database = database;
  }

  /** Starts, repairs or stops forwarding, as the namespace's settings require. */
  async update({ name, config }: NamespaceView): Promise<void> {
    const hasNumber = name === defaultNamespaceName || config.redisDb > 0;
    const isEnabled =
      hasNumber && config.import === "following" && config.keyspaceEvents !== "none";
    const { from, to } = this.#sides;
    const route = [config.redisDb, ...from.primaries].join();
    const isIntact =
      this.#session?.route === route && !this.#session.connections.some((one) => one.isClosed);
    if (isEnabled && isIntact) return;
    this.stop();
    if (!isEnabled) return;
    const session = { route, connections: [] as Connection[] };
    this.#session = session;
    try {
      // PUBLISH waits for earlier commands of its connection, so it shares none with the copier.
      const publisher = await to.dial(to.primaries[0] ?? "", 2);
      session.connections.push(publisher);
      for (const address of from.primaries) {
        const subscriber = await from.dial(address, 3);
        session.connections.push(subscriber);
        await subscriber.subscribe(`__key*@${this.#database}__:*`, (message) => {
          const [, , channel, payload] = listOf(message);
          const renamed = textOf(channel).replace(/@\d+/, `@${config.redisDb}`);
          this.#publish(publisher, Buffer.from(renamed, "latin1"), bytesOf(payload));
        });
      }
    } catch (error) {
      if (this.#session === session) this.#session = undefined;
      throw new Error(`cannot forward keyspace notifications: ${messageOf(error)}`);
    } finally {
      if (this.#session !== session) for (const one of session.connections) one.close();
    }
  }

  stop(): void {
    for (const connection of this.#session?.connections ?? []) connection.close();
    this.#session = undefined;
  }

  #publish(publisher: Connection, channel: Uint8Array, payload: Uint8Array): void {
    if (this.#inFlight === inFlightMax) return;
    this.#inFlight++;
    const done = (): void => void this.#inFlight--;
    publisher.send(["PUBLISH", channel, payload]).then(done, done);
  }
}
