// All credentials are rotated under load without client errors.
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect } from "../../src/sdk/index.js";
import {
  renewAuthority,
  retireAuthorities,
} from "../../src/server/certificates/certificate-files.js";
import { eventually } from "../eventually.js";
import { type SecureNode, startSecureNode } from "./secure-node.js";

let secure: SecureNode;

beforeAll(async () => {
  secure = await startSecureNode();
});

afterAll(() => secure?.[Symbol.asyncDispose]());

it("rotates the CA, certificates and tokens under load without an error", async () => {
  const { node, authority, admin } = secure;
  const { users } = admin.admin;
  await users.create("shop", [{ role: "writer", namespaces: "*" }]);
  let { id, token } = await users.newToken("shop");
  const endpoints = [node.address];
  const tls = { ca: authority.ca };
  await using app = await connect({ endpoints, tls, token: () => token });
  const items = app.namespace("default");
  const errors: unknown[] = [];
  let [operations, isDone] = [0, false];
  const work = async (worker: number): Promise<void> => {
    for (; !isDone; operations++) {
      const key = `k${worker}.${operations % 100}`;
      await items.set(key, Buffer.from("v")).catch((error: unknown) => errors.push(error));
      await items.get(key).catch((error: unknown) => errors.push(error));
    }
  };
  const load = Promise.all([1, 2, 3, 4].map(work));
  /** Checks that the application kept working, and that new connections are accepted. */
  const expectProgress = async (): Promise<void> => {
    const before = operations;
    await eventually(() => expect(operations).toBeGreaterThan(before + 50));
    await using fresh = await connect({ endpoints, tls, token: () => token });
    await fresh.namespace("default").get("k");
  };
  await expectProgress();

  // Issue a new token before revoking the old one.
  const old = id;
  ({ id, token } = await users.newToken("shop"));
  await users.revoke("shop", { tokens: [old] });
  await expectProgress();

  // All nodes trust the new authority before any presents its certificates.
  await renewAuthority(authority.folder, 10);
  await expectProgress();
  await authority.issue({ kind: "node", name: "n1", hosts: ["localhost"] });
  await expectProgress();
  retireAuthorities(authority.folder);
  // Only certificates from the new CA are accepted now, so success proves that the node reloaded.
  await eventually(expectProgress);

  isDone = true;
  await load;
  expect(errors).toEqual([]);
});
