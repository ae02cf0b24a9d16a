// Unary gRPC and HTTP requests under overload.
import { afterEach, expect, it, vi } from "vitest";
import { RequestQueue } from "../../src/api/admission/request-queue.js";
import { LoadShedder } from "../../src/base/load-shedder.js";
import { instant } from "../../src/base/time.js";
import { DelayMeter } from "../../src/service/admin/delay-meter.js";
import { startOneNode } from "./one-node.js";

afterEach(() => void vi.restoreAllMocks());

/** Runs 1,000 turns of 10 ms, each with time for one request. Counts the timely responses. */
function goodput(
  arrivals: (turn: number) => number,
  timeoutMs: number,
  hasDeadline: boolean,
): number {
  const turns: (() => void)[] = [];
  const share = { isSpent: true, enqueue: (resume: () => void) => void turns.push(resume) };
  let [now, timely] = [0, 0];
  const clock = { now: () => instant(now) };
  const queue = new RequestQueue({ share, clock, delays: new DelayMeter() });
  for (; now < 10_000; now += 10) {
    const deadline = now + timeoutMs;
    const isAwaited = () => now < deadline;
    const run = (): void => {
      share.isSpent = true;
      if (isAwaited()) timely++;
    };
    const request = { bytes: 0, isSheddable: true, isAwaited, run, reject: () => undefined };
    for (let count = arrivals(now / 10); count > 0; count--) {
      queue.add({ ...request, timeoutMs: hasDeadline ? timeoutMs : undefined });
    }
    share.isSpent = false;
    turns.shift()?.();
  }
  return timely;
}

it.each([true, false])(
  "serves an overload at capacity, and a whole burst (deadline: %s)",
  (hasDeadline) => {
    expect(goodput(() => 5, 500, hasDeadline)).toBeGreaterThan(900);
    expect(goodput((turn) => (turn === 0 ? 450 : 0), 5000, hasDeadline)).toBe(450);
  },
);

it("serves the oldest requests at once when the queue is full", () => {
  const share = { isSpent: true, enqueue: () => undefined };
  const clock = { now: () => instant(0) };
  const queue = new RequestQueue({ share, clock, delays: new DelayMeter() });
  const request = { bytes: 30e6, timeoutMs: 1000, isSheddable: true, isAwaited: () => true };
  const served: number[] = [];
  for (const at of [1, 2, 3, 4])
    queue.add({ ...request, run: () => served.push(at), reject: () => expect.unreachable() });
  expect(served).toEqual([1, 2]);
});

it("sheds reads and writes of both protocols without effect, but no deletes", async () => {
  await using node = await startOneNode();
  const item = { namespace: "default", key: Buffer.from("k") };
  const http = async (path: string) => {
    const headers = { authorization: "Bearer x" };
    const response = await fetch(`http://${node.httpAddress}/${path}`, { headers });
    return `${response.status} ${await response.text()}`;
  };
  vi.spyOn(RequestQueue.prototype, "isFree", "get").mockReturnValue(false);
  expect(await http("get/k")).toBe('200 {"result":null}');
  vi.spyOn(LoadShedder.prototype, "sheds").mockReturnValue(true);
  const calls = { Get: item, Set: item, Batch: { items: [{ set: item }] } };
  for (const [method, request] of Object.entries(calls)) {
    expect((await node.expectError(`CacheService.${method}`, request)).error.code).toBe(
      "OVERLOADED",
    );
  }
  expect(await http("set/k/v")).toMatch(/^429 .*BUSY/);
  expect(await http("del/k")).toBe('200 {"result":0}');
  await node.call("CacheService.Delete", item);
  await node.call("CacheService.Batch", { items: [{ get: item }, { delete: item }] });
});
