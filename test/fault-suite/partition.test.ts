// Simulation seeds under network partitions, with all invariants checked.
import { expect, it } from "vitest";
import { families, requireClean } from "./seeds.js";

it('keeps every invariant over 8 seeds of the family "partition"', () => {
  const reports = requireClean(1000, 8, { only: families.partition });
  expect(reports.some(({ coverage }) => coverage.failover > 0)).toBe(true);
});
