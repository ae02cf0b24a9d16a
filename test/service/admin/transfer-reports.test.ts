// Which nodes an operation progress query contacts, in the simulator.
import { expect, it } from "vitest";
import { missingForLiveness } from "../../../jepsen-like/invariants/liveness.js";
import { directedKnobs } from "../../../jepsen-like/scenarios/directed/directed.js";
import { SimCluster } from "../../../jepsen-like/world/sim/sim-cluster.js";
import { requiredShards } from "../../../src/api/grpc/admin/operation-messages.js";
import { after } from "../../../src/base/time.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import type { ShardId } from "../../../src/model/ids.js";
import { replicasOf } from "../../../src/model/shard-map.js";

it("queries only the primaries of the requested moves' shards", () => {
  const knobs = { ...directedKnobs(5), shards: 12, nodes: 4 };
  const cluster = new SimCluster({ seed: 5, knobs, isInsync: () => false });
  cluster.network.faultsDisabled = true;
  cluster.bootAll();
  cluster.runFor(8000);
  expect(missingForLiveness(cluster)).toBeUndefined();
  const leader = cluster.leader()?.running ?? expect.fail("no leader");
  const { driver, resharding } = leader;
  const deadline = () => after(leader.clock.now(), 2000);
  const shard = driver.state.shards.find((one) => one.primary?.node === driver.self);
  const holders = replicasOf(shard ?? expect.fail("it leads no shard")).map(({ node }) => node);
  const to = [...cluster.nodes.keys()].find((node) => !holders.includes(node)) ?? "";
  leader.process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: deadline() };
    resharding.moveShard({ shard: shard?.id ?? 0, from: "", to, reason: "" }, options, () => {});
  });
  cluster.runFor(3000);
  const ids = [...driver.state.operations.values()].flatMap((one) =>
    one.kind === "move" ? [one.id] : [],
  );

  const send = (shardsIn?: (state: ControlState) => ReadonlySet<ShardId>) => {
    // Nodes also poll each other, so wait until such a round has finished.
    let calls = 0;
    cluster.network.intercept = ({ message }) => {
      if (message.kind === "call") calls++;
      return false;
    };
    for (let ms = 0; calls === 0 && ms < 10_000; ms += 10) cluster.runFor(10);
    cluster.runFor(20);
    const contacted = new Set<string>();
    let shards: ShardId[] | undefined;
    cluster.network.intercept = ({ message, from, to }) => {
      if (message.kind === "call" && from === driver.self) contacted.add(to);
      return false;
    };
    leader.process.run("client", () => {
      const take = (_: unknown, reports: ReadonlyMap<ShardId, unknown>) => {
        shards = [...reports.keys()];
      };
      resharding.reports(deadline(), take, shardsIn);
    });
    cluster.runFor(50);
    return { shards, asked: [...contacted] };
  };
  expect(send((state) => requiredShards({ ids, ended: false }, state))).toEqual({
    shards: [shard?.id],
    asked: [to],
  });
  const inFlight = send((state) => requiredShards({ ids: [], ended: false }, state));
  expect(inFlight).toEqual({ shards: [], asked: [] });
  expect(send().shards).toHaveLength(12);
});
