// A worker whose credentials the cache rejects cannot tell the cache, so it must say so itself.
import { expect, it } from "vitest";
import { OriginWorker } from "../../src/workers/origin/origin-worker.js";
import { eventually } from "../eventually.js";
import { startSecureNode } from "./secure-node.js";

it("makes an origin worker unready while its user lacks access, or its token is revoked", async () => {
  await using secure = await startSecureNode();
  const { users } = secure.admin.admin;
  await users.create("origin", [{ role: "reader", namespaces: "*" }]);
  const { id, token } = await users.newToken("origin");
  const warnings: unknown[] = [];
  const warn = (_: string, fields: unknown) => void warnings.push(fields);
  const logger = { debug() {}, info() {}, warn, error: warn };
  const credentials = { tls: { ca: secure.authority.ca }, token };
  const services = { default: { url: "http://127.0.0.1:9/{key}" } };
  await using worker = await OriginWorker.start(
    { cache: secure.node.address, ...credentials, services },
    { logger },
  );
  const denied = { isReady: false, trouble: expect.stringContaining("rejects this worker") };

  await eventually(() => expect(worker.status()).toMatchObject(denied));
  expect(warnings).toEqual([{ reason: denied.trouble }]);
  await users.grant("origin", [{ role: "writer", namespaces: "*" }]);
  await eventually(() => expect(worker.status()).toMatchObject({ isReady: true }));
  await users.revoke("origin", { tokens: [id] });
  await eventually(() => expect(worker.status()).toMatchObject(denied));
});
