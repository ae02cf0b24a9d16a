// Simulation seeds under disk faults and overload, with all invariants checked.
import { expect, it } from "vitest";
import { families, requireClean } from "./seeds.js";

it('keeps every invariant over 6 seeds of the family "disk"', () => {
  const reports = requireClean(4009, 6, { only: families.disk });
  const wasCovered = (key: "diskFailure" | "lostTail" | "tornTail" | "refusedStore"): boolean =>
    reports.some(({ coverage }) => coverage[key] > 0);
  expect(wasCovered("diskFailure")).toBe(true);
  expect(wasCovered("lostTail")).toBe(true);
  expect(wasCovered("tornTail")).toBe(true);
  expect(wasCovered("refusedStore")).toBe(true);
});

it('keeps every invariant over 12 seeds of the family "load"', () => {
  const reports = requireClean(5000, 12, { only: families.load });
  expect(reports.some(({ coverage }) => coverage.eviction > 0)).toBe(true);
  expect(reports.some(({ coverage }) => coverage.outOfMemory > 0)).toBe(true);
});
