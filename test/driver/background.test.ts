// The background budget: the length of its slices, and its shares at each level of load.
import { expect, it } from "vitest";
import type { Priority } from "../../src/driver/background.js";
import { EventLoop } from "./event-loop.js";

function endlessJob(loop: EventLoop, priority: Priority, stepMs = 0.05) {
  const job = {
    priority,
    steps: 0,
    share: (): number => (job.steps * stepMs) / loop.now,
    step(): boolean {
      loop.now += stepMs;
      job.steps++;
      return true;
    },
  };
  loop.background.add(job);
  return job;
}

it.each([
  ["low", 0, 1],
  ["low", 0.01, 0.1],
  ["normal", 0.01, 0.5],
  ["urgent", 0.01, 0.95],
  ["low", 10, 0.05],
  ["normal", 2, 0.25],
  ["normal", 10, 0.25],
  ["urgent", 10, 0.25],
] as const)("gives %s work beside turns of %d ms a share of %d", (priority, requestMs, share) => {
  const loop = new EventLoop();
  const job = endlessJob(loop, priority);
  loop.run(5000, requestMs);
  expect(job.share() / share).toBeGreaterThan(0.9);
  expect(job.share() / share).toBeLessThan(1.1);
});

it("delays a request by one slice however many jobs there are, and starves none", () => {
  const loop = new EventLoop();
  const jobs = (["urgent", "normal", "low"] as const).flatMap((priority) =>
    Array.from({ length: 10 }, () => endlessJob(loop, priority)),
  );
  loop.run(1000, 0.01);
  expect(loop.longestMs).toBeLessThan(0.3);
  for (const job of jobs) expect(job.share()).toBeGreaterThan(0.01);
});

it("keeps its slices short after a pause of the process", () => {
  const loop = new EventLoop();
  endlessJob(loop, "normal");
  loop.run(100, 0.01);
  loop.now += 500;
  loop.run(100, 0.01);
  expect(loop.longestMs).toBeLessThan(0.5);
});

it("lets time pass between slices if work takes none", () => {
  const loop = new EventLoop();
  const job = endlessJob(loop, "urgent", 0);
  loop.run(10);
  expect(job.steps).toBeGreaterThan(100);
  expect(job.steps).toBeLessThan(1000);
});

it("runs a job once if it is added twice, and needs no turn for a periodic check", () => {
  const loop = new EventLoop();
  let steps = 0;
  const job = { priority: "low", step: () => ++steps < 0 } as const;
  loop.background.add(job);
  loop.background.run(job);
  loop.run(10);
  expect(steps).toBe(1);
  loop.background.run(job);
  expect([steps, loop.pending.size]).toEqual([2, 0]);
});
