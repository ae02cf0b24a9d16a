// Runs unit tests for mutation testing: reads their paths from standard input, and writes the
// failures to standard output. test/support/typescript-hooks.js substitutes the mutated file.

import { readFileSync, writeFileSync } from "node:fs";
import { startVitest } from "vitest/node";

/** A test that failed; `by` is the name of its first error. */
export type FailedTest = { readonly name: string; readonly by: string; readonly message: string };

/** Generous timeouts: only the first failure is reported, so a timeout would hide the real one. */
const timeouts = { testTimeout: 120_000, hookTimeout: 120_000 };

async function run(tests: string[]): Promise<FailedTest[]> {
  const options = { watch: false, reporters: [{}], bail: 1, maxWorkers: 1, ...timeouts };
  const vitest = await startVitest("test", tests, options);
  const failed: FailedTest[] = [];
  for (const module of vitest.state.getTestModules()) {
    for (const { message, name } of module.errors()) {
      failed.push({ name: module.moduleId, by: name ?? "Error", message });
    }
    for (const test of module.children.allTests("failed")) {
      const [error] = test.result().errors ?? [];
      const { name: by = "Error", message = "" } = error ?? {};
      failed.push({ name: test.fullName, by, message });
    }
  }
  // A worker that did not start in time leaves no failed test, and must not count as a clean run.
  const passed = vitest.state.getTestModules().filter((module) => module.state() === "passed");
  if (failed.length === 0 && passed.length < tests.length) {
    const message = `only ${passed.length} of ${tests.length} test files finished`;
    failed.push({ name: tests.join(" "), by: "Error", message });
  }
  await vitest.close();
  return failed;
}

const failed = await run(JSON.parse(readFileSync(0, "utf8")) as string[]);
writeFileSync(1, `\n${JSON.stringify(failed)}`);
process.exit(0);
