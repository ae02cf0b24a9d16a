// The budget check in clusters whose nodes differ in memory.

import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { largestFittingSize } from "../../../../src/core/control/commands/budget.js";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { introducedIn } from "../../../../src/model/feature-versions.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { Machine, mib } from "../machine.js";

const { unevenMemory } = introducedIn;

/** The namespace `default` reserves 1 MiB. */
function clusterOf(sizesMb: readonly number[], copies = 2, to: number = unevenMemory): Machine {
  const machine = new Machine().bootstrap(1, { copies });
  for (const [at, mb] of sizesMb.entries())
    machine.register(`n${at + 1}`, { memoryBytes: mb * mib });
  machine.must(resize("default", 1));
  machine.must({ kind: "raise-version", to, reason: "" });
  return machine;
}

function create(name: string, mb: number): Command {
  const config = { ...defaultNamespaceConfig, maxBytes: mb * mib };
  return { kind: "create-namespace", name, config };
}

function resize(name: string, mb: number): Command {
  const config = { ...defaultNamespaceConfig, maxBytes: mb * mib };
  return { kind: "set-namespace", name, config, expectVersion: undefined };
}

/** Places one MiB after another on the emptiest nodes, and returns how many fit. */
function placeableMb(sizesMb: readonly number[], copies: number): number {
  let free = [...sizesMb];
  for (let placed = 0; ; placed++) {
    free = free.sort((a, b) => b - a).map((mb, at) => (at < copies ? mb - 1 : mb));
    if (free.some((mb) => mb < 0)) return placed;
  }
}

describe("the budget", () => {
  it("admits what a placement can hold, and no more", () => {
    const random = new Random(177);
    for (let round = 0; round < 100; round++) {
      const copies = random.pick([1, 2, 2, 3]);
      const sizes = Array.from({ length: copies + random.pick([0, 1, 2, 3]) }, () =>
        random.pick([32, 32, 40, 64, 192, 1000]),
      );
      const machine = clusterOf(sizes, copies);
      const fitting = largestFittingSize("data", machine.state) / mib;
      const expected = placeableMb(sizes, copies) / 1.12 - 1;
      expect(Math.abs(fitting - expected), `${sizes} × ${copies}`).toBeLessThanOrEqual(1);
      expect(machine.apply(create("data", fitting + 1))).toMatchObject({ code: "BUDGET_EXCEEDED" });
      machine.must(create("data", fitting));
    }
  });

  it.each([[[100, 110, 120]], [[64, 64, 128]], [[32, 32, 32, 96]]])(
    "counts all memory of nodes with %j MB",
    (sizes) => {
      const total = sizes.reduce((sum, mb) => sum + mb);
      clusterOf(sizes).must(create("data", Math.floor(total / 2 / 1.12) - 1));
    },
  );

  it("lets a namespace be created while one of two nodes is down", () => {
    const machine = clusterOf([64, 64]);
    machine.must(machine.failover([], machine.member("n2")));
    machine.must(create("data", 20));
  });

  it("lets a namespace that an earlier version admitted stay and shrink, but not grow", () => {
    const machine = clusterOf([192, 32, 32], 2, unevenMemory - 1);
    machine.must(create("data", 90));
    machine.must({ kind: "raise-version", to: unevenMemory, reason: "" });
    for (const mb of [90, 80]) machine.must(resize("data", mb));
    expect(machine.apply(resize("data", 81))).toMatchObject({
      code: "BUDGET_EXCEEDED",
      message: expect.stringContaining("the smaller nodes must hold the other replicas"),
    });
  });
});
