// A client certificate is read once per connection, but its user's rights apply to each call.
import { TLSSocket } from "node:tls";
import { type Client, status } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { cacheServiceDefinition } from "../../src/gen/services.js";
import { clientAs, startSecureNode } from "./secure-node.js";

function statusOfGet(client: Client): Promise<status> {
  const { path, requestSerialize, responseDeserialize } = cacheServiceDefinition.get;
  const request = { namespace: "default", key: Buffer.from("k") };
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) =>
      resolve(error?.code ?? status.OK),
    );
  });
}

it("applies new roles and revocations to a connection whose identity is cached", async () => {
  await using secure = await startSecureNode();
  const { node, authority } = secure;
  const { users } = secure.admin.admin;
  const connectAs = async (name: string): Promise<Client> => {
    await users.create(name);
    const cert = await authority.issue({ kind: "user", name });
    const client = clientAs(node.address, authority.ca, { cert });
    onTestFinished(() => client.close());
    expect(await statusOfGet(client)).toBe(status.PERMISSION_DENIED);
    return client;
  };
  const [ana, bob] = [await connectAs("ana"), await connectAs("bob")];
  const reads = vi.spyOn(TLSSocket.prototype, "getPeerCertificate");
  onTestFinished(() => reads.mockRestore());

  await users.grant("ana", [{ role: "reader", namespaces: "*" }]);
  expect(await statusOfGet(ana)).toBe(status.OK);
  expect(await statusOfGet(bob)).toBe(status.PERMISSION_DENIED);
  await users.revoke("ana", { certificates: true });
  expect(await statusOfGet(ana)).toBe(status.UNAUTHENTICATED);
  const subjects = reads.mock.results.map(({ value }) => value.subjectaltname);
  expect(subjects.join()).not.toMatch(/ana|bob/);
});
