// Runs npm on any platform. On Windows `npm` is a batch file, which cannot be spawned without a
// shell, so this prefers the program that npm names in the environment of its scripts.
import { spawnSync } from "node:child_process";
import { dirname, join } from "node:path";

function npmCommand() {
  const { npm_execpath: running = "" } = process.env;
  if (running.endsWith("npm-cli.js")) return [process.execPath, running];
  if (process.platform !== "win32") return ["npm"];
  return [process.execPath, join(dirname(process.execPath), "node_modules/npm/bin/npm-cli.js")];
}

/** Returns npm's exit code. */
export function runNpm(args, options = {}) {
  const [program, ...rest] = [...npmCommand(), ...args];
  const { status, error } = spawnSync(program, rest, { stdio: "inherit", ...options });
  if (error !== undefined) console.error(`cannot run npm: ${error.message}`);
  return status ?? 1;
}
