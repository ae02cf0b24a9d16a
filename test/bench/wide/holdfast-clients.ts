// The cache through Holdfast's own interfaces: the SDK, `holdfast/fetch`, gRPC and HTTP. The
// clients are those of the side's build.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { promisify } from "node:util";
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import type * as Sdk from "../../../src/sdk/index.js";
import { repoRoot } from "../../support/machine.js";
import { type Cache, host, hourMs, mb, type Open, type Value, type WriteOptions } from "./job.js";

const httpOffset = 100;
const timeoutMs = 60_000;

function commonMethods(items: Sdk.NamespaceClient<string>): Partial<Cache> {
  return {
    get: (key) => items.get(key),
    set: (key, value, options) => items.set(key, value, { ttl: hourMs, ...options }),
    delete: (key) => items.delete(key),
    getOrLoad: (key, load, options) =>
      items.getOrLoad(key, load, { ttl: hourMs, strict: true, ...options }),
    invalidateTags: (tags) => items.invalidateTags(tags),
  };
}

export const viaSdk: Open = async ({ build, port, credentials, namespace }) => {
  const { connect, text }: typeof Sdk = await import(`${build}/dist/client/node/index.js`);
  const security = credentials && { token: credentials.token, tls: { ca: credentials.caFile } };
  const endpoints = [`${host}:${port}`];
  const client = await connect({ endpoints, timeoutMs, shared: false, ...security });
  const items = client.namespace(namespace, { codec: text });
  return {
    ...commonMethods(items),
    increment: (key) => items.increment(key),
    touch: async (key) => (await items.touch(key, { ttl: hourMs })).touched,
    async swap(key, value) {
      const found = await items.lookup(key);
      assert("version" in found);
      return items.set(key, value, { ifVersion: found.version });
    },
    getMany: (keys) => items.getMany(keys),
    async setMany(entries, options) {
      const results = await items.setMany(entries, { ttl: hourMs, ...options });
      for (const result of results) if (result instanceof Error) throw result;
    },
    invalidateKeys: (keys) => items.invalidateKeys(keys),
    getOrLoadMany: (keys, load, options) =>
      items.getOrLoadMany(keys, load, { ttl: hourMs, strict: true, ...options }),
    limit: (key, options) => items.limit(key, options),
    lock: (key, work) => items.lock(key, work),
    async count(prefix) {
      let found = 0;
      for await (const _ of items.keys({ prefix })) found++;
      return found;
    },
    close: () => client.close(),
  } satisfies Partial<Cache> as Cache;
};

export const viaFetch: Open = async ({ build, port, namespace }) => {
  const { connect, text } = await import(`${build}/dist/src/sdk/fetch.js`);
  const client = connect({ endpoints: [`http://${host}:${port + httpOffset}`], timeoutMs });
  const items = client.namespace(namespace, { codec: text });
  return { ...commonMethods(items), close: () => undefined } as Cache;
};

type Reply = { value: Value; existed: boolean; results: Result[] };
type Result = Record<"get" | "set" | "delete", Reply> & { error?: { message: string } };

let service: grpc.ServiceClientConstructor | undefined;

function loadService(): grpc.ServiceClientConstructor {
  const options = { includeDirs: [join(repoRoot, "proto")], longs: Number };
  const definition = loadSync("cache/v1/cache.proto", options)["cache.v1.CacheService"];
  return grpc.makeClientConstructor(definition as grpc.ServiceDefinition, "CacheService");
}

export const viaGrpc: Open = async ({ port, credentials, namespace }) => {
  service ??= loadService();
  const security = credentials
    ? grpc.credentials.createSsl(credentials.ca)
    : grpc.credentials.createInsecure();
  const client = new service(`${host}:${port}`, security, {
    "grpc.enable_http_proxy": 0,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.max_receive_message_length": -1,
    "grpc-node.flow_control_window": 4 * mb,
    "grpc.ssl_target_name_override": "localhost",
  });
  const metadata = new grpc.Metadata();
  if (credentials) metadata.set("authorization", `Bearer ${credentials.token}`);
  const call = (name: string, request: object): Promise<Reply> => {
    const method = promisify(client[name] as NonNullable<(typeof client)[string]>);
    return method.call(client, request, metadata, { deadline: Date.now() + timeoutMs });
  };
  const buffers = new Map<string, Buffer>();
  const item = (key: string) => ({ namespace, key: Buffer.from(key) });
  const write = (key: string, value: string, { ttl = hourMs, tags }: WriteOptions = {}) => {
    if (!buffers.has(value)) buffers.set(value, Buffer.from(value));
    return { ...item(key), value: buffers.get(value), ttlMs: ttl, tags };
  };
  const batch = async (name: "get" | "set" | "delete", requests: object[]): Promise<Value[]> => {
    const { results } = await call("Batch", { items: requests.map((one) => ({ [name]: one })) });
    return results.map((result) => {
      if (result.error) throw new Error(result.error.message);
      return result[name].value;
    });
  };
  return {
    get: async (key) => (await call("Get", item(key))).value,
    set: (key, value, options) => call("Set", write(key, value, options)),
    delete: async (key) => (await call("Delete", item(key))).existed,
    increment: (key) => call("Increment", item(key)),
    getMany: (keys) => batch("get", keys.map(item)),
    setMany(entries, options) {
      const writes = entries.map(([key, value]) => write(key, value, options));
      return batch("set", writes);
    },
    invalidateKeys: (keys) => batch("delete", keys.map(item)),
    close: () => client.close(),
  } satisfies Partial<Cache> as Cache;
};

/** Sends requests as `@upstash/redis` does: JSON, with replies in base64. */
export const viaHttp: Open = async ({ port, credentials, db }) => {
  const protocol = credentials ? https : http;
  const agent = new protocol.Agent({ keepAlive: true, ca: credentials?.ca });
  const authorization = `Bearer ${credentials?.token ?? "none"}`;
  const headers = { authorization, "upstash-encoding": "base64" };
  const target = { host, port: port + httpOffset, method: "POST", agent, headers };
  const post = async (path: string, body: unknown) => {
    const request = protocol.request({ ...target, path: `/db/${db}${path}` });
    const [response] = await once(request.end(JSON.stringify(body)), "response");
    const text = Buffer.concat(await response.toArray()).toString();
    if (response.statusCode !== 200 || text.includes('"error"')) throw new Error(text);
    return JSON.parse(text);
  };
  const decoded = ({ result }: { result: string | null }) =>
    result && Buffer.from(result, "base64");
  const get = (key: string) => ["GET", key];
  const set = ([key, value]: [string, string]) => ["SET", key, value, "PX", hourMs];
  return {
    get: async (key) => decoded(await post("", get(key))),
    set: (key, value) => post("", set([key, value])),
    getMany: async (keys) => (await post("/pipeline", keys.map(get))).map(decoded),
    setMany: (entries) => post("/pipeline", entries.map(set)),
    close: () => agent.destroy(),
  } satisfies Partial<Cache> as Cache;
};
