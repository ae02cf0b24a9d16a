// Bundles a program repeatedly, each time with another mutated file. Unchanged files are parsed
// only once, and a bundle starts much faster than its modules. Types are erased, never checked.

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type BuildContext, context, type PluginBuild } from "esbuild";
import { bundleOptions, outputFor } from "../pool/worker-program.js";
import { type MutatedFile, root } from "./marked-source.js";

export class MutantBundler {
  readonly #output: string;
  readonly #context: Promise<BuildContext>;
  /** The sources as first read, so that editing them does not disturb a long run. */
  readonly #sources = new Map<string, string>();
  #mutated: MutatedFile | undefined;

  /** @param entry a path in the repository */
  constructor(entry: string) {
    this.#output = outputFor(entry);
    const setup = (build: PluginBuild): void => {
      build.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
        contents: this.#load(path),
        loader: "ts",
      }));
    };
    this.#context = context({
      entryPoints: [resolve(root, entry)],
      outfile: this.#output,
      ...bundleOptions,
      plugins: [{ name: "mutant", setup }],
    });
  }

  /**
   * Returns the path of the bundle, which the next call overwrites.
   * @throws {Error} when the mutated file has a syntax error, or the program does not import it
   */
  async build(file?: MutatedFile): Promise<string> {
    this.#mutated = file && { path: resolve(root, file.path), text: file.text };
    await (await this.#context).rebuild();
    if (this.#mutated !== undefined && !this.#sources.has(this.#mutated.path)) {
      throw new Error(`no simulated scenario runs ${file?.path}`);
    }
    return this.#output;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#context).dispose();
  }

  #load(path: string): string {
    const original = this.#sources.get(path) ?? readFileSync(path, "utf8");
    this.#sources.set(path, original);
    const source = path === this.#mutated?.path ? this.#mutated.text : original;
    // Modules locate their assets relative to their source, not to the bundle.
    return source.replaceAll("import.meta.url", () => JSON.stringify(pathToFileURL(path)));
  }
}
