// A drain is rejected if the other nodes could not hold what cannot be evicted. Its dry run
// predicts that, or else the moves.
import { expect, it, vi } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { instant } from "../../src/base/time.js";
import { CacheError } from "../../src/model/cache-error.js";
import type { ChangeResult } from "../../src/service/admin/admin-service.js";
import type { RebalancePlan } from "../../src/service/admin/resharding.js";

const mib = 1024 ** 2;
const nothing = { bytes: 0, hot: 0 };

/** Three nodes of 1 GiB with two replicas. Each of the three shards reports the given usage. */
function drain(pinnedMib: number, evictableMib: number): ChangeResult | undefined {
  const knobs = directedKnobs(1);
  const stage = new Stage({
    seed: 1,
    knobs: { ...knobs, settings: { ...knobs.settings, copies: 2 } },
  });
  stage.boot();
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    const config = { eviction: "none", max_bytes: "32kb" };
    admin.createNamespace({ name: "sessions", config }, options, done);
  });
  const [poolPinned, bytes] = [pinnedMib * mib, evictableMib * mib];
  const usage = { bytes: poolPinned + bytes, pool: { bytes, hot: 0 }, fixed: nothing, poolPinned };
  for (const node of stage.cluster.nodes.values()) {
    for (const { store } of stage.running(node).driver.shardDrivers()) {
      vi.spyOn(store, "usage").mockReturnValue(usage);
    }
  }
  let plan = undefined as RebalancePlan | CacheError | undefined;
  let changed: ChangeResult | undefined;
  const { process, clock, resharding, driver } = stage.running(stage.leader());
  process.run("client", () => {
    resharding.planDrain({ node: "n3" }, instant(clock.now() + 5000), (response) => {
      plan = response;
    });
  });
  stage.until("a plan", () => plan !== undefined);
  expect([...driver.state.nodes.values()].filter(({ drained }) => drained)).toEqual([]);
  process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: instant(clock.now() + 5000) };
    resharding.drainNode({ node: "n3", reason: "test" }, options, (response) => {
      changed = response;
    });
  });
  stage.until("a response", () => changed !== undefined);
  if (plan instanceof CacheError) expect(changed).toEqual({ ok: false, error: plan });
  else {
    stage.until("the drain's end", () => driver.state.inProgress.size === 0);
    const moves = [...driver.state.operations.values()].filter(({ kind }) => kind === "move");
    expect(moves).not.toEqual([]);
    expect(moves).toMatchObject(plan?.moves ?? []);
  }
  return changed;
}

it("counts only what cannot be evicted", () => {
  expect(drain(250, 150)).toMatchObject({ ok: true });
  const error = { code: "BUDGET_EXCEEDED", message: expect.stringMatching(/without n3.*1000mb/) };
  expect(drain(300, 0)).toMatchObject({ ok: false, error });
});
