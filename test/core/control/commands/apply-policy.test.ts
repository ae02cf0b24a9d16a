// The apply-policy command: atomic, idempotent, and the inverse of an export.
import fc from "fast-check";
import { expect, it } from "vitest";
import { decodeControlState, encodeControlState } from "../../../../src/core/control/codec.js";
import type { ApplyPolicy } from "../../../../src/core/control/commands/command.js";
import { policyChanges, policyOf } from "../../../../src/core/control/state/policy-view.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { type Policy, parsePolicy, type SettingTexts } from "../../../../src/model/policy.js";
import { roles } from "../../../../src/model/user.js";
import { Machine, mib } from "../machine.js";

const prune = { prunesNamespaces: true, prunesUsers: true };

function cluster(): Machine {
  const machine = new Machine().bootstrap();
  for (const node of ["n1", "n2", "n3"]) machine.register(node, { region: "eu" });
  for (const to of [2, 3, 4]) machine.must({ kind: "raise-version", to, reason: "" });
  return machine;
}

function commandOf(policy: Policy, fields: Partial<ApplyPolicy> = {}): ApplyPolicy {
  const { problems, ...parsed } = parsePolicy(policy);
  expect(problems).toEqual([]);
  const keep = { prunesNamespaces: false, prunesUsers: false, discards: [] };
  return { kind: "apply-policy", ...parsed, ...keep, ...fields };
}

function withNamespaces(namespaces: Record<string, SettingTexts>): Policy {
  return { namespaces: Object.entries(namespaces).map(([name, settings]) => ({ name, settings })) };
}

function someOf(values: Record<string, string[]>): fc.Arbitrary<SettingTexts> {
  const fields = Object.entries(values).map(([name, all]) => [name, fc.constantFrom(...all)]);
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] }) as fc.Arbitrary<SettingTexts>;
}

const byName = { selector: ({ name }: { name: string }) => name, maxLength: 3 };
const grant = fc.record({ role: fc.constantFrom(...roles), namespaces: fc.constantFrom("*", "a") });
const policies: fc.Arbitrary<Policy> = fc.record({
  cluster: someOf({
    lease: ["1s", "2500ms"],
    copies: ["2", "3"],
    home: ["eu", "none"],
    followers: ["0"],
    auto_voters: ["on", "off"],
  }),
  namespaces: fc.uniqueArray(
    fc.record({
      name: fc.constantFrom("default", "a", "b", "c"),
      settings: someOf({
        max_bytes: ["auto", "128mb", "1000001", "700mb"],
        min_in_sync: ["1", "2", "3"],
        redis_db: ["1", "2", "none"],
        ttl_default: ["1h30m", "1001"],
        read_mode: ["any"],
        balance: ["auto", "manual"],
      }),
    }),
    byName,
  ),
  users: fc.uniqueArray(
    fc.record({ name: fc.constantFrom("x", "y"), grants: fc.array(grant) }),
    byName,
  ),
});

it("applies everything or nothing, is idempotent, and reproduces an export", () => {
  const outcomes = { applied: 0, refused: 0 };
  const steps = fc.array(fc.tuple(policies, fc.boolean()), { minLength: 3, maxLength: 3 });
  const property = fc.property(steps, (sequence) => {
    const machine = cluster();
    for (const [policy, prunes] of sequence) {
      const command = commandOf(policy, prunes ? prune : {});
      let before = machine.state;
      const { ok } = machine.apply(command);
      outcomes[ok ? "applied" : "refused"]++;
      if (ok) {
        before = machine.state;
        machine.must(command);
        machine.must(commandOf(policyOf(before), prune));
      }
      expect(machine.state).toEqual({ ...before, appliedIndex: machine.index });
    }
    const fresh = cluster();
    fresh.must(commandOf(policyOf(machine.state)));
    expect(policyChanges(fresh.state, machine.state)).toEqual([]);
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
  expect(Math.min(outcomes.applied, outcomes.refused)).toBeGreaterThan(30);
});

it("validates only the final state", () => {
  const machine = cluster();
  const large = { max_bytes: "800mb", redis_db: "1" };
  const small = { max_bytes: "1mb", redis_db: "2" };
  const first = withNamespaces({ a: small, b: { ...large, min_in_sync: "3" } });
  machine.must(commandOf({ ...first, cluster: { copies: "3" } }));
  machine.must(commandOf({ ...withNamespaces({ a: large, b: small }), cluster: { copies: "2" } }));
  const tooLarge = commandOf(withNamespaces({ b: { max_bytes: "800mb" } }));
  expect(machine.apply(tooLarge)).toMatchObject({ code: "BUDGET_EXCEEDED" });
});

it("never reuses the ids of namespaces that one entry created, even after a snapshot", () => {
  const machine = cluster();
  machine.must(commandOf(withNamespaces({ a: {}, b: {}, c: {}, d: {} })));
  const ids = Array.from(machine.state.namespaces.values(), ({ id }) => id);
  expect(new Set(ids).size).toBe(5);
  machine.must(commandOf({}, prune));
  machine.state = decodeControlState(encodeControlState(machine.state));
  const config = defaultNamespaceConfig;
  expect(machine.must({ kind: "create-namespace", name: "a", config }).value).toBe(
    Math.max(...ids) + 1,
  );
});

it("prunes neither automatic namespaces nor unevictable ones that the sender did not check", () => {
  const machine = cluster();
  const automatic = { db1: { redis_db: "1" }, imports: {}, queries: {} };
  machine.must(commandOf(withNamespaces({ ...automatic, db2: {}, jobs: { eviction: "none" } })));
  expect(machine.conflicts(commandOf({}, prune))).toContain("jobs");
  const discards = Array.from(machine.state.namespaces.values(), ({ id }) => id);
  machine.must(commandOf({}, { ...prune, discards }));
  expect([...machine.state.namespaces.keys()]).toEqual(["db1", "default", "imports", "queries"]);
});

it("keeps an import's phase, and balanced sizes until their total changes", () => {
  const machine = cluster();
  const config = { ...defaultNamespaceConfig, import: "following" } as const;
  machine.must({ kind: "create-namespace", name: "a", config });
  const a = { max_bytes: "50mb", balance: "auto" };
  const configOfA = () => machine.state.namespaces.get("a")?.config;
  machine.must(commandOf(withNamespaces({ a, b: a })));
  machine.must({
    kind: "move-memory",
    from: "a",
    to: "b",
    bytes: mib,
    expectVersions: [],
    reason: "",
  });
  machine.must(commandOf(withNamespaces({ a, b: a })));
  expect(configOfA()).toMatchObject({ maxBytes: 49 * mib, import: "following" });
  machine.must(commandOf(withNamespaces({ a, b: { ...a, max_bytes: "60mb" } })));
  expect(configOfA()?.maxBytes).toBe(50 * mib);
});

it("prunes only what is permitted, and keeps the certificates of pruned users revoked", () => {
  const machine = cluster();
  machine.must({ kind: "raise-version", to: 8, reason: "" });
  const policy = { ...withNamespaces({ a: {} }), users: [{ name: "a", grants: [] }] };
  machine.must(commandOf(policy));
  const pruning = (namespaces: string[], users: string[]) =>
    commandOf({}, { ...prune, permittedDeletions: { namespaces, users } });
  expect(machine.conflicts(pruning([], ["a"]))).toContain("namespace a");
  expect(machine.conflicts(pruning(["a"], []))).toContain("user a");
  const { index } = machine.must(pruning(["a", "already-deleted"], ["a"]));
  machine.must(commandOf(policy));
  expect(machine.state.users.get("a")?.certificatesSince).toBe(index + 1);
});
