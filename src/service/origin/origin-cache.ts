// The cache layer for read-through, write-through and write-behind. Requests for namespaces without
// an origin pass through.

import type { Respond } from "../../driver/shard/shard-call.js";
import { invalid } from "../../model/cache-error.js";
import type { DataRequest } from "../../model/data-request.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import type { ClientCache } from "../client-cache.js";
import type { ExecuteOptions } from "../request-context.js";
import { intentOf, routes } from "../request-routes.js";
import { PartialRows } from "./partial-rows.js";
import { ReadThrough } from "./read-through.js";
import { WriteBehind } from "./write-behind.js";
import { WriteThrough, type WriteThroughDeps } from "./write-through.js";

type Namespaces = ReadonlyMap<string, { readonly config: NamespaceConfig }>;

export class OriginCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #namespaces: () => Namespaces;
  readonly #reads: PartialRows;
  readonly #writeThrough: WriteThrough;
  readonly #writeBehind: WriteBehind;
  /** The namespace snapshot from which `#origins` was computed. */
  #snapshot: Namespaces | undefined;
  #origins: ReadonlyMap<string, NamespaceConfig> = new Map();

  /** @param namespaces returns the current namespaces, as the same object until they change */
  constructor(
    deps: Omit<WriteThroughDeps, "cache"> & { readonly cache: ClientCache },
    namespaces: () => Namespaces,
  ) {
    this.#cache = deps.cache;
    this.#namespaces = namespaces;
    const readThrough = new ReadThrough(deps);
    this.#reads = new PartialRows(deps, readThrough);
    this.#writeThrough = new WriteThrough(deps);
    this.#writeBehind = new WriteBehind(deps, readThrough);
  }

  /** Call this periodically to retry waiting requests. */
  tick(): void {
    this.#reads.tick();
    this.#writeThrough.tick();
    this.#writeBehind.tick();
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const config = this.#originOf(request.namespace);
    if (config === undefined) {
      this.#cache.execute(request, options, respond);
      return;
    }
    const { kind } = request;
    const { origin, writePolicy } = config;
    const route = routes[intentOf(request)][writePolicy];
    const isLoad = kind === "load" && request.permit === undefined;
    if (origin === "read_through" && (isLoad || (route === "load" && kind === "get"))) {
      this.#reads.read(request, options, respond);
    } else if (origin === "read_through" && kind === "get") {
      this.#reads.peek(request, options, respond);
    } else if (route === "origin" && (kind === "set" || kind === "delete")) {
      const writer = writePolicy === "write_behind" ? this.#writeBehind : this.#writeThrough;
      writer.write(request, options, respond);
    } else if (route === "origin" && kind === "increment") {
      this.#writeBehind.write(request, options, respond);
    } else if (route === "reject") {
      const text = `namespace ${request.namespace} has write_policy ${writePolicy}`;
      const supported = writePolicy === "write_behind" ? "sets, increments" : "sets";
      const rule = `which supports ${supported} and deletes only`;
      respond({ ok: false, error: invalid(`${text}, ${rule}`) });
    } else this.#cache.execute(request, options, respond);
  }

  #originOf(namespace: string): NamespaceConfig | undefined {
    const namespaces = this.#namespaces();
    if (this.#snapshot !== namespaces) {
      this.#snapshot = namespaces;
      const origins = [...namespaces].flatMap(([name, { config }]) => {
        const hasOrigin = config.origin !== "none" || config.writePolicy !== "cache";
        return hasOrigin ? [[name, config] as const] : [];
      });
      this.#origins = new Map(origins);
    }
    return this.#origins.size === 0 ? undefined : this.#origins.get(namespace);
  }
}
