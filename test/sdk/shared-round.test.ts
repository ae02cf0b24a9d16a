// `cache.invalidateTags` covers all namespaces with one request, each of them authorized.
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { parseInvalidation } from "../../src/api/grpc/invalidate-translation.js";
import { instant } from "../../src/base/time.js";
import { cache } from "../../src/gen/messages.js";
import { limits } from "../../src/model/limits.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { connect, text } from "../../src/sdk/index.js";
import { type LinkInvalidateOptions, linkFields } from "../../src/sdk/invalidator.js";
import { RoundCoordinator } from "../../src/service/invalidation/round-coordinator.js";
import { cachectl } from "../cli/run-cachectl.js";
import { fetchTrusting, type SecureNode, startSecureNode } from "../security/secure-node.js";

let secure: SecureNode;
const names = Array.from({ length: limits.invalidateConcurrency + 2 }, (_, at) => `pages-${at}`);
const itemsOf = (name: string) => secure.admin.namespace(name, { codec: text });
const fill = () => Promise.all(names.map((name) => itemsOf(name).set("k", name, { tags: ["t"] })));
const remaining = async () =>
  (await Promise.all(names.map((name) => itemsOf(name).get("k")))).filter(Boolean);

beforeAll(async () => {
  secure = await startSecureNode();
  const { admin } = secure.admin;
  await Promise.all(names.map((name) => admin.createNamespace(name, { max_bytes: "1mb" })));
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => secure?.[Symbol.asyncDispose]());

it.each(["in-sync", "all"] as const)("runs one round with wait %s", async (wait) => {
  await fill();
  const single = await itemsOf("default").invalidateTags(["t"]);
  const run = vi.spyOn(RoundCoordinator.prototype, "run");
  const receipt = await secure.admin.invalidateTags(["t"], { wait });
  const sizes = run.mock.calls.map(([requests]) => requests.length);
  expect(new Set(sizes)).toEqual(new Set([names.length + 1]));
  expect(receipt.shards).toHaveLength(single.shards.length * (names.length + 1));
  expect(await remaining()).toEqual([]);
});

it("ignores a namespace that was deleted meanwhile", async () => {
  await fill();
  const listed = { names: ["deleted", ...names], unwritable: [] };
  vi.spyOn(secure.admin.admin, "namespaceNames").mockResolvedValue(listed);
  expect((await secure.admin.invalidateTags(["t"])).namespaces).toEqual(names.toSorted());
  expect(await remaining()).toEqual([]);
});

it.each<[string, LinkInvalidateOptions]>([
  ["stream", {}],
  ["unary", { [linkFields]: { fromLink: true, gap: false } }],
])("invalidates only where the user may write (%s)", async (user, options) => {
  await fill();
  const { users } = secure.admin.admin;
  await users.create(user, [
    { role: "reader", namespaces: "pages-1" },
    { role: "writer", namespaces: "pages-0" },
  ]);
  const { token } = await users.newToken(user);
  const tls = { ca: secure.authority.ca };
  await using client = await connect({ endpoints: [secure.node.address], tls, token });
  // The role was revoked after the namespaces were listed.
  const listed = { names: names.slice(0, 2), unwritable: [] };
  vi.spyOn(client.admin, "namespaceNames").mockResolvedValue(listed);
  await expect(client.invalidateTags(["t"], options)).rejects.toThrow("namespace pages-1");
  expect(await remaining()).toEqual(names.slice(1));
});

it.each(["sdk", "fetch"])("covers the writable namespaces in one round (%s)", async (user) => {
  await fill();
  const { users } = secure.admin.admin;
  await users.create(user, [{ role: "reader", namespaces: "pages-2" }]);
  const { token } = await users.newToken(user);
  const { ca } = secure.authority;
  await using sdk = await connect({ endpoints: [secure.node.address], tls: { ca }, token });
  const endpoints = [`https://${secure.node.httpAddress}`];
  const client =
    user === "sdk" ? sdk : connectByFetch({ endpoints, token, fetch: fetchTrusting(ca) });
  await expect(client.invalidateTags(["t"])).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  await users.grant(
    user,
    names.slice(0, 2).map((namespaces) => ({ role: "writer", namespaces })),
  );
  const run = vi.spyOn(RoundCoordinator.prototype, "run");
  const receipt = await client.invalidateTags(["t"]);
  const coverage = { namespaces: names.slice(0, 2), skipped: ["pages-2"], hasHidden: true };
  expect(receipt).toMatchObject(coverage);
  expect(JSON.stringify(receipt)).not.toMatch(/pages-3|default/);
  expect(new Set(run.mock.calls.map(([requests]) => requests.length))).toEqual(new Set([2]));
  expect(await remaining()).toEqual(names.slice(2));
  await users.grant(user, [{ role: "reader", namespaces: "*" }]);
  expect(await client.invalidateTags(["t"])).not.toHaveProperty("hasHidden");
});

it("has cachectl print the namespaces that it covered, and that it left others out", async () => {
  const { users } = secure.admin.admin;
  await users.create("team", [
    { role: "writer", namespaces: "pages-0" },
    { role: "reader", namespaces: "pages-1" },
  ]);
  const { token } = await users.newToken("team");
  const invalidate = ["invalidate", "--all-namespaces", "--tag", "t"];
  vi.stubEnv("HOLDFAST_CA", secure.authority.ca).stubEnv("HOLDFAST_TOKEN", token);
  onTestFinished(() => void vi.unstubAllEnvs());
  const run = (...flags: string[]) =>
    cachectl(["--endpoints", secure.node.address, ...invalidate, ...flags]);
  const { out, err } = await run();
  expect(err).toBe("");
  expect(out.trim().split("\n")).toEqual([
    expect.stringMatching(/^invalidated tag "t" in namespace pages-0; applied/),
    "not invalidated in namespace pages-1, which you may not write",
    "not invalidated in other namespaces, which you may not see",
  ]);
  const coverage = { namespaces: ["pages-0"], skipped: ["pages-1"], hasHidden: true };
  expect(JSON.parse((await run("-o", "json")).out)).toMatchObject(coverage);
});

it.each([{ scope: cache.v1.InvalidateRequest.Scope.NAMESPACE }, { keys: [Buffer.from("k")] }])(
  "rejects a list without tags: %o",
  (targets) => {
    const { InvalidateRequest } = cache.v1;
    const bytes = InvalidateRequest.encode({
      namespace: "a",
      namespaces: ["b"],
      ...targets,
    }).finish();
    const parse = () =>
      parseInvalidation(InvalidateRequest.decode(bytes), { deadline: instant(0) });
    expect(parse).toThrow("namespaces require scope TAGS");
  },
);
