// CDC for namespaces whose items may exist nowhere else, with a real database and node.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { checkOrigin } from "../../../src/workers/origin/origin-check.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { postgresBinDir, TestPostgres } from "./own-postgres.js";

const advice = expect.stringContaining("add `only_copies: true`");

describe.skipIf(postgresBinDir() === undefined)("a mapping into an unevictable namespace", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  beforeAll(async () => {
    [postgres, node] = await Promise.all([TestPostgres.start(), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
  });
  afterAll(async () => {
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  /** A namespace with the key `session`, and a pure cache. Each has a table of its name. */
  async function create(name: string, settings: Record<string, string>) {
    const other = `${name}_cache`;
    await cache.admin.createNamespace(name, { max_bytes: "1mb", ...settings });
    await cache.admin.createNamespace(other, { max_bytes: "1mb" });
    await postgres.sql(`CREATE TABLE ${name} (id int PRIMARY KEY);
      CREATE TABLE ${other} (id int PRIMARY KEY);
      CREATE PUBLICATION ${name} FOR TABLE ${name}, ${other}`);
    const items = cache.namespace(name, { codec: text });
    await items.set("session", "Ada");
    const optionsOf = (declared: object = {}, hasOther = true) => ({
      ...{ cache: node.address, postgres: postgres.url, publication: name },
      tables: {
        [name]: { namespace: name, key: "{id}", ...declared },
        ...(hasOther && { [other]: { namespace: other, key: "{id}" } }),
      },
    });
    return { items, optionsOf };
  }

  async function start(options: Parameters<typeof OriginWorker.start>[0]): Promise<OriginWorker> {
    const worker = await OriginWorker.start(options);
    await eventually(() => expect(worker.status().state).toBe("following"));
    return worker;
  }

  async function expectInvalidation(name: string, id: number): Promise<void> {
    const items = cache.namespace(name, { codec: text });
    await items.set(`${id}`, "old");
    await postgres.sql(`INSERT INTO ${name} VALUES (${id})`);
    await eventually(async () => expect(await items.get(`${id}`)).toBeUndefined());
  }

  it("is refused while other namespaces are followed, until it is declared", async () => {
    const { items, optionsOf } = await create("refused", { eviction: "none" });
    expect(await checkOrigin(optionsOf())).toMatchObject([{ problem: advice, isRequired: true }]);
    {
      await using worker = await start(optionsOf());
      expect(worker.status()).toMatchObject({ isReady: false, trouble: advice });
      await items.set("1", "old");
      await postgres.sql("INSERT INTO refused VALUES (1); TRUNCATE refused");
      await expectInvalidation("refused_cache", 1);
      expect(await items.getMany(["session", "1"])).toEqual(["Ada", "old"]);
    }
    const declared = optionsOf({ only_copies: true });
    expect(await checkOrigin(declared)).toEqual([]);
    await using worker = await start(declared);
    expect(worker.status().isReady).toBe(true);
    expect(await items.get("1")).toBeUndefined();
  });

  it("gets no loads, and is followed once the namespace is evictable", async () => {
    const settings = { eviction: "volatile-lru", origin: "read_through" };
    const { items, optionsOf } = await create("loaded", settings);
    await using worker = await OriginWorker.start(optionsOf({}, false));
    await eventually(() => expect(items.get("1")).rejects.toMatchObject({ message: advice }));
    expect(worker.status()).toMatchObject({ state: "failing", trouble: advice });
    expect(await items.get("session")).toBe("Ada");
    await cache.admin.setNamespace("loaded", { eviction: "lru" }, { acceptLoss: true });
    await eventually(() => expect(worker.status()).toMatchObject({ isReady: true }));
    await eventually(async () => expect(await items.get("session")).toBeUndefined());
  });

  it.each([
    ["truncated", "TRUNCATE truncated"],
    ["altered", "ALTER TABLE altered ADD name text"],
  ])("is not flushed by a running worker when its table is %s", async (name, change) => {
    const { items, optionsOf } = await create(name, {});
    {
      await using worker = await start(optionsOf());
      await cache.admin.setNamespace(name, { eviction: "none" });
      await items.set("session", "Grace");
      await eventually(() => expect(worker.status().trouble).toEqual(advice));
      await expectInvalidation(name, 1);
      await postgres.sql(change);
      await eventually(() => expect(worker.status().lastError?.message).toEqual(advice));
      await eventually(() => expect(worker.status().state).toBe("following"));
      await expectInvalidation(`${name}_cache`, 1);
      expect(await items.get("session")).toBe("Grace");
    }
    // The flush is still owed.
    await using _worker = await start(optionsOf({ only_copies: true }));
    await eventually(async () => expect(await items.get("session")).toBeUndefined());
  });

  it("keeps its slot and items when the declaration is added in time", async () => {
    const { items, optionsOf } = await create("declared", {});
    await (await start(optionsOf())).close();
    await cache.admin.setNamespace("declared", { eviction: "none" });
    await items.set("session", "Grace");
    await using _worker = await start(optionsOf({ only_copies: true }));
    await expectInvalidation("declared", 1);
    expect(await items.get("session")).toBe("Grace");
  });
});
