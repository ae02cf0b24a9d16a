// The advice for a namespace whose journal cannot be restored.
import { expect, it } from "vitest";
import { journalProblem } from "../../src/model/disk-health.js";

it("recommends more memory, not a lossy recovery, when a replay does not fit", () => {
  const failures = ["on n1, out of memory: cannot allocate an item of 9 bytes"];
  const advice = journalProblem("jobs", { failures });
  expect(advice).toContain("more --memory");
  expect(advice).not.toContain("namespace recover");
});

it("reports the corruption and the command that accepts the loss", () => {
  const damage = ["on n1, journal file 1.journal is corrupt at byte 70"];
  expect(journalProblem("jobs", { damage })).toMatch(/byte 70.*namespace recover jobs/);
});
