// The connections of gRPC, SDK and HTTP clients, which the console and CLIENT LIST show beside the
// Redis ones, and their entries in the slow log. Hot path: `npm run bench -- sdk`.

import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { ShardResult } from "../../driver/shard/shard-call.js";
import { type DataRequest, waitMsOf } from "../../model/data-request.js";
import type { Caller } from "./guard.js";

/** `sdk` is a request stream on a raw socket. */
export type ClientProtocol = "grpc" | "sdk" | "http";

export type SlowRequest = {
  readonly args: readonly (string | Uint8Array)[];
  readonly address: string;
  readonly name: string;
  readonly namespace: string | undefined;
};

export type SlowLog = {
  isSlow(ms: number): boolean;
  logSlow(request: SlowRequest, ms: number): void;
};

export type ClientOrigin = {
  readonly protocol: ClientProtocol;
  readonly socket: Pick<Socket, "remoteAddress" | "remotePort" | "localAddress" | "localPort">;
  readonly agent: string | undefined;
};

/** A socket or an HTTP/2 session. */
type Connection = Pick<EventEmitter, "once"> & { readonly destroyed: boolean };

const agentLengthMax = 200;

export class ConnectedClient {
  readonly id: number;
  readonly protocol: ClientProtocol;
  readonly address: string;
  readonly localAddress: string;
  /** Printable ASCII. */
  readonly agent: string;
  /** Unix time in milliseconds. */
  readonly since = Date.now();
  /** Each gRPC or HTTP request has its own credentials. These are the latest. */
  caller: Caller | undefined;
  lastCommand = "";
  requests = 0;
  readonly #slowLog: SlowLog;

  constructor(id: number, { protocol, socket, agent = "" }: ClientOrigin, slowLog: SlowLog) {
    this.id = id;
    this.protocol = protocol;
    this.address = `${socket.remoteAddress}:${socket.remotePort}`;
    this.localAddress = `${socket.localAddress}:${socket.localPort}`;
    this.agent = agent.slice(0, agentLengthMax).replace(/[^ -~]/g, "?");
    this.#slowLog = slowLog;
  }

  recordRequest(caller: Caller, command: string): void {
    this.caller = caller;
    this.lastCommand = command;
    this.requests++;
  }

  /** Logs a request if it was slow. */
  onComplete(request: DataRequest, executed: ShardResult, ms: number): void {
    if (!this.isSlow(ms) || mayHaveBlocked(request, executed, ms)) return;
    const key = "key" in request ? request.key : undefined;
    const name = request.kind === "step" ? "coordinate" : request.kind;
    this.logSlow(request.namespace, key === undefined ? [name] : [name, key], ms);
  }

  isSlow(ms: number): boolean {
    return this.#slowLog.isSlow(ms);
  }

  /** @param namespace only its readers see the entry; if undefined, only readers of all */
  logSlow(namespace: string | undefined, [name, ...rest]: SlowRequest["args"], ms: number): void {
    const { protocol, address } = this;
    const args = [`${protocol}.${name}`, ...rest];
    this.#slowLog.logSlow({ args, address, name: "", namespace }, ms);
  }
}

/** As in Redis, waiting for another client is not slowness. An older item needed no wait. */
function mayHaveBlocked(request: DataRequest, executed: ShardResult, ms: number): boolean {
  if (waitMsOf(request) === 0) return false;
  const reply = executed.ok && executed.reply.kind === "get" ? executed.reply : undefined;
  return !(reply?.status === "HIT" && reply.ageMs > ms);
}

export class ConnectedClients {
  readonly #clients = new Map<Connection, ConnectedClient>();
  readonly #slowLog: SlowLog;
  readonly #nextId: () => number;

  /** @param nextId also numbers the Redis connections */
  constructor(slowLog: SlowLog, nextId: () => number) {
    this.#slowLog = slowLog;
    this.#nextId = nextId;
  }

  /** The client of a connection. It is listed from its first authorized request until it closes. */
  of(connection: Connection, origin: () => ClientOrigin): ConnectedClient {
    const known = this.#clients.get(connection);
    if (known !== undefined) return known;
    const client = new ConnectedClient(this.#nextId(), origin(), this.#slowLog);
    if (connection.destroyed) return client;
    this.#clients.set(connection, client);
    connection.once("close", () => this.#clients.delete(connection));
    return client;
  }

  /** @param user only this user's connections; undefined means all */
  list(user: string | undefined): ConnectedClient[] {
    const all = [...this.#clients.values()];
    return user === undefined ? all : all.filter(({ caller }) => caller?.name === user);
  }
}
