// Builds a release from the repository's history with its original dependencies, and caches the
// result.
import { execFile, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildSync } from "esbuild";
import { repoRoot } from "../../tooling/scratch.js";

const cache = join(repoRoot, ".test-results", "releases");
/** The files of a node, its client and its command line. */
const parts = ["package.json", "package-lock.json", "proto", "src", "cli"];
/** No dependency needs an install script. */
const install = ["ci", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"];

/**
 * The folder of a release's build; its `dist/` is laid out as this checkout's.
 * @throws {Error} when the history does not reach back to it, or it cannot be built
 */
export function buildOf(commit: string): string {
  return cachedBuild(commit, join(cache, commit), (staging) => {
    run("tar", ["-x"], staging, run("git", ["archive", commit, ...parts], repoRoot));
    run("npm", [...install, "--omit=dev"], staging);
    compile(staging);
  });
}

/** Like {@link buildOf}, but by the release's own slower build, whose bundling affects speed. */
export function shippedBuildOf(commit: string): string {
  return cachedBuild(commit, join(cache, `${commit}-shipped`), (staging) => {
    run("tar", ["-x"], staging, run("git", ["archive", commit], repoRoot));
    run("npm", install, staging);
    run(process.execPath, ["scripts/prepare.mjs"], staging);
  });
}

/** Runs the `cachectl` of a build, and returns its output. Rejects unless it exits with 0. */
export async function runCachectl(
  build: string,
  endpoints: readonly string[],
  args: readonly string[],
): Promise<string> {
  const program = join(build, "dist/cli/cachectl.js");
  const flags = ["--endpoints", endpoints.join(), "--timeout", "60s"];
  return (await promisify(execFile)(process.execPath, [program, ...args, ...flags])).stdout;
}

function cachedBuild(commit: string, folder: string, build: (staging: string) => void): string {
  if (existsSync(folder)) return folder;
  requireHistory(commit);
  const staging = `${folder}.${process.pid}`;
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging, { recursive: true });
  try {
    build(staging);
    renameSync(staging, folder);
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return folder;
}

function requireHistory(commit: string): void {
  const probe = spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: repoRoot });
  if (probe.status === 0) return;
  const where = existsSync(join(repoRoot, ".git"))
    ? "the history of this clone does not reach back to it; run `git fetch --unshallow`"
    : "this folder is no git checkout";
  throw new Error(`release ${commit.slice(0, 7)} cannot be built: ${where}`);
}

/** The release was already type-checked, so only strip the types. */
function compile(folder: string): void {
  const sources = ["src", "cli"].flatMap((part) => {
    const files = readdirSync(join(folder, part), { recursive: true, encoding: "utf8" });
    return files.filter((file) => /(?<!\.d)\.ts$/.test(file)).map((file) => join(part, file));
  });
  buildSync({
    absWorkingDir: folder,
    entryPoints: sources,
    outbase: ".",
    outdir: "dist",
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "warning",
  });
  for (const part of ["src", "cli", "proto"]) {
    const filter = (path: string): boolean => !path.endsWith(".ts");
    cpSync(join(folder, part), join(folder, "dist", part), { recursive: true, filter });
  }
}

function run(command: string, args: readonly string[], cwd: string, input?: Buffer): Buffer {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    cwd,
    input,
    maxBuffer: 1 << 28,
  });
  if (status === 0) return stdout;
  const reason = error?.message ?? stderr.toString().trim();
  throw new Error(`${command} ${args.slice(0, 2).join(" ")} failed: ${reason}`);
}
