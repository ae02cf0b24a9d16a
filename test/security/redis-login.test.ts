// Redis authentication, logout and their replies. permissions.test.ts covers every command.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:tls";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { freePort } from "../support/port-block.js";
import { type SecureNode, startSecureNode } from "./secure-node.js";

let secure: SecureNode;
let port: number;

beforeAll(async () => {
  port = await freePort();
  secure = await startSecureNode({ "redis-proxy": `127.0.0.1:${port}` });
});

afterAll(() => secure?.[Symbol.asyncDispose]());

/** The first word of each reply, which is one line for every error and status. */
async function repliesTo(args: readonly string[][]): Promise<string[]> {
  const ca = readFileSync(secure.authority.ca);
  const socket = connect({ port, host: "127.0.0.1", servername: "localhost", ca });
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk;
    if (text.split("\r\n").length > args.length) socket.end();
  });
  for (const one of args) {
    const parts = one.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`);
    socket.write(`*${one.length}\r\n${parts.join("")}`);
  }
  await once(socket, "close");
  const lines = text.split("\r\n").slice(0, -1);
  return lines.map((line) => line.split(" ")[0] ?? "");
}

it("signs a client out with RESET", async () => {
  const { token } = await secure.admin.admin.users.newToken("admin");
  const get = ["GET", "absent"];
  const responses = await repliesTo([["AUTH", token], get, ["RESET"], get, ["AUTH", token], get]);
  expect(responses).toEqual(["+OK", "$-1", "+RESET", "-NOAUTH", "+OK", "$-1"]);
});

it("accepts a token with the username default, but not with another wrong username", async () => {
  const { token } = await secure.admin.admin.users.newToken("admin");
  const send = (user: string) => repliesTo([["AUTH", user, token]]);
  expect([await send("default"), await send("admin"), await send("nobody")]).toEqual([
    ["+OK"],
    ["+OK"],
    ["-WRONGPASS"],
  ]);
});

it("checks permissions on the database selected when a command runs", async () => {
  const { admin } = secure.admin;
  await admin.createNamespace("orders", { max_bytes: "16mb", redis_db: "5" });
  const signIn = async (name: string, grants: Parameters<typeof admin.users.create>[1]) => {
    await admin.users.create(name, grants);
    return ["AUTH", name, (await admin.users.newToken(name)).token];
  };
  const reads = { role: "reader", namespaces: "orders" } as const;
  const get = ["GET", "1"];
  const set = ["SET", "1", "2"];
  const opened = [await signIn("reads", [reads]), get, ["SELECT", "5"], get, set];
  expect(await repliesTo(opened)).toEqual(["+OK", "-NOPERM", "+OK", "$-1", "-NOPERM"]);
  const both = await signIn("both", [reads, { role: "writer", namespaces: "default" }]);
  const responses = await repliesTo([both, ["MULTI"], ["SELECT", "5"], get, set, ["EXEC"]]);
  expect(responses.slice(-2)).toEqual(["-NOPERM", "-EXECABORT"]);
  expect(await repliesTo([both, ["SELECT", "5"], get])).toEqual(["+OK", "+OK", "$-1"]);
});

it("shows keys in notifications and in SLOWLOG only to readers of their database", async () => {
  const { admin } = secure.admin;
  await admin.createNamespace("secrets", { max_bytes: "16mb", redis_db: "6" });
  const open = async (name: string, grants: Parameters<typeof admin.users.create>[1]) => {
    await admin.users.create(name, grants);
    const { token: password } = await admin.users.newToken(name);
    const tls = { servername: "localhost", ca: readFileSync(secure.authority.ca) };
    return new Redis(port, "127.0.0.1", { username: name, password, tls });
  };
  const writer = await open("keeper", [{ role: "admin", namespaces: "*" }]);
  const reader = await open("visitor", [{ role: "reader", namespaces: "default" }]);
  await expect(reader.config("SET", "notify-keyspace-events", "EA")).rejects.toThrow("NOPERM");
  await writer.config("SET", "notify-keyspace-events", "E$", "slowlog-log-slower-than", 0);
  const events = await secure.admin.admin.history();
  expect(events.findLast(({ reason }) => reason.includes("keyspace_events"))?.by).toBe("keeper");
  const subscriber = reader.duplicate();
  await subscriber.psubscribe("*");
  const received = once(subscriber, "pmessage");
  await writer.pipeline().select(6).set("hidden", "1").exec();
  await writer.pipeline().select(0).set("shown", "1").exec();
  expect(await received).toEqual(["*", "__keyevent@0__:set", "shown"]);
  const logged = JSON.stringify(await reader.slowlog("GET", -1));
  expect([logged.includes("shown"), logged.includes("hidden")]).toEqual([true, false]);
  for (const client of [writer, reader, subscriber]) client.disconnect();
});
