// The HTTP routes of the web console. Static files are public; the event stream, queries and
// actions require authorization.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Permission } from "../../model/access.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { namedPrefix } from "../../model/key-name.js";
import { limits } from "../../model/limits.js";
import { redactedReport, visibleReport } from "../../model/statistics/memory-report.js";
import { authenticateRequest } from "../admission/caller.js";
import type { AccessGuard } from "../admission/guard.js";
import { asCacheError } from "../grpc/error-status.js";
import { namespaceName } from "../grpc/request-fields.js";
import { parseAction, parseTarget, readFields, requireAllowed } from "./actions.js";
import { LivePage } from "./live-page.js";
import { memoryView } from "./memory-view.js";
import { pageFile, pagePaths } from "./page-files.js";
import { connectionOf, crossSiteProblem, pageHeaders, type SiteRequest } from "./site.js";
import type { ConsoleSource } from "./source.js";
import { type Viewer, viewerOf } from "./viewer.js";

const streamPath = "/console/stream";
const actionPath = "/console/action";
const memoryPath = "/console/memory";
const keysPath = "/console/keys";
/** Uses POST, since a key may be too long for a URL. */
const itemPath = "/console/item";
const clientsPath = "/console/clients";

/** The paths that the console serves. Each action also requires its own permission. */
export const consoleRoutes: ReadonlyMap<string, Permission> = new Map<string, Permission>([
  ...pagePaths.map((path) => [path, { scope: "node", action: "none" }] as const),
  [streamPath, { scope: "cluster", action: "see" }],
  [actionPath, { scope: "cluster", action: "see" }],
  [memoryPath, { scope: "namespace", action: "see" }],
  [keysPath, { scope: "namespace", action: "read" }],
  [itemPath, { scope: "namespace", action: "read" }],
  [clientsPath, { scope: "cluster", action: "see" }],
]);

const httpStatuses: Readonly<Record<string, number>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  NOT_FOUND: 404,
  OVERLOADED: 503,
};

export class Console {
  readonly #source: ConsoleSource;
  readonly #guard: AccessGuard;
  #openStreams = 0;

  constructor(source: ConsoleSource, guard: AccessGuard) {
    this.#source = source;
    this.#guard = guard;
  }

  /** Handles a request for one of {@link consoleRoutes}. */
  async handle(request: IncomingMessage, response: ServerResponse, path: string): Promise<void> {
    const { headers, socket, method } = request;
    const site: SiteRequest = { headers, ...connectionOf(socket), nodes: this.#source.nodes() };
    if (pagePaths.includes(path)) {
      sendFile(request, response, path, site);
      return;
    }
    const refusal = crossSiteProblem(site, method === "POST");
    if (refusal !== undefined) {
      sendError(response, new CacheError("PERMISSION_DENIED", refusal));
      return;
    }
    // Pages of this cluster's other nodes may reconnect here.
    if (headers.origin !== undefined) {
      response.setHeader("access-control-allow-origin", headers.origin);
      response.setHeader("vary", "origin");
    }
    if (method === "OPTIONS") {
      response.writeHead(204, {
        "access-control-allow-methods": "GET, POST",
        "access-control-allow-headers": "authorization, content-type",
        "access-control-max-age": "600",
      });
      response.end();
      return;
    }
    try {
      if (method !== (path === actionPath || path === itemPath ? "POST" : "GET")) {
        throw invalid(`method ${method} is not allowed for ${path}`);
      }
      const viewer = this.#viewerOf(request);
      if (path === streamPath) this.#openStream(response, viewer);
      else if (path === memoryPath) this.#sendMemory(request, response, viewer());
      else if (path === actionPath) await this.#runAction(request, response, viewer());
      else if (path === clientsPath) send(response, 200, await this.#source.clients(viewer()));
      else send(response, 200, await this.#browse(request, path, viewer()));
    } catch (error) {
      sendError(response, asCacheError(error));
      // The server reports it.
      if (!(error instanceof CacheError)) throw error;
    }
  }

  /**
   * Returns the viewer and its permissions, evaluated on every call.
   * @throws {CacheError} when the viewer has no access; the returned function may throw this later
   */
  #viewerOf(request: IncomingMessage): () => Viewer {
    const guard = this.#guard;
    const caller = authenticateRequest(request, guard);
    const viewer = (): Viewer => viewerOf(caller, guard);
    viewer();
    return viewer;
  }

  #openStream(response: ServerResponse, viewer: () => Viewer): void {
    if (this.#openStreams >= limits.consolePagesMax) {
      const text = `${limits.consolePagesMax} consoles are open; close one, or use another node`;
      throw new CacheError("OVERLOADED", text);
    }
    this.#openStreams++;
    response.on("close", () => {
      this.#openStreams--;
    });
    // Otherwise nginx holds the events back in its buffer.
    response.setHeader("x-accel-buffering", "no");
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    new LivePage(response, this.#source, viewer);
  }

  #sendMemory(request: IncomingMessage, response: ServerResponse, viewer: Viewer): void {
    const query = new URLSearchParams(request.url?.slice(memoryPath.length));
    const [namespace, prefix] = [query.get("namespace") ?? "", prefixOf(query)];
    // Memory sizes by prefix would reveal key names.
    const isAllowed = prefix.length > 0 ? viewer.canRead(namespace) : viewer.canSee(namespace);
    if (namespace !== "" && !isAllowed) throw readDenied(viewer);
    this.#source.memory({ namespace, prefix }, (report) => {
      if (report instanceof CacheError) sendError(response, report);
      else
        send(
          response,
          200,
          memoryView(redactedReport(visibleReport(report, viewer.canSee), viewer.canRead)),
        );
    });
  }

  async #browse(request: IncomingMessage, path: string, viewer: Viewer): Promise<object> {
    const query = new URLSearchParams(request.url?.slice(path.length));
    const namespace = namespaceName(query.get("namespace") ?? "");
    if (!viewer.canRead(namespace)) throw readDenied(viewer);
    const { keys } = this.#source;
    if (path === itemPath)
      return keys.item({ namespace, id: parseTarget(await readFields(request)) });
    const [text, cursor] = [query.get("prefix") ?? "", query.get("cursor") ?? ""];
    return keys.search({ namespace, text, cursor });
  }

  async #runAction(
    request: IncomingMessage,
    response: ServerResponse,
    viewer: Viewer,
  ): Promise<void> {
    const action = parseAction(await readFields(request));
    requireAllowed(action, viewer);
    this.#source.act(action, viewer, (error) => {
      if (error === undefined) send(response, 200, {});
      else sendError(response, error);
    });
  }
}

function readDenied({ name }: Viewer): CacheError {
  const text = `permission denied for ${name}; viewing keys requires the reader role`;
  return new CacheError("PERMISSION_DENIED", text);
}

function sendFile(
  { method, headers }: IncomingMessage,
  response: ServerResponse,
  path: string,
  { nodes, isSecure }: SiteRequest,
): void {
  const file = pageFile(path);
  if (method !== "GET" && method !== "HEAD") {
    response.writeHead(405, { allow: "GET" }).end("only GET is allowed\n");
  } else if (file === undefined) {
    response.writeHead(404).end("this build does not include the console\n");
  } else if (headers["if-none-match"] === file.etag) {
    response.writeHead(304, { etag: file.etag }).end();
  } else {
    const { type, etag, content } = file;
    const defaultHeaders = { "content-type": type, "cache-control": "no-cache", etag };
    response.writeHead(200, { ...defaultHeaders, ...pageHeaders(nodes, isSecure) });
    response.end(method === "HEAD" ? undefined : content);
  }
}

function sendError(response: ServerResponse, { code, message }: CacheError): void {
  if (response.headersSent) response.end();
  else send(response, httpStatuses[code] ?? 409, { error: { code, message } });
}

function send(response: ServerResponse, status: number, body: object): void {
  const type = { "content-type": "application/json", "cache-control": "no-store" };
  response.writeHead(status, type).end(JSON.stringify(body));
}

function prefixOf(query: URLSearchParams): Uint8Array {
  return Buffer.from(namedPrefix(query.get("prefix") ?? ""));
}
