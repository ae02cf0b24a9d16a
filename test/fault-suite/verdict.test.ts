// The fault suite's verdicts and progress lines.
import { expect, it } from "vitest";
import { Progress } from "../../jepsen-like/command/progress.js";
import {
  combineOutcomes,
  hasPassed,
  type RunOutcome,
  verdictText,
} from "../../src/drill/report/verdict.js";

const clean: RunOutcome = { operations: 1125, faults: 1, checks: { I7: 9, I10: 2 }, failedBy: [] };

it("summarizes passing runs", () => {
  expect(verdictText(combineOutcomes([clean, { ...clean, checks: { I7: 1, order: 1 } }]))).toBe(
    "Passed: 2 faults injected, 2,250 operations checked, 3 guarantees verified, no failures",
  );
});

it.each<[Partial<RunOutcome>, string]>([
  [{ operations: 0 }, "no operations checked"],
  [{ checks: {} }, "no operations checked"],
  [{ gaps: ["no fault was injected"] }, "no fault was injected"],
  [{ failedBy: ["I7", "I7"] }, "violation of I7 single primary;"],
  [{ failedBy: ["TypeError"] }, "unexpected error (TypeError)"],
])("fails with %j, even beside a passing run", (change, reason) => {
  const failed = { ...clean, ...change };
  for (const outcome of [failed, combineOutcomes([clean, failed])]) {
    expect(hasPassed(outcome)).toBe(false);
    expect(verdictText(outcome)).toContain(`Failed: ${reason}`);
  }
});

it.each([
  [false, "at 0\nat 10000\n"],
  [true, ["", "at 0", "at 500", "at 100", ""].join("\r\u001b[K")],
])("shows progress (on a terminal: %s)", (isTTY, expected) => {
  const written: string[] = [];
  const progress = new Progress({ isTTY, columns: 7, write: (text) => written.push(text) });
  for (const now of [0, 500, 10_000]) progress.show(`at ${now}`, now);
  progress.clear();
  expect(written.join("")).toBe(expected);
});
