// Renders a page for a request that Next.js 15 would answer with the 404 of the build. That version
// serves whatever a handler returns, however old, and restores the 404 on a miss. So the handler
// has the page rendered as `res.revalidate()` does, and returns the result.

import { resolve } from "node:path";
import type { BuildFiles } from "./build-files.js";
import type { RouteContent } from "./route-content.js";

/** What a Next.js server publishes about itself, by its directory. */
type Server = {
  readonly nextConfig?: { distDir?: string; basePath?: string; trailingSlash?: boolean };
  readonly revalidate?: (request: object) => Promise<void>;
};

type Render = {
  readonly done: Promise<unknown>;
  /** Whether Next.js has begun to render this key. */
  hasBegun?: boolean;
  content?: RouteContent;
};

const serversSymbol = Symbol.for("@next/router-server-methods");

export class AwaitedRenders {
  readonly #files: BuildFiles;
  readonly #folder: string;
  readonly #renders = new Map<string, Render>();

  constructor(files: BuildFiles, serverDistDir: string) {
    this.#files = files;
    this.#folder = resolve(serverDistDir);
  }

  /**
   * Returns undefined if Next.js waits for the render by itself, or cannot be asked for one.
   * @throws the error of a failed render
   */
  async render(key: string): Promise<RouteContent | undefined> {
    if (this.#files.nextMajor !== 15) return undefined;
    const render = this.#renders.get(key) ?? {
      done: this.#revalidate(key).finally(() => this.#renders.delete(key)),
    };
    this.#renders.set(key, render);
    await render.done.catch((error: unknown) => {
      if (render.hasBegun && render.content === undefined) throw error;
    });
    return render.content;
  }

  /** Call this when a request for on-demand revalidation reads or writes a page. */
  record(key: string, content?: RouteContent): void {
    const render = this.#renders.get(key);
    if (render === undefined) return;
    render.hasBegun = true;
    if (content !== undefined) render.content = content;
  }

  async #revalidate(key: string): Promise<void> {
    const servers: Record<string, Server> = Reflect.get(globalThis, serversSymbol) ?? {};
    for (const [folder, { nextConfig = {}, revalidate }] of Object.entries(servers)) {
      const { distDir = ".next", basePath = "", trailingSlash } = nextConfig;
      if (resolve(folder, distDir, "server") !== this.#folder) continue;
      const path = `${basePath}${encodeURI(this.#files.pathOf(key))}`.replace(/\/$/, "");
      await revalidate?.({
        urlPath: trailingSlash || path === "" ? `${path}/` : path,
        revalidateHeaders: { "x-prerender-revalidate": this.#files.revalidationToken },
        opts: {},
      });
    }
  }
}
