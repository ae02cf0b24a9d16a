// `node scripts/run.mjs FILE.ts [ARGS…]` brings dist/ up to date, then runs a demo, benchmark or
// check. The program runs in this process, so it receives signals and sets the exit code itself.
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

const [, , file] = process.argv;
if (file === undefined) {
  console.error("usage: node scripts/run.mjs FILE.ts [ARGS…]");
  process.exit(2);
}
// A separate process, so that the bundlers' memory and threads do not disturb a benchmark.
const build = fileURLToPath(new URL("prepare.mjs", import.meta.url));
const { status } = spawnSync(process.execPath, [build], { stdio: "inherit" });
if (status !== 0) process.exit(status ?? 1);

// The program, and any process that it forks, sees `node --import tsx FILE.ts ARGS…`.
process.argv.splice(1, 2, resolve(file));
process.execArgv.push("--import", "tsx");
await import("tsx");
await import(pathToFileURL(file).href);
