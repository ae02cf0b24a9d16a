// When a node monitors its event loop delay, and when it extends leases.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Duration, Instant } from "../../../src/base/time.js";
import { defaultSettings } from "../../../src/model/settings.js";
import { adaptLeases } from "../../../src/server/node/adaptive-lease.js";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** An idle leader with a fake clock. */
function leader(settings = defaultSettings) {
  let now = 1000;
  let receive = (_now: Instant, _lateMs: Duration): void => undefined;
  const onTick = (listener: typeof receive): void => {
    receive = listener;
  };
  const node = { self: "n1", leader: "n1", state: { settings }, onTick };
  const change = vi.fn();
  const clock = { now: () => now as Instant, wall: () => now };
  const stop = adaptLeases(node as never, { change }, clock as never);
  /** Advances by one tick interval, plus a process pause of `lateMs`. */
  const tick = (lateMs = 0): void => {
    now += 50;
    vi.advanceTimersByTime(50);
    now += 50 + lateMs;
    vi.advanceTimersByTime(50);
    receive(now as Instant, lateMs);
  };
  const idle = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 100) tick();
  };
  const changes = () => change.mock.calls.map(([command]) => command.change);
  return { tick, idle, changes, stop };
}

it("needs no timer while ticks are on time, and only for a while after a late one", () => {
  const { tick, idle, changes } = leader();
  idle(5000);
  expect(vi.getTimerCount()).toBe(0);
  tick(40);
  expect(vi.getTimerCount()).toBe(1);
  idle(10_100);
  expect([vi.getTimerCount(), changes()]).toEqual([0, []]);
});

it("lengthens leases after two long pauses, the first while idle", () => {
  const { tick, idle, changes, stop } = leader();
  tick(300);
  idle(2000);
  expect(changes()).toEqual([]);
  tick(300);
  expect(changes()).toMatchObject([{ leaseMs: 4000, leaseUsualMs: 1000 }]);
  stop();
  expect(vi.getTimerCount()).toBe(0);
});

it("returns to the default lease after a quiet minute", () => {
  const { idle, changes } = leader({ ...defaultSettings, leaseMs: 4000, leaseUsualMs: 1000 });
  idle(61_000);
  expect(changes()).toMatchObject([{ leaseMs: 1000, leaseUsualMs: undefined }]);
});
