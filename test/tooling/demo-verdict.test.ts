// The outcomes of a demo that fail `npm run acceptance -- demos`.
import { expect, it } from "vitest";
import { exitCodes, passes, verdictOf } from "../demo/verdict.js";

it.each([true, false])(
  "passes only correct, undisrupted runs (targets met: %s)",
  (meetsTargets) => {
    const passed = (isCorrect: boolean, isDisrupted: boolean) =>
      passes(verdictOf({ isCorrect, isDisrupted, meetsTargets }).code, { maySkip: true });
    expect(passed(true, false)).toBe(true);
    expect([passed(true, true), passed(false, false), passed(false, true)]).not.toContain(true);
  },
);

it("fails a demo that crashes, is killed, or is skipped in CI", () => {
  for (const code of [1, null, exitCodes.skipped])
    expect(passes(code, { maySkip: false })).toBe(false);
});
