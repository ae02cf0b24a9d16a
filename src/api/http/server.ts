// A node's HTTP server: liveness and readiness probes, Prometheus metrics, the console and the REST
// API.

import type { IncomingMessage, OutgoingHttpHeaders, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { ErrorReporter } from "../../driver/internal-errors.js";
import type { Action, AllowedNamespaces, Permission } from "../../model/access.js";
import type { CacheError } from "../../model/cache-error.js";
import { onCertificateEnding } from "../../platform/certificate-watch.js";
import { sparingDescriptors } from "../../platform/descriptor-watch.js";
import type { OnSocket } from "../../platform/tls-listener.js";
import { authenticateRequest } from "../admission/caller.js";
import type { BufferAccounting } from "../admission/client-memory.js";
import { type AccessGuard, openGuard } from "../admission/guard.js";
import { type Console, consoleRoutes } from "../console/console.js";
import { asCacheError } from "../grpc/error-status.js";
import { CountedResponse, withResponseWindows } from "./response-window.js";
import type { RestApi } from "./rest-api.js";

// An import reads every export, and so would compile Node.js's whole fetch client at startup.
const { createServer } = process.getBuiltinModule("node:http");

export type HttpSources = {
  /** Why the node is not ready to serve, or undefined when it is. */
  readonly notReady: () => string | undefined;
  /** Why the next node must not be stopped yet; undefined (the default) if it may be. */
  readonly unhealthy?: (hasTimedOut: boolean) => string | undefined;
  /** @param visible the namespaces that the reader may see; undefined means all */
  readonly metrics: (visible: AllowedNamespaces | undefined) => Promise<string | Uint8Array>;
  readonly metricsType: string;
  /** Whether the cluster is running without this node. Defaults to false. */
  readonly isOutside?: () => boolean;
  /** Absent in processes that hold no data. */
  readonly errors?: ErrorReporter;
  /** Default: requires no credentials. */
  readonly guard?: AccessGuard;
  /** Default: none. */
  readonly console?: Pick<Console, "handle">;
  /** Default: unread responses are not counted. */
  readonly buffers?: BufferAccounting;
  /** Default: no commands. */
  readonly commands?: Pick<RestApi, "matches" | "handle" | "close">;
};

type Page = {
  readonly permission: Permission;
  /** @param visible the namespaces that the caller may see; undefined means all */
  readonly handle: (
    response: ServerResponse,
    sources: HttpSources,
    visible: AllowedNamespaces | undefined,
    query: URLSearchParams,
  ) => void | Promise<void>;
};

const publicAccess: Permission = { scope: "node", action: "none" };

/** All pages by path. Orchestrators probe the open ones. */
export const pages: Readonly<Record<string, Page>> = {
  "/livez": {
    permission: publicAccess,
    handle: (response) => sendResponse(response, 200, "alive\n"),
  },
  "/readyz": {
    permission: publicAccess,
    handle: (response, { notReady }) => respondReady(response, notReady()),
  },
  /**
   * For rolling updates: the next node may stop only when this node and all replicas and votes are
   * back. With `?patience=SECONDS`, a node that is down delays this process for at most that long.
   */
  "/readyz/copies": {
    permission: publicAccess,
    handle: (response, { notReady, unhealthy }, _visible, query) => {
      const hasTimedOut = process.uptime() > Number(query.get("patience") ?? Number.NaN);
      respondReady(response, notReady() ?? unhealthy?.(hasTimedOut));
    },
  },
  /**
   * A node outside of its cluster fails the scrape, so that it counts as down: its metrics would
   * not describe the cluster. `?always` returns them anyway, for diagnosis.
   */
  "/metrics": {
    permission: { scope: "node", action: "see" },
    handle: async (response, { metrics, metricsType, isOutside }, visible, query) => {
      if (isOutside?.() === true && !query.has("always")) {
        response.writeHead(503, "Node is not in its cluster (see /readyz, or /metrics?always)");
        response.end();
        return;
      }
      sendResponse(response, 200, await metrics(visible), { "content-type": metricsType });
    },
  },
};

/** The default time limit for receiving a request. */
const requestMsMax = 5000;
/**
 * The idle timeout, which exceeds that of load balancers; Google Cloud's is fixed at 600 s. A
 * client that sends just as the connection closes cannot know whether its command ran.
 */
const idleMsMax = 620_000;
/** The number of checks per request timeout. By default, Node.js checks only every 30 seconds. */
const checksPerTimeout = 5;

export class HttpServer {
  /** Connections that close after their next response. */
  readonly #draining = new WeakSet<Socket>();
  readonly #server: Server<typeof IncomingMessage, typeof CountedResponse>;
  readonly #sources: HttpSources;

  /** @param requestMs milliseconds that a client may take to send its request */
  constructor(sources: HttpSources, requestMs = requestMsMax) {
    this.#sources = sources;
    const timing = {
      requestTimeout: requestMs,
      headersTimeout: requestMs,
      keepAliveTimeout: idleMsMax,
      connectionsCheckingInterval: requestMs / checksPerTimeout,
    };
    const serve = withResponseWindows((response) => {
      const request = response.req;
      respond(request, response, sources).catch((error: unknown) => {
        // A client that disconnects while sending its body is no error of the node.
        if (error === request.errored) return;
        const reported = sources.errors?.report(error, "HTTP request") ?? error;
        if (response.writableEnded) return;
        if (response.headersSent) response.destroy();
        else sendResponse(response, 500, `${String(reported)}\n`);
      });
    }, sources.buffers);
    const options = { ServerResponse: CountedResponse, ...timing };
    this.#server = createServer(options, ({ socket }, response) => {
      if (this.#draining.has(socket)) response.shouldKeepAlive = false;
      serve(response);
    });
    this.#server.on("clientError", (_error, socket) => socket.destroy());
  }

  /**
   * Listens on "host:port". @throws {Error} when the address cannot be bound
   * @param wrapTls wraps connections in TLS; by default they are plaintext
   */
  listen(address: string, wrapTls?: (onSocket: OnSocket) => OnSocket): Promise<void> {
    const colon = address.lastIndexOf(":");
    const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
    const port = Number(address.slice(colon + 1));
    this.#admitConnections(wrapTls);
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(port, host, () => {
        this.#server.off("error", reject);
        resolve();
      });
    });
  }

  /** Closes the server and its connections once running commands have completed. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    await this.#sources.commands?.close();
    this.#server.closeAllConnections();
    await closed;
  }

  /** Node.js's own listener gets each connection only once it is admitted and secure. */
  #admitConnections(wrapTls?: (onSocket: OnSocket) => OnSocket): void {
    const listeners = this.#server.listeners("connection");
    this.#server.removeAllListeners("connection");
    const receive = (socket: Socket): void => {
      onCertificateEnding(socket, () => this.#draining.add(socket));
      // A handshake may end after `close`, which would then wait as long as its client continues.
      if (!this.#server.listening) socket.destroy();
      else for (const listener of listeners) listener.call(this.#server, socket);
    };
    this.#server.on("connection", sparingDescriptors(wrapTls?.(receive) ?? receive));
  }
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  sources: HttpSources,
): Promise<void> {
  const [path = "/", query] = (request.url ?? "/").split("?", 2);
  const isPage = Object.hasOwn(pages, path);
  const isCommand =
    path === "/"
      ? request.method === "POST" || request.method === "PUT"
      : !isPage && !isConsole(path);
  if (sources.commands !== undefined && isCommand && sources.commands.matches(request)) {
    await sources.commands.handle(request, response);
    return;
  }
  if (sources.console !== undefined && isConsole(path)) {
    await sources.console.handle(request, response, path);
    return;
  }
  if (request.method !== "GET" && request.method !== "HEAD") {
    sendResponse(response, 405, "only GET is allowed\n");
    return;
  }
  const page = isPage ? pages[path] : undefined;
  if (page === undefined) {
    sendResponse(response, 404, "not found; available paths are /, /livez, /readyz and /metrics\n");
    return;
  }
  let visible: AllowedNamespaces | undefined;
  const { action } = page.permission;
  if (action !== "none") {
    try {
      visible = authorize(request, sources.guard ?? openGuard, action);
    } catch (error) {
      refuse(response, asCacheError(error));
      return;
    }
  }
  await page.handle(response, sources, visible, new URLSearchParams(query));
}

function isConsole(path: string): boolean {
  return consoleRoutes.has(path);
}

/** The namespaces that the caller may see. @throws {CacheError} when it may see nothing */
function authorize(
  request: IncomingMessage,
  guard: AccessGuard,
  action: Action,
): AllowedNamespaces | undefined {
  if (guard.isOpen) return undefined;
  const caller = authenticateRequest(request, guard);
  const refusal = guard.checkAccess(caller, action);
  if (refusal !== undefined) throw refusal;
  return guard.view(caller, "see");
}

function refuse(response: ServerResponse, { code, message }: CacheError): void {
  const needsAuth = code === "UNAUTHENTICATED";
  const headers = needsAuth ? { "www-authenticate": "Bearer" } : {};
  sendResponse(response, needsAuth ? 401 : 403, `${code}: ${message}\n`, headers);
}

function respondReady(response: ServerResponse, blocker: string | undefined): void {
  sendResponse(response, blocker === undefined ? 200 : 503, `${blocker ?? "ready"}\n`);
}

function sendResponse(
  response: ServerResponse,
  status: number,
  body: string | Uint8Array,
  headers: OutgoingHttpHeaders = {},
): void {
  const defaultHeaders = {
    "content-type": "text/plain; charset=utf-8",
    "cache-control": "no-store",
  };
  response.writeHead(status, { ...defaultHeaders, ...headers });
  response.end(body);
}
