// Protocol Buffers cannot tell an empty list from an omitted one, so an empty list must never mean
// "all" in a request that changes something. The requests are found in the .proto files.
import { join } from "node:path";
import protobuf from "protobufjs";
import { afterAll, beforeAll, expect, it } from "vitest";
import { originServiceDefinition } from "../../../src/gen/services.js";
import { eventually } from "../../eventually.js";
import { clientAs, type SecureNode, startSecureNode } from "../../security/secure-node.js";
import { repoRoot } from "../../tooling/scratch.js";

const root = new protobuf.Root();
root.resolvePath = (_, file) => join(repoRoot, "proto", file);
root.loadSync(["cache/v1/cache.proto", "cache/v1/admin.proto"]).resolveAll();

function hasList(type: protobuf.Type, seen: protobuf.Type[] = []): boolean {
  return type.fieldsArray.some(({ repeated, map, resolvedType: inner }) => {
    if (repeated || map) return true;
    return (
      inner instanceof protobuf.Type && !seen.includes(inner) && hasList(inner, [...seen, type])
    );
  });
}

const methods = (root.lookup("cache.v1") as protobuf.Namespace).nestedArray
  .flatMap((one) => (one instanceof protobuf.Service ? one.methodsArray : []))
  .filter((method) => hasList(method.resolvedRequestType as protobuf.Type));

const namespace = "shop";
const item = { namespace, key: Buffer.from("other"), value: Buffer.from("v") };
const invalidations = ["SCOPE_UNSPECIFIED", "KEYS", "TAGS"].flatMap((scope) =>
  ["HARD", "SOFT", "DROP_COPY", "SOFTEN_COPY"].flatMap((mode) =>
    [true, false].map((local) => ({ namespace, scope, mode, local })),
  ),
);

/** Requests whose lists are empty, and whose other fields name something that exists. */
const requests: Record<string, object[]> = {
  Set: [item],
  Fill: [item],
  Batch: [{}, { items: [{ set: item }] }],
  Session: invalidations.map((invalidate) => ({ operations: [{ tag: 1, invalidate }] })),
  Invalidate: invalidations,
  Subscribe: [{}],
  LinkHeartbeat: [{ link: "us" }],
  ListShards: [{}],
  ListOperations: [{}],
  ExportShard: [{ clusterVersion: 11 }],
  CreateNamespace: [{ name: namespace }],
  SetNamespace: [{ name: namespace }],
  ChangeVoters: [{}, { force: true }],
  SetCluster: [{}],
  AddLinks: [{}],
  ForgetWorkers: [{ kind: "purge" }],
  CreateUser: [{ name: "team" }],
  ChangeGrants: [{ name: "team" }],
  RevokeAccess: [{ name: "team" }],
  DiffPolicy: [{ policy: {} }],
  // Without a prune flag, which asks for the deletion of whatever a list omits.
  ApplyPolicy: [{ policy: {} }, { policy: {}, force: true }],
};

let secure: SecureNode;
let client: ReturnType<typeof clientAs>;

beforeAll(async () => {
  secure = await startSecureNode();
  const { admin } = secure.admin;
  const { index } = await eventually(() => admin.createNamespace(namespace, { ttl_max: "1h" }));
  await admin.waitEffective(namespace, index);
  await secure.admin.namespace(namespace).set("kept", "v", { tags: ["t"] });
  await admin.setCluster({ links: "us" });
  await admin.users.create("team", [{ role: "writer", namespaces: namespace }]);
  await admin.users.newToken("team");
  const { token } = await admin.users.newToken("admin");
  client = clientAs(secure.node.address, secure.authority.ca, { token });
  const { path, requestSerialize, responseDeserialize } = originServiceDefinition.report;
  const reports = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  reports.on("error", () => undefined);
  await eventually(() => {
    reports.write({ worker: { name: "w", jobs: [{ kind: "purge", name: "cdn", active: true }] } });
    expect(secure.node.running.node.state.settings.jobs).toHaveLength(1);
  });
  reports.cancel();
});

afterAll(async () => {
  client?.close();
  await secure?.[Symbol.asyncDispose]();
});

async function everything() {
  const { settings, users, namespaces } = secure.node.running.node.state;
  const { status } = await secure.admin.namespace(namespace).lookup("kept");
  const { voters } = await secure.admin.admin.raftStatus(secure.node.address);
  const configs = [...namespaces.values()].map(({ config, generation }) => [config, generation]);
  return { status, settings, users: [...users.values()], configs, voters: voters.length };
}

/** Resolves at the first result or error, or once a stream has had time to act. */
function send(method: protobuf.Method, fields: object): Promise<unknown> {
  const type = method.resolvedRequestType as protobuf.Type;
  const bytes = Buffer.from(type.encode(type.fromObject(fields)).finish());
  const same = (message: Buffer): Buffer => message;
  const path = `/${method.parent?.fullName.slice(1)}/${method.name}`;
  const call = client.makeBidiStreamRequest(path, same, same);
  call.end(bytes);
  if (method.name === "Subscribe") setTimeout(() => call.cancel(), 100);
  return new Promise((resolve) => call.on("error", resolve).on("end", resolve).resume());
}

it("has requests for every method that takes a list", () => {
  expect(methods.map(({ name }) => name).sort()).toEqual(Object.keys(requests).sort());
});

it.each(methods.map((method) => [method.name, method] as const))(
  "%s with empty lists removes and changes nothing",
  async (name, method) => {
    const before = await everything();
    expect(before.status).toBe("HIT");
    for (const fields of requests[name] ?? []) await send(method, fields);
    expect(await everything()).toEqual(before);
  },
);

it("names the missing scope", async () => {
  const method = methods.find(({ name }) => name === "Invalidate") as protobuf.Method;
  const details = expect.stringContaining("no keys, tags or scope");
  expect(await send(method, { namespace })).toMatchObject({ code: 3, details });
  await send(method, { namespace, scope: "NAMESPACE" });
  expect((await everything()).status).toBe("MISS");
});
