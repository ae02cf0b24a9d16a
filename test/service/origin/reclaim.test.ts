// The conditions of `cachectl origin reclaim`.
import { expect, it, vi } from "vitest";
import { instant } from "../../../src/base/time.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import { reclaimOrigins } from "../../../src/service/origin/reclaim.js";

const policies = { carts: "write_behind", views: "write_behind", users: "write_through" };
const namespaces = new Map(
  Object.entries(policies).map(([name, writePolicy]) => [name, { name, config: { writePolicy } }]),
) as unknown as ControlState["namespaces"];

function reclaim(flushesFor: string[]) {
  const view = { name: "w", loadsFor: [], writesFor: [], flushesFor };
  const submit = vi.fn((_task, _scope, done) => done({ kind: "reclaimed", slots: 3 }));
  const workers = { submit, views: () => [view] };
  const done = vi.fn();
  const parts = { workers, namespaces: () => namespaces };
  reclaimOrigins(parts, instant(1000), done);
  return { result: done.mock.calls[0]?.[0], tasks: submit.mock.calls.length };
}

it("reclaims every write-behind namespace", () => {
  expect(reclaim(Object.keys(policies)).result).toEqual([
    { namespace: "carts", slots: 3 },
    { namespace: "views", slots: 3 },
  ]);
});

it("changes nothing if a namespace has no worker", () => {
  const { result, tasks } = reclaim(["carts"]);
  expect([result.message, tasks]).toEqual(["no origin worker of views is connected", 0]);
});
