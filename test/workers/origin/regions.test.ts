// A cluster and an origin worker per region on one PostgreSQL: the workers follow the primary, or
// the replica of their region.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { holdfastCache } from "../../../src/adapters/kysely.js";
import { parseLsn } from "../../../src/core/changes/log-position.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { heartbeatKey, queriesNamespace } from "../../../src/sdk/query-contract.js";
import { openDatabasePositions } from "../../../src/workers/link/database-positions.js";
import { type OriginOptions, OriginWorker } from "../../../src/workers/origin/index.js";
import { checkOrigin } from "../../../src/workers/origin/origin-check.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

type Tables = { users: { id: number; name: string } };
type Region = { readonly node: OneNode; readonly cache: CacheClient };

const programs = postgresBinDir();
if (programs === undefined)
  process.stderr.write(`skipped: workers in regions; ${noPostgresMessage}\n`);
const versionText = programs && `${execFileSync(join(programs, "postgres"), ["--version"])}`;
const decodesOnReplica = Number(/\d+/.exec(versionText ?? "")?.[0]) >= 16;

describe.skipIf(programs === undefined)("a cluster and a worker per region", () => {
  let primary: TestPostgres;
  let replica: TestPostgres;
  let eu: Region;
  let us: Region;

  async function region(): Promise<Region> {
    const node = await startOneNode();
    const cache = await connect({ endpoints: [node.address] });
    await cache.admin.createNamespace("users", {});
    return { node, cache };
  }

  beforeAll(async () => {
    [primary, eu, us] = await Promise.all([TestPostgres.start(), region(), region()]);
    await primary.sql(`
      CREATE TABLE users (id int PRIMARY KEY, name text);
      INSERT INTO users SELECT i, 'old' FROM generate_series(1, 100) i;
      CREATE PUBLICATION holdfast FOR TABLE users`);
    replica = await primary.replica();
  });
  afterAll(async () => {
    for (const { node, cache } of [eu, us]) {
      await cache.close();
      await node[Symbol.asyncDispose]();
    }
    await replica?.[Symbol.asyncDispose]();
    await primary?.[Symbol.asyncDispose]();
  });

  const optionsOf = ({ node }: Region, postgres: TestPostgres): OriginOptions => ({
    cache: node.address,
    postgres: postgres.url,
    tables: { users: { namespace: "users", key: "{id}" } },
  });
  /** A slot on a replica is ready once the primary has logged its running transactions. */
  const untilFollowing = (worker: OriginWorker) =>
    eventually(async () => {
      if (decodesOnReplica) await primary.sql("SELECT pg_log_standby_snapshot()");
      expect(worker.status()).toMatchObject({ state: "following" });
    });
  async function startWorker(options: OriginOptions): Promise<OriginWorker> {
    const worker = await OriginWorker.start(options);
    await untilFollowing(worker);
    return worker;
  }
  const users = ({ cache }: Region) => cache.namespace("users", { codec: text });
  const read = (at: Region, from: TestPostgres, id: number) =>
    users(at).getOrLoad(`${id}`, async () => {
      const [row] = await from.sql<Tables["users"]>("SELECT * FROM users WHERE id = $1", [id]);
      return row?.name;
    });
  const rename = (id: number) => primary.sql("UPDATE users SET name = 'new' WHERE id = $1", [id]);
  const setFeedback = async (value: "on" | "off") => {
    await replica.sql(`ALTER SYSTEM SET hot_standby_feedback = ${value}`);
    await replica.sql("SELECT pg_reload_conf()");
  };
  const setSource = async (url: string) => {
    await replica.sql(`ALTER SYSTEM SET primary_conninfo = '${url}'`);
    await replica.sql("SELECT pg_reload_conf()");
    await eventually(async () => {
      expect(await replica.sql("SELECT FROM pg_stat_wal_receiver")).toHaveLength(url ? 1 : 0);
    });
  };

  it("invalidates in every region, even after a lagging replica has caught up", async () => {
    await using _eu = await startWorker(optionsOf(eu, primary));
    await using _us = await startWorker({ ...optionsOf(us, primary), replicas: [replica.url] });
    expect([await read(eu, primary, 1), await read(us, replica, 1)]).toEqual(["old", "old"]);
    await replica.sql("SELECT pg_wal_replay_pause()");
    await rename(1);
    await eventually(async () => expect(await read(eu, primary, 1)).toBe("new"));
    expect(await read(us, replica, 1)).toBe("old");
    await replica.sql("SELECT pg_wal_replay_resume()");
    await eventually(async () => expect(await read(us, replica, 1)).toBe("new"));
  });

  it("gives a link a position that covers unwritten WAL, and that a replica reaches", async () => {
    const positions = await openDatabasePositions(
      { replicas: [replica.url], delayMs: 0 },
      primary.url,
    );
    try {
      await positions.position();
      // Like an asynchronous commit, this record stays in the WAL buffers.
      const emit = "SELECT pg_logical_emit_message(false, 'test', '')::text AS at";
      const [record] = await primary.sql<{ at: string }>(emit);
      const position = await positions.position();
      expect(position).toBeGreaterThanOrEqual(parseLsn(record?.at ?? ""));
      await eventually(async () => {
        expect(await positions.replayed(0)).toBeGreaterThanOrEqual(position);
      });
    } finally {
      await positions.close();
    }
  });

  it("reports a replica's missing prerequisites", async () => {
    await setFeedback("off");
    await eventually(async () => {
      const findings = JSON.stringify(await checkOrigin(optionsOf(us, replica)));
      expect(findings).toContain(decodesOnReplica ? "hot_standby_feedback" : "PostgreSQL 16");
    });
    await setFeedback("on");
  });

  it.skipIf(!decodesOnReplica)("resumes on a replica, and flushes after its restart", async () => {
    await (await startWorker(optionsOf(us, replica))).close();
    for (const id of [2, 3]) await read(us, replica, id);
    await rename(2);
    await using worker = await startWorker(optionsOf(us, replica));
    await eventually(async () => expect(await read(us, replica, 2)).toBe("new"));
    expect(await users(us).get("3")).toBe("old");
    await replica.crash();
    await replica.launch();
    await eventually(async () => {
      await untilFollowing(worker);
      expect(await users(us).get("3")).toBeUndefined();
    });
  });

  it.skipIf(!decodesOnReplica)("serves a replica's queries through a partition", async () => {
    const options = { ...optionsOf(us, replica), queries: true, max_staleness: "1s" };
    await using _worker = await startWorker(options);
    let outcome = "";
    const open = ({ url }: TestPostgres) => {
      const pool = new pg.Pool({ connectionString: url });
      const dialect = holdfastCache(us.cache, new PostgresDialect({ pool }), {
        writeWait: "10s",
        explain: (_line, explained) => {
          outcome = explained.reason ?? explained.outcome;
        },
      });
      return new Kysely<Tables>({ dialect });
    };
    await using reader = open(replica);
    await using writer = open(primary);
    const nameAt = async (db: Kysely<Tables>) => {
      const row = await db.selectFrom("users").selectAll().where("id", "=", 4).executeTakeFirst();
      return [row?.name, outcome];
    };
    const untilHit = (name: string) =>
      eventually(async () => expect(await nameAt(reader)).toEqual([name, "hit"]));
    await untilHit("old");
    expect(await nameAt(writer)).toEqual(["old", expect.stringContaining("follows a replica")]);

    await writer.updateTable("users").set({ name: "own" }).where("id", "=", 4).execute();
    expect((await nameAt(reader))[0]).toBe("own");

    await untilHit("own");
    await setSource("");
    await rename(4);
    // The first may be older than the partition, and the second may have been in flight.
    const heartbeats = new Set<number>();
    const queries = us.cache.namespace(queriesNamespace);
    await eventually(async () => {
      for await (const key of queries.keys({ prefix: heartbeatKey("") })) {
        const found = await queries.lookup(key);
        if (found.status === "HIT") heartbeats.add(found.version);
      }
      expect(heartbeats.size).toBeGreaterThan(3);
    }, 100);
    await untilHit("own");
    await setSource(primary.url);
    await untilHit("new");
  });
});
