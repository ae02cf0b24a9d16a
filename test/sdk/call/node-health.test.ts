// Per-node circuit breakers, in virtual time.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";

const unreachableMs = { min: 100, max: 1100 };
const healthWith = (random: () => number) =>
  new NodeHealth({ silentMs: 500, unreachableMs, random });

it("temporarily avoids an unresponsive node, unless it has responded since", () => {
  const health = healthWith(() => 0);
  const suspects: string[] = [];
  health.onSuspect = (address) => void suspects.push(address);
  health.recordResponse("a", 10);
  health.recordTimeout("a", 5, 600);
  expect(health.isSuspect("a", 600)).toBe(false);
  health.recordTimeout("a", 20, 600);
  health.recordTimeout("a", 30, 610);
  expect([health.admits("a", 1109), health.admits("a", 1110)]).toEqual([false, true]);
  expect(suspects).toEqual(["a"]);
});

it("probes a node with one request, whose result decides for the others", () => {
  const health = healthWith(() => 0);
  const suspects: string[] = [];
  health.onSuspect = (address) => void suspects.push(address);
  health.recordTimeout("a", 0, 500);
  expect([health.admits("a", 1000), health.admits("a", 1000)]).toEqual([true, false]);
  // Without a response, the node is still avoided, and no event is repeated.
  health.recordTimeout("a", 1000, 1400);
  expect([health.admits("a", 1899), health.admits("a", 1900)]).toEqual([false, true]);
  // The probing call has ended, so another may probe.
  expect([health.admits("a", 2399), health.admits("a", 2400)]).toEqual([false, true]);
  health.recordResponse("a", 2450);
  expect([health.admits("a", 2451), health.admits("a", 2451)]).toEqual([true, true]);
  expect(suspects).toEqual(["a"]);
});

it("drops the state of a long-unused node", () => {
  const health = healthWith(() => 0);
  health.recordTimeout("a", 0, 500);
  expect([health.isSuspect("a", 10_999), health.isSuspect("a", 11_000)]).toEqual([true, false]);
  expect([health.anySuspect(10_999), health.anySuspect(11_000)]).toEqual([true, false]);
});

it("avoids an unreachable node for a jittered period, or until it responds", () => {
  const random = new Random(1);
  const ends = Array.from({ length: 1000 }, () => {
    const health = healthWith(() => random.float());
    health.recordUnreachable("a", 0);
    const end = health.suspectUntil("a");
    // A call that tries the node anyway does not extend its backoff.
    health.recordUnreachable("a", end - 1);
    expect(health.suspectUntil("a")).toBe(end);
    health.recordResponse("a", 50);
    expect(health.isSuspect("a", 50)).toBe(false);
    return end;
  });
  expect(Math.min(...ends)).toBeLessThan(110);
  expect(Math.max(...ends)).toBeGreaterThan(1090);
});
