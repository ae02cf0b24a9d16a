// The last line of continuous integration: no failure may get lost on the way to it.
import { expect, it } from "vitest";
import { makeScratch } from "./scratch.js";

type Files = Readonly<Record<string, readonly string[]>>;

/** vitest's JSON for files with tests of these outcomes. One without tests could not be loaded. */
function resultsOf(files: Files): string {
  const testResults = Object.entries(files).map(([name, outcomes]) => ({
    name,
    status: outcomes.length === 0 || outcomes.includes("failed") ? "failed" : "passed",
    assertionResults: outcomes.map((status) => ({ status })),
  }));
  return JSON.stringify({ testResults });
}

function summary(failedSteps: number, runs: Readonly<Record<string, Files>>): string {
  using tree = makeScratch();
  for (const [name, files] of Object.entries(runs)) {
    tree.write({ [`${name}.json`]: resultsOf(files) });
  }
  const { stdout, status } = tree.node("scripts/summarize.mjs", `${failedSteps}`, "short", "long");
  return `${stdout.trimEnd()}, exit ${status}`;
}

const short = { a: ["passed", "passed", "skipped"] };
const long = { b: ["passed", "failed"] };

it("counts the tests of both runs", () => {
  expect(summary(0, { short, long: { b: ["passed"] } })).toBe("3 passed, 0 failed, exit 0");
});

it("forgives a file that passes at its second run, and names it", () => {
  expect(summary(0, { short, long, "long-again": { b: ["passed", "passed"] } })).toBe(
    "needed a second run: b\n4 passed, 0 failed, exit 0",
  );
});

it("offers a second run only for failures that the machine can cause", () => {
  const again = (message: string): string => {
    using tree = makeScratch();
    const assertionResults = [{ status: "failed", failureMessages: [message] }];
    const testResults = [{ name: "b", status: "failed", assertionResults }];
    tree.write({ "long.json": JSON.stringify({ testResults }) });
    return tree.node("scripts/summarize.mjs", "--failed", "long.json").stdout;
  };
  expect(again("Error: listen EADDRINUSE")).toBe("b\n");
  expect(again("CacheError: timed out\n    at test/stale.test.ts:1:1")).toBe("b\n");
  for (const message of [
    "Violation: I10: an acknowledged write is gone",
    "AssertionError: expected 'old' to be 'new'",
    "AssertionError: promise rejected CacheError: EADDRINUSE instead of resolving",
    "CacheError: writes of this session were lost",
    "Error: timed out waiting until the row is invalidated",
  ]) {
    expect(again(message), message).toBe("");
  }
});

it("counts a test that fails twice once, and other failed steps beside it", () => {
  expect(summary(1, { short, long, "long-again": long })).toBe("3 passed, 1 failed, exit 1");
  expect(summary(2, { short, long, "long-again": long })).toBe("3 passed, 2 failed, exit 1");
});

it("fails for a file that cannot be loaded, and for a run without results", () => {
  expect(summary(0, { short, long: { b: [] } })).toBe("2 passed, 1 failed, exit 1");
  expect(summary(0, { short })).toBe("2 passed, 1 failed, exit 1");
});
