// Which loss records raise the health warning, and set the time that the alert reads.

import { describe, expect, it } from "vitest";
import type { Command } from "../../../src/core/control/commands/command.js";
import { sequence } from "../../../src/model/ids.js";
import { newNamespaceConfig } from "../../../src/model/namespace-config.js";
import { lastLossTime, lostData } from "../../../src/service/health/recorded-losses.js";
import { type Machine, threeNodes } from "../../core/control/machine.js";

const hourMs = 3_600_000;
const unevictable = { eviction: "none" };

function creation(settings: object): Command {
  const config = { ...newNamespaceConfig, maxBytes: 2 ** 20, ...settings };
  return { kind: "create-namespace", name: "jobs", config };
}

function serving(version: number, settings?: object): Machine {
  const machine = threeNodes(1);
  machine.must({ kind: "raise-version", to: version, reason: "" });
  if (settings !== undefined) machine.must(creation(settings));
  return machine.serve(0, "n1", "n2");
}

function restartEmpty(machine: Machine): void {
  for (const node of ["n1", "n2"]) machine.register(node);
  machine.must(machine.failover([machine.item(0, machine.member("n1"), { cold: true })]));
}

function failOver(machine: Machine): void {
  const item = machine.item(0, machine.member("n2"), { keptThrough: 7 });
  machine.must(machine.failover([item], machine.member("n1")));
}

function reportLoss(machine: Machine, lostCount: number, at: number): void {
  const { shard, fromEpoch, toEpoch } = machine.state.losses[0] ?? expect.unreachable();
  const by = machine.member("n1");
  machine.apply({ kind: "report-loss", shard, fromEpoch, toEpoch, by, lostCount }, { at });
}

function warnings({ state }: Machine, wallMs: number): string[] {
  return lostData(state, wallMs).map(({ text }) => text);
}

/** The latest command lost data, and the warning lasts for an hour. */
function expectLoss(machine: Machine, text?: RegExp, at = 1000 * machine.index): void {
  expect(lastLossTime(machine.state)).toBe(at);
  expect(warnings(machine, at + hourMs - 1)).toEqual(text ? [expect.stringMatching(text)] : []);
  expect(warnings(machine, at + hourMs)).toEqual([]);
}

it("names a namespace that has lost the backlog of an earlier write-behind", () => {
  const machine = serving(11, { origin: "read_through", writePolicy: "write_behind" });
  const { config, version } = machine.state.namespaces.get("jobs") ?? expect.unreachable();
  const ended = { ...config, writePolicy: "cache" } as const;
  machine.must({ kind: "set-namespace", name: "jobs", expectVersion: version, config: ended });
  restartEmpty(machine);
  const namespaces = new Map(
    Array.from(machine.state.namespaces, ([name, one]) => [
      name,
      { ...one, mayHaveBacklog: false },
    ]),
  );
  const found = lostData({ ...machine.state, namespaces } as never, 1000 * machine.index);
  expect(found).toMatchObject([{ text: expect.stringContaining("namespace jobs") }]);
});

describe.each([10, 11])("at cluster version %i", (version) => {
  it.each([unevictable, { origin: "read_through", writePolicy: "write_behind" }])(
    "a shard that restarts empty names a namespace with %j",
    (settings) => {
      const machine = serving(version, settings);
      expect(lastLossTime(machine.state)).toBe(0);
      restartEmpty(machine);
      expectLoss(machine, /^shard 0 lost all replicas .* namespace jobs: /);
    },
  );

  it("names neither a cache nor a later namespace", () => {
    const machine = serving(version);
    restartEmpty(machine);
    const at = 1000 * machine.index;
    machine.must(creation(unevictable));
    expectLoss(machine, undefined, at);
  });

  it("a standby's promotion names the unevictable namespaces", () => {
    const machine = serving(version, { ...unevictable, writeConcern: "insync" });
    machine.inSync(0, "n1");
    machine.must(machine.failover([], machine.member("n1")));
    const item = { expect: machine.expectation(), keptThrough: 7, notedThrough: sequence(9) };
    machine.must({ kind: "promote-standby", by: machine.member("n2"), items: [item] });
    expectLoss(machine, /^shard 0 failed over to a standby .* namespace jobs: /);
  });

  it("a durable namespace is named once its recovery has lost data", () => {
    const machine = serving(version, { ...unevictable, durable: true });
    restartEmpty(machine);
    expectLoss(machine);
    const since = machine.shard().epoch;
    const contents = { last: sequence(7), isWhole: true, lacking: [], isIntact: false };
    const item = { shard: machine.shard().id, since, isFailed: false, isOverdue: false };
    for (const node of ["n1", "n2", "n3"]) {
      machine.must({ kind: "offer", by: machine.member(node), items: [{ ...item, ...contents }] });
    }
    machine.must({ kind: "restore", shard: item.shard, since, by: machine.member("n1") });
    expectLoss(machine, /^shard 0 reopened .* older data, .* namespace jobs: /);
  });

  it("a failover without lost writes is no loss", () => {
    const machine = serving(version, unevictable);
    failOver(machine);
    expect(lastLossTime(machine.state)).toBe(0);
    reportLoss(machine, 0, 50_000);
    expect([lastLossTime(machine.state), warnings(machine, 50_000)]).toEqual([0, []]);
  });
});

it("reports lost writes from the time they are counted", () => {
  const machine = serving(11, unevictable);
  failOver(machine);
  reportLoss(machine, 3, 5 * hourMs);
  expectLoss(machine, /^shard 0 lost unreplicated writes .* namespace jobs: /, 5 * hourMs);
});

it("reports the items that became stale long after their epoch began", () => {
  const machine = serving(11, unevictable);
  const { id: shard, epoch } = machine.shard();
  machine.must({ kind: "report-stale", shard, epoch, namespaces: ["jobs"], items: 4 });
  expectLoss(machine, /^shard 0 discarded items .* namespace jobs: /);
});

it("does not depend on the history", () => {
  const machine = serving(11, unevictable);
  restartEmpty(machine);
  machine.state = { ...machine.state, history: [] };
  expectLoss(machine, /namespace jobs: /);
});
