// `cachectl export`, `diff` and `apply` against real nodes.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { type Profile, writeProfiles } from "../../cli/profiles.js";
import { PolicyAdmin } from "../../src/sdk/admin/policy-admin.js";
import { eventually } from "../eventually.js";
import { type SecureNode, startSecureNode } from "../security/secure-node.js";
import { startOneNode } from "../server/one-node.js";
import { startTwoNodes } from "../support/two-nodes.js";
import { cachectl, type Run } from "./run-cachectl.js";

const guide = readFileSync(new URL("../../docs/operations/policies.md", import.meta.url), "utf8");
const example = /```yaml\n(.*?)```/s.exec(guide)?.[1] ?? "";

let secure: SecureNode;
let env: Record<string, string>;

function run(line: string, input = "", profile = "admin"): Promise<Run> {
  return cachectl([...line.split(" "), "--profile", profile, "--timeout", "60s"], { env, input });
}

beforeAll(async () => {
  secure = await startSecureNode();
  const { admin } = secure.admin;
  await eventually(() => admin.policy.diff({}));
  await admin.users.create("ops", [{ role: "operator", namespaces: "*" }]);
  const profileOf = async (user: string): Promise<Profile> => {
    const { token } = await admin.users.newToken(user);
    return { endpoints: [secure.node.address], ca: secure.authority.ca, token };
  };
  env = { XDG_CONFIG_HOME: secure.authority.folder };
  writeProfiles(env, { admin: await profileOf("admin"), ops: await profileOf("ops") });
});

afterAll(() => secure?.[Symbol.asyncDispose]());

it("previews the guide's example, applies it in one entry, and then finds no change", async () => {
  const diff = await run("diff -f -", example);
  expect(diff).toMatchObject({ code: 1 });
  expect(diff.out).toContain("~ cluster\n    return_wait: 2m → 5m\n");
  expect(diff.out).toContain("+ namespace sessions\n    max_bytes: 32mb\n    eviction: none\n");
  expect((await run("diff -f -", `\ufeff${example.replaceAll("\n", "\r\n")}`)).out).toBe(diff.out);
  expect((await run("apply -f - --dry-run", example)).out).toContain(diff.out);
  const { index } = JSON.parse((await run("apply -f - --wait --json", example)).out);
  const events = (await secure.admin.admin.history()).filter((row) => row.index === index);
  expect(events.map(({ kind }) => kind)).toEqual(
    expect.arrayContaining(["namespace-create", "settings", "user-create"]),
  );
  expect(await run("diff -f -", example)).toMatchObject({ code: 0, out: "" });
  expect(await run("apply -f -", example)).toMatchObject({ code: 0, out: "no changes\n" });
});

it("exports a document that makes a fresh cluster export the same", async () => {
  const names = ["007", "1.10", "null", "no", "__proto__"];
  const lines = names.map((name) => `  ${name}: { max_bytes: 1000001, near_allowed: off }\n`);
  expect(await run("apply -f -", `namespaces:\n${lines.join("")}`)).toMatchObject({ code: 0 });
  for (const name of names) await secure.admin.namespace(name).set("k", Buffer.from(name));
  for (const name of names) expect((await run(`get k -n ${name}`)).out).toBe(name);
  const { out: input } = await run("export");
  expect(input).toContain("ttl_default: 90m");
  expect(input).not.toMatch(/token|hash|admin/);
  await using fresh = await startOneNode();
  const at = ["--endpoints", fresh.address, "--timeout", "60s"];
  await eventually(async () => {
    expect(await cachectl(["apply", "-f", "-", ...at], { input })).toMatchObject({ code: 0 });
  });
  expect((await cachectl(["export", ...at])).out).toBe(input);
  expect(await run("diff --prune -f -", (await run("export --json")).out)).toMatchObject({
    code: 0,
  });
});

it.each([
  ["  b:\n    evicton: lru", /line 4: .*did you mean eviction/],
  ["  b:\n    ttl_max: 1h30", /line 4: namespaces.b.ttl_max/],
  ["  b:\n    min_in_sync: 9", /line 4: namespaces.b.min_in_sync/],
  ["  b:\n    import: none", /line 4: .*cachectl import/],
  ["  b:\n    ttl_max:", /line 4: .*expected a single value/],
  ["  b: { max_bytes: 1tb }", /line 1: .*BUDGET_EXCEEDED/],
  ["  b: &b\n    <<: *b", /line 4: .*into itself/],
  ["  b: *c", /line 3: .*no anchor/],
  ["  a b: {}", /line 3: .*name/],
  ["  a: {}", /line 3: .*unique/],
  ["  no:\n    one_slot: true", /line 4: .*flush it first/],
  ["---\nusers: {}", /line 3: .*single document/],
  ["user: {}", /line 3: unknown section/],
  ["users:\n  u: { owner: a }", /line 4: .*unknown role/],
  ["users:\n  u:\n    reader: *", /line 5: .*in quotes/],
  ["users:\n  admin: {}", /line 4: .*built-in/],
  ["cluster:\n  lease: 1ms", /line 4: cluster.lease/],
  ["cluster:\n  home: mars", /line 3: .*mars/],
])("rejects %j with its line, and changes nothing", async (rest, message) => {
  const file = `namespaces:\n  a: { max_bytes: 1mb }\n${rest}\n`;
  expect((await run("apply -f -", file)).err).toMatch(message);
  expect((await run("diff -f -", file)).code).toBe(2);
  await expect(secure.admin.admin.namespace("a")).rejects.toMatchObject({
    code: "UNKNOWN_NAMESPACE",
  });
});

it("lets an operator manage everything except users", async () => {
  const exported = await run("export", "", "ops");
  expect(exported.out).not.toContain("users");
  expect(exported.err).toContain("users are omitted");
  expect(await run("apply --prune -f -", exported.out, "ops")).toMatchObject({ code: 0 });
  for (const file of ["users: { ops: { admin: '*' } }", "users: {}"]) {
    expect((await run("apply --prune -f -", file, "ops")).err).toContain("PERMISSION_DENIED");
  }
});

it("deletes only with --prune, and unevictable items only if accepted", async () => {
  const names = async () => (await secure.admin.admin.namespaces()).map(({ name }) => name);
  const [before, file] = [await names(), "namespaces: {}"];
  expect((await run("diff --prune -f -", file)).out).toContain("- namespace sessions");
  await run("set k v -n sessions");
  expect((await run("apply -f -", file)).out).toBe("no changes\n");
  expect((await run("apply --prune -f -", file)).err).toMatch(
    /sessions .*1 unevictable item.*--yes/,
  );
  expect((await run("apply --prune --force -f -", "# nothing\n")).err).toContain("is empty");
  expect((await run("apply --prune --force -f -", "namespaces:\n")).out).toBe("no changes\n");
  expect(await names()).toEqual(before);
  expect(await run("apply --prune --force -f -", file)).toMatchObject({ code: 0 });
  expect(await names()).toEqual(["default"]);
  expect((await run("user list")).out).toContain("shop");
});

it.each([
  { eviction: "none", durable: "true", write_concern: "insync", on_loss: "empty" },
  { eviction: "volatile-lru", trusted_outage: "none", redis_db: "3", one_slot: "true" },
  { origin: "read_through", write_policy: "write_behind" },
])("keeps each omitted setting of %j, unless forced", async (settings) => {
  const fileOf = (fields: object) =>
    JSON.stringify({ namespaces: { risky: { max_bytes: "1mb", ...fields } } });
  expect(await run("apply -f -", fileOf(settings))).toMatchObject({ code: 0, err: "" });
  const omitted = await run("apply -f -", fileOf({}));
  expect(omitted).toMatchObject({ code: 0, out: "no changes\n" });
  for (const [name, value] of Object.entries(settings)) {
    expect(omitted.err).toContain(`keeping ${name}=${value}`);
  }
  const forced = await run("apply --force -f -", fileOf({}));
  for (const [name, value] of Object.entries(settings))
    expect(forced.out).toContain(`${name}: ${value} → `);
});

it("changes a risky setting that the file names, and resets harmless ones", async () => {
  await run(
    "apply -f -",
    "namespaces: { risky: { max_bytes: auto, eviction: none, ttl_max: 1h } }",
  );
  const { out, err } = await run("apply -f -", "namespaces: { risky: { eviction: lru } }");
  expect(out).toMatch(/risky\n +eviction: none → lru\n +ttl_max: 1h → none\n$/);
  expect(err).toBe("");
});

it("prunes unflushed changes only if forced, also after write-behind has ended", async () => {
  await using cluster = await startTwoNodes();
  const prune = (force: boolean) =>
    cluster.cache.admin.policy.apply({ namespaces: [] }, { prune: true, force });
  const behind = "origin=read_through write_policy=write_behind";
  await cluster.run(`namespace create carts ${behind} max_bytes=4mb --wait`);
  await eventually(() => cluster.cache.namespace("carts").delete("k"));
  await expect(prune(false)).rejects.toThrow("1 unflushed database write");
  await cluster.run("namespace set carts write_policy=cache --wait");
  await expect(prune(false)).rejects.toThrow("1 unflushed database write");
  await prune(true);
});

it("never prunes the caller", async () => {
  await run("apply -f -", "users: { ops: { admin: '*' } }");
  const { err } = await run("apply --prune --force -f -", "users: {}", "ops");
  expect(err).toContain("not pruning ops");
  const { out } = await run("user list", "", "ops");
  expect([out.includes("ops"), out.includes("shop")]).toEqual([true, false]);
});

/** Runs `apply --prune`, with another change between its preview and its commit. */
function applyDuring(change: () => Promise<unknown>, file: string): Promise<Run> {
  const spy = vi.spyOn(PolicyAdmin.prototype, "apply");
  spy.mockImplementation(async function (this: PolicyAdmin, ...args) {
    spy.mockRestore();
    await change();
    return this.apply(...args);
  });
  return run("apply --prune --json -f -", file);
}

it("prunes nothing that its preview did not show, and reports what it committed", async () => {
  const { admin } = secure.admin;
  const create = (name: string) => () => admin.createNamespace(name, { max_bytes: "2mb" });
  const file = "namespaces: { mine: { max_bytes: 1mb } }";
  const refused = await applyDuring(create("theirs"), file);
  expect(refused.code).not.toBe(0);
  expect(refused.out + refused.err).toContain("namespace theirs would be pruned");
  expect(JSON.parse((await applyDuring(create("mine"), file)).out).changes).toMatchObject([
    { name: "mine", action: "update", fields: [{ name: "max_bytes", from: "2mb", to: "1mb" }] },
    { name: "risky", action: "delete" },
    { name: "theirs", action: "delete" },
  ]);
});

it("repeats the changes for a retry, but users only if the request covers them", async () => {
  const { policy } = secure.admin.admin;
  const [users, options] = [[{ name: "new", grants: [] }], { requestId: "repeated" }];
  const first = await policy.apply({ users }, options);
  expect(first.changes).toMatchObject([{ name: "new", action: "create" }]);
  expect(await policy.apply({ users }, options)).toEqual(first);
  expect((await policy.apply({}, options)).changes).toEqual([]);
});
