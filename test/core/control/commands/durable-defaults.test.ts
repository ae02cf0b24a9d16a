// The defaults that keep a durable namespace's acknowledged writes: how they are chosen, exported
// and migrated, and how long a recovery waits with them.

import { describe, expect, it } from "vitest";
import { policyOf } from "../../../../src/core/control/state/policy-view.js";
import { recoveryTimeoutOf } from "../../../../src/core/control/state/recovery-source.js";
import {
  type NamespaceConfig,
  newNamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import { parseNamespaceAssignments } from "../../../../src/model/namespace-schema.js";
import { parsePolicy } from "../../../../src/model/policy.js";
import { keepRiskySettings } from "../../../../src/service/admin/policy-safeguards.js";
import { type Machine, mib, threeNodes } from "../machine.js";

type Fields = Partial<NamespaceConfig>;

const durable = { eviction: "none", durable: true } as const;

function clusterAt(to: number, namespaces: Record<string, Fields>, recoveryTimeoutMs = 0): Machine {
  const machine = threeNodes(1, { recoveryTimeoutMs });
  machine.must({ kind: "raise-version", to, reason: "" });
  for (const [name, fields] of Object.entries(namespaces)) {
    const config = { ...newNamespaceConfig, maxBytes: mib, ...fields };
    machine.must({ kind: "create-namespace", name, config });
  }
  return machine;
}

it.each<[Fields, string, string]>([
  [{}, "eviction=none durable=true", "insync"],
  [{}, "write_concern=async eviction=none durable=on", "async"],
  [{}, "eviction=none", "async"],
  [{ writeConcern: "coherent" }, "eviction=none durable=true", "coherent"],
  [durable, "ttl_max=1h", "async"],
  [{ ...durable, writeConcern: "insync" }, "write_concern=async", "async"],
])("a namespace with %j has after `%s` the write concern %s", (base, text, writeConcern) => {
  const parsed = parseNamespaceAssignments(text.split(" "), { ...newNamespaceConfig, ...base });
  expect(parsed).toMatchObject({ config: { writeConcern } });
});

describe("a policy", () => {
  it.each(["async", "insync"] as const)("exports and applies write_concern=%s", (writeConcern) => {
    const policy = policyOf(clusterAt(11, { jobs: { ...durable, writeConcern } }).state);
    expect(policy.namespaces?.[1]?.settings).toMatchObject({ write_concern: writeConcern });
    expect(parsePolicy(policy).namespaces[1]?.config).toMatchObject({ writeConcern });
  });

  it("needs no write concern beside durable", () => {
    const { state } = clusterAt(11, { jobs: { ...durable, writeConcern: "insync" } });
    const declared = [{ name: "jobs", settings: { eviction: "none", durable: "true" } }];
    const { entries, warnings } = keepRiskySettings(declared, state.namespaces);
    expect(warnings).toEqual([]);
    expect(parsePolicy({ namespaces: entries }).namespaces[0]?.config.writeConcern).toBe("insync");
  });
});

describe("cluster version 11", () => {
  it("makes durable async namespaces insync, at a version that shards apply", () => {
    const coherent = { ...durable, writeConcern: "coherent" } as const;
    const machine = clusterAt(10, { jobs: durable, other: coherent, plain: { eviction: "none" } });
    machine.must({ kind: "raise-version", to: 11, reason: "" });
    const all = [...machine.state.namespaces.values()];
    const concerns = all.map(({ config }) => config.writeConcern);
    expect(concerns).toEqual(["async", "insync", "coherent", "async"]);
    expect(all.filter(({ version }) => version === machine.index)).toMatchObject([
      { name: "jobs" },
    ]);
    expect(machine.rows("namespace-set")).toMatchObject([{ to: "jobs" }]);
  });

  it.each([
    [120_000, 0],
    [30_000, 30_000],
  ])("turns a recovery_timeout of %i into %i", (before, after) => {
    const machine = clusterAt(10, {}, before);
    expect(machine.state.settings.recoveryTimeoutMs).toBe(before);
    machine.must({ kind: "raise-version", to: 11, reason: "" });
    expect(machine.state.settings.recoveryTimeoutMs).toBe(after);
  });
});

describe("the wait for an absent journal", () => {
  const empty = { ...durable, onLoss: "empty" } as const;

  function closed(...cluster: Parameters<typeof clusterAt>): Machine {
    const machine = clusterAt(...cluster).serve(0, "n1");
    const item = machine.item(0, machine.member("n2"), { cold: true });
    machine.must(machine.failover([item], machine.member("n1")));
    return machine;
  }

  it.each<[Record<string, Fields>, number, number]>([
    [{ jobs: durable }, 0, 0],
    [{ jobs: durable }, 5000, 5000],
    [{ sessions: empty }, 0, 120_000],
    [{ sessions: empty }, 600_000, 600_000],
    [{ jobs: durable, sessions: empty }, 0, 0],
  ])("with %j and a recovery_timeout of %i is limited to %i", (namespaces, setting, limitMs) => {
    const machine = closed(11, namespaces, setting);
    expect(recoveryTimeoutOf(machine.state, machine.shard())).toBe(limitMs);
  });

  it("is limited once an operator accepts the loss, even if a live node never responds", () => {
    const machine = closed(11, { jobs: durable });
    machine.must({ kind: "recover-namespace", name: "jobs", locks: false });
    expect(recoveryTimeoutOf(machine.state, machine.shard())).toBe(120_000);
  });
});
