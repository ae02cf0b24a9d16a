// Installs the packages of test/frameworks, unless they already match its lockfile. They would
// double the size of `npm ci`, so only the commands that need them run this.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runNpm } from "./npm.js";

const folder = fileURLToPath(new URL("../test/frameworks", import.meta.url));
const locked = readFileSync(join(folder, "package-lock.json"));
const installed = join(folder, "node_modules/.installed-lock");

if (!existsSync(installed) || !readFileSync(installed).equals(locked)) {
  console.error("Installing the packages of test/frameworks");
  // Standard output belongs to the command that follows, which may print JSON.
  const options = { cwd: folder, stdio: ["ignore", 2, 2] };
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  process.exitCode = runNpm(["ci", ...flags], options);
  if (process.exitCode === 0) writeFileSync(installed, locked);
}
