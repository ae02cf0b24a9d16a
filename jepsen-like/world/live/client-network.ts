// Connects protocol workloads to real nodes: RESP on both ports, HTTP, unary gRPC and the SDK.

import { connect as dial } from "node:net";
import { Client, credentials } from "@grpc/grpc-js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { cache } from "../../../src/gen/messages.js";
import { cacheServiceDefinition as service } from "../../../src/gen/services.js";
import { CacheError, errorTable } from "../../../src/model/cache-error.js";
import { limits } from "../../../src/model/limits.js";
import { directChannelOptions, targetOf } from "../../../src/protocol/stream/dialing.js";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { callUnary } from "../../../src/sdk/call/unary-call.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import {
  type Command,
  type Connection,
  type ConnectionEvents,
  databases,
  type Network,
  type Protocol,
  type Reply,
  type Target,
} from "../../protocols/ports.js";
import { respDecoder } from "../../protocols/resp-decoder.js";
import { encodeCommands } from "../encode-commands.js";
import type { LiveCluster } from "./live-cluster.js";

const timeoutMs = limits.defaultDeadlineMs;

export class ClientNetwork implements Network, AsyncDisposable {
  readonly protocols: readonly Protocol[] = ["proxy", "cluster", "http", "session", "grpc"];
  readonly nodes: readonly string[];
  readonly #cluster: LiveCluster;
  readonly #sdk: CacheClient;
  readonly #pool = new ChannelPool({ make: plainChannel });

  private constructor(cluster: LiveCluster, sdk: CacheClient) {
    this.nodes = [...cluster.nodes.keys()];
    this.#cluster = cluster;
    this.#sdk = sdk;
  }

  static async open(cluster: LiveCluster): Promise<ClientNetwork> {
    const endpoints = [...cluster.clientAddresses().values()];
    return new ClientNetwork(
      cluster,
      await connect({ endpoints, timeoutMs, replayInvalidations: false }),
    );
  }

  connect(target: Target, events: ConnectionEvents): Connection {
    switch (target.protocol) {
      case "proxy":
      case "cluster":
        return respConnection(this.#cluster.redisPort(target.node, target.protocol), events);
      case "http":
        return this.#httpConnection(target, events);
      case "session":
        return nativeConnection((args) => this.#callSdk(target, args), events);
      case "grpc":
        return nativeConnection((args) => this.#callUnary(target, args), events);
    }
  }

  nodeAt(address: string): string | undefined {
    return this.nodes.find((id) => address.endsWith(`:${this.#cluster.redisPort(id, "cluster")}`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#pool.close();
    await this.#sdk.close();
  }

  #httpConnection({ node, namespace }: Target, events: ConnectionEvents): Connection {
    type Result = { readonly result: Reply } | { readonly error: string };
    const url = `http://${this.#cluster.node(node).httpAddress}/db/${databases[namespace]}/pipeline`;
    let request: AbortController | undefined;
    const post = async (commands: readonly Command[]): Promise<void> => {
      request = new AbortController();
      const response = await fetch(url, {
        method: "POST",
        headers: { authorization: "Bearer none" },
        body: JSON.stringify(commands),
        signal: request.signal,
      });
      const body = (await response.json()) as Result | Result[];
      const results = Array.isArray(body) ? body : commands.map(() => body);
      for (const one of results) events.reply("error" in one ? one : one.result);
    };
    return {
      send: (commands) => void post(commands).catch(events.closed),
      close: () => request?.abort(),
    };
  }

  async #callSdk({ namespace }: Target, [name, key = "", value = ""]: string[]): Promise<Reply> {
    const items = this.#sdk.namespace(namespace, { codec: text });
    if (name === "GET") return (await items.get(key)) ?? null;
    await (name === "SET" ? items.set(key, value) : items.delete(key));
    return "OK";
  }

  async #callUnary(target: Target, [name, key = "", value = ""]: string[]): Promise<Reply> {
    const address = this.#cluster.network.clientAddressOf(target.node);
    const route = { pool: this.#pool, address, timeoutMs };
    const item = { namespace: target.namespace, key: utf8(key) };
    if (name === "GET") {
      const reply = await callUnary(service.get, item, route);
      return reply.status === cache.v1.GetResponse.Status.HIT ? fromUtf8(reply.value) : null;
    }
    if (name === "SET") await callUnary(service.set, { ...item, value: utf8(value) }, route);
    else await callUnary(service.delete, item, route);
    return "OK";
  }
}

/**
 * A channel without keepalive, which is gRPC's default. The SDK's channels give up on a node during
 * a harmless stall, which only the SDK's retries make up for.
 */
function plainChannel(address: string): Client {
  return new Client(targetOf(address), credentials.createInsecure(), {
    ...directChannelOptions,
    "grpc.enable_retries": 0,
    "grpc.use_local_subchannel_pool": 1,
  });
}

function respConnection(port: number, events: ConnectionEvents): Connection {
  const socket = dial({ host: "127.0.0.1", port, noDelay: true });
  // `close` follows every error.
  socket.on("error", () => undefined);
  socket.on("data", respDecoder(events)).on("close", events.closed);
  return {
    send: (commands) => socket.write(encodeCommands(commands.map((args) => args.map(String)))),
    close: () => socket.destroySoon(),
  };
}

/** These protocols do not order concurrent requests, so commands run one after another. */
function nativeConnection(
  run: (args: string[]) => Promise<Reply>,
  events: ConnectionEvents,
): Connection {
  let isClosed = false;
  return {
    send: async (commands) => {
      for (const args of commands.map((command) => command.map(String))) {
        if (!/^(?:GET|SET|DEL)$/.test(args[0] ?? "")) throw new Error(`no native ${args[0]}`);
        if (!isClosed) events.reply(await run(args).catch(errorReplyOf));
      }
    },
    close: () => {
      isClosed = true;
    },
  };
}

function errorReplyOf(error: unknown): Reply {
  if (!(error instanceof CacheError)) throw error;
  return { error: `${errorTable[error.code].redisPrefix} ${error.message}` };
}
