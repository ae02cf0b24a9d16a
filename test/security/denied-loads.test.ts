// Access errors are not outages: a reader is served from the cache, and nothing fails silently.
import { once } from "node:events";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { CacheError } from "../../src/model/cache-error.js";
import { LockCall } from "../../src/sdk/coordination/lock.js";
import type { RequestSender } from "../../src/sdk/coordination/request-sender.js";
import { connect as connectByFetch, text as fetchText } from "../../src/sdk/fetch.js";
import { type ConnectOptions, connect, type NamespaceClient, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { fetchTrusting, type SecureNode, startSecureNode } from "./secure-node.js";

let secure: SecureNode;
let users = 0;

beforeAll(async () => {
  secure = await startSecureNode();
  await secure.admin.admin.createNamespace("other", {});
  await secure.admin.namespace("default", { codec: text }).set("cached", "from the cache");
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => secure?.[Symbol.asyncDispose]());

async function createUser(
  role: "reader" | "writer",
  namespaces: string,
  overrides: ConnectOptions = {},
) {
  const name = `user${++users}`;
  const admin = secure.admin.admin.users;
  await admin.create(name, [{ role, namespaces }]);
  const { id, token } = await admin.newToken(name);
  const tls = { ca: secure.authority.ca };
  const client = await connect({ endpoints: [secure.node.address], tls, token, ...overrides });
  const warnings: string[] = [];
  vi.spyOn(process, "emitWarning").mockImplementation((one) => void warnings.push(String(one)));
  return {
    name,
    token,
    client,
    warnings,
    items: client.namespace("default", { codec: text }),
    revoke: () => admin.revoke(name, { tokens: [id] }),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

type Load = (items: NamespaceClient<string>, key: string, strict?: boolean) => Promise<unknown>;
const loads: Readonly<Record<string, Load>> = {
  getOrLoad: (items, key, strict) => items.getOrLoad(key, async () => "loaded", { strict }),
  getOrLoadMany: async (items, key, strict) =>
    (await items.getOrLoadMany([key], async () => ["loaded"], { strict }))[0],
};
/** Exceeds the failure threshold at which the client bypasses the cache. */
const rounds = 8;

describe.each(Object.entries(loads))("%s", (method, load) => {
  it("serves cached values to a read-only user, and reports denied fills", async () => {
    await using user = await createUser("reader", "default");
    const problems: unknown[] = [];
    user.client.on("loadTrouble", (event) => void problems.push(event));
    for (let round = 0; round < rounds; round++) {
      expect(await load(user.items, "missing")).toBe("loaded");
      expect(await load(user.items, "cached")).toBe("from the cache");
    }
    const problem = { what: "not-stored", error: { code: "PERMISSION_DENIED" } };
    expect(problems).toMatchObject(Array.from({ length: rounds }, () => problem));
    expect(user.warnings).toEqual([expect.stringMatching(/cannot store .* default.*writer/)]);
    expect(await load(user.items, "cached", true)).toBe("from the cache");
    await expect(load(user.items, "missing", true)).rejects.toMatchObject(problem.error);
  });

  it("stores again once the user gains the writer role", async () => {
    await using user = await createUser("reader", "default");
    await load(user.items, method);
    await secure.admin.admin.users.grant(user.name, [{ role: "writer", namespaces: "default" }]);
    await eventually(async () => {
      await load(user.items, method);
      expect(await user.items.get(method)).toBe("loaded");
    });
  });

  it.each(["PERMISSION_DENIED", "UNAUTHENTICATED"])("rejects with %s", async (code) => {
    await using user = await createUser("writer", "other");
    await user.client.namespace("other").get("opens the stream");
    if (code === "UNAUTHENTICATED") await user.revoke();
    for (let round = 0; round < rounds; round++) {
      await expect(load(user.items, "cached")).rejects.toMatchObject({ code });
    }
  });
});

it("the fetch client serves hits to a read-only user, and loads a miss", async () => {
  await using user = await createUser("reader", "default");
  const endpoints = [`https://${secure.node.httpAddress}`];
  const client = connectByFetch({
    endpoints,
    token: user.token,
    fetch: fetchTrusting(secure.authority.ca),
  });
  const items = client.namespace("default", { codec: fetchText });
  expect(await items.getOrLoad("cached", async () => "loaded")).toBe("from the cache");
  const warn = vi.spyOn(console, "warn").mockReturnValue();
  expect(await items.getOrLoad("missing", async () => "loaded")).toBe("loaded");
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/cannot store .* default.*writer/)]]);
  const strict = items.getOrLoad("missing", async () => "loaded", { strict: true });
  await expect(strict).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

it("a near cache reports a denied subscription", async () => {
  const near = { maxBytes: "1mb", namespaces: ["other"] };
  await using user = await createUser("reader", "default", { near });
  await eventually(() => expect(user.warnings).toEqual([expect.stringMatching(/near .* other/)]));
});

it("a lock lost through revoked access reports the cause", async () => {
  const denial = new CacheError("UNAUTHENTICATED", "the token was revoked");
  const granted = [{ fence: 1, ahead: 0, heldMs: 0 }];
  const run = async (): Promise<unknown> => granted.pop() ?? Promise.reject(denial);
  const sender = { namespace: "locks", run } as RequestSender;
  const work = ({ signal }: { readonly signal: AbortSignal }) => once(signal, "abort");
  const call = new LockCall(sender, "job", { ttlMs: 900, waitMs: 0, signal: undefined });
  await expect(call.run(work)).rejects.toMatchObject({ code: "CONFLICT", cause: denial });
});
