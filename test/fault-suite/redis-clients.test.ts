// Redis clients against the production listener in the simulator, under each fault.
import { expect, it } from "vitest";
import { type FinishedJob, runJobs } from "../../jepsen-like/pool/seed-pool.js";
import { faultNames } from "../../jepsen-like/scenarios/redis-clients/faults.js";
import { runRedisClients } from "../../jepsen-like/scenarios/redis-clients/run.js";
import { Recording } from "../../jepsen-like/world/sim/recording.js";
import { repetitions } from "../support/repetitions.js";

it.each([
  ["redis-clients", faultNames],
  ["redis-transactions", ["long-stall", "lag-and-kill", "reshard"]],
])("keeps all guarantees of %s under %j", async (family, faults) => {
  const seedsPerFault = repetitions({ usual: 1, thorough: 4 });
  const jobs = Array.from({ length: seedsPerFault }, () => faults)
    .flat()
    .map((fault, index) => {
      return { scenario: `${family}:${fault}`, seed: 1 + index };
    });
  const reports: FinishedJob[] = [];
  await runJobs(jobs, {}, (report) => reports.push(report));
  for (const [index, { scenario, seed }] of jobs.entries()) {
    const replay = `--scenario ${scenario} --seed ${seed}`;
    expect.soft(reports[index]?.failure, replay).toBeUndefined();
    expect.soft(reports[index]?.operations, replay).toBeGreaterThan(500);
  }
});

it("repeats a seed exactly, also while recording it for a report", async () => {
  const recording = new Recording();
  const first = await runRedisClients("redis-clients:restart", 1);
  const second = await runRedisClients("redis-clients:restart", 1, { recording });
  expect(second.traceHash).toBe(first.traceHash);
  expect(recording.calls.length).toBeGreaterThan(500);
});

it("does not let a pipelined WAIT confirm a write that no backup has", async () => {
  const { failure } = await runRedisClients("redis-clients:deaf-primary", 12290008);
  expect(failure).toBeUndefined();
});
