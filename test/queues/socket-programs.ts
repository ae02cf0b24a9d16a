// Socket.IO with each of its adapters for Redis: one server emits, another's client receives.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createAdapter, createShardedAdapter } from "@socket.io/redis-adapter";
import { createAdapter as createStreamsAdapter } from "@socket.io/redis-streams-adapter";
import { Redis } from "ioredis";
import { Server, type ServerOptions } from "socket.io";
import { io as connect } from "socket.io-client";
import { until } from "../eventually.js";
import type { Program } from "./program.js";

type AdapterOf = (client: () => Redis) => ServerOptions["adapter"];

/** A client resends unanswered commands after a disconnect. */
const duplicatesMax = 20;

function socketProgram(name: string, isSubscriber: boolean, adapterOf: AdapterOf): Program {
  return {
    name: `Socket.IO, ${name}`,
    perDisconnect: { lost: 0, repeated: duplicatesMax },
    isSubscriber,
    async start(address, reports) {
      const clients: Redis[] = [];
      let appended: Promise<unknown> | undefined;
      const client = (): Redis => {
        const redis = new Redis({ ...address, maxRetriesPerRequest: null });
        const xadd = redis.xadd.bind(redis);
        redis.xadd = (...args: unknown[]) => {
          const reply = xadd(...(args as Parameters<typeof xadd>));
          appended = reply;
          return reply;
        };
        redis.on("error", (error: Error) => reports.error(error.message));
        clients.push(redis);
        return redis;
      };
      const serve = async () => {
        const http = createServer();
        const server = new Server(http, { adapter: adapterOf(client) });
        server.on("connection", (socket) => socket.join("room"));
        await once(http.listen(0, "127.0.0.1"), "listening");
        return { server, port: (http.address() as AddressInfo).port };
      };
      const [sender, receiver] = [await serve(), await serve()];
      const socket = connect(`http://127.0.0.1:${receiver.port}`, { transports: ["websocket"] });
      socket.on("job", (job: number) => reports.done(job));
      let isReached = false;
      socket.on("hello", () => {
        isReached = true;
      });
      const greeting = setInterval(() => sender.server.to("room").emit("hello"), 1000);
      await until("a message reaches the other server", () => isReached).finally(() => {
        clearInterval(greeting);
      });
      return {
        async add(job) {
          sender.server.to("room").emit("job", job);
          // The streams adapter hides errors, but only an acknowledged message must arrive.
          await appended;
        },
        async verify() {
          // The adapter queries Redis for the number of servers to wait for.
          const sockets = await sender.server.in("room").fetchSockets();
          assert.equal(sockets.length, 1, "sockets of all servers");
        },
        async [Symbol.asyncDispose]() {
          socket.close();
          await Promise.all([sender.server.close(), receiver.server.close()]);
          await Promise.all(clients.map((redis) => redis.quit()));
        },
      };
    },
  };
}

export const socketPrograms: readonly Program[] = [
  socketProgram("pub/sub", true, (client) => createAdapter(client(), client())),
  socketProgram("sharded", true, (client) => {
    return createShardedAdapter(client(), client(), { channelPrefix: "sharded" });
  }),
  socketProgram("streams", false, (client) => {
    return createStreamsAdapter(client(), { channelPrefix: "streams" });
  }),
];
