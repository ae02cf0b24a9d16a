// Runs the programs in dist/ as child processes and captures their output. Tests thus run what `npm
// start` runs, without compiling TypeScript at startup.

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { optimizeLate } from "./support/node-options.js";
import { repoRoot } from "./tooling/scratch.js";

/** The programs, as arguments to `node`. */
export const programs = {
  starter: join(repoRoot, "dist/src/server/local-cluster.js"),
  node: join(repoRoot, "dist/src/server/main.js"),
  cachectl: join(repoRoot, "dist/cli/cachectl.js"),
} as const;

/** The timeout for a graceful shutdown. */
const exitMsMax = 300_000;

/** A process and its output. */
export type CapturedProcess = {
  readonly child: ChildProcess;
  output(): string;
  /** The text on stderr, except the warning about unavailable shards that a slow start causes. */
  errors(): string;
  /** Whether it has exited and all its output has been read. */
  hasExited(): boolean;
};

let isBuilt = false;

/** Brings dist/ up to date. */
export function build(): void {
  if (isBuilt) return;
  const run = spawnSync(process.execPath, ["scripts/prepare.mjs"], {
    cwd: repoRoot,
    encoding: "utf8",
  });
  if (run.status !== 0) throw new Error(`dist/ does not build:\n${run.stdout}${run.stderr}`);
  isBuilt = true;
}

/** Runs a program. The launcher leads a process group, like a shell's job. */
export function launch(
  program: string,
  args: readonly string[],
  folder = repoRoot,
): CapturedProcess {
  build();
  // Any V8 option would invalidate the code cache of cachectl.
  const options = program === programs.cachectl ? [] : [optimizeLate];
  const child = spawn(process.execPath, [...options, program, ...args], {
    cwd: folder,
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, NO_COLOR: "1", FORCE_COLOR: undefined },
    detached: program === programs.starter,
  });
  const output = { output: "", errors: "", hasExited: false };
  child.stdout?.on("data", (data: Buffer) => {
    output.output += data.toString();
  });
  child.stderr?.on("data", (data: Buffer) => {
    output.errors += data.toString();
  });
  child.once("close", () => {
    output.hasExited = true;
  });
  return {
    child,
    output: () => output.output,
    errors: () => output.errors.replace(/^holdfast: some shards are unavailable; .*\n/gm, ""),
    hasExited: () => output.hasExited,
  };
}

/** The exit code of a process, or the signal that ended it, once all its output has been read. */
export async function exitStatusOf({
  child,
  hasExited,
}: CapturedProcess): Promise<number | string | null> {
  if (!hasExited()) await once(child, "close", { signal: AbortSignal.timeout(exitMsMax) });
  return child.exitCode ?? child.signalCode;
}
