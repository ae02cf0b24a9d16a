// Two secure nodes in this process that several teams share, and the teams' Redis and HTTP clients.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { supportedVersions } from "../../src/model/cluster-version.js";
import type { Role } from "../../src/model/user.js";
import { readNodeConfig } from "../../src/server/config/node-config.js";
import { startNode } from "../../src/server/node/start-node.js";
import { eventually, until } from "../eventually.js";
import { PlainClient } from "../redis/plain-client.js";
import { freePort } from "../support/port-block.js";
import { startSecureNode } from "./secure-node.js";

/** The databases of the teams, beside `default`. */
export const databases = { shop: 20, pay: 21 } as const;

export type SharedCluster = Awaited<ReturnType<typeof startSharedCluster>>;

/** A role and its namespaces, such as "reader shop". */
export const grantOf = (text: string) => {
  const [role, namespaces = ""] = text.split(" ");
  return { role: role as Role, namespaces };
};

async function startNodes() {
  const ports = { proxy: await freePort(), second: await freePort(), cluster: await freePort() };
  const addressOf = (port: number) => `127.0.0.1:${port}`;
  const first = await startSecureNode({
    "redis-proxy": addressOf(ports.proxy),
    redis: addressOf(ports.cluster),
  });
  const data = mkdtempSync(join(tmpdir(), "holdfast-shared-"));
  const flags = {
    ...(await first.authority.flagsOf("n2")),
    ...{ id: "n2", data, log: join(data, "node.log"), join: first.node.address },
    listen: addressOf(await freePort()),
    http: addressOf(await freePort()),
    "redis-proxy": addressOf(ports.second),
  };
  const config = readNodeConfig(new Map(Object.entries(flags)), "/");
  const second = await startNode(config, (reason) => {
    throw new Error(reason);
  });
  const nodes = [first.node.running.node, second.node];
  await until("the newest cluster version", () =>
    nodes.every(({ state }) => state.clusterVersion === supportedVersions.newest),
  );
  let stopping: Promise<unknown> | undefined;
  const stopSecond = () => (stopping ??= second.stop());
  const stop = async () => {
    await stopSecond();
    await first[Symbol.asyncDispose]();
    rmSync(data, { recursive: true, force: true });
  };
  return { first, second: { http: flags.http, stop: stopSecond }, nodes, ports, stop };
}

export async function startSharedCluster() {
  const { first, second, nodes, ports, stop } = await startNodes();
  const { admin } = first.admin;
  const ca = readFileSync(first.authority.ca);
  const agent = new Agent({ ca, servername: "localhost", keepAlive: true });
  const clients: PlainClient[] = [];
  /** Resolves once both nodes have applied every change so far. */
  const untilApplied = async () => {
    const index = Math.max(...nodes.map(({ state }) => state.appliedIndex));
    await until("both nodes", () => nodes.every(({ state }) => state.appliedIndex >= index));
  };
  for (const [name, database] of Object.entries(databases)) {
    await eventually(() =>
      admin.createNamespace(name, { max_bytes: "16mb", redis_db: `${database}` }),
    );
  }
  const root = (await admin.users.newToken("admin")).token;
  await untilApplied();
  return {
    first,
    second,
    admin,
    root,
    untilApplied,
    /** Creates a user, and returns a token. */
    async createUser(name: string, grants: readonly string[], expiresAt?: number): Promise<string> {
      await admin.users.create(name, grants.map(grantOf));
      const { token } = await admin.users.newToken(name, { expiresAt });
      await untilApplied();
      return token;
    },
    async redis(token?: string, database = 0, port: keyof typeof ports = "proxy") {
      const socket = connect({ host: "127.0.0.1", port: ports[port], servername: "localhost", ca });
      const client = new PlainClient(socket.setNoDelay());
      clients.push(client);
      const replies = await client.pipeline([
        ...(token === undefined ? [] : [["AUTH", token]]),
        ...(database === 0 ? [] : [["SELECT", database]]),
      ]);
      if (replies.some((reply) => reply !== "OK")) throw new Error(`cannot connect: ${replies}`);
      return client;
    },
    /** Resolves once the response headers arrive. Sends a GET if there is no body. */
    http(token: string | undefined, path: string, body?: unknown, extraHeaders = {}) {
      const headers = { ...(token && { authorization: `Bearer ${token}` }), ...extraHeaders };
      const options = { agent, headers, method: body === undefined ? "GET" : "POST" };
      return new Promise<IncomingMessage>((resolve, reject) => {
        request(`https://${first.node.httpAddress}${path}`, options, resolve)
          .on("error", reject)
          .end(body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body));
      });
    },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client[Symbol.dispose]();
      agent.destroy();
      await stop();
    },
  };
}
