// A small web application whose pages read three rows with `getOrLoad`. It counts the reads that
// return a row from before an invalidation.

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectByFetch } from "../../../src/sdk/fetch.js";
import {
  type CacheClient,
  connect,
  json,
  type NamespaceClient,
  text,
} from "../../../src/sdk/index.js";

/** `writer` is the SDK client that invalidates, `sdk` another one, and `none` uses no cache. */
export const cachedRoutes = ["writer", "sdk", "fetch"] as const;
export type Route = (typeof cachedRoutes)[number] | "none";

export const rowKeys: readonly string[] = Array.from({ length: 60 }, (_, at) => `row-${at}`);
const rowsPerPage = 3;
const queryMs = 2;
/** Other clients may read old values for this long after the recovery. */
export const deliveryMs = 5000;

type Rows = Pick<NamespaceClient<number>, "getOrLoad">;
export type Addresses = { readonly grpc: readonly string[]; readonly http: readonly string[] };

export class Application implements AsyncDisposable {
  oldReads = 0;
  failedInvalidations = 0;
  /** Whether the SDK routes read the rows of a page inside the loader of that page. */
  isNested = false;
  /** Whether the cluster has served a row again, and when it had served all. */
  isServing = false;
  recoveredAt = Number.POSITIVE_INFINITY;
  /** When each route had its first hit from the serving cluster. */
  readonly firstHits = new Map<Route, number>();
  /** A row's value is its version. */
  readonly #database = new Map<string, number>();
  /** The version of each row when its last invalidation ended. */
  readonly #invalidated = new Map<string, number>();
  readonly #clients: readonly [CacheClient, CacheClient];
  readonly #rows: Readonly<Record<Route, Rows | undefined>>;
  readonly #server: Server;

  private constructor(clients: readonly [CacheClient, CacheClient], { http }: Addresses) {
    const options = { codec: json<number>() };
    this.#clients = clients;
    this.#rows = {
      writer: clients[0].namespace("default", options),
      sdk: clients[1].namespace("default", options),
      // Its own function keeps it from sharing what an earlier application has learned.
      fetch: connectByFetch({
        endpoints: http,
        fetch: (...request) => fetch(...request),
      }).namespace("default", options),
      none: undefined,
    };
    this.#server = createServer(({ url = "" }, response) => {
      const [, route, page] = url.split("/");
      this.#render(route as Route, Number(page)).then(
        (body) => response.end(body),
        (error: unknown) => response.writeHead(500).end(String(error)),
      );
    });
  }

  static async start(addresses: Addresses): Promise<Application> {
    const options = { endpoints: addresses.grpc, lazy: true, shared: false };
    const application = new Application(
      [await connect(options), await connect(options)],
      addresses,
    );
    await once(application.#server.listen(0, "127.0.0.1"), "listening");
    return application;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Changes a row, and invalidates it by delete, key or tag in turn. */
  async update(count: number): Promise<void> {
    const key = rowKeys[count % rowKeys.length] as string;
    const version = (this.#database.get(key) ?? 0) + 1;
    this.#database.set(key, version);
    const rows = this.#clients[0].namespace("default");
    const calls = [
      () => rows.delete(key),
      () => rows.invalidateKeys([key]),
      () => rows.invalidateTags([key]),
    ];
    await calls[count % calls.length]?.().catch(() => this.failedInvalidations++);
    this.#invalidated.set(key, version);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections();
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  async #render(route: Route, page: number): Promise<string | undefined> {
    const isCached = this.isNested && (route === "writer" || route === "sdk");
    if (!isCached) return this.#build(route, page);
    const pages = this.#clients[route === "writer" ? 0 : 1].namespace("default", { codec: text });
    // Every page is new, as are most in a large catalog.
    return pages.getOrLoad(`${route}-${page}`, () => this.#build(route, page), { ttl: "1s" });
  }

  async #build(route: Route, page: number): Promise<string> {
    const versions: number[] = [];
    for (let at = page * rowsPerPage; versions.length < rowsPerPage; at++)
      versions.push(await this.#read(route, rowKeys[at % rowKeys.length] as string));
    return versions.join();
  }

  async #read(route: Route, key: string): Promise<number> {
    const isChecked = route === "writer" || performance.now() >= this.recoveredAt + deliveryMs;
    const required = isChecked ? (this.#invalidated.get(key) ?? 0) : 0;
    const query = () => delay(queryMs, this.#database.get(key) ?? 0);
    const onStatus = (status: string): void => {
      const isFirst = status === "HIT" && !this.firstHits.has(route);
      if (isFirst && this.isServing) this.firstHits.set(route, performance.now());
    };
    const options = { ttl: "1h", tags: [key], onStatus };
    const version = await (this.#rows[route]?.getOrLoad(key, query, options) ?? query());
    if (version === undefined) throw new Error(`${key} is missing`);
    if (version < required) this.oldReads++;
    return version;
  }
}
