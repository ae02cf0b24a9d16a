// A CDC worker that the cache rejects leaves its replication slot to one that it accepts.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { text } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type SecureNode, startSecureNode } from "../../security/secure-node.js";
import { postgresBinDir, TestPostgres } from "./own-postgres.js";

describe.skipIf(postgresBinDir() === undefined)("the worker that follows the WAL", () => {
  let postgres: TestPostgres;
  let secure: SecureNode;
  const role = { role: "invalidator", namespaces: "default" } as const;

  beforeAll(async () => {
    // With temporary slots, a takeover without the position would flush the namespace.
    const settings = { max_slot_wal_keep_size: "-1" };
    [postgres, secure] = await Promise.all([TestPostgres.start(settings), startSecureNode()]);
    await postgres.sql(`CREATE TABLE prices (id int PRIMARY KEY, cents int);
      INSERT INTO prices VALUES (1, 100), (2, 100); CREATE PUBLICATION holdfast FOR TABLE prices`);
  });
  afterAll(async () => {
    await secure?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const untilState = (worker: OriginWorker, state: string) =>
    eventually(() => expect(worker.status()).toMatchObject({ state }));

  async function start(age: string, kind: string, state: string): Promise<OriginWorker> {
    const { users } = secure.admin.admin;
    const user = `${age}-${kind}`;
    await users.create(
      user,
      kind === "role" ? [role, { role: "reader", namespaces: "*" }] : [role],
    );
    const worker = await OriginWorker.start({
      cache: secure.node.address,
      tls: { ca: secure.authority.ca },
      token: (await users.newToken(user)).token,
      postgres: postgres.url,
      tables: { prices: { namespace: "default", key: "{id}" } },
    });
    await untilState(worker, state);
    return worker;
  }

  it.each(["token", "role"])("hands its position over once its %s is revoked", async (kind) => {
    const { users } = secure.admin.admin;
    const prices = secure.admin.namespace("default", { codec: text });
    await using first = await start("old", kind, "following");
    await using second = await start("new", kind, "waiting");
    for (const key of ["1", "2"]) await prices.getOrLoad(key, () => "100");
    await (kind === "token" ? users.delete("old-token") : users.ungrant("old-role", [role]));
    await postgres.sql("UPDATE prices SET cents = cents + 1 WHERE id = 1");
    await untilState(second, "following");
    await eventually(async () =>
      expect(await prices.getMany(["1", "2"])).toEqual([undefined, "100"]),
    );
    expect(second.status()).toMatchObject({ isReady: true, trouble: undefined });
    expect(first.status()).toMatchObject({ state: "failing", isReady: false });
    if (kind === "token") return;
    await users.grant("old-role", [role]);
    await untilState(first, "waiting");
  });
});
