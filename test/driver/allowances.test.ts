// Shard memory allowances under memory pressure: the minimum across all replicas.
import { expect, it } from "vitest";
import { Allowances } from "../../src/core/compat/allowances.js";
import { incarnation, nodeId } from "../../src/model/ids.js";

const replicas = ["n1", "n2", "n3"].map((id) => ({
  node: nodeId(id),
  incarnation: incarnation(1),
}));
const pair = replicas.slice(0, 2);

it("uses the minimum of this process and every peer with a replica", () => {
  const allowances = new Allowances();
  expect([allowances.isAnyReduced, allowances.of(replicas)]).toEqual([false, 1]);
  allowances.update(nodeId("n2"), 0.5);
  allowances.update(nodeId("n3"), 0.2);
  expect([allowances.isAnyReduced, allowances.of(pair), allowances.of(replicas)]).toEqual([
    true,
    0.5,
    0.2,
  ]);
  allowances.own = 0.3;
  expect([allowances.of([]), allowances.of(pair), allowances.of(replicas)]).toEqual([
    0.3, 0.3, 0.2,
  ]);
});

it("restores full allowances once no node is short of memory", () => {
  const allowances = new Allowances();
  allowances.own = 0.9;
  allowances.update(nodeId("n2"), 0.5);
  allowances.own = 1;
  expect(allowances.isAnyReduced).toBe(true);
  allowances.update(nodeId("n2"), 1);
  expect([allowances.isAnyReduced, allowances.of(replicas)]).toEqual([false, 1]);
});
