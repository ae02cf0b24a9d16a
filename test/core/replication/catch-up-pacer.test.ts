// The catch-up rate limit grows over time, and shrinks while client requests are affected.
import { expect, it } from "vitest";
import { CatchUpPacer } from "../../../src/core/replication/catch-up-pacer.js";

/** Sends until the budget for this interval is exhausted. */
function drain(pacer: CatchUpPacer): number {
  let bytes = 0;
  for (; pacer.hasAllowance; bytes++) pacer.spend(1);
  return bytes;
}

function setUp(): { pacer: CatchUpPacer; nextBudget: (overloaded: boolean) => number } {
  const pacer = new CatchUpPacer({ first: 1024, max: 4096, min: 128 });
  const nextBudget = (overloaded: boolean): number => {
    pacer.refill(overloaded);
    return drain(pacer);
  };
  return { pacer, nextBudget };
}

it("halves under load down to the minimum, and recovers slowly", () => {
  const { pacer, nextBudget } = setUp();
  expect(drain(pacer)).toBe(1024);
  expect([true, true, true, true].map(nextBudget)).toEqual([512, 256, 128, 128]);
  expect([false, false].map(nextBudget)).toEqual([192, 256]);
  for (let i = 0; i < 100; i++) nextBudget(false);
  expect(nextBudget(false)).toBe(4096);
});

it("grows quickly until it causes load, and again after an idle period", () => {
  const { pacer, nextBudget } = setUp();
  drain(pacer);
  for (let i = 0; i < 7; i++) nextBudget(false);
  expect(nextBudget(false)).toBe(4096);
  expect(nextBudget(true)).toBe(2048);
  expect(nextBudget(false)).toBe(2048 + 64);
  for (let i = 0; i < 100; i++) pacer.refill();
  drain(pacer);
  expect(nextBudget(false)).toBe(1024 * 1.25);
});

it("returns to the initial rate while nothing is sent", () => {
  const { pacer, nextBudget } = setUp();
  for (let i = 0; i < 100; i++) nextBudget(false);
  pacer.refill();
  pacer.refill();
  expect(drain(pacer)).toBe(4096 - 64);
  for (let i = 0; i < 100; i++) pacer.refill();
  expect(drain(pacer)).toBe(1024);
});
