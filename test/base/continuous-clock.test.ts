// The clock counts each suspension once and at once, and nothing else moves it.
import { expect, it } from "vitest";
import { continuousClock } from "../../src/base/continuous-clock.js";

type Step = readonly [monotonic: number, wall: number, uptime: number];

function machine(platform = "linux") {
  const time = { monotonic: 0, wall: 1e12, uptime: 5e6 };
  const hooks = { onUptime: (): void => undefined };
  const now = continuousClock({
    platform,
    monotonic: () => time.monotonic,
    wall: () => time.wall,
    uptime: () => {
      hooks.onUptime();
      return time.uptime;
    },
  });
  const advance = ([monotonic, wall, uptime]: Step): void => {
    time.monotonic += monotonic;
    time.wall += wall;
    time.uptime += uptime;
  };
  return { now, advance, hooks };
}

const events: readonly (readonly [name: string, step: Step, countedMs: number])[] = [
  ["running", [5000, 5000, 5000], 5000],
  ["a suspension", [10, 60_010, 60_010], 60_010],
  ["a short suspension", [0, 2000, 2000], 0],
  ["a suspension and a wall clock set forward", [0, 900_000, 60_000], 60_000],
  ["a wall clock set forward", [10, 60_000, 10], 10],
  ["a wall clock set back", [10, -60_000, 10], 10],
  ["an uptime that jumps forward", [1000, 1000, 1e9], 1000],
  ["an uptime that jumps back", [1000, 1000, -1e6], 1000],
];

it.each(events)("counts every event correctly after %s", (_name, first, firstMs) => {
  for (const [name, second, secondMs] of events) {
    const { now, advance } = machine();
    advance(first);
    expect([now(), now()]).toEqual([firstMs, firstMs]);
    advance(second);
    expect(now(), name).toBe(firstMs + secondMs);
  }
});

it("does not count a stall during its own reading twice", () => {
  const { now, advance, hooks } = machine();
  hooks.onUptime = () => advance([9000, 9000, 9000]);
  advance([1000, 1000, 1000]);
  expect(now()).toBe(10_000);
});

it("is the monotonic clock on other platforms, and where the uptime is denied", () => {
  const denied = machine();
  denied.hooks.onUptime = () => {
    throw new Error("denied");
  };
  for (const { now, advance } of [machine("darwin"), machine("win32"), denied]) {
    advance([10, 60_000, 60_000]);
    expect(now()).toBe(10);
  }
});
