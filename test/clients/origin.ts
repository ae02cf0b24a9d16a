// The database of the test applications: an HTTP server whose rows are set by key. An empty row
// does not exist, and a rejected one fails with status 500.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { ExampleApp, Request } from "./example-apps.js";
import { retried } from "./retried.js";

export type Query = () => string | Promise<string>;

export class Origin implements AsyncDisposable {
  readonly loads = new Map<string, number>();
  /** Replaces the first load of a key. */
  readonly firstLoads = new Map<string, Query>();
  /** Replaces the other loads of a key, which by default return "fresh". */
  readonly queries = new Map<string, Query>();
  readonly #server = createServer(({ url = "" }, response) => {
    response.setHeader("connection", "close");
    this.#load(url.slice(1)).then(
      (value) => response.end(value),
      () => response.writeHead(500).end(),
    );
  });
  #probes = 0;

  static async start(): Promise<Origin> {
    const origin = new Origin();
    await once(origin.#server.listen(0, "127.0.0.1"), "listening");
    return origin;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  async #load(key: string): Promise<string> {
    const earlier = this.loads.get(key) ?? 0;
    this.loads.set(key, earlier + 1);
    const query = (earlier === 0 && this.firstLoads.get(key)) || this.queries.get(key);
    return query ? query() : delay(20, "fresh");
  }

  /**
   * Waits until an application that has just started, or has seen an outage, uses the cache.
   * @param length the number of keys. The default reaches most shards
   */
  async untilCaching(app: ExampleApp, request?: Request, length = 12): Promise<void> {
    await retried(async () => {
      const keys = Array.from({ length }, () => `probe-${this.#probes++}`);
      const callAll = () => Promise.all(keys.map((key) => app.call(key, request)));
      const results = new Set([...(await callAll()), ...(await callAll())]);
      if (keys.some((key) => this.loads.get(key) !== 1) || `${[...results]}` !== "fresh")
        throw new Error(`${app.name} does not cache: ${[...results]}\n${app.log}`);
    }, 250);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), "close");
  }
}
