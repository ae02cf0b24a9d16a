// The conditions of `cachectl origin reclaim`.
import { expect, it, vi } from "vitest";
import { instant } from "../../../src/base/time.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import { reclaimOrigins } from "../../../src/service/origin/reclaim.js";

const policies = { carts: "write_behind", views: "write_behind", users: "write_through" };
const namespaces = new Map(
  Object.entries(policies).map(([name, writePolicy]) => [name, { name, config: { writePolicy } }]),
) as unknown as ControlState["namespaces"];

function reclaim(version: number, worker: object) {
  const view = { name: "w", loadsFor: [], writesFor: [], flushesFor: Object.keys(policies) };
  const submit = vi.fn((_task, _scope, done) => done({ kind: "reclaimed", slots: 3 }));
  const workers = { submit, views: () => [{ ...view, ...worker }] };
  const done = vi.fn();
  const parts = { workers, namespaces: () => namespaces, clusterVersion: () => version };
  reclaimOrigins(parts, instant(1000), done);
  return { result: done.mock.calls[0]?.[0], tasks: submit.mock.calls.length };
}

it("reclaims every write-behind namespace", () => {
  expect(reclaim(10, { canReclaim: true }).result).toEqual([
    { namespace: "carts", slots: 3 },
    { namespace: "views", slots: 3 },
  ]);
});

it.each([
  [9, { canReclaim: true }, "cluster version 10"],
  [10, {}, "worker w is too old"],
  [10, { canReclaim: true, flushesFor: ["carts"] }, "no origin worker of views"],
])("changes nothing at version %i with the worker %j", (version, worker, message) => {
  const { result, tasks } = reclaim(version, worker);
  expect([result.message, tasks]).toEqual([expect.stringContaining(message), 0]);
});
