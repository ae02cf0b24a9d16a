// Reads the pages that `next build` prerendered, which Next.js ignores once it has a
// `cacheHandler`. Their format varies by version, so this uses the file cache of Next.js itself.

import { existsSync, promises, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve, sep } from "node:path";
import { type RouteContent, tagsOf } from "./route-content.js";

export type BuiltPage = RouteContent & { readonly lastModified: number };
type FileCache = { get(key: string, context: object): Promise<BuiltPage | null> };
type Meta = {
  readonly headers?: Readonly<Record<string, unknown>>;
  readonly routeCache?: { readonly key?: string };
};
type Manifest = {
  readonly config?: { readonly deploymentId?: string };
  readonly preview?: { readonly previewModeId?: string };
  readonly previewModeId?: string;
  readonly notFoundRoutes?: readonly string[];
};

const fileCacheModule = "next/dist/server/lib/incremental-cache/file-system-cache.js";
const manifestModule = "next/package.json";
const fs = { ...promises, existsSync, readFileSync };

/**
 * Identifies the build and its deployment. With a `deploymentId`, BUILD_ID is a constant. That
 * setting may be given to the build, to the server or to both.
 * @throws {Error} if the folder has no build
 */
export function buildIdOf(serverDistDir: string): string {
  const id = readFileSync(join(serverDistDir, "../BUILD_ID"), "utf8").trim();
  const { config } = readManifest(serverDistDir, "required-server-files.json");
  const parts = new Set([id, config?.deploymentId, process.env["NEXT_DEPLOYMENT_ID"]]);
  return [...parts].filter(Boolean).join(":");
}

/** A build that is still running lacks some manifests. */
function readManifest(serverDistDir: string, name: string): Manifest {
  try {
    return JSON.parse(readFileSync(join(serverDistDir, "..", name), "utf8")) as Manifest;
  } catch {
    return {};
  }
}

export class BuildFiles {
  readonly #folder: string;
  #cache: FileCache | null | undefined;
  #token: string | undefined;
  #major: number | undefined;
  #notFound: ReadonlySet<string> | undefined;

  /** @param serverDistDir the build's `server` directory */
  constructor(serverDistDir: string) {
    this.#folder = serverDistDir;
  }

  /** @param context the read context from Next.js */
  async read(key: string, context: object): Promise<BuiltPage | undefined> {
    if (this.#cache === undefined) this.#cache = this.#open();
    // The file cache rejects entry kinds that builds never contain, and keys outside its directory.
    return (await this.#cache?.get(key, context).catch(() => undefined)) ?? undefined;
  }

  /** The secret with which `res.revalidate()` requests a page. Its file varies by version. */
  get revalidationToken(): string | undefined {
    this.#token ??=
      readManifest(this.#folder, "server/preview-props.json").previewModeId ??
      readManifest(this.#folder, "prerender-manifest.json").preview?.previewModeId;
    return this.#token;
  }

  /** Whether `getStaticProps` returned `notFound` for this page during the build. */
  wasNotFound(key: string): boolean {
    this.#notFound ??= new Set(
      readManifest(this.#folder, "prerender-manifest.json").notFoundRoutes,
    );
    return this.#notFound.has(this.pathOf(key));
  }

  /** Newer versions put the route before the path. All escape "/" and "/index" with "/index". */
  pathOf(key: string): string {
    return key.replace(/^.*?\/\$(?=\/)/, "").replace(/^\/index(?=\/|$)/, "") || "/";
  }

  get nextMajor(): number {
    this.#major ??= Number.parseInt(
      this.#load<{ version: string }>(manifestModule)?.version ?? "",
      10,
    );
    return this.#major;
  }

  /** The keys and tags of all pages. */
  async *list(): AsyncGenerator<{ readonly key: string; readonly tags: readonly string[] }> {
    for (const router of ["app", "pages"]) {
      const folder = join(this.#folder, router);
      for (const file of await promises.readdir(folder, { recursive: true }).catch(() => [])) {
        const stem = file.replace(/\.(?:html|body)$/, "");
        if (stem === file) continue;
        const text = await promises
          .readFile(join(folder, `${stem}.meta`), "utf8")
          .catch(() => "{}");
        const meta = JSON.parse(text) as Meta;
        yield { key: meta.routeCache?.key ?? `/${stem.replaceAll(sep, "/")}`, tags: tagsOf(meta) };
      }
    }
  }

  #load<Module>(name: string): Module | undefined {
    // A build folder may lie outside of the application.
    for (const from of [this.#folder, process.cwd()]) {
      try {
        return createRequire(resolve(from, "index.js"))(name);
      } catch {
        // The next folder may have it.
      }
    }
    return undefined;
  }

  #open(): FileCache | null {
    const loaded = this.#load<{ default: new (options: object) => FileCache }>(fileCacheModule);
    const options = { fs, serverDistDir: this.#folder, flushToDisk: false, revalidatedTags: [] };
    if (loaded !== undefined) return new loaded.default(options);
    const text = `cannot load ${fileCacheModule}, so prerendered pages will be rendered again`;
    process.emitWarning(text, "HoldfastWarning");
    return null;
  }
}
