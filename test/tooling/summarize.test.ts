// The CI summary must report every failure.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { errorTable } from "../../src/model/cache-error.js";
import { makeScratch, repoRoot } from "./scratch.js";

type Files = Readonly<Record<string, readonly string[]>>;

/** A vitest JSON report with the given outcomes. A file without tests stands for a load failure. */
function resultsOf(files: Files): string {
  const testResults = Object.entries(files).map(([name, outcomes]) => ({
    name,
    status: outcomes.length === 0 || outcomes.includes("failed") ? "failed" : "passed",
    assertionResults: outcomes.map((status, at) => ({ status, fullName: `test ${at}` })),
  }));
  return JSON.stringify({ testResults });
}

function summary(failedSteps: readonly string[], runs: Readonly<Record<string, Files>>): string {
  using tree = makeScratch();
  for (const [name, files] of Object.entries(runs)) {
    tree.write({ [`${name}.json`]: resultsOf(files) });
  }
  tree.write({ steps: failedSteps.join("\n") });
  const { stdout, status } = tree.node("scripts/summarize.mjs", "steps", "short", "long");
  return `${stdout.trimEnd()}, exit ${status}`;
}

const short = { a: ["passed", "passed"] };
const long = { b: ["passed", "failed"] };

it("counts the tests of both runs", () => {
  expect(summary([], { short, long: { b: ["passed"] } })).toBe("3 passed, 0 failed, exit 0");
});

it.each(["skipped", "pending", "todo"])("fails a %s test unless another run has it", (status) => {
  const runs = { short, long: { b: [status] } };
  expect(summary([], runs)).toBe("FAILED skipped: b > test 0\n2 passed, 1 failed, exit 1");
  expect(summary([], { ...runs, repeat: { b: ["passed"] } })).toBe("2 passed, 0 failed, exit 0");
});

it("accepts skips and jobs without tests in a partial run, but no missing results", () => {
  using tree = makeScratch();
  tree.write({ steps: "", "short.json": resultsOf({ a: ["passed", "skipped"] }) });
  const statusOf = (...names: string[]) =>
    tree.node("scripts/summarize.mjs", "--partial", "steps", ...names).status;
  expect([statusOf("short"), statusOf(), statusOf("short", "long")]).toEqual([0, 0, 1]);
});

const read = (path: string): string => readFileSync(join(repoRoot, path), "utf8");

it.each([
  ["ordinary", "ci"],
  ["nightly", "nightly"],
])("has every %s job of .ci/run in its workflow", (kind, workflow) => {
  const jobs = new RegExp(`^${kind}_jobs=\\((.+)\\)$`, "m").exec(read(".ci/run"))?.[1]?.split(" ");
  const { matrix } = parse(read(`.github/workflows/${workflow}.yml`)).jobs.run.strategy;
  expect(matrix.job).toEqual(jobs);
  for (const job of matrix.job) expect(read(".ci/run")).toContain(`\njob_${job}() {`);
});

it("accepts and reports a file that passes on its second run, in any job", () => {
  const again = { b: ["passed", "passed"] };
  expect(
    summary([], { short, long, "long-again": again, repeat: long, "repeat-again": again }),
  ).toBe("RETRIED long: b\nRETRIED repeat: b\n4 passed, 0 failed, exit 0");
});

it("retries only the error codes that a busy machine can cause", async () => {
  const { areEnvironmental } = await import(
    new URL("../../scripts/retry-causes.js", import.meta.url).href
  );
  expect(
    Object.keys(errorTable)
      .filter((code) => areEnvironmental([code]))
      .sort(),
  ).toEqual([
    "DEADLINE_EXCEEDED",
    "INDETERMINATE",
    "NOT_ENOUGH_REPLICAS",
    "NO_LEADER",
    "NO_PRIMARY",
    "OVERLOADED",
  ]);
});

it("retries an upgrade only if it lost nothing and every error is environmental", () => {
  using tree = makeScratch();
  const isRetried = (lost: number, ...messages: string[]): boolean => {
    tree.write({ "upgrade.json": JSON.stringify({ lost, messages }) });
    return tree.node("scripts/summarize.mjs", "--upgrade", "upgrade.json").status === 0;
  };
  const timeout = "client: set: INDETERMINATE timed out";
  expect(isRetried(0, timeout)).toBe(true);
  expect(isRetried(1, timeout)).toBe(false);
  expect(isRetried(0, timeout, "the nodes came to different states")).toBe(false);
});

it("offers a second run only for failures that the machine can cause", () => {
  const rerunFor = (message: string, ...errorCodes: string[]): string => {
    using tree = makeScratch();
    const assertionResults = [
      { status: "failed", failureMessages: [message], meta: { errorCodes } },
    ];
    const testResults = [{ name: "b", status: "failed", assertionResults }];
    tree.write({ "long.json": JSON.stringify({ testResults }) });
    return tree.node("scripts/summarize.mjs", "--failed", "long.json").stdout;
  };
  expect(rerunFor("Error: listen EADDRINUSE")).toBe("b\n");
  const timeout = "CacheError: timed out\n    at test/stale.test.ts:1:1";
  expect(rerunFor(timeout, "DEADLINE_EXCEEDED")).toBe("b\n");
  expect(rerunFor(timeout, "INTERNAL")).toBe("");
  for (const message of [
    "Violation: I10: an acknowledged write is gone",
    "AssertionError: expected 'old' to be 'new'",
    "AssertionError: promise rejected CacheError: EADDRINUSE instead of resolving",
    "Error: the cluster did not start:\nTypeError: x is not a function",
    "CacheError: writes of this session were lost",
    "Error: timed out waiting until the row is invalidated",
  ]) {
    expect(rerunFor(message), message).toBe("");
  }
});

it("names every failed step and test once, also those of a run that only repeats tests", () => {
  const steps = ["checks: lint", "short", "long", "repeat"];
  expect(summary(steps, { short, long, "long-again": long, repeat: long }).split("\n")).toEqual([
    "RETRIED long: b",
    "FAILED checks: lint",
    "FAILED short: an error outside of any test",
    "FAILED long: b > test 1",
    "FAILED repeat: b > test 1",
    "3 passed, 4 failed, exit 1",
  ]);
});

it("fails for a file that cannot be loaded, and for a run without results", () => {
  expect(summary([], { short, long: { b: [] } })).toBe(
    "FAILED long: b\n2 passed, 1 failed, exit 1",
  );
  expect(summary([], { short })).toBe("FAILED long: no results\n2 passed, 1 failed, exit 1");
});
