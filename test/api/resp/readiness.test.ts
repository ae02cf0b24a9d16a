// When a node fails PING and closes its Redis connections.
import { expect, it, vi } from "vitest";
import { Readiness } from "../../../src/api/resp/readiness.js";
import { instant } from "../../../src/base/time.js";
import { newNamespaceConfigAt } from "../../../src/model/namespace-config.js";
import { defaultSettings } from "../../../src/model/settings.js";

function nodeWith(settings = {}) {
  const config = { ...newNamespaceConfigAt(5), ...settings };
  const namespaces = new Map([["default", { hasReadMode: true, config }]]);
  const state = { settings: defaultSettings, namespaces, shards: [{ primary: { node: "n1" } }] };
  const node = { self: "n1", leaving: false, holdsLease: vi.fn(), state };
  const end = vi.fn();
  const readiness = new Readiness(
    node as never,
    new Map([
      [1, { end, readsReplicas: false }],
      [2, { end, readsReplicas: true }],
    ]),
  );
  let now = 0;
  const pass = (ms: number, hasLease: boolean, tickMs = 100) => {
    node.holdsLease.mockReturnValue(hasLease);
    for (const until = now + ms; now < until; ) {
      now += tickMs;
      readiness.tick(instant(now));
    }
    return [readiness.error("proxy") === undefined ? "PONG" : "error", end.mock.calls.length];
  };
  return { node, readiness, pass };
}

it("keeps its clients through an election or a stall, but not through a partition", () => {
  const { pass } = nodeWith();
  pass(100, true);
  expect(pass(4000, false)).toEqual(["PONG", 0]);
  pass(100, true);
  expect(pass(60_000, false, 60_000)).toEqual(["PONG", 0]);
  expect(pass(6000, false)).toEqual(["error", 1]);
  expect(pass(100, true)).toEqual(["PONG", 1]);
});

it("keeps its clients while it starts, and while it may serve stale reads", () => {
  expect(nodeWith().pass(20_000, false)).toEqual(["error", 0]);
  const { pass } = nodeWith({ readMode: "bounded", staleIfCutOff: true });
  pass(100, true);
  expect(pass(20_000, false)).toEqual(["PONG", 0]);
});

it("fails PING when it stops, on the cluster port after its handovers", () => {
  const { node, readiness } = nodeWith();
  node.leaving = true;
  expect(readiness.error("proxy")?.text).toMatch(/^LOADING/);
  expect(readiness.error("cluster")).toBeUndefined();
  node.state.shards = [];
  expect(readiness.error("cluster")?.text).toMatch(/^LOADING/);
});
