// The catch-up rate limit grows over time, and shrinks while client requests are affected.
import { expect, it } from "vitest";
import { CatchUpPacer } from "../../src/replication/catch-up-pacer.js";

/** Sends until the budget for this interval is exhausted. */
function drain(pacer: CatchUpPacer): number {
  let bytes = 0;
  for (; pacer.open; bytes++) pacer.spend(1);
  return bytes;
}

function setUp(): { pacer: CatchUpPacer; under: (overloaded: boolean) => number } {
  const pacer = new CatchUpPacer({ first: 1024, max: 4096, min: 128 });
  const under = (overloaded: boolean): number => {
    pacer.refill(overloaded);
    return drain(pacer);
  };
  return { pacer, under };
}

it("halves under load down to the minimum, and recovers slowly", () => {
  const { pacer, under } = setUp();
  expect(drain(pacer)).toBe(1024);
  expect([true, true, true, true].map(under)).toEqual([512, 256, 128, 128]);
  expect([false, false].map(under)).toEqual([192, 256]);
  for (let i = 0; i < 100; i++) under(false);
  expect(under(false)).toBe(4096);
});

it("grows quickly until it causes load, and again after an idle period", () => {
  const { pacer, under } = setUp();
  drain(pacer);
  for (let i = 0; i < 7; i++) under(false);
  expect(under(false)).toBe(4096);
  expect(under(true)).toBe(2048);
  expect(under(false)).toBe(2048 + 64);
  for (let i = 0; i < 100; i++) pacer.refill();
  drain(pacer);
  expect(under(false)).toBe(1024 * 1.25);
});

it("returns to the initial rate while nothing is sent", () => {
  const { pacer, under } = setUp();
  for (let i = 0; i < 100; i++) under(false);
  pacer.refill();
  pacer.refill();
  expect(drain(pacer)).toBe(4096 - 64);
  for (let i = 0; i < 100; i++) pacer.refill();
  expect(drain(pacer)).toBe(1024);
});
