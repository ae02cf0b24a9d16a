// The fence of write-behind in a real database: other clusters, lost tables and frozen workers.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { Flushed, FlushPart } from "../../../../src/model/flush.js";
import { slot } from "../../../../src/model/ids.js";
import { slotCount } from "../../../../src/model/slot.js";
import { Template } from "../../../../src/model/template.js";
import { Fence } from "../../../../src/workers/origin/sources/fence.js";
import { Database } from "../../../../src/workers/postgres/database.js";
import { loadPg } from "../../../../src/workers/postgres/packages.js";
import { deadlineSignal } from "../../../../src/workers/postgres/pooled-cancel.js";
import {
  isRefusedCommit,
  isRowError,
  isUsableAfter,
} from "../../../../src/workers/postgres/server-errors.js";
import { pgbouncerPath, startPgbouncer } from "../own-pgbouncer.js";
import { postgresBinDir, TestPostgres } from "../own-postgres.js";
import { change, RegisteredSource, tableSource } from "./flush-fixture.js";

const { signal } = new AbortController();
const allSlots = { lo: slot(0), hi: slot(slotCount - 1) };

it.each(["25P03", "25P04"])("treats the error %s as a lost connection", (code) => {
  const judgments = [isRowError, isRefusedCommit, isUsableAfter].map((judge) => judge({ code }));
  expect(judgments).toEqual([false, false, false]);
});

it("blames a trigger's 55000 on its row, but not a lock timeout", () => {
  expect(["55000", "55P03"].map((code) => isRowError({ code }))).toEqual([true, false]);
});

describe.skipIf(postgresBinDir() === undefined)("the fence", () => {
  let postgres: TestPostgres;
  let database: Database;
  beforeAll(async () => {
    postgres = await TestPostgres.start();
    database = new Database(await loadPg(), postgres.url, 2);
    await postgres.sql("CREATE TABLE public.carts (id text PRIMARY KEY, n int)");
  });
  beforeEach(() => postgres.sql("DROP SCHEMA IF EXISTS holdfast CASCADE; TRUNCATE public.carts"));
  afterAll(async () => {
    await database?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const stored = async () => (await postgres.sql<{ n: number }>("TABLE public.carts"))[0]?.n;
  const set = (batch: number, n: number): FlushPart => {
    return { batch, rows: [change("a", { n })], fence: undefined };
  };
  const fence = (batch: number): FlushPart => {
    return { batch, rows: [], fence: allSlots };
  };

  /** A cluster with one node, which learns its registration as a real one does. */
  async function clusterOf(id: string) {
    const source = await tableSource(database, "carts", id);
    let registration = "";
    const send = (part: FlushPart, namespace = "carts") => source.flush(namespace, [part], signal);
    const begin = (part: FlushPart): FlushPart => ({ ...part, registration });
    const flush = async (part: FlushPart, namespace?: string): Promise<Flushed> => {
      const first = await send(begin(part), namespace);
      if (!first.registration) return first;
      registration = first.registration;
      return send(begin(part), namespace);
    };
    return { source, send, begin, flush };
  }

  const taken = { outdated: [0], isTaken: true };

  it("stays with its cluster, whether another one is idle or writes", async () => {
    const [live, spare] = [await clusterOf("live"), await clusterOf("spare")];
    // Most slots have no fence, as after a restore.
    await live.flush(set(1, 1));
    const other = { batch: 3, rows: [change("b")], fence: undefined };
    for (const part of [fence(1), set(2, 2), other]) {
      expect(await spare.flush(part)).toMatchObject(taken);
    }
    expect(await live.flush(fence(2))).toMatchObject({ outdated: [] });
    expect(await live.send(live.begin(set(2, 9)))).toMatchObject({ outdated: [0], isTaken: false });
    expect(await live.flush(set(3, 3))).toMatchObject({ outdated: [] });
    expect(await stored()).toBe(3);
  });

  it("names only the parts that another cluster has, if it has some slots", async () => {
    const live = await clusterOf("live");
    await live.flush(fence(5));
    await postgres.sql("UPDATE holdfast.fence SET generation = 0 WHERE slot = 7");
    const seventh = { batch: 6, rows: [], fence: { lo: slot(7), hi: slot(7) } };
    const parts = [set(5, 5), seventh].map(live.begin);
    expect(await live.source.flush("carts", parts, signal)).toMatchObject({
      ...taken,
      outdated: [1],
    });
    expect(await live.flush(set(6, 6))).toMatchObject({ outdated: [] });
  });

  it("moves only when it is reclaimed", async () => {
    const [live, other] = [await clusterOf("live"), await clusterOf("other")];
    await live.flush(fence(1), "untouched");
    await live.flush({ ...set(1, 1), fence: allSlots });
    const delayed = live.begin(set(2, 2));
    expect(await other.source.reclaim("carts", signal)).toBe(slotCount);
    await other.flush({ ...set(500, 500), fence: allSlots });
    expect(await live.flush(set(3, 3))).toMatchObject(taken);

    expect(await live.source.reclaim("carts", signal)).toBe(slotCount);
    expect(await live.send(delayed)).toMatchObject({ outdated: [0] });
    expect(await other.flush(set(501, 501))).toMatchObject(taken);
    expect(await stored()).toBe(500);
    expect(await live.flush(set(4, 4))).toMatchObject({ outdated: [] });
    expect(await stored()).toBe(4);
    expect(await live.flush(fence(5), "untouched")).toMatchObject({ outdated: [] });
    expect(await live.source.reclaim("carts", signal)).toBe(0);
  });

  it("flushes nothing until it knows the primary", async () => {
    const findPrimary = () => Promise.reject(new Error("unreachable"));
    const prepareRows = async () => async () => ({ refused: [], delayed: [] });
    const unsure = new Fence(database, () => "live", findPrimary);
    await expect(unsure.commit("carts", [fence(1)], signal, prepareRows)).rejects.toThrow(
      "unreachable",
    );
  });

  it("lets a table's rows pass while another table is missing", async () => {
    const parts = { database, fence: new Fence(database, () => "live"), pg: await loadPg() };
    const optionsOf = (table: string, key: string) => {
      const mapped = { schema: "public", table, mappings: [] };
      return { ...parts, mapped, key: new Template(key), value: undefined };
    };
    const source = new RegisteredSource(optionsOf("gone", "g:{id}"), [
      optionsOf("carts", "c:{id}"),
    ]);
    const rows = [change("g:a", { n: 1 }), change("c:a", { n: 2 })];
    const { refused } = await source.flush("two", [{ batch: 1, rows, fence: undefined }], signal);
    expect(refused).toMatchObject([{ row: 0, message: expect.stringContaining("does not exist") }]);
    expect(await stored()).toBe(2);
  });

  it.each([
    "DROP SCHEMA holdfast CASCADE",
    "DROP TABLE holdfast.fence",
    "DROP TABLE holdfast.caches",
    "TRUNCATE holdfast.fence",
    "TRUNCATE holdfast.fence, holdfast.caches RESTART IDENTITY",
  ])("returns after %s, and still rejects a delayed batch", async (loss) => {
    const live = await clusterOf("live");
    await live.flush(set(1, 1));
    const delayed = live.begin(set(2, 2));
    await live.flush(set(3, 3));
    await postgres.sql(loss);
    // The first attempt finds no tables, and the second finds new ones.
    for (const _attempt of [1, 2]) await live.send(delayed);
    expect(await stored()).toBe(3);
    expect(await live.flush(set(4, 4))).toMatchObject({ outdated: [] });
    expect(await stored()).toBe(4);
  });

  it.for(["directly", "through PgBouncer"])(
    "is released by a worker that freezes in a transaction, %s",
    async (how, { skip }) => {
      const isPooled = how !== "directly";
      skip(isPooled && pgbouncerPath === undefined);
      await using pooler = isPooled ? await startPgbouncer(postgres) : undefined;
      await using frozen = new Database(await loadPg(), pooler?.url ?? postgres.url, 1);
      await postgres.sql("INSERT INTO public.carts VALUES ('a', 0)");
      const transaction = frozen.transaction(
        async (client) => {
          await client.query("UPDATE public.carts SET n = 1");
          await postgres.sql("SET lock_timeout = '20s'; UPDATE public.carts SET n = n + 10");
        },
        () => new Error("not committed"),
        deadlineSignal(600_000),
      );
      await expect(transaction).rejects.toThrow("not committed");
      expect(await stored()).toBe(10);
      expect(await frozen.rows("SELECT 1 AS one")).toEqual([{ one: 1 }]);
    },
  );
});
