// Runs unit tests on the unchanged source code or with one file mutated: reads the task from
// standard input, writes the failures to standard output.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startVitest } from "vitest/node";
import { type MutatedFile, root } from "./marked-source.js";

export type TestRun = { readonly tests: readonly string[]; readonly file?: MutatedFile };

/** A test that failed; `by` is the name of its first error. */
export type FailedTest = { readonly name: string; readonly by: string; readonly message: string };

/** Generous timeouts: only the first failure is reported, so a timeout would hide the real one. */
const timeouts = { testTimeout: 120_000, hookTimeout: 120_000 };

async function run({ tests, file }: TestRun): Promise<FailedTest[]> {
  const mutation = {
    name: "mutation",
    enforce: "pre" as const,
    load: (id: string) => (file !== undefined && id === join(root, file.path) ? file.text : null),
  };
  const untilFirstFailure = { bail: 1, pool: "forks", maxWorkers: 1, ...timeouts };
  const vitest = await startVitest(
    "test",
    [...tests],
    { root, config: false, watch: false, reporters: [{}], ...untilFirstFailure },
    { plugins: [mutation] },
  );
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
    const message = `only ${passed.length} of ${tests.length} files of tests ran to their end`;
    failed.push({ name: tests.join(" "), by: "Error", message });
  }
  await vitest.close();
  return failed;
}

const failed = await run(JSON.parse(readFileSync(0, "utf8")) as TestRun);
writeFileSync(1, JSON.stringify(failed));
process.exit(0);
