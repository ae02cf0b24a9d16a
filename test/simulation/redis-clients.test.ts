// Redis clients against the production listener in the simulator, under each fault.
import { expect, it } from "vitest";
import { faultNames } from "../../jepsen-like/scenarios/redis-clients/faults.js";
import { runRedisClients } from "../../jepsen-like/scenarios/redis-clients/run.js";

it.each(faultNames)("keeps all guarantees under the fault %s", async (fault) => {
  const seed = 1 + faultNames.indexOf(fault);
  const { failure, operations } = await runRedisClients(`redis-clients:${fault}`, seed);
  expect(failure).toBeUndefined();
  expect(operations).toBeGreaterThan(500);
});

it("repeats a seed exactly", async () => {
  const trace = async () => (await runRedisClients("redis-clients:restart", 1)).traceHash;
  expect(await trace()).toBe(await trace());
});

it("does not let a pipelined WAIT confirm a write that no backup has", async () => {
  const { failure } = await runRedisClients("redis-clients:deaf-primary", 12290008);
  expect(failure).toBeUndefined();
});
