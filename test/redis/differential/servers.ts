// Starts Redis 8 and a Holdfast node, and opens the same session on both.
import { connect } from "../../../src/sdk/index.js";
import { RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { startRedisNode } from "../redis-node.js";
import { Connection } from "./connection.js";
import { isError } from "./messages.js";

export const redis8 = redisPrograms().find(({ name }) => name.startsWith("Redis 8."))?.program;

export const databases = { sharded: 0, singleSlot: 9 } as const;

export type Session = { readonly protocol: 2 | 3; readonly database: number };

export const defaultSession: Session = { protocol: 2, database: databases.singleSlot };

export type Servers = AsyncDisposable & {
  /** Connections to Redis and to Holdfast, in this order. The database is empty. */
  open(session: Session): Promise<readonly [Connection, Connection]>;
};

export async function startServers(): Promise<Servers> {
  // `hz` is the resolution of blocking timeouts, and SORT ALPHA follows the locale.
  const redis = await RedisProcess.start({
    flags: ["--hz", "500", "--locale-collate", "C"],
    program: redis8,
  });
  const node = await startRedisNode({ memory: "1gb" });
  await using client = await connect({ endpoints: [node.endpoint], shared: false });
  const settings = { one_slot: "true", redis_db: String(databases.singleSlot) };
  await client.admin.createNamespace("single-slot", settings);
  const connections = [new Connection(redis.port), new Connection(node.proxy)] as const;
  return {
    async open({ protocol, database }) {
      const setup = [["HELLO", `${protocol}`], ["SELECT", `${database}`], ["FLUSHDB"]];
      const replies = await Promise.all(connections.map((one) => one.send(setup)));
      const error = replies.flat().find(isError);
      if (error !== undefined) throw new Error(error);
      return connections;
    },
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
      await redis[Symbol.asyncDispose]();
      await node[Symbol.asyncDispose]();
    },
  };
}
