// Which namespaces a disaster recovery closes until their import, and what opens them.

import { expect, it } from "vitest";
import { decodeControlState, encodeControlState } from "../../../../src/core/control/codec.js";
import { withAwaitedImports } from "../../../../src/core/control/commands/awaited-imports.js";
import { namespacesAwaitingImport } from "../../../../src/core/control/state/awaited-imports.js";
import {
  type NamespaceConfig,
  newNamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import { type Machine, mib, threeNodes } from "../machine.js";

const namespaces: Record<string, Partial<NamespaceConfig>> = {
  cache: {},
  jobs: { eviction: "none", durable: true },
  migrating: { eviction: "none", import: "following" },
  mixed: { eviction: "volatile-lru" },
  rows: { eviction: "none", origin: "read_through" },
  sessions: { eviction: "none" },
};

function configOf(name: string): NamespaceConfig {
  return { ...newNamespaceConfig, maxBytes: mib, ...namespaces[name] };
}

function recovered({ version = 11, autoUpgrade = true, hasJournal = false } = {}): Machine {
  const machine = threeNodes(1, { autoUpgrade });
  machine.must({ kind: "raise-version", to: version, reason: "" });
  for (const name of Object.keys(namespaces)) {
    machine.must({ kind: "create-namespace", name, config: configOf(name) });
  }
  machine.serve(0, "n1");
  const state = withAwaitedImports(machine.state, { hasJournal, at: 0 });
  machine.state = decodeControlState(encodeControlState(state));
  return machine;
}

it.each([
  [{}, 11, ["jobs", "mixed", "sessions"]],
  [{ hasJournal: true }, 11, ["mixed", "sessions"]],
  [{ version: 10 }, 11, ["jobs", "mixed", "sessions"]],
  [{ version: 10, autoUpgrade: false }, 10, []],
])("a recovery with %j starts at version %i, and closes %j", (lost, version, closed) => {
  const { state } = recovered(lost);
  expect([state.clusterVersion, namespacesAwaitingImport(state)]).toEqual([version, closed]);
});

it("opens one namespace, without giving up on a journal", () => {
  const machine = recovered();
  const item = machine.item(0, machine.member("n2"), { cold: true });
  machine.must(machine.failover([item], machine.member("n1")));
  machine.must({ kind: "recover-namespace", name: "jobs", locks: false });
  expect(namespacesAwaitingImport(machine.state)).toEqual(["mixed", "sessions"]);
  expect(machine.state.namespaces.get("jobs")?.version).toBe(machine.index);
  expect(machine.shard().recovery?.isForced).toBe(false);
});

it("stays closed through other changes, until a live migration begins", () => {
  const machine = recovered();
  const name = "sessions";
  const change = { kind: "set-namespace", name, expectVersion: undefined } as const;
  machine.must({ kind: "recover-namespace", name, locks: true });
  machine.must({ kind: "flush-namespace", name });
  machine.must({ ...change, config: { ...configOf(name), maxBytes: 2 * mib } });
  expect(namespacesAwaitingImport(machine.state)).toContain(name);
  machine.must({ ...change, config: { ...configOf(name), import: "following" } });
  expect(namespacesAwaitingImport(machine.state)).not.toContain(name);
});
