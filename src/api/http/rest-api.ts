// The Upstash-compatible REST API: Redis commands over HTTP. An ordinary Redis connection runs
// them, so users, roles, rate limits and slots behave the same over both protocols.

import type { IncomingMessage, ServerResponse } from "node:http";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { countTraffic } from "../../base/buffer-traffic.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { CommandError } from "../../redis/types/args.js";
import { smallRequestBytes } from "../../service/forward-pacer.js";
import { authenticateRequest } from "../admission/caller.js";
import type { ConnectedClients } from "../admission/connected-clients.js";
import type { AccessGuard, Caller } from "../admission/guard.js";
import type { RateLimiters } from "../admission/rate-limiter.js";
import type { RequestQueue } from "../admission/request-queue.js";
import { connectionOf, crossSiteProblem, type NodeAddresses } from "../console/site.js";
import type { ApiCalls } from "../grpc/api-calls.js";
import { errorOf } from "../resp/command-dispatch.js";
import type { Database } from "../resp/databases.js";
import type { RedisListener } from "../resp/listener.js";
import {
  areSheddable,
  encodeChunks,
  type ParsedCommands,
  readCommands,
  readUrl,
  requestName,
  selectedDatabases,
  type Url,
} from "./command-request.js";
import { CommandResponse } from "./command-response.js";
import { RequestError } from "./json-commands.js";

export type RestApiOptions = {
  readonly redis: Pick<
    RedisListener,
    "open" | "database" | "memory" | "hasCommand" | "isReadNearby" | "isPacing" | "checkLinks"
  >;
  readonly clients: ConnectedClients;
  readonly guard: AccessGuard;
  readonly limiters: RateLimiters;
  readonly queue: RequestQueue;
  readonly calls: Pick<ApiCalls, "serves" | "handle">;
  /** The cluster's nodes, whose origins and host names are trusted. */
  readonly nodes: () => readonly NodeAddresses[];
};

/** JSON may need six characters for one byte of an argument. */
const bodyBytesMax = 2 * limits.respRequestBytesMax;
/** The grace period for running requests at shutdown. */
const drainMs = 500;
const pollMs = 10;
const methods: readonly (string | undefined)[] = ["GET", "HEAD", "POST", "PUT"];
const defaultHeaders = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

export class RestApi {
  readonly #options: RestApiOptions;
  #running = 0;

  constructor(options: RestApiOptions) {
    this.#options = options;
  }

  /** Whether a request is a REST command, as opposed to a request for an unknown page. */
  matches({ method, headers, url = "" }: IncomingMessage): boolean {
    if (method !== "GET" && method !== "HEAD") return true;
    const [, first = "", , third = ""] = url.split(/[/?]/);
    if (headers.authorization !== undefined) return first !== "";
    return this.#options.redis.hasCommand(first === "db" ? third : first);
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#running++;
    response.once("close", () => {
      this.#running--;
    });
    try {
      if (!methods.includes(request.method)) {
        refuse(response, 405, "ERR only GET, HEAD, POST and PUT are allowed", {
          allow: "GET, POST",
        });
        return;
      }
      const url = readUrl(request.url ?? "/");
      const caller = this.#authenticate(request, url);
      const hasBody = request.method === "POST" || request.method === "PUT";
      const body = hasBody ? await this.#readBody(request) : undefined;
      const [path = ""] = (request.url ?? "").split("?", 1);
      if (body !== undefined && this.#options.calls.serves(path)) {
        this.#options.calls.handle(request, response, path, body);
        return;
      }
      const isStream = /\btext\/event-stream\b/.test(request.headers.accept ?? "");
      const requested = await readCommands(url, body, isStream);
      const { socket, headers } = request;
      const origin = { protocol: "http", socket, agent: headers["user-agent"] } as const;
      const name = requestName(requested, (one) => this.#options.redis.hasCommand(one));
      this.#options.clients.of(socket, () => origin).recordRequest(caller, name);
      const encoded = await encodeRequest(requested);
      const run = (): void => {
        if (!response.destroyed) this.#run(request, response, caller, { ...requested, encoded });
      };
      if (this.#options.queue.isFree) run();
      else await this.#enqueue(response, { ...requested, encoded }, run);
    } catch (error) {
      const isInvalid = error instanceof RequestError || error instanceof CommandError;
      if (!isInvalid && !(error instanceof CacheError)) throw error;
      if (response.headersSent || response.destroyed) return;
      if (error instanceof CacheError) refuseCaller(response, error);
      else refuse(response, 400, error.message);
    }
  }

  /** Queues and runs a request. @throws {CacheError} OVERLOADED, or any error from `work` */
  #enqueue(
    response: ServerResponse,
    { commands, encoded }: ParsedCommands & { readonly encoded: Buffer },
    work: () => void,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const run = (): void => {
        try {
          resolve(work());
        } catch (error) {
          reject(error);
        }
      };
      const isAwaited = (): boolean => !response.destroyed;
      const isSheddable = areSheddable(commands);
      const bytes = encoded.length;
      this.#options.queue.add({ bytes, timeoutMs: undefined, isSheddable, isAwaited, run, reject });
    });
  }

  /** Waits briefly for running requests to complete. */
  async close(): Promise<void> {
    const until = performance.now() + drainMs;
    while (this.#running > 0 && performance.now() < until) await delay(pollMs);
  }

  /**
   * Authenticates the caller. Requests without a token get CSRF checks, since any web page can use
   * the browser's address and client certificate.
   * @throws {CacheError} UNAUTHENTICATED, or PERMISSION_DENIED for pages of other sites
   */
  #authenticate(request: IncomingMessage, { token }: Url): Caller {
    const { guard, nodes } = this.#options;
    const { headers, socket } = request;
    const isTokenInUrl = token !== undefined && headers.authorization === undefined;
    const caller =
      isTokenInUrl && !guard.isOpen
        ? guard.authenticate({ address: socket.remoteAddress ?? "", token })
        : authenticateRequest(request, guard);
    if (caller.credential?.kind === "token") return caller;
    const refusal = crossSiteProblem({ headers, ...connectionOf(socket), nodes: nodes() }, false);
    if (refusal !== undefined) throw new CacheError("PERMISSION_DENIED", refusal);
    // A browser sends neither to another site without a preflight request, which is never approved
    // here.
    const isIntentional =
      headers.authorization !== undefined ||
      /^application\/json\b/i.test(headers["content-type"] ?? "");
    if (isIntentional) return caller;
    const hint = "any token is accepted if the cluster has no users";
    throw new CacheError(
      "UNAUTHENTICATED",
      `missing header "Authorization: Bearer TOKEN"; ${hint}`,
    );
  }

  /** @throws {RequestError} when the body is too long */
  async #readBody(request: IncomingMessage): Promise<Buffer> {
    const { memory } = this.#options.redis;
    const holder = { heldBytes: 0, disconnect: () => request.destroy() };
    const parts: Buffer[] = [];
    let length = 0;
    try {
      for await (const part of request as AsyncIterable<Buffer>) {
        length += part.length;
        if (length > bodyBytesMax) {
          throw new RequestError(
            `ERR the request exceeds the limit of ${limits.respRequestBytesMax} bytes`,
          );
        }
        parts.push(part);
        countTraffic(part.length);
        memory.record(holder, length);
      }
    } finally {
      memory.record(holder, 0);
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  /** @throws {CommandError | CacheError} when there is no such database for the caller */
  #select(caller: Caller, number: string): Database {
    const selected = this.#options.redis.database(number);
    const denied = this.#options.guard.checkAccess(caller, "follow", selected.namespace);
    if (denied !== undefined) throw denied;
    return selected;
  }

  /**
   * Delaying one request does not slow an HTTP client's others, so large writes are shed.
   * @throws {CacheError} OVERLOADED
   */
  #checkLinks(database: string | undefined, commands: ParsedCommands["commands"]): void {
    const { redis } = this.#options;
    if (!areSheddable(commands)) return;
    let number = database ?? "0";
    for (const command of commands) {
      number = [...selectedDatabases([command])][0] ?? number;
      if (command.reduce((sum, { length }) => sum + length, 0) <= smallRequestBytes) continue;
      const args = command.map((arg) => (typeof arg === "string" ? Buffer.from(arg) : arg));
      redis.checkLinks(redis.database(number).namespace, args);
    }
  }

  /** @throws {CommandError | CacheError} before any command runs, if the database cannot be used */
  #run(
    request: IncomingMessage,
    response: ServerResponse,
    caller: Caller,
    { form, commands, database, encoded }: ParsedCommands & { readonly encoded: Buffer },
  ): void {
    const { redis, limiters } = this.#options;
    const selected = database === undefined ? undefined : this.#select(caller, database);
    // After a SELECT that failed, the rest of a pipeline would run in the wrong database.
    if (form === "pipeline")
      for (const number of selectedDatabases(commands)) this.#select(caller, number);
    if (commands.length === 0) {
      send(response, 200, "[]");
      return;
    }
    if (redis.isPacing) this.#checkLinks(database, commands);
    const { headers, socket } = request;
    const isRaw = wantsRawResp(request, form);
    const { remoteAddress = "" } = socket;
    let connection: Exclude<ReturnType<typeof redis.open>, string> | undefined;
    const reply = new CommandResponse({
      response,
      form,
      count: commands.length,
      isBase64: headers["upstash-encoding"] === "base64",
      isRaw,
      headers: () => {
        const isNearby = connection !== undefined && redis.isReadNearby(connection.namespace);
        const readYourWrites = isNearby
          ? Buffer.from(connection?.readYourWrites.token() ?? [])
          : Buffer.alloc(0);
        if (readYourWrites.length === 0) return defaultHeaders;
        return { ...defaultHeaders, "upstash-sync-token": readYourWrites.toString("base64url") };
      },
    });
    const rateLimiter = limiters.forAddress(remoteAddress, caller.name);
    const tunnel = { caller, rateLimiter, isOneShot: form !== "stream", ...selected };
    const opened = redis.open(reply, `${socket.localAddress}:${socket.localPort}`, tunnel);
    if (typeof opened === "string") {
      refuse(response, 503, opened);
      return;
    }
    connection = opened;
    const syncToken = headers["upstash-sync-token"];
    if (typeof syncToken === "string" && syncToken !== "")
      connection.readYourWrites.mergeToken(Buffer.from(syncToken, "base64url"));
    reply.emit("data", encoded);
  }
}

/** Encodes the commands as RESP, yielding to the event loop during large requests. */
async function encodeRequest({ form, commands }: ParsedCommands): Promise<Buffer> {
  const all = form === "multi-exec" ? [["MULTI"], ...commands, ["EXEC"]] : commands;
  const parts: Buffer[] = [];
  for (const part of encodeChunks(all)) if (parts.push(part) % 4 === 0) await nextTurn();
  return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
}

/** @throws {RequestError} when the requested format is unknown or conflicts with other options */
function wantsRawResp({ headers }: IncomingMessage, form: ParsedCommands["form"]): boolean {
  const format = headers["upstash-response-format"] ?? "json";
  if (format === "json" || form === "multi-exec" || form === "stream") return false;
  if (format !== "resp2")
    throw new RequestError("ERR Upstash-Response-Format must be json or resp2");
  if (headers["upstash-encoding"] !== "base64") return true;
  throw new RequestError(
    "ERR Upstash-Encoding cannot be combined with Upstash-Response-Format: resp2",
  );
}

function refuseCaller(response: ServerResponse, error: CacheError): void {
  const needsAuth = error.code === "UNAUTHENTICATED";
  const headers = needsAuth ? { "www-authenticate": "Bearer" } : {};
  refuse(
    response,
    needsAuth ? 401 : error.code === "OVERLOADED" ? 429 : 403,
    errorOf(error).text,
    headers,
  );
}

function refuse(
  response: ServerResponse,
  status: number,
  error: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  send(response, status, JSON.stringify({ error }), headers);
}

function send(
  response: ServerResponse,
  status: number,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  const type = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  response.writeHead(status, { ...type, ...defaultHeaders, ...headers });
  response.end(body);
}
