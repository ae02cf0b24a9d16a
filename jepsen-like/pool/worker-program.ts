// Bundles the programs of child processes into one plain JavaScript file each: they start and run
// faster than TypeScript that is transpiled file by file.

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type BuildOptions, build } from "esbuild";

const source = fileURLToPath(new URL("./seed-worker.ts", import.meta.url));
/** Inside node_modules, so that imports resolve and Git ignores the output. */
const cache = fileURLToPath(new URL("../../node_modules/.cache/holdfast/", import.meta.url));

export const bundleOptions: BuildOptions = {
  bundle: true,
  platform: "node",
  format: "esm",
  target: "node20",
  packages: "external",
  logLevel: "silent",
};

/** Coverage is measured on the source files: see scripts/coverage.mjs. */
export const measuresCoverage: boolean = Boolean(process.env["NODE_V8_COVERAGE"]);

let scratch: string | undefined;
let written: Promise<string> | undefined;

/** Returns the path of the worker bundle, which is deleted when this process exits. */
export function workerProgram(): Promise<string> {
  written ??= optimizedProgram(source);
  return written;
}

/** Bundles `entry` and returns the output path. The file is deleted when this process exits. */
export async function builtProgram(entry: string): Promise<string> {
  const outfile = outputFor(entry);
  await build({ ...bundleOptions, entryPoints: [entry], outfile });
  return outfile;
}

/**
 * Like {@link builtProgram}, for long runs. It takes longer to build, but keeps top-level constants
 * constant, which lets V8 inline them.
 */
export async function optimizedProgram(entry: string): Promise<string> {
  if (measuresCoverage) return entry;
  const file = outputFor(entry);
  const rolldown = await import("rolldown");
  await rolldown.build({
    input: entry,
    platform: "node",
    transform: { target: "node20" },
    external: (id) => !id.startsWith(".") && !isAbsolute(id) && !id.includes("@oxc-project"),
    logLevel: "silent",
    output: { file },
  });
  return file;
}

/** A path for the bundle of `entry`, in a new directory that is deleted when this process exits. */
export function outputFor(entry: string): string {
  if (scratch === undefined) {
    mkdirSync(cache, { recursive: true });
    const directory = mkdtempSync(join(cache, "programs-"));
    process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
    scratch = directory;
  }
  return join(mkdtempSync(join(scratch, "program-")), `${basename(entry, ".ts")}.mjs`);
}
