// Finds the marker comments of mutation tests in the source code, and produces a file's text with
// one mutation applied.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { applyChange } from "./change.js";
import { markerNames, markersOf } from "./markers.js";
import type { Mutant } from "./mutant.js";

/** The repository root. */
export const root = fileURLToPath(new URL("../../", import.meta.url));

/** A source file's path in the repository, and its mutated text. */
export type MutatedFile = { readonly path: string; readonly text: string };

/** All markers of `src/` at the time of construction. */
export class MarkedSource {
  /** The files that contain each marker. There should be exactly one. */
  readonly #files = new Map<string, string[]>();

  constructor() {
    for (const name of readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })) {
      const path = `src/${name.replaceAll("\\", "/")}`;
      if (!path.endsWith(".ts") || path.startsWith("src/gen/")) continue;
      for (const marker of markerNames(readFileSync(join(root, path), "utf8"))) {
        this.#files.set(marker, [...(this.#files.get(marker) ?? []), path]);
      }
    }
  }

  /** The names of all markers, duplicates included. */
  names(): string[] {
    return [...this.#files].flatMap(([name, files]) => files.map(() => name));
  }

  /**
   * The one file that a mutant changes.
   * @throws {Error} when its marker is not in `src/` exactly once, or the change does not fit the
   * marked code
   */
  mutated({ name, at, change }: Pick<Mutant, "name" | "at" | "change">): MutatedFile {
    const files = this.#files.get(at) ?? [];
    const [path] = files;
    if (path === undefined || files.length > 1) {
      const times = `occurs ${files.length} times in src/, not once`;
      throw new Error(`mutant ${name}: the marker ⚑ ${at} ${times}`);
    }
    const text = readFileSync(join(root, path), "utf8");
    const source = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
    const marker = markersOf(source).find((one) => one.name === at);
    if (marker === undefined) throw new Error(`mutant ${name}: no code follows ⚑ ${at}`);
    try {
      return { path, text: applyChange(source, marker.node, change) };
    } catch (error) {
      throw new Error(`mutant ${name} at ⚑ ${at}: ${(error as Error).message}`);
    }
  }
}
