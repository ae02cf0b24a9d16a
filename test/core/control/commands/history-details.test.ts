// History texts are part of the state hash. Those of a released cluster version must never change.
import { expect, it } from "vitest";
import type { ChangeSettings, Command } from "../../../../src/core/control/commands/command.js";
import type { ClusterVersion } from "../../../../src/model/cluster-version.js";
import { shardId } from "../../../../src/model/ids.js";
import { newNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { parseNamespaceAssignments } from "../../../../src/model/namespace-schema.js";
import { mib, threeNodes } from "../machine.js";

function namespace(kind: "create" | "set", name: string, settings: string): Command {
  const parsed = parseNamespaceAssignments(settings.split(" "), newNamespaceConfig);
  const config = parsed.ok ? parsed.config : expect.fail(parsed.problems.join());
  return { kind: `${kind}-namespace`, name, config, expectVersion: undefined } as Command;
}

function cluster(change: Partial<ChangeSettings["change"]>): Command {
  const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  return { kind: "change-settings", change: { ...unchanged, ...change } };
}

const commands: readonly Command[] = [
  namespace("create", "users", "max_bytes=8mb eviction=lru"),
  namespace("set", "users", "max_bytes=8mb eviction=lfu ttl_max=90s trusted_outage=none"),
  namespace("set", "users", "max_bytes=8mb origin=read-through write-policy=write-behind"),
  namespace("create", "pages", "max_bytes=auto"),
  { kind: "move-memory", from: "pages", to: "users", bytes: mib, expectVersions: [], reason: "" },
  cluster({ autoSplit: false, recoveryTimeoutMs: 0, copies: 2 }),
  cluster({ autoSplit: false }),
  cluster({ leaseMs: 4000, leaseUsualMs: 1000 }),
  cluster({ leaseMs: 1000 }),
  { kind: "begin-split", shard: shardId(0), at: 100 as never, reason: "" },
  { kind: "create-user", name: "bo", grants: [{ role: "reader", namespaces: "*" }] },
  { kind: "change-grants", name: "bo", add: [], remove: [{ role: "reader", namespaces: "a" }] },
  { kind: "change-grants", name: "bo", add: [], remove: [{ role: "reader", namespaces: "*" }] },
];

it.each([5, 6])("records changes as cluster version %i does", async (version) => {
  const machine = threeNodes(1).serve(0, "n1", "n2");
  machine.state = { ...machine.state, clusterVersion: version as ClusterVersion };
  for (const command of commands) {
    expect(machine.apply(command, { by: "ana" })).toMatchObject({ ok: true });
  }
  const lines = machine.state.history
    .filter(({ by }) => by === "ana")
    .map(({ kind, to, reason }) => `${[kind, to, reason].filter(Boolean).join(" | ")}\n`);
  await expect(lines.join("")).toMatchFileSnapshot(`snapshots/history-${version}.txt`);
});
