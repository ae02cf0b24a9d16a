// State that peers retain for a removed node, in the simulator.
import { expect, it, onTestFinished, vi } from "vitest";
import { missingForLiveness } from "../../jepsen-like/invariants/liveness.js";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { SimCluster } from "../../jepsen-like/world/sim/sim-cluster.js";
import { after } from "../../src/base/time.js";
import { Contacts } from "../../src/core/replication/contacts.js";
import { PairFrames } from "../../src/driver/shard/pair-frames.js";

it("drops a removed node's ledger and awaits no acknowledgement from it", () => {
  const knobs = { ...directedKnobs(5), shards: 6 };
  const cluster = new SimCluster({ seed: 5, knobs, isInsync: () => false });
  cluster.network.faultsDisabled = true;
  cluster.bootAll();
  cluster.runFor(8000);
  expect(missingForLiveness(cluster)).toBeUndefined();
  const leader = cluster.leader();
  const dead = [...cluster.nodes.values()].find((node) => node !== leader);
  const running = leader?.running;
  if (dead === undefined || running === undefined) throw new Error("no leader, or no other node");
  dead.kill();
  cluster.runFor(8000);

  const forget = vi.spyOn(PairFrames.prototype, "forget");
  const isResponseOverdue = vi.spyOn(Contacts.prototype, "isResponseOverdue");
  onTestFinished(() => void vi.restoreAllMocks());
  const { incarnation } = running.driver.state.nodes.get(dead.id) ?? expect.fail("no record");
  const node = { node: dead.id, incarnation };
  const change = { state: "GONE", resting: false, reason: "it is dead" } as const;
  running.process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: after(running.clock.now(), 2000) };
    running.admin.change({ kind: "set-node-state", node, ...change }, options, () => undefined);
  });
  cluster.runFor(3000);
  expect(running.driver.state.nodes.get(dead.id)?.state).toBe("GONE");
  expect(new Set(forget.mock.calls.flat())).toEqual(new Set([dead.id]));
  expect(new Set(forget.mock.contexts).size).toBe(2);
  // An idle node ticks its replicas only when all are due, so it never checks individual ones.
  for (const one of cluster.nodes.values()) one.running?.driver.onTick(() => "again");
  isResponseOverdue.mockClear();
  cluster.runFor(3000);
  expect(new Set(isResponseOverdue.mock.results.map(({ value }) => value))).toEqual(
    new Set([false]),
  );
});
