// An isolated node reports the status that it observes, not the last recorded one.

import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import {
  call,
  setRequest,
  statusText,
} from "../../jepsen-like/scenarios/directed/fixture/parts.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { statusMessage } from "../../src/api/grpc/admin/admin-messages.js";
import { instant } from "../../src/base/time.js";
import { encodeControlState } from "../../src/core/control/codec.js";
import { logIndex } from "../../src/model/ids.js";
import type { ChangeResult, StatusReport } from "../../src/service/admin/admin-service.js";

const version = { version: 2, next: undefined, waitsFor: [] };

function statusAt(stage: Stage, node = stage.node(1)) {
  let report: StatusReport | undefined;
  const { process, admin } = stage.running(node);
  process.run("client", () => {
    admin.status((status) => {
      report = status;
    });
  });
  stage.eventually("a status", () => report !== undefined);
  return statusMessage(report as unknown as StatusReport, node.id, version);
}

it("is confirmed by the leader, and unconfirmed in a minority", () => {
  const stage = new Stage({ seed: 1, knobs: directedKnobs(1) });
  stage.boot();
  const healthy = statusAt(stage);
  const total = healthy.shards?.total ?? 0;
  expect(healthy.asOf).toEqual({ node: stage.node(1).id, confirmed: true, leaderlessMs: 0 });
  expect(healthy.shards).toMatchObject({ serving: total, underReplicated: 0, unserved: [] });

  const survivor = stage.node(1);
  for (const other of stage.others(survivor)) stage.kill(other);
  stage.runFor(5000);
  const isolated = statusAt(stage, survivor);
  expect(isolated.asOf).toMatchObject({ confirmed: false });
  expect(isolated.asOf?.leaderlessMs).toBeGreaterThan(2000);
  expect(isolated.shards).toMatchObject({ total, serving: 0, underReplicated: total });
  expect(isolated.shards?.unserved).toHaveLength(total);
  expect(isolated.nodes?.find(({ id }) => id === survivor.id)).toMatchObject({ serving: 0 });
});

it("refuses permanently only on leader-confirmed state", () => {
  const stage = new Stage({ seed: 1, knobs: directedKnobs(1) });
  stage.boot();
  const send = (): ChangeResult | undefined => {
    let changed: ChangeResult | undefined;
    const { process, clock, admin } = stage.running(stage.node(1));
    process.run("client", () => {
      const options = { requestId: "", basisIndex: 0, deadline: instant(clock.now() + 3000) };
      const change = { name: "unknown", config: { eviction: "lfu" }, expectVersion: 0 };
      admin.setNamespace(change, options, (response) => {
        changed = response;
      });
    });
    stage.eventually("a response", () => changed !== undefined);
    return changed;
  };
  expect(send()).toMatchObject({ ok: false, error: { code: "UNKNOWN_NAMESPACE" } });
  for (const other of stage.others(stage.node(1))) stage.kill(other);
  stage.runFor(2000);
  expect(send()).toMatchObject({ ok: false, error: { code: "NO_LEADER", retryable: true } });
});

it("warns while an unevictable namespace rejects writes", () => {
  const stage = new Stage({ seed: 1, knobs: { ...directedKnobs(1), shards: 1 } });
  stage.boot();
  stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
    const config = { eviction: "none", max_items: "1", max_bytes: "1mb" };
    admin.createNamespace({ name: "jobs", config }, options, done);
  });
  const primary = stage.primary(0);
  const write = (key: string): string =>
    statusText(call(stage, primary, setRequest(key, "v", { namespace: "jobs" })));
  expect([write("a"), write("b")]).toEqual(["STORED", "OUT_OF_MEMORY"]);
  const { warnings } = statusAt(stage, stage.others(primary)[0]);
  expect(warnings).toEqual([expect.stringContaining("namespace jobs is full")]);
  stage.runFor(62_000);
  expect(statusAt(stage).warnings).toEqual([]);
});

it("warns of a node whose control state has diverged, and keeps it running", () => {
  const stage = new Stage({ seed: 1, knobs: { ...directedKnobs(1), defersChecks: true } });
  stage.boot();
  const { process, driver } = stage.running(stage.node(2));
  const { state } = driver;
  const damaged = encodeControlState({ ...state, operationsBegun: state.operationsBegun + 1 });
  process.run("client", () => driver.machine.restore(damaged, logIndex(state.appliedIndex)));
  stage.runFor(2000);
  const { warnings } = statusAt(stage, stage.node(3));
  expect(warnings).toEqual([expect.stringContaining("the control state of n2 differs")]);
  expect(stage.isHealthy()).toBe(true);
});
