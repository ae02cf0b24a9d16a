// Compiles the scenario runner once into a temporary directory, and makes copies of it with one
// mutated file for mutation testing. Types are only erased, never checked.

import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { transformSync } from "esbuild";
import { type MutatedFile, root } from "./marked-source.js";

/** The entry program of a tree; it and all its imports are compiled. */
export const judgeProgram = "jepsen-like/mutants/judge-process.js";

/** A compiled program and its mutated copies; `dispose` removes everything. */
export class CompiledTree {
  readonly #directory = mkdtempSync(join(tmpdir(), "holdfast-mutants-"));
  /** Paths within the tree. */
  readonly #files = new Set<string>();
  #copies = 0;

  /** Compiles the scenario runner and its imports. */
  constructor() {
    mkdirSync(this.original);
    symlinkSync(join(root, "node_modules"), join(this.#directory, "node_modules"));
    writeFileSync(join(this.#directory, "package.json"), '{"type":"module"}');
    this.#compile(judgeProgram);
  }

  /** The path of the unchanged program. */
  get original(): string {
    return join(this.#directory, "original");
  }

  /**
   * Makes a copy in which one file is replaced.
   * @throws {Error} when the scenario runner does not import the file
   */
  mutated({ path, text }: MutatedFile): string {
    const file = path.replace(/\.ts$/, ".js");
    if (!this.#files.has(file)) throw new Error(`no directed scenario runs ${path}`);
    this.#copies++;
    const copy = join(this.#directory, `mutant-${this.#copies}`);
    for (const each of this.#files) {
      const target = join(copy, each);
      mkdirSync(dirname(target), { recursive: true });
      if (each === file) writeFileSync(target, stripTypes(text));
      else linkSync(join(this.original, each), target);
    }
    return copy;
  }

  remove(copy: string): void {
    rmSync(copy, { recursive: true, force: true });
  }

  dispose(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Compiles a file and its imports; JavaScript files are copied unchanged. */
  #compile(file: string): void {
    if (this.#files.has(file)) return;
    this.#files.add(file);
    const target = join(this.original, file);
    mkdirSync(dirname(target), { recursive: true });
    const text = file.startsWith("src/gen/")
      ? readFileSync(join(root, file), "utf8")
      : stripTypes(readFileSync(join(root, file.replace(/\.js$/, ".ts")), "utf8"));
    writeFileSync(target, text);
    for (const [, imported = ""] of text.matchAll(/\bfrom "(\.[^"]+)"/g)) {
      this.#compile(join(dirname(file), imported));
    }
  }
}

function stripTypes(program: string): string {
  const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
  return transformSync(program, { loader: "ts", target: "node20", tsconfigRaw }).code;
}
