// `npm run coverage [-- VITEST_ARGS…]` runs all tests, or the selected ones, and reports which lines
// of src and cli they executed. Every Node.js process inherits NODE_V8_COVERAGE and records its own
// coverage, so nodes and simulator workers count too, unless they are killed.
//
// While that variable is set, nodes, cachectl and the simulator are not bundled: code that a bundler
// has removed would count as covered.
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { Report } from "c8";

process.chdir(join(import.meta.dirname, ".."));
const reportsDirectory = join(process.cwd(), "coverage");
const tempDirectory = join(reportsDirectory, "raw");

function node(args, env = {}) {
  const options = { stdio: "inherit", env: { ...process.env, ...env } };
  return spawnSync(process.execPath, args, options).status ?? 1;
}

rmSync(reportsDirectory, { recursive: true, force: true });
// Counting slows everything down, so tests wait as long as in CI. Cached code has no counters.
const measured = { NODE_V8_COVERAGE: tempDirectory, NODE_DISABLE_COMPILE_CACHE: "1", CI: "1" };
if (node(["scripts/prepare.mjs"], measured) !== 0) process.exit(1);
const tests = node(["node_modules/vitest/vitest.mjs", "run", ...process.argv.slice(2)], measured);
await Report({
  tempDirectory,
  reportsDirectory,
  reporter: ["text-summary", "lcov"],
  // Source maps attribute the files of dist/ to their sources.
  include: ["{src,cli}/**/*.ts", "dist/{src,cli}/**/*.js"],
  exclude: ["**/src/{gen,console}/**", "**/*.d.ts"],
  // A file that no test loads counts as uncovered.
  all: true,
  src: ["src", "cli"],
  resolve: "",
  omitRelative: true,
  mergeAsync: true,
}).run();
rmSync(tempDirectory, { recursive: true });
console.log("The report is in coverage/lcov-report/index.html");
// Restore the bundles for `npm start`.
process.exitCode = node(["scripts/prepare.mjs"]) || tests;
