// Client certificates end with their validity period, and with their user.
import { readFileSync } from "node:fs";
import { connect as connectTls } from "node:tls";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { runCertificates } from "../../src/server/certificates/program.js";
import { PlainClient } from "../redis/plain-client.js";
import { freePort } from "../support/port-block.js";
import { type ClientAuth, httpGetAs, type SecureNode, startSecureNode } from "./secure-node.js";

let secure: SecureNode;
let port: number;

beforeAll(async () => {
  port = await freePort();
  secure = await startSecureNode({ "redis-proxy": `127.0.0.1:${port}` });
});
afterAll(() => secure?.[Symbol.asyncDispose]());

const metricsAs = (auth: ClientAuth) =>
  httpGetAs(secure.node.httpAddress, secure.authority.ca, "/metrics", auth);

it("accepts only the certificates issued after a deletion, however soon", async () => {
  const { users } = secure.admin.admin;
  const { folder } = secure.authority;
  const cert = await secure.authority.issue({ kind: "user", name: "ana" });
  await users.create("ana");
  expect((await metricsAs({ cert })).status).toBe(200);
  await users.delete("ana");
  await runCertificates(["client", "ana", "--dir", folder]);
  await users.create("ana");
  expect((await metricsAs({ cert })).text).toContain("is revoked");
  const renewed = { cert: `${folder}/client-ana.pem`, key: `${folder}/client-ana.key` };
  expect((await metricsAs({ cert: renewed })).status).toBe(200);
});

it.each([
  [-6, "certificate has expired"],
  [1, "certificate is not valid yet"],
])("explains a certificate issued %i days from now on every listener", async (days, message) => {
  const { authority, node, admin } = secure;
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + days * 86_400_000);
  const issuing = authority.issue({ kind: "user", name: "early" });
  const cert = await issuing.finally(() => clock.mockRestore());
  expect(await metricsAs({ cert })).toEqual({ status: 401, text: expect.stringMatching(message) });
  const tls = { ca: authority.ca, ...cert };
  await expect(connect({ endpoints: [node.address], tls })).rejects.toThrow(message);
  const pems = Object.fromEntries(Object.entries(tls).map(([key, at]) => [key, readFileSync(at)]));
  const target = { host: "127.0.0.1", port, servername: "localhost" };
  using redis = new PlainClient(connectTls({ ...target, ...pems }));
  const { token } = await admin.admin.users.newToken("early");
  const replies = await redis.pipeline([
    ["GET", "k"],
    ["HELLO", "3"],
    ["AUTH", token],
  ]);
  const refusal = expect.stringMatching(`NOAUTH .*${message}`);
  expect(replies.map(String)).toEqual([refusal, refusal, "OK"]);
  expect((await metricsAs({ cert, token })).status).toBe(200);
});
