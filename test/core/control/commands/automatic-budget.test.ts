// Namespaces whose max_bytes tracks the nodes' memory, as a new cluster's default namespace does.

import { describe, expect, it } from "vitest";
import { planDefaultBudget } from "../../../../src/core/control/leader/default-budget.js";
import {
  defaultNamespaceConfig,
  type NamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import { gib, Machine, mib, threeNodes } from "../machine.js";

/**
 * The default namespace's budget for this much memory, with two replicas and the usual reserves.
 */
const budgetFor = (memory: number) => Math.floor((memory * 0.9) / (2 * 1.12) / mib) * mib;

const raise = (to: number) => ({ kind: "raise-version", to, reason: "test" }) as const;

/** A newly bootstrapped cluster whose version has just been set. */
function newCluster(): Machine {
  const machine = threeNodes();
  for (let id = 0; id < 4; id++) machine.serve(id, "n1", "n2");
  machine.must(raise(2));
  machine.must(raise(3));
  return machine;
}

const configOf = (machine: Machine, name = "default"): NamespaceConfig => {
  const config = machine.state.namespaces.get(name)?.config;
  if (config === undefined) throw new Error(`no namespace ${name}`);
  return config;
};

const create = (name: string, config: Partial<NamespaceConfig>) =>
  ({ kind: "create-namespace", name, config: { ...defaultNamespaceConfig, ...config } }) as const;

const set = (machine: Machine, config: Partial<NamespaceConfig>) => {
  const next = { ...configOf(machine), ...config };
  const expectVersion = undefined;
  return { kind: "set-namespace", name: "default", config: next, expectVersion } as const;
};

describe("the default namespace of a new cluster", () => {
  it("tracks total memory as nodes join and leave", () => {
    const machine = newCluster();
    expect(configOf(machine).maxBytes).toBe(budgetFor(3 * gib));
    machine.register("n4");
    expect(configOf(machine).maxBytes).toBe(budgetFor(4 * gib));
    machine.must(machine.setState("n4", "GONE"));
    expect(configOf(machine).maxBytes).toBe(budgetFor(3 * gib));
  });

  it("gets the larger pool with cluster version 7, and not before", () => {
    const machine = newCluster();
    machine.must(raise(6));
    expect(configOf(machine).maxBytes).toBe(budgetFor(3 * gib));
    machine.must(raise(7));
    expect(configOf(machine).maxBytes).toBe(1344 * mib);
  });

  it("keeps its size while a node is temporarily down", () => {
    const machine = newCluster();
    const before = machine.state.namespaces.get("default");
    machine.must(machine.failover([], machine.member("n3")));
    machine.must({ kind: "unfence", node: machine.member("n3") });
    machine.register("n3");
    expect(machine.state.namespaces.get("default")).toBe(before);
  });

  it("yields memory that other namespaces reserve, and reclaims it", () => {
    const machine = newCluster();
    machine.must(create("users", { maxBytes: gib }));
    expect(configOf(machine).maxBytes).toBe(budgetFor(3 * gib) - gib);
    const tooLarge = machine.apply(create("more", { maxBytes: gib }));
    expect(tooLarge).toMatchObject({ ok: false, code: "BUDGET_EXCEEDED" });
    machine.must({ kind: "delete-namespace", name: "users" });
    expect(configOf(machine).maxBytes).toBe(budgetFor(3 * gib));
  });

  it("keeps a minimum that others cannot reserve", () => {
    const machine = newCluster();
    const all = Math.floor((3 * gib) / (2 * 1.12) / mib) * mib;
    machine.must(create("users", { maxBytes: all - 16 * mib }));
    expect(configOf(machine).maxBytes).toBe(16 * mib);
    const more = machine.apply(create("more", { maxBytes: 2 * mib }));
    expect(more).toMatchObject({ ok: false, code: "BUDGET_EXCEEDED" });
  });

  it("shares memory with other automatic namespaces", () => {
    const machine = newCluster();
    machine.must(create("pages", { maxBytesPct: 100 }));
    expect(configOf(machine).maxBytes).toBe(configOf(machine, "pages").maxBytes);
    expect(configOf(machine).maxBytes * 2).toBeGreaterThan(budgetFor(3 * gib) - 2 * mib);
  });

  it("keeps an explicitly set size", () => {
    const machine = newCluster();
    machine.must(set(machine, { maxBytes: 200 * mib, maxBytesPct: 0 }));
    machine.register("n4");
    expect(configOf(machine).maxBytes).toBe(200 * mib);
  });
});

describe("the default namespace of an upgraded cluster", () => {
  it("keeps its size after nodes restart for the upgrade", () => {
    const machine = threeNodes();
    machine.must(raise(2));
    for (let id = 0; id < 4; id++) machine.serve(id, "n1");
    machine.register("n1");
    for (let id = 0; id < 4; id++) machine.serve(id, "n2");
    machine.must(raise(3));
    expect(configOf(machine)).toMatchObject({ maxBytes: 128 * mib, maxBytesPct: 0 });
  });

  it("keeps a size set before the cluster version was raised", () => {
    const machine = threeNodes();
    machine.must(set(machine, { maxBytes: 64 * mib }));
    for (const to of [2, 3]) machine.must(raise(to));
    expect(configOf(machine)).toMatchObject({ maxBytes: 64 * mib, maxBytesPct: 0 });
  });
});

describe("the pool of cluster version 4", () => {
  it("is fully available to each database, old or new, and reserves its minimum once", () => {
    const machine = newCluster();
    machine.must(create("db1", { redisDb: 1, maxBytesPct: 25 }));
    machine.must(create("third", { maxBytesPct: 30 }));
    machine.must(raise(4));
    const sizes = ["default", "db1", "third"].map((name) => configOf(machine, name).maxBytes);
    expect(sizes).toEqual([budgetFor(3 * gib), budgetFor(3 * gib), budgetFor(0.9 * gib)]);
    machine.must(create("users", { maxBytes: Math.floor((3 * gib) / (2 * 1.12)) - 16 * mib }));
    machine.must(create("db2", { redisDb: 2, maxBytesPct: 100 }));
  });

  it("reserves nothing for a replica that has no node", () => {
    const machine = newCluster();
    machine.must(raise(4));
    for (const node of ["n2", "n3"]) {
      machine.must(machine.failover([], machine.member(node)));
      machine.must(machine.setState(node, "GONE"));
    }
    expect(configOf(machine).maxBytes).toBe(budgetFor(2 * gib));
  });

  it("rejects a single-slot namespace that fits the cluster but no node", () => {
    const machine = newCluster();
    machine.must(raise(4));
    const refusal = { code: "BUDGET_EXCEEDED", message: expect.stringMatching(/fit on one node/) };
    expect(machine.apply(create("jobs", { oneSlot: true, maxBytes: gib }))).toMatchObject(refusal);
    machine.must(create("jobs", { oneSlot: true, maxBytes: 600 * mib }));
    expect(machine.apply(create("more", { oneSlot: true, maxBytes: 600 * mib }))).toMatchObject(
      refusal,
    );
    expect(
      machine.apply(set(machine, { oneSlot: true, maxBytesPct: 0, maxBytes: 500 * mib })),
    ).toMatchObject(refusal);
  });
});

it("leaves an automatic size alone, even if it equals what fewer nodes would allow", () => {
  const proposed: unknown[] = [];
  const proposals = { isTopicBusy: () => false, propose: (one: unknown) => proposed.push(one) };
  for (let memoryMib = 16; memoryMib <= 64; memoryMib++) {
    const machine = new Machine().bootstrap(4);
    for (const node of ["n1", "n2", "n3", "n4"]) {
      machine.register(node, { memoryBytes: memoryMib * mib });
    }
    for (const to of [2, 3, 4]) machine.must(raise(to));
    expect(configOf(machine).maxBytesPct).toBe(100);
    for (let fixed = 0; fixed < 8; fixed++) {
      machine.must(create(`fixed${fixed}`, { maxBytes: mib }));
      planDefaultBudget(machine.state, proposals as never);
    }
  }
  expect(proposed).toEqual([]);
});
