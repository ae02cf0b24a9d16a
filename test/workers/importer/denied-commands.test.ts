// Takes each command of the importer away from the guide's users, one at a time. Every step of a
// migration is then complete, or fails and names the command.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { clusterOf, Importer } from "../../../src/workers/importer/index.js";
import { cachectl, type Run } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { documentedAcl } from "../../support/documented-users.js";
import { redisPrograms } from "../../support/redis-server.js";
import { repetitions } from "../../support/repetitions.js";
import { contentsOf } from "./sample-keys.js";
import { type SourceKind, SourceNodes } from "./source-nodes.js";

/** Ordinary runs take the first few. The run without a denial checks that none is missing. */
const commands = `cluster|slots info client|list dbsize multi
  client|tracking client|setname client|id client|kill client|no-evict config|get hello auth role
  ping select asking scan randomkey exists type pttl dump get getrange exec
  hlen hscan hpttl scard sscan zcard zscan llen lrange xlen xrange xpending
  xinfo|stream xinfo|groups xinfo|consumers
  set unlink rename persist pexpire hset hpexpire sadd zadd rpush
  xadd xsetid xclaim xdel xtrim xgroup|create xgroup|createconsumer`.split(/\s+/);
/** What managed services withhold. It may cost a flag, but never the migration. */
const optional = /^(?:client|config|info|role|dump|hello|randomkey)\b/;
/** The flags that waive a check, but accept no missing key. */
const waivers = /--(?:ignore-clients|allow-eviction|skip-count)/;

const patient = ["--max-pause", "1m"];

const programOf = (maker: string, major: number) =>
  redisPrograms().find((one) => one.name.startsWith(maker) && one.major >= major)?.program;
const [redis8, valkey9] = [programOf("Redis", 8), programOf("Valkey", 9)];
const kinds: Readonly<Record<string, SourceKind>> = {
  "Redis 8": { program: redis8, isCluster: false, databases: [0, 1] },
  "Redis Cluster": { program: redis8, isCluster: true, databases: [0] },
  "Valkey 9 cluster": { program: valkey9, isCluster: true, databases: [0, 1] },
};

/** Writes keys of every type. A node of a cluster accepts only those of its slots. */
async function fill(redis: Redis, prefix: string): Promise<void> {
  const large = Array.from({ length: 2100 }, (_, at) => at).join(" ");
  const lines = [
    ...Array.from({ length: 12 }, (_, at) => `SET @${at} ${at}`),
    ...["SET @empty ", "SET @expiring 1 EX 7200", "SADD @set a b", "ZADD @zset 1 a 2 b"],
    ...[`RPUSH @list ${large}`, "HSET @hash a 1 b 2", "HEXPIRE @hash 7200 FIELDS 1 a"],
    ...["XADD @stream 1-1 a 1", "XADD @stream 2-1 a 2", "XADD @stream 3-1 a 3"],
    ...["XADD @stream 4-1 a 4", "XGROUP CREATE @stream g 0"],
    ...["XREADGROUP GROUP g c STREAMS @stream >", "XTRIM @stream MAXLEN 3", "XDEL @stream 3-1"],
  ];
  for (const [name = "", ...args] of lines.map((line) => line.replace("@", prefix).split(" "))) {
    await redis.call(name, ...args).catch((error: Error) => {
      if (!error.message.startsWith("MOVED")) throw error;
    });
  }
}

async function snapshotOf(nodes: readonly Redis[]): Promise<Record<string, unknown>> {
  const snapshot: Record<string, unknown> = {};
  for (const node of nodes) {
    Object.assign(snapshot, await contentsOf(node));
    for (const key of await node.keys("*hash")) {
      const ttls = (await node.call("HTTL", key, "FIELDS", 2, "a", "b")) as number[];
      snapshot[`fields of ${key}`] = ttls.map(Math.sign);
    }
  }
  return snapshot;
}

class Migration implements AsyncDisposable {
  /** The commands that the source has received from importers. */
  readonly used = new Set<string>();
  readonly #source: SourceNodes;
  readonly #node: RedisNode;
  readonly #cache: CacheClient;
  readonly #holdfast: ReadonlyMap<number, Redis>;
  #denied: string | undefined;

  private constructor(kind: SourceKind, source: SourceNodes, node: RedisNode, cache: CacheClient) {
    this.#source = source;
    this.#node = node;
    this.#cache = cache;
    this.#holdfast = new Map(kind.databases.map((db) => [db, node.client({ db, protocol: 2 })]));
  }

  static async start(kind: SourceKind): Promise<Migration> {
    const [source, node] = [await SourceNodes.start(kind), await startRedisNode()];
    const cache = await connect({ endpoints: [node.endpoint], shared: false });
    await cache.admin.setNamespace("default", { eviction: "none" });
    if (kind.databases.includes(1))
      await cache.admin.createNamespace("db1", { redis_db: "1", eviction: "none" });
    return new Migration(kind, source, node, cache);
  }

  /** Returns the steps that have succeeded, each with the flags that it needed. */
  async runWithout(denied: string | undefined): Promise<string[]> {
    this.#denied = denied;
    await this.#source.callAll("FLUSHALL");
    for (const db of this.#holdfast.keys())
      for (const node of this.#source.clients(db)) await fill(node, `old${db}:`);
    for (const user of ["reader", "mover"] as const) {
      const [name = "", ...rules] = documentedAcl(user);
      const denial = denied === undefined ? [] : [`-${denied}`];
      await this.#source.callAll("ACL", "SETUSER", name, "reset", ...rules, ...denial);
    }
    try {
      const imported = await this.#step("from", this.#source.url("reader"));
      await this.#holdfast.get(0)?.flushall();
      return [...imported, ...(await this.#migrate())];
    } finally {
      await this.#run("finish", "--force", "--yes");
      await eventually(() => this.#holdfast.get(0)?.flushall());
    }
  }

  async #migrate(): Promise<string[]> {
    const deps = { ...clusterOf(this.#cache), isExplicit: true };
    await using importer = await Importer.start({ url: this.#source.url("mover") }, deps).catch(
      (error: Error) => this.#expectCause(error.message),
    );
    if (importer === undefined) return [];
    await eventually(() => expect(importer.statuses()).toHaveLength(this.#holdfast.size));
    const switched = await this.#step("switch", ...patient);
    if (switched.length === 0) return [];
    for (const [db, redis] of this.#holdfast) {
      await fill(redis, `new${db}:`);
      await redis.del(`old${db}:0`);
    }
    return [...switched, ...(await this.#step("back", ...patient))];
  }

  /** Runs a verb, adding the flags that its refusals name, and compares both sides. */
  async #step(verb: string, ...args: string[]): Promise<string[]> {
    const before = verb === "back" ? await this.#clusterData() : await this.#sourceData();
    const flags: string[] = [];
    await this.#source.callAll("CONFIG", "RESETSTAT");
    for (;;) {
      const { code, out, err } = await this.#run(verb, ...args, ...flags);
      if (code === 0) break;
      this.#expectCause(out + err);
      const flag = waivers.exec(err)?.[0];
      if (flag === undefined) return [];
      expect(flags).not.toContain(flag);
      flags.push(flag);
    }
    const stats = (await this.#source.callAll("INFO", "commandstats")).join();
    for (const [, name = ""] of stats.matchAll(/cmdstat_([^:]+)/g)) this.used.add(name);
    expect(await this.#sourceData()).toEqual(before);
    if (verb !== "back") expect(await this.#clusterData()).toEqual(before);
    return [[verb, ...flags].join(" ")];
  }

  #expectCause(message: string): undefined {
    expect(this.#denied, message).toBeDefined();
    const name = this.#denied?.replace("|", "\\|");
    expect(message).toMatch(new RegExp(`['+]${name}\\b`, "i"));
  }

  #run(verb: string, ...args: string[]): Promise<Run> {
    return cachectl(["import", verb, ...args, "--endpoints", this.#node.endpoint]);
  }

  #sourceData(): Promise<unknown[]> {
    return Promise.all(
      [...this.#holdfast.keys()].map((db) => snapshotOf(this.#source.clients(db))),
    );
  }

  #clusterData(): Promise<unknown[]> {
    return Promise.all([...this.#holdfast.values()].map((redis) => snapshotOf([redis])));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cache.close();
    await this.#node[Symbol.asyncDispose]();
    await this.#source[Symbol.asyncDispose]();
  }
}

describe.skipIf(!redis8 || !valkey9)("a migration (see OLD_REDIS_SERVERS)", () => {
  const migrations = new Map<string, Migration>();
  /** The sources run side by side, since a migration mostly waits. */
  async function runWithout(denied: string | undefined): Promise<string[][]> {
    const runs = [...migrations].map(([name, one]) =>
      one.runWithout(denied).catch((cause: unknown) => {
        throw new Error(`${name}: ${cause}`, { cause });
      }),
    );
    await Promise.allSettled(runs);
    return Promise.all(runs);
  }
  beforeAll(async () => {
    for (const [name, kind] of Object.entries(kinds))
      migrations.set(name, await Migration.start(kind));
  });
  afterAll(() => Promise.all([...migrations.values()].map((one) => one[Symbol.asyncDispose]())));

  it("needs no flag with the guide's users", async () => {
    expect(await runWithout(undefined)).toEqual(Array(3).fill(["from", "switch", "back"]));
    const used = [...migrations.values()].flatMap((one) => [...one.used]);
    expect(used.filter((name) => !commands.includes(name) && name !== "config|resetstat")).toEqual(
      [],
    );
  });

  const sample = commands.slice(0, repetitions({ usual: 5, thorough: commands.length }));
  it.each(sample)("is complete without %s, or names it", async (denied) => {
    for (const steps of await runWithout(denied)) {
      if (optional.test(denied)) expect(steps).toHaveLength(3);
      if (denied === "client|list")
        expect(steps).toEqual(["from", "switch --ignore-clients", "back --ignore-clients"]);
      if (denied === "dbsize") expect(steps.join()).toContain("switch --skip-count");
    }
  });
});
