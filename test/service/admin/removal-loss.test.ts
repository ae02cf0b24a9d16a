// What health and a node's status say about the removal of a shard's last replicas.
import { expect, it } from "vitest";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { acceptedRemoval, removalWarnings } from "../../../src/service/admin/removal-loss.js";
import { shardWaits } from "../../../src/service/admin/shard-waits.js";
import { World } from "../../core/control/leader/coordinator-world.js";

const namespaces = {
  orders: { eviction: "none", writeConcern: "insync", durable: true },
  sessions: { eviction: "none" },
  carts: { origin: "read_through", writePolicy: "write_behind" },
} as const;

/** A cluster in which this many replicas of its only shard have failed. */
function afterFailures(count: number, names: readonly (keyof typeof namespaces)[]) {
  const world = World.serving({ regions: ["eu", "eu", "eu", "eu", "eu"], shards: 1 });
  for (const name of names) {
    const config = { ...defaultNamespaceConfig, ...namespaces[name] };
    world.commit({ kind: "create-namespace", name, config });
  }
  const failed = world
    .shard(0)
    .inSync.slice(0, count)
    .map(({ node }) => node);
  for (const node of failed) world.node(node).alive = false;
  world.run(20_000);
  return { state: world.state, failed };
}

it("does not warn while another replica serves", () => {
  expect(removalWarnings(afterFailures(1, ["orders"]).state).size).toBe(0);
});

it("names every kind of data that a removal loses", () => {
  const { state, failed } = afterFailures(2, ["orders", "sessions", "carts"]);
  const warnings = removalWarnings(state);
  expect([...warnings.keys()]).toEqual(failed);
  for (const text of [...warnings.values(), shardWaits(state, []).join()]) {
    expect(text).toMatch(/durable items of orders.*writes of carts.*unevictable items of sessions/);
    expect(text).toContain("may restore old or deleted durable items");
  }
});

it.each(["orders", "sessions", "carts"] as const)("needs acceptance to abandon %s", (name) => {
  const { state, failed } = afterFailures(2, [name]);
  for (const node of failed) {
    expect(() => acceptedRemoval(state, node, { acceptLoss: false })).toThrow(name);
    expect(acceptedRemoval(state, node, { acceptLoss: true })).toContain(name);
  }
});

it("needs no acceptance for a pure cache, or while another replica serves", () => {
  for (const { state, failed } of [afterFailures(2, []), afterFailures(1, ["orders"])]) {
    for (const node of failed) {
      expect(() => acceptedRemoval(state, node, { acceptLoss: false })).not.toThrow();
    }
  }
});

it("still warns after a cold start, while the journals are awaited", () => {
  const { state, failed } = afterFailures(2, ["orders"]);
  expect(state.shards[0]?.recovery).toBeDefined();
  expect([...removalWarnings(state).keys()]).toEqual(failed);
});

it("reports a shard that waits only for its unflushed changes", () => {
  const { state } = afterFailures(2, ["carts"]);
  expect(shardWaits(state, []).join()).toMatch(/shard 0 waits for .*writes of carts/);
});
