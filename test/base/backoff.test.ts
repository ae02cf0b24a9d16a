// The pauses of an exponential backoff.
import { expect, it } from "vitest";
import { Backoff, pauseAfter } from "../../src/base/backoff.js";

it("doubles up to its limit, and begins again after a success", () => {
  const backoff = new Backoff({ first: 50, max: 300 });
  expect(Array.from({ length: 5 }, () => backoff.next())).toEqual([50, 100, 200, 300, 300]);
  expect(backoff.failures).toBe(5);
  backoff.reset();
  expect(backoff.next()).toBe(50);
});

it("stays within its range after any number of failures", () => {
  expect(pauseAfter(1e6, { first: 1, max: 86_400_000 })).toBe(86_400_000);
  expect(pauseAfter(1e6, { first: 0, max: 100 })).toBe(0);
});
