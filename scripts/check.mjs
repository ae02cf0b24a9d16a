// Runs the CI checks in order. Each prints one line; a failed check also prints its output and
// makes the exit code non-zero. `--only lint,types` selects checks, `--skip tests` excludes them,
// and `--list` lists them.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { performance } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");

const has = (folder) => existsSync(join(root, folder));

/** Whether the purity project has a file to compile besides its globals. */
function hasPureSources() {
  const { include } = JSON.parse(
    stripComments(readFileSync(join(root, "tsconfig.core.json"), "utf8")),
  );
  return include.some((folder) => has(folder) && readdirSync(join(root, folder)).length > 0);
}

function stripComments(text) {
  return text.replace(/^\s*\/\/.*$/gm, "");
}

/** The native compiler, about five times as fast as the one that other tools still need. */
function tsc(project) {
  const state = `node_modules/.cache/${project.replaceAll("/", "-")}.tsbuildinfo`;
  const options = ["--pretty", "false", "--incremental", "--tsBuildInfoFile", state];
  return ["node", "node_modules/typescript-native/bin/tsc", ...options, "-p", project];
}

/** Each step's name, description and command. Commands run with node_modules/.bin on the PATH. */
const steps = [
  [
    "lint",
    "format and lint",
    ["biome", "ci", "--colors=off", "--error-on-warnings", "--max-diagnostics=100", "."],
  ],
  ["types", "types everywhere", tsc("tsconfig.json")],
  [
    "page",
    "types of the console's page",
    tsc("src/console/tsconfig.json"),
    () => has("src/console"),
  ],
  ["purity", "no Node or DOM type on the pure floors", tsc("tsconfig.core.json"), hasPureSources],
  ["layers", "arrows only point down", ["node", "scripts/layers.mjs"]],
  ["dead", "unused files, exports, packages", ["knip", "--no-progress"]],
  ["gen", "src/gen is what proto/ gives", ["node", "scripts/proto.mjs", "--check"]],
  [
    "api",
    "every export of the SDK is documented",
    ["typedoc", "--options", "docs/typedoc.json", "--emit", "none"],
  ],
  ["build", "dist/ builds", ["npm", "run", "--silent", "prepare"]],
  ["package", "the package as npm would publish it", ["publint", "--strict"]],
  [
    "upgrade",
    "released clusters upgrade without a client error",
    ["node", "--import", "./test/support/typescript.mjs", "test/compat/upgrade/run.ts"],
  ],
  ["tests", "vitest", ["vitest", "run"]],
];

const { values: options } = parseArgs({
  options: {
    only: { type: "string" },
    skip: { type: "string" },
    list: { type: "boolean", default: false },
  },
});

function chosen() {
  const named = (list) => list?.split(",").map((name) => name.trim());
  const only = named(options.only);
  const skip = named(options.skip) ?? [];
  for (const name of [...(only ?? []), ...skip]) {
    if (!steps.some((step) => step[0] === name)) throw new Error(`no step is called ${name}`);
  }
  return steps.filter(([name]) => (only?.includes(name) ?? true) && !skip.includes(name));
}

/** Runs one step. Test output is streamed, because the tests take longest. */
function run([name, what, [command, ...args], applies = () => true]) {
  if (!applies()) {
    console.log(`- ${name.padEnd(8)} nothing to check yet`);
    return true;
  }
  const started = performance.now();
  // On Windows, npm and the packages' commands are batch files, which only a shell can run.
  const result = spawnSync([command, ...args].join(" "), {
    shell: true,
    cwd: root,
    encoding: "utf8",
    env: { ...process.env, NO_COLOR: "1", FORCE_COLOR: "0" },
    maxBuffer: 1 << 28,
    stdio: name === "tests" ? "inherit" : "pipe",
  });
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  const ok = result.status === 0;
  if (!ok && name !== "tests") {
    console.log(`--- ${name}: ${[command, ...args].join(" ")}`);
    console.log(`${result.stdout}${result.stderr}${result.error?.message ?? ""}`.trimEnd());
    console.log(`--- end of ${name}`);
  }
  console.log(`${ok ? "✓" : "✗"} ${name.padEnd(8)} ${seconds.padStart(6)} s  ${what}`);
  return ok;
}

function main() {
  if (options.list) {
    for (const [name, what] of steps) console.log(`${name.padEnd(8)} ${what}`);
    return;
  }
  process.env.PATH = join(root, "node_modules", ".bin") + delimiter + process.env.PATH;
  const failed = chosen().filter((step) => !run(step));
  if (failed.length === 0) return;
  console.log(`failed: ${failed.map(([name]) => name).join(", ")}`);
  process.exitCode = 1;
}

try {
  main();
} catch (error) {
  console.error(`check: ${error.message}`);
  process.exitCode = 2;
}
