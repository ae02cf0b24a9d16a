// Records the messages, stored data and interfaces of a release, as fixtures for the compatibility
// tests. Add its commit to test/compat/releases.json first; then `node scripts/record-release.mjs
// COMMIT` fills test/compat/COMMIT. It runs the release's own code in a temporary checkout.
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const interfaces = join(root, "test/compat/interfaces");
const recorders = ["record-bytes.ts", "record-logs.ts", "record-surfaces.ts", "record-stores.ts"];
/** The samples of a version may be written after its release, so they come from this checkout. */
const samples = [
  "samples",
  "byte-files.ts",
  "format.ts",
  "formats.ts",
  "peer-formats.ts",
  "call-formats.ts",
  "batch-formats.ts",
  "record-durable.ts",
  "durable-items.ts",
];

function run(command, args, cwd = root) {
  const result = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (result.status === 0) return result.stdout.trim();
  throw new Error(`${command} ${args.join(" ")}: ${result.stderr || result.error?.message}`);
}

/** Of an earlier release, only the formats that outlive a process stay in `bytes.txt`. */
function dropMessages({ commit }) {
  const folder = join(root, "test/compat", commit.slice(0, 7));
  run("node", ["--import", "tsx", "test/compat/record-stored-only.ts", folder]);
}

function record({ commit, clusterVersion }) {
  const parent = mkdtempSync(join(tmpdir(), "holdfast-release-"));
  const checkout = join(parent, "checkout");
  run("git", ["worktree", "add", "--detach", checkout, commit]);
  try {
    symlinkSync(join(root, "node_modules"), join(checkout, "node_modules"));
    run("node", ["scripts/prepare.mjs"], checkout);
    for (const name of samples) {
      const path = join("test/compat", name);
      cpSync(join(root, path), join(checkout, path), { recursive: true });
    }
    const folder = join(root, "test/compat", commit.slice(0, 7));
    mkdirSync(folder, { recursive: true });
    for (const recorder of clusterVersion < 4 ? recorders : [...recorders, "record-durable.ts"]) {
      // Only the latest release's interfaces are kept.
      const target = recorder === "record-surfaces.ts" ? interfaces : folder;
      const cliArgs = [join("test/compat", recorder), target, String(clusterVersion), commit];
      run("node", ["--import", "tsx", ...cliArgs], checkout);
    }
    // This one drives the release's build from here.
    run("node", ["--import", "tsx", "test/compat/record-applications.ts", commit]);
    console.log(`wrote ${folder}`);
  } finally {
    run("git", ["worktree", "remove", "--force", checkout]);
    rmSync(parent, { recursive: true, force: true });
  }
}

const [name] = process.argv.slice(2);
try {
  if (name === undefined) throw new Error("name the commit of the release");
  const commit = run("git", ["rev-parse", name]);
  const releases = JSON.parse(readFileSync(join(root, "test/compat/releases.json"), "utf8"));
  const release = releases.find((one) => one.commit === commit);
  if (release === undefined) throw new Error(`test/compat/releases.json does not name ${commit}`);
  record(release);
  if (release === releases.at(-1)) dropMessages(releases.at(-2));
} catch (error) {
  console.error(`record-release: ${error.message}`);
  process.exitCode = 1;
}
