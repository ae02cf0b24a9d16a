// A relayed call has the permissions of its caller, never those of the relaying node.
import { Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";
import { invalidationServiceDefinition } from "../../src/gen/services.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { relayHeader } from "../../src/wire/relay.js";
import { eventually } from "../eventually.js";
import { type ForwardedCluster, startForwardedCluster } from "../sdk/forwarded-cluster.js";
import { Authority, clientAs, type Shown } from "./secure-node.js";

let authority: Authority;
let cluster: ForwardedCluster;
let admin: CacheClient;
let entry: string;
let cert: NonNullable<Shown["cert"]>;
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

/** The status of a subscription at another node; OK = that node has responded. */
function subscribe(shown: Shown, node: string, namespace: string): Promise<status> {
  const client = clientAs(entry, authority.ca, shown);
  const headers = new Metadata();
  headers.set(relayHeader, node);
  const { path, requestSerialize, responseDeserialize } = invalidationServiceDefinition.subscribe;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, headers);
  call.write({ namespaces: [namespace], probe: 1 });
  return new Promise<status>((resolve) => {
    call.on("data", () => resolve(status.OK));
    call.on("error", ({ code }: ServiceError) => resolve(code));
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
  expect(await subscribe({ cert }, "n2", "default")).toBe(status.UNIMPLEMENTED);
  const address = cluster.nodes[1]?.address ?? "";
  await eventually(async () => {
    expect(await subscribe({ token }, address, "default")).toBe(status.NOT_FOUND);
  });
});
