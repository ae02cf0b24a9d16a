// A near cache whose user loses the role on one of two namespaces, and regains it.
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import type { cache } from "../../src/gen/messages.js";
import type { Grant } from "../../src/model/user.js";
import type { StreamResponse } from "../../src/protocol/near/near-stream.js";
import { connect, text } from "../../src/sdk/index.js";
import { subscribe } from "../../src/sdk/near/near-connection.js";
import { eventually, until } from "../eventually.js";
import { clientAs, type SecureNode, startSecureNode } from "./secure-node.js";

const role = [{ role: "reader", namespaces: "pay" }] as const;
let secure: SecureNode;
let users = 0;

beforeAll(async () => {
  secure = await startSecureNode();
  await secure.admin.admin.createNamespace("pay", {});
});
afterAll(() => secure?.[Symbol.asyncDispose]());

async function newUser(others: readonly Grant[] = []) {
  const [name, admin] = [`user${++users}`, secure.admin.admin.users];
  await admin.create(name, [...role, { role: "reader", namespaces: "default" }, ...others]);
  const { token } = await admin.newToken(name);
  return { token, revoke: () => admin.ungrant(name, role), grant: () => admin.grant(name, role) };
}

/** The updates up to the answer of each of two probes, on a new stream. */
async function probeTwice(token: string, request: cache.v1.SubscribeRequest.$Properties) {
  const client = clientAs(secure.node.address, secure.authority.ca, { token });
  onTestFinished(() => client.close());
  const responses: StreamResponse[] = [];
  const stream = subscribe(
    client,
    (one) => responses.push(one),
    () => undefined,
  );
  const probe = async (fields: object) => {
    stream.send(fields);
    await until("an answer", () => responses.some(({ answers }) => answers > 0));
    return responses.splice(0).flatMap(({ shards }) => shards);
  };
  const updates = [await probe({ ...request, probe: 1 }), await probe({ probe: 2 })] as const;
  stream.close();
  return updates;
}

it.each([{}, { namespaces: ["pay", "default"] }])("drops only that namespace: %j", async (near) => {
  // Following invalidations does not entitle a near cache to its values.
  const { token, revoke, grant } = await newUser([{ role: "invalidator", namespaces: "pay" }]);
  const write = (name: string, value: string) =>
    secure.admin.namespace(name, { codec: text }).set("k", value);
  await Promise.all([write("pay", "old"), write("default", "other")]);
  const target = { endpoints: [secure.node.address], tls: { ca: secure.authority.ca }, token };
  const client = await connect({ ...target, near: { maxBytes: "1mb", ...near } });
  onTestFinished(() => client.close());
  const read = (name: string) => client.namespace(name, { codec: text }).get("k");
  const nearHit = (name: string) =>
    eventually(async () => {
      const before = client.near?.hits ?? 0;
      const value = await read(name);
      expect(client.near?.hits).toBe(before + 1);
      return value;
    });
  expect([await nearHit("pay"), await nearHit("default")]).toEqual(["old", "other"]);
  await revoke();
  await write("pay", "new");
  await write("default", "later");
  await eventually(async () => expect(await nearHit("default")).toBe("later"));
  await expect(read("pay")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  await grant();
  expect(await nearHit("pay")).toBe("new");
});

const manyNames = Array.from({ length: 40 }, (_, at) => `tenant${at}`);

it.each([
  ["its namespaces", { onDemand: true, addNamespaces: ["default", "pay"] }, false, ["pay"]],
  ["too many", { onDemand: true, addNamespaces: manyNames }, true, manyNames.slice(0, 32)],
  ["only readable ones", { namespaces: ["default"] }, false, []],
  ["none, as older SDKs do", {}, true, []],
])("resumes a subscriber that names %s", async (_, fields, needsGap, invalidated) => {
  const { token, revoke } = await newUser();
  const [start] = await probeTwice(token, { ...fields, positions: [{ shard: 0 }] });
  const resume = () => probeTwice(token, { ...fields, positions: start.slice(-1) });
  expect((await resume()).flat().some(({ gap }) => gap)).toBe(false);
  await revoke();
  const [first, second] = await resume();
  expect([first, second].map((all) => all.some(({ gap }) => gap))).toEqual([needsGap, false]);
  for (const updates of [first, second]) {
    const names = updates.flatMap(({ events }) => events.map(({ namespace }) => namespace));
    expect([...new Set(names)]).toEqual(invalidated);
  }
});
