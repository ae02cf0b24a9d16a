// `npm run acceptance -- demos`: runs every demo of package.json briefly, and exits with 0 when all
// are correct. Speed targets are ignored, since short runs measure nothing.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removeOnExit } from "../support/command-line.js";
import { repoRoot } from "../support/machine.js";
import { PortBlock } from "../support/port-block.js";
import { exitCodes, passes } from "./verdict.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-demos-"));
removeOnExit(folder);

/** The arguments for a short run of each demo. */
const shortRuns: Readonly<Record<string, readonly string[]>> = {
  "demo:regions": ["--quick"],
  "demo:origins": ["--json", "--rows=5000", "--only=updates"],
  "demo:migration": ["--json", "--rows=500", "--nodes=1"],
  "demo:reshard": ["--json", "--quick"],
  "demo:queries": ["--json", "--reads=500", "--seconds=1", "--samples=5"],
  "demo:stampede": ["--json"],
  "demo:cold": ["--json", `--html=${join(folder, "cold.html")}`],
  "demo:hotkey": ["--json", "--quick", `--html=${join(folder, "hotkey.html")}`],
  "demo:memory": ["--quick"],
};
const demoMsMax = 300_000;
const maySkip = !process.env["CI"];

/** Returns whether the demo passed. */
async function run(name: string, script: string, args: readonly string[]): Promise<boolean> {
  await using ports = await PortBlock.reserve();
  const startedAt = performance.now();
  const program = script.split(" ").at(-1) ?? "";
  const all = ["--import", "tsx", program, ...args, `--base-port=${ports.base}`];
  const child = spawn(process.execPath, all, { cwd: repoRoot, timeout: demoMsMax });
  const printed = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].on("data", (data: Buffer) => {
      printed[stream] += data.toString();
    });
  }
  const [code] = await once(child, "close");
  const ok = passes(code, { maySkip });
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  const note = code === exitCodes.skipped ? `, skipped: ${printed.stderr.trim()}` : "";
  console.log(`${ok ? "✓" : "✗"} ${seconds.padStart(5)} s  ${name}${note}`);
  if (!ok) console.log(`${printed.stdout}${printed.stderr}exit code ${code}`);
  return ok;
}

const { scripts }: { scripts: Record<string, string> } = JSON.parse(
  readFileSync(join(repoRoot, "package.json"), "utf8"),
);
const missing = Object.keys(scripts).filter((name) => /^demo:/.test(name) && !(name in shortRuns));
if (missing.length > 0) throw new Error(`no short run is defined for ${missing.join(", ")}`);
const chosen = process.argv.slice(2);
// One at a time, so that no demo starves another. A failure is never retried.
for (const [name, args] of Object.entries(shortRuns)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  if (!(await run(name, scripts[name] ?? "", args))) process.exitCode = 1;
}
