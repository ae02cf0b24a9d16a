// Admin requests under concurrent state changes: a retry through another node gets the original
// result, and a request that races with a change still completes.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";
import { instant } from "../../src/base/time.js";
import type {
  AdminChangeOptions,
  AdminService,
  ChangeResult,
} from "../../src/service/admin/admin-service.js";

type AdminCall = (
  admin: AdminService,
  options: AdminChangeOptions,
  done: (changed: ChangeResult) => void,
) => void;

/** Runs one request, with its id, at a node. */
function request(stage: Stage, node: SimNode, call: AdminCall): ChangeResult | undefined {
  let changed: ChangeResult | undefined;
  const { process, clock, admin } = stage.running(node);
  process.run("client", () => {
    const deadline = instant(clock.now() + 3000);
    call(admin, { requestId: "the same", basisIndex: 1, deadline }, (response) => {
      changed = response;
    });
  });
  stage.eventually("a response", () => changed !== undefined);
  return changed;
}

function bootCluster(): Stage {
  const stage = new Stage({ seed: 1, knobs: directedKnobs(1) });
  stage.boot();
  return stage;
}

it("returns a retried namespace change's original result, not a version conflict", () => {
  const stage = bootCluster();
  const expectVersion = stage.cluster.control.newest.namespaces.get("strict")?.version ?? 0;
  const change = { name: "strict", config: { eviction: "lfu" }, expectVersion };
  const call: AdminCall = (admin, options, done) => admin.setNamespace(change, options, done);
  const first = request(stage, stage.node(1), call);
  expect(first?.ok).toBe(true);
  expect(request(stage, stage.node(2), call)).toEqual(first);
});

it("returns a retried handover's original result although its target is now primary", () => {
  const stage = bootCluster();
  const shard = stage.shard(0);
  const to = stage.others(stage.primary(0))[0]?.id ?? "";
  const handover = { shard: shard.id, to, reason: "the test asks" };
  const call: AdminCall = (admin, options, done) => admin.failoverShard(handover, options, done);
  const first = request(stage, stage.node(1), call);
  expect(first?.ok).toBe(true);
  expect(request(stage, stage.node(2), call)).toEqual(first);
});

it("hands a shard over although its in-sync set changes during the request", () => {
  const stage = bootCluster();
  const [leader, target, spare] = [stage.leader(), stage.node(2), stage.node(3)];
  const shard = stage.shardWhere(({ primary }) => primary?.node === leader.id);
  const handover = { shard: shard.id, to: target.id, reason: "the test asks" };
  let changed: ChangeResult | undefined;
  const inFlight = stage.hold({ from: target, to: leader, kind: "call" });
  const { process, clock, admin } = stage.running(target);
  process.run("client", () => {
    const options = {
      requestId: "overtaken",
      basisIndex: 0,
      deadline: instant(clock.now() + 9000),
    };
    admin.failoverShard(handover, options, (response) => {
      changed = response;
    });
  });
  // Outlast the timeout for reads from an unresponsive leader, so that the request is decided.
  stage.runFor(1200);
  stage.kill(spare);
  stage.eventually("a smaller in-sync set", () => stage.shard(shard.id).inSync.length === 2);
  inFlight.release();
  stage.eventually("a response", () => changed !== undefined);
  expect(changed).toMatchObject({ ok: true });
  expect(stage.shard(shard.id).primary?.node).toBe(target.id);
});
