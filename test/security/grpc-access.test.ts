// Authorization on every listener for every kind of caller, as documented in
// docs/operations/security.md.
import { readFileSync } from "node:fs";
import {
  type Client,
  type ClientDuplexStream,
  type ServiceDefinition,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { protoPath as healthProto } from "grpc-health-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { accessRuleOf } from "../../src/api/grpc/access-rules.js";
import { pages } from "../../src/api/http/server.js";
import { utf8 } from "../../src/base/bytes.js";
import { cache } from "../../src/gen/messages.js";
import * as ours from "../../src/gen/services.js";
import type { Role } from "../../src/model/user.js";
import { DialedStream } from "../../src/protocol/stream/dialed-stream.js";
import { SecureChannels } from "../../src/sdk/call/secure-channel.js";
import { connect } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { FuzzClients } from "../fuzz/listeners/fuzz-clients.js";
import {
  Authority,
  type ClientAuth,
  clientAs,
  httpGetAs,
  type SecureNode,
  startSecureNode,
} from "./secure-node.js";

type Method = ServiceDefinition[string];

const methods = new Map<string, Method>();
for (const definition of Object.values(ours) as unknown as ServiceDefinition[]) {
  for (const method of Object.values(definition)) methods.set(method.path, method);
}
const { "grpc.health.v1.Health": health } = loadSync(healthProto);
for (const method of Object.values(health as ServiceDefinition)) methods.set(method.path, method);

/** The methods that each row of the documented table covers. */
const methodsByAccess: Readonly<Record<string, readonly string[]>> = {
  "health checks, `/livez`, `/readyz`, `/readyz/copies`": [
    "Health/Check",
    "Health/Watch",
    "Health/List",
  ],
  "topology, status, `/metrics`": [
    ...[
      "TopologyService/GetTopology",
      "TopologyService/WatchTopology",
      "InvalidationService/Trace",
    ],
    "PlanMove",
    "PlanDrain",
    ...["GetStatus", "ListNodes", "ListShards", "PlanRebalance", "ListOperations", "ListLosses"],
    ...["RaftStatus", "GetCluster", "ListNamespaces", "ListHotKeys", "ListRegions"],
    "OriginService/ListWorkers",
    "InvalidationService/ListLinks",
  ],
  "follow invalidations": ["InvalidationService/Subscribe", "OriginService/Report"],
  "read items": [
    "CacheService/Get",
    "CacheService/Batch",
    "CacheService/Scan",
    "CacheService/Session",
    "DescribeItem",
    "ExportShard",
    "OriginService/SampleKeys",
    "OriginService/Inspect",
    "OriginService/ListFailed",
  ],
  "invalidate, run a link or origin worker": [
    "CacheService/Invalidate",
    "InvalidationService/LinkHeartbeat",
    "OriginService/Work",
  ],
  "write, delete, load items": [
    ...["Set", "Delete", "Touch", "Increment", "Fill", "Limit", "Lock"].map(
      (name) => `CacheService/${name}`,
    ),
    "OriginService/Import",
    "OriginService/SettleFailed",
  ],
  "see a namespace's settings and statistics": [
    "GetNamespace",
    "GetNamespaceStats",
    "GetMemory",
    "WaitEffective",
  ],
  "change a namespace's settings, flush it": [
    ...["CreateNamespace", "SetNamespace", "FlushNamespace", "DeleteNamespace"],
    "RecoverNamespace",
    "DismissFlush",
    "AcceptImportLoss",
  ],
  "nodes, shards, voters, settings, history": [
    ...["SetNodeState", "FailoverShard", "MoveShard", "SplitShard", "Rebalance", "ChangeVoters"],
    ...["MergeShards", "VerifyShard", "RepairShard"],
    ...["CancelOperation", "SetCluster", "UpgradeCluster", "ListHistory", "BackUpCluster"],
    "ReloadNode",
    "MoveMemory",
    "OriginService/Reclaim",
    "RemoveLink",
    "ForgetWorkers",
    ...["ExportPolicy", "DiffPolicy", "ApplyPolicy"],
  ],
  "add a link to another cluster (`invalidator` on `*`)": ["AddLinks"],
  "users, roles and tokens": [
    ...["ListUsers", "CreateUser", "DeleteUser", "ChangeGrants", "AddToken", "RevokeAccess"],
    "ListTokenUses",
  ],
  "links between nodes": ["PeerService/Exchange"],
};

const pathOf = (name: string): string => {
  if (name.startsWith("Health/")) return `/grpc.health.v1.${name}`;
  return `/cache.v1.${name.includes("/") ? name : `AdminService/${name}`}`;
};

/** Parses the documented table of which callers have each kind of access. */
function documentedAccess(): { access: string; allowed: Record<string, boolean> }[] {
  const page = readFileSync(new URL("../../docs/operations/security.md", import.meta.url), "utf8");
  const lines = page.split("\n");
  const first = lines.findIndex((line) => line.startsWith("| Access |"));
  const cells = (line: string): string[] =>
    line
      .split("|")
      .slice(1, -1)
      .map((one) => one.trim());
  const [, ...columns] = cells(lines[first] ?? "");
  const end = lines.indexOf("", first);
  return lines.slice(first + 2, end).map((line) => {
    const [access = "", ...responses] = cells(line);
    return {
      access,
      allowed: Object.fromEntries(columns.map((one, at) => [one, responses[at] === "yes"])),
    };
  });
}

let secure: SecureNode;
let foreign: Authority;
/** The credentials of each kind of caller, and the column with its rights. */
const callers = new Map<string, { readonly column: string; readonly auth: ClientAuth }>();

beforeAll(async () => {
  secure = await startSecureNode();
  foreign = await Authority.make();
  const { admin, authority } = secure;
  await admin.admin.createNamespace("orders", { max_bytes: "16mb", redis_db: "30" });
  const { users } = admin.admin;
  const add = async (column: string, role: Role, on: string) => {
    const name = column.replace(" ", "-");
    await users.create(name, [{ role, namespaces: on }]);
    callers.set(column, { column, auth: { token: (await users.newToken(name)).token } });
  };
  callers.set("anonymous", { column: "anonymous", auth: {} });
  await add("other reader", "reader", "others");
  await add("reader", "reader", "ord*");
  await add("invalidator", "invalidator", "orders");
  await add("writer", "writer", "orders");
  await add("operator", "operator", "*");
  const column = "anonymous";
  const expiring = await users.newToken("writer", { expiresAt: 1 });
  callers.set("an expired token", { column, auth: { token: expiring.token } });
  const revoked = await users.newToken("writer");
  await users.revoke("writer", { tokens: [revoked.id] });
  callers.set("a revoked token", { column, auth: { token: revoked.token } });
  const foreignUser = await foreign.issue({ kind: "user", name: "admin" });
  callers.set("a certificate of another authority", { column, auth: { cert: foreignUser } });
  const adminCert = await authority.issue({ kind: "user", name: "admin" });
  callers.set("admin", { column: "admin", auth: { cert: adminCert } });
  const node = await authority.issue({ kind: "node", name: "n2", hosts: [] });
  callers.set("the certificate of another node", { column: "node", auth: { cert: node } });
});

afterAll(async () => {
  foreign?.[Symbol.dispose]();
  await secure?.[Symbol.asyncDispose]();
});

/** The codes that indicate a denied request. */
const refusals: readonly string[] = ["UNAUTHENTICATED", "PERMISSION_DENIED"];
const isRefused = (error: ServiceError | null): boolean =>
  error !== null && refusals.includes(status[error.code] ?? "");

/** Builds a request, or a stream's first message, for the namespace if the method takes one. */
function requestOf({ path, requestSerialize }: Method): Buffer {
  const get = { namespace: "orders", key: Buffer.from("k") };
  if (path.endsWith("/Session")) {
    return Buffer.from(cache.v1.SessionRequest.encode({ operations: [{ tag: 1, get }] }).finish());
  }
  if (path.endsWith("/Work"))
    return requestSerialize({
      worker: { loadsFor: ["orders"], jobs: [{ kind: "origin", name: "orders" }] },
    });
  if (path.endsWith("/Report")) return requestSerialize({ worker: { name: "purge" } });
  if (path.endsWith("/Import")) return requestSerialize({ namespace: "orders" });
  const more = /Subscribe|ExportShard/.test(path) ? { namespaces: ["orders"], probe: 1 } : {};
  const items = [{ get }];
  return requestSerialize({ ...get, name: "orders", service: "", items, ...more });
}

/** Whether the node authorizes a caller for a method, regardless of the result. */
function isAuthorized(client: Client, method: Method): Promise<boolean> {
  const { path, requestStream, responseStream } = method;
  const identity = (bytes: Buffer): Buffer => bytes;
  const request = requestOf(method);
  const deadline = { deadline: Date.now() + 50_000 };
  const isRejection = (response: Buffer): boolean =>
    refusals.some((code) => response.includes(code)) && /Batch|Session/.test(path);
  return new Promise((resolve) => {
    if (!requestStream && !responseStream) {
      client.makeUnaryRequest(path, identity, identity, request, deadline, (error, response) => {
        resolve(!isRefused(error) && !(response !== undefined && isRejection(response)));
      });
      return;
    }
    const call = requestStream
      ? client.makeBidiStreamRequest(path, identity, identity, deadline)
      : client.makeServerStreamRequest(path, identity, identity, request, deadline);
    call.on("error", (error: ServiceError) => resolve(!isRefused(error)));
    call.on("data", (response: Buffer) => {
      resolve(!isRejection(response));
      call.cancel();
    });
    if ("write" in call) (call as ClientDuplexStream<Buffer, Buffer>).write(request);
  });
}

/** The same check for a raw socket stream. */
function isAuthorizedOverFrames({ token, cert }: ClientAuth, method: Method): Promise<boolean> {
  const { address } = secure.node;
  const channels = new SecureChannels({ tls: { ca: secure.authority.ca, ...cert }, token });
  return new Promise((resolve, reject) => {
    const stream = new DialedStream({
      address,
      path: method.path,
      tls: channels.securityFor(address),
      authorization: channels.authorization(),
      frameBytesMax: 1 << 20,
      fallBack: () => void reject(new Error("the node does not speak frames")),
    });
    stream.listen({
      frame: (response) => {
        resolve(!refusals.some((code) => response.includes(code)));
        stream.end();
      },
      closed: ({ code }) => resolve(![...refusals, "UNIMPLEMENTED"].includes(status[code])),
    });
    stream.write(requestOf(method), () => undefined);
  });
}

it("commands over HTTP need the same permissions as elsewhere", async () => {
  const { node, authority } = secure;
  const send = async (name: string, command: string) => {
    const { auth } = callers.get(name) ?? { auth: {} };
    return (await httpGetAs(node.httpAddress, authority.ca, `/db/30/${command}`, auth)).status;
  };
  expect([await send("writer", "set/k/v"), await send("writer", "get/k")]).toEqual([200, 200]);
  expect([await send("reader", "get/k"), await send("reader", "set/k/w")]).toEqual([200, 403]);
  expect(await send("other reader", "get/k")).toBe(403);
  expect(await send("anonymous", "get/k")).toBe(401);
  expect(await send("a revoked token", "get/k")).toBe(401);
  // A browser would also send the client certificate on cross-site requests.
  expect(await send("admin", "set/k/w")).toBe(401);
  const { token = "" } = callers.get("writer")?.auth ?? {};
  const tokenInUrl = `/db/30/get/k?_token=${token}`;
  expect((await httpGetAs(node.httpAddress, authority.ca, tokenInUrl, {})).text).toBe(
    '{"result":"v"}',
  );
});

it("a memory report shows only the keys and namespaces that the user may see", async () => {
  const { node, authority, admin } = secure;
  await admin.namespace("orders").set("order:4711", utf8("1"), { tags: ["customer"] });
  const send = async (name: string, request: { namespace?: string; prefix?: string }) => {
    const credentials: ClientAuth = callers.get(name)?.auth ?? {};
    const tls = { ca: authority.ca };
    await using client = await connect({
      endpoints: [node.address],
      tls,
      token: credentials.token,
    });
    const path = `/console/memory?${new URLSearchParams(request)}`;
    const page = await httpGetAs(node.httpAddress, authority.ca, path, credentials);
    const report = await client.admin.memory.report(request).catch(() => undefined);
    expect(page.status).toBe(report === undefined ? 403 : 200);
    const orders = report?.namespaces.find(({ namespace }) => namespace === "orders");
    const { prefixes = [], tags = [], largest = [] } = orders?.contents ?? {};
    const showsKeys = prefixes.length + tags.length + largest.length > 0;
    expect(page.text.includes("4711")).toBe(showsKeys);
    if (report === undefined) return "refused";
    expect(page.text.includes("orders")).toBe(orders !== undefined);
    return showsKeys ? "keys" : orders === undefined ? "nothing" : "sizes";
  };
  const requests = [{}, { namespace: "orders" }, { namespace: "orders", prefix: "order" }];
  const resultsFor = (name: string) => Promise.all(requests.map((one) => send(name, one)));
  await eventually(async () =>
    expect(await resultsFor("reader")).toEqual(["keys", "keys", "keys"]),
  );
  expect(await resultsFor("operator")).toEqual(["sizes", "sizes", "refused"]);
  expect(await resultsFor("other reader")).toEqual(["nothing", "refused", "refused"]);
});

describe("every gRPC method", () => {
  it("has an access rule and a row in the documentation", () => {
    const listed = Object.values(methodsByAccess).flat().map(pathOf);
    expect([...methods.keys()].filter((path) => !listed.includes(path))).toEqual([]);
    expect(listed.filter((path) => accessRuleOf(path) === undefined)).toEqual([]);
  });

  it.each(documentedAccess())(
    "admits only authorized callers: $access",
    async ({ access, allowed }) => {
      const paths = (methodsByAccess[access] ?? []).map(pathOf).filter((path) => methods.has(path));
      expect(paths.length).toBeGreaterThan(0);
      const results: string[] = [];
      for (const [name, { column, auth }] of callers) {
        const client = clientAs(secure.node.address, secure.authority.ca, auth);
        for (const path of paths) {
          const method = methods.get(path);
          if (method === undefined) continue;
          const isAccepted = await isAuthorized(client, method);
          if (isAccepted !== allowed[column]) results.push(`${path} by ${name}: ${isAccepted}`);
        }
        client.close();
      }
      expect(results).toEqual([]);
    },
  );
});

it("the frame protocol admits the same callers as gRPC, and only to its two streams", async () => {
  const rows = documentedAccess();
  for (const name of ["CacheService/Session", "PeerService/Exchange", "CacheService/Get"]) {
    const method = methods.get(pathOf(name)) as Method;
    const row = rows.find(({ access }) => methodsByAccess[access]?.includes(name));
    for (const [caller, { column, auth }] of callers) {
      const isAllowed = method.requestStream && row?.allowed[column];
      expect([name, caller, await isAuthorizedOverFrames(auth, method)]).toEqual([
        name,
        caller,
        isAllowed,
      ]);
    }
  }
});

it("a request stream denies a reader's writes on every code path", async () => {
  const { node, authority, admin } = secure;
  await admin.admin.createNamespace("ordinary", { max_bytes: "16mb" });
  const token = callers.get("reader")?.auth.token ?? "";
  const tls = { ca: authority.ca };
  await using reader = await connect({ endpoints: [node.address], tls, token });
  await admin.namespace("ordinary").set("k", utf8("1"));
  const refused = reader.namespace("ordinary");
  for (const write of [
    () => refused.set("k", utf8("2")),
    () => refused.set("k", utf8("2"), { writeConcern: "insync" }),
    () => refused.set("k", utf8("2"), { tags: ["t"] }),
    () => refused.increment("k"),
    () => refused.touch("k", { ttl: 1000 }),
    () => refused.delete("k"),
    () => refused.invalidateTags(["t"]),
  ]) {
    await expect(write()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  }
  expect(await refused.get("k")).toEqual(utf8("1"));
});

it("every HTTP route admits only authorized callers", async () => {
  const rows = documentedAccess();
  for (const path of Object.keys(pages)) {
    const row = rows.find(({ access }) => access.includes(`\`${path}\``));
    for (const [name, { column, auth }] of callers) {
      const { status: code } = await httpGetAs(
        secure.node.httpAddress,
        secure.authority.ca,
        path,
        auth,
      );
      expect([path, name, code !== 401 && code !== 403]).toEqual([
        path,
        name,
        row?.allowed[column],
      ]);
    }
  }
});

const seed = 29;

it(`keeps serving after 100 unauthenticated clients send garbage (seed ${seed})`, async () => {
  const items = secure.admin.namespace("default");
  await items.set("k", Buffer.from("v"));
  const { node, authority } = secure;
  const certificate = await authority.issue({ kind: "node", name: "n2", hosts: [] });
  const { address, httpAddress } = node;
  await new FuzzClients(seed, { address, httpAddress, ...certificate }).run(100);
  expect(Buffer.from((await items.get("k")) ?? [])).toEqual(Buffer.from("v"));
});

it("lists, topology and metrics name only the namespaces that a user may see", async () => {
  const { node, authority } = secure;
  const credentials = callers.get("other reader")?.auth ?? {};
  const { text } = await httpGetAs(node.httpAddress, authority.ca, "/metrics", credentials);
  expect(text).toContain("holdfast_raft_term");
  expect(text).not.toContain('namespace="');
  const client = clientAs(node.address, authority.ca, credentials);
  const send = (path: string): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const identity = (bytes: Buffer): Buffer => bytes;
      client.makeUnaryRequest(path, identity, identity, Buffer.alloc(0), (error, response) =>
        error === null ? resolve(response ?? Buffer.alloc(0)) : reject(error),
      );
    });
  const paths = ["TopologyService/GetTopology", "ListNamespaces", "GetNamespaceStats"].map(pathOf);
  for (const path of paths) expect((await send(path)).toString("latin1")).not.toContain("default");
  client.close();
});

it("losses and workers' errors name only the namespaces that a user may see", () => {
  const filtered = (method: string, response: object): unknown =>
    accessRuleOf(pathOf(method))?.filter?.(response as never, new Set(["own"]) as never);
  const loss = (staleNamespaces: string[], unflushedNamespaces: string[]) => {
    return { staleNamespaces, unflushedNamespaces };
  };
  const losses = [loss([], ["own", "secret"]), loss(["secret"], []), loss(["secret", "own"], [])];
  expect(filtered("ListLosses", { losses })).toEqual({
    losses: [loss([], ["own"]), loss(["own"], [])],
  });
  const worker = {
    loadsFor: ["own"],
    writesFor: [],
    flushesFor: [],
    followsFor: ["own", "secret"],
    relaysFor: {},
  };
  const workers = ["", "public.secret is not published"].map((trouble) => ({ trouble, ...worker }));
  expect(filtered("OriginService/ListWorkers", { workers })).toMatchObject({
    workers: [
      { trouble: "", followsFor: ["own"] },
      { trouble: expect.stringMatching(/^an error that only/) },
    ],
  });
});
