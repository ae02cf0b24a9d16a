// A relayed call has the permissions of its caller, never those of the relaying node.
import { Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";
import { invalidationServiceDefinition } from "../../src/gen/services.js";
import { relayHeader } from "../../src/protocol/wire/relay.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type ForwardedCluster, startForwardedCluster } from "../sdk/forwarded-cluster.js";
import { startOneNode } from "../server/one-node.js";
import { Authority, type ClientAuth, clientAs } from "./secure-node.js";

let authority: Authority;
let cluster: ForwardedCluster;
let admin: CacheClient;
let entry: string;
let cert: NonNullable<ClientAuth["cert"]>;
let token: string;

beforeAll(async () => {
  authority = await Authority.make();
  cluster = await startForwardedCluster(3, (id) => authority.flagsOf(id));
  entry = cluster.nodes[0]?.address ?? "";
  cert = await authority.issue({ kind: "user", name: "admin" });
  admin = await connect({ endpoints: [entry], tls: { ca: authority.ca, ...cert } });
  const { users } = admin.admin;
  await eventually(() => users.create("report", [{ role: "reader", namespaces: "default" }]));
  ({ token } = await users.newToken("report"));
});

afterAll(async () => {
  await admin.close();
  await cluster[Symbol.asyncDispose]();
  authority[Symbol.dispose]();
});

/**
 * The status of a subscription relayed to another node: OK, an error code, or text if unreachable.
 */
function subscribe(
  credentials: ClientAuth,
  node: string,
  namespace: string,
): Promise<status | string> {
  const client = clientAs(entry, authority.ca, credentials);
  const headers = new Metadata();
  headers.set(relayHeader, node);
  const { path, requestSerialize, responseDeserialize } = invalidationServiceDefinition.subscribe;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, headers);
  call.write({ namespaces: [namespace], probe: 1 });
  return new Promise<status | string>((resolve) => {
    call.on("data", () => resolve(status.OK));
    call.on("error", ({ code, details }: ServiceError) =>
      resolve(code === status.UNAVAILABLE ? details : code),
    );
  }).finally(() => {
    call.cancel();
    client.close();
  });
}

it("passes the token on, and the other node checks its roles", async () => {
  await eventually(async () => expect(await subscribe({ token }, "n2", "default")).toBe(status.OK));
  expect(await subscribe({ token }, "n2", "secret")).toBe(status.PERMISSION_DENIED);
});

it("relays nothing without a token, and only to members", async () => {
  expect(await subscribe({}, "n2", "default")).toBe(status.UNAUTHENTICATED);
  expect(await subscribe({ cert }, "n2", "default")).toMatch(/^not sent: .*requires a token/);
  const address = cluster.nodes[1]?.address ?? "";
  await eventually(async () => {
    expect(await subscribe({ token }, address, "default")).toMatch(
      /^not sent: node \S+ is not a member/,
    );
  });
});

const timeoutMs = 60_000;

it("makes a certificate user's changes through each node, although nothing is relayed", async () => {
  for (const { advertised } of cluster.nodes) await advertised.set("refuse");
  for (const { id, address } of cluster.nodes) {
    const tls = { ca: authority.ca, ...cert };
    await using client = await connect({ endpoints: [address], tls, timeoutMs });
    await client.admin.users.create(`through-${id}`);
    await client.admin.createNamespace(`through-${id}`, {});
    const other = cluster.nodes.find((one) => one.id !== id)?.advertised.address ?? "";
    await expect(client.admin.raftStatus(other)).rejects.toMatchObject({
      message: expect.stringContaining("requires a token"),
      details: { kind: "unreachable" },
    });
  }
});

it.each(["from the start", "later"])(
  "ignores the errors of a cluster with the same CA that has the advertised addresses %s",
  async (when) => {
    await using other = await startOneNode({
      flags: { id: "other", ...(await authority.flagsOf("other")) },
    });
    const isLater = when === "later";
    for (const node of cluster.nodes)
      await node.advertised.set(isLater ? node.address : other.address);
    await using client = await connect({
      endpoints: [entry],
      tls: { ca: authority.ca },
      token,
      timeoutMs,
    });
    const keys = Array.from({ length: 24 }, (_, at) => `key-${at}`);
    const items = client.namespace("default", { codec: text });
    const read = () => Promise.all(keys.map((key) => items.get(key)));
    expect(await read()).toEqual(keys.map(() => undefined));
    for (const node of cluster.nodes) await node.advertised.set(other.address);
    for (const { id, advertised } of cluster.nodes) {
      // The first call may still take the old connection.
      const status = () => client.admin.raftStatus(advertised.address);
      await status().catch(() => undefined);
      await expect(
        status().then(
          ({ node }) => node,
          ({ code }) => code,
        ),
      ).resolves.toMatch(new RegExp(`^(?:${id}|PERMISSION_DENIED)$`));
    }
    expect(await read()).toEqual(keys.map(() => undefined));
  },
);

it("still reports a revoked token as such", async () => {
  for (const node of cluster.nodes) await node.advertised.set(node.address);
  await using root = await connect({
    endpoints: [entry],
    tls: { ca: authority.ca, ...cert },
    timeoutMs,
  });
  await root.admin.users.create("brief", [{ role: "reader", namespaces: "default" }]);
  const { token } = await root.admin.users.newToken("brief");
  const options = { endpoints: [entry], tls: { ca: authority.ca }, token, timeoutMs };
  await using client = await eventually(() => connect(options));
  await root.admin.users.delete("brief");
  const items = client.namespace("default", { codec: text });
  for (let at = 0; at < 12; at++) {
    await eventually(() =>
      expect(items.get(`key-${at}`)).rejects.toMatchObject({ code: "UNAUTHENTICATED" }),
    );
  }
});
