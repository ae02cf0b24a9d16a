// An application in several instances: it caches the rows of a database, deletes their keys when it
// changes them, and keeps counters in the cache. Every response is checked against what was
// acknowledged before its request.

import { setTimeout as delay } from "node:timers/promises";
import { Redis } from "ioredis";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";

/** Counts since the start. */
export type Tally = {
  reads: number;
  hits: number;
  loads: number;
  writes: number;
  errors: number;
  wrong: number;
};

/**
 * The fractions of row reads and row updates. The others increment counters, or read and change
 * profiles.
 */
const readShare = 0.75;
const changeShare = 0.03;
const counterCount = 20;
const profileCount = 200;
const loadMs = 2;
/** Each caller's mean think time, which keeps the load the same on both servers. */
const thinkMs = 200;
const callersPerInstance = 24;

type Caller = { readonly redis: Redis; readonly cache: CacheClient | undefined };

export class Shop {
  readonly tally: Tally = { reads: 0, hits: 0, loads: 0, writes: 0, errors: 0, wrong: 0 };
  /** The first few stale results and errors. */
  readonly findings: string[] = [];
  /** The highest request latency since the last reset. */
  slowestMs = 0;
  /** The database: the version of each row. Those with low numbers are read most. */
  readonly #rows: Uint32Array;
  /** The lowest version that a read of each key may return. */
  readonly #minVersions = new Map<string, number>();
  /** The upper bound of each counter: all its increments, acknowledged or not. */
  readonly #maxCounts = new Map<string, number>();
  /**
   * Keys that are being loaded or changed. A load never overlaps a change of its row, since that
   * cache-aside race causes stale reads with Redis alone too.
   */
  readonly #locks = new Map<string, number>();

  constructor(rowCount: number) {
    this.#rows = new Uint32Array(rowCount);
  }

  /** Fills the cache to its steady state: a row is absent if its last access was a write. */
  async warm(redis: Redis): Promise<void> {
    const all = redis.pipeline();
    for (let row = 0; row < this.#rows.length; row++) {
      const isMissing = Math.random() < changeShare / (readShare + changeShare);
      if (!isMissing) all.set(`row:${row}`, rowText(0), "EX", 3600);
    }
    await all.exec();
  }

  /** One request of a random kind. Never rejects. */
  async serve(caller: Caller): Promise<void> {
    const choice = Math.random();
    const row = Math.floor(this.#rows.length * Math.random() ** 3);
    const startedAt = performance.now();
    try {
      if (choice < readShare) await this.#read(caller, row);
      else if (choice < readShare + changeShare) await this.#change(caller, row);
      else if (choice < 0.88) await this.#count(caller.redis, `count:${row % counterCount}`);
      else await this.#profile(caller.redis, `profile:${row % profileCount}`, choice < 0.92);
    } catch (error) {
      if (this.tally.errors++ < 5) this.findings.push(`error: ${error}`);
    }
    this.slowestMs = Math.max(this.slowestMs, performance.now() - startedAt);
  }

  /** Checks that a server has every acknowledged change. */
  async audit(redis: Redis): Promise<void> {
    for (const [key, floor] of [...this.#minVersions]) {
      const isProfile = key.startsWith("profile:");
      const value = await (isProfile ? redis.hget(key, "version") : redis.get(key));
      if (value !== null || !key.startsWith("row:")) this.#check(key, value, floor);
    }
  }

  async #read({ redis, cache }: Caller, row: number): Promise<void> {
    const key = `row:${row}`;
    const floor = this.#minVersions.get(key) ?? 0;
    let isHit = true;
    const load = async (): Promise<string> => {
      while ((this.#locks.get(key) ?? 0) < 0) await delay(1);
      this.#adjustLock(key, 1);
      isHit = false;
      this.tally.loads++;
      await delay(loadMs);
      return rowText(this.#rows[row] ?? 0);
    };
    try {
      let value = await (cache === undefined
        ? redis.get(key)
        : cache.namespace("default", { codec: text }).getOrLoad(key, load, { ttl: "1h" }));
      if (value === null) {
        value = await load();
        await redis.set(key, value, "EX", 3600);
      }
      this.#check(key, value, floor);
      this.tally.reads++;
      if (isHit) this.tally.hits++;
    } finally {
      if (!isHit) this.#adjustLock(key, -1);
    }
  }

  async #change({ redis }: Caller, row: number): Promise<void> {
    const key = `row:${row}`;
    await this.#withWriteLock(key, async () => {
      const version = (this.#rows[row] ?? 0) + 1;
      this.#rows[row] = version;
      await redis.del(key);
      this.#minVersions.set(key, version);
    });
  }

  async #count(redis: Redis, key: string): Promise<void> {
    const floor = this.#minVersions.get(key) ?? 0;
    this.#maxCounts.set(key, (this.#maxCounts.get(key) ?? 0) + 1);
    const count = await redis.incr(key);
    this.tally.writes++;
    this.#check(key, String(count), floor + 1);
    this.#minVersions.set(key, Math.max(count, this.#minVersions.get(key) ?? 0));
  }

  /** Profiles are hashes that only the cache has. */
  async #profile(redis: Redis, key: string, isChange: boolean): Promise<void> {
    const floor = this.#minVersions.get(key) ?? 0;
    if (!isChange) return this.#check(key, await redis.hget(key, "version"), floor);
    await this.#withWriteLock(key, async () => {
      const results = await redis
        .multi()
        .hset(key, "version", floor + 1)
        .expire(key, 3600)
        .exec();
      const failure = results?.find(([error]) => error !== null)?.[0];
      if (failure) throw failure;
      this.#minVersions.set(key, floor + 1);
    });
  }

  async #withWriteLock(key: string, change: () => Promise<void>): Promise<void> {
    if (this.#locks.has(key)) return;
    this.#adjustLock(key, -1);
    await change().finally(() => this.#adjustLock(key, 1));
    this.tally.writes++;
  }

  /** A reader-writer lock: positive counts are loads, and -1 is a change. */
  #adjustLock(key: string, by: number): void {
    const holders = (this.#locks.get(key) ?? 0) + by;
    if (holders === 0) this.#locks.delete(key);
    else this.#locks.set(key, holders);
  }

  #check(key: string, value: string | null | undefined, floor: number): void {
    const version = Number.parseInt(value ?? "0", 10);
    if (version >= floor && version <= (this.#maxCounts.get(key) ?? version)) return;
    if (this.tally.wrong++ < 5)
      this.findings.push(`${key} is ${version}, at least ${floor} was due`);
  }
}

function rowText(version: number): string {
  return `${version} `.padEnd(200, "x");
}

/** An instance's cache address. With `endpoints`, rows are read through the SDK. */
export type Address = { readonly port: number; readonly endpoints?: readonly string[] };

/** One process of the shop. Each of its callers has its own connection. */
export class Instance {
  readonly #cache: CacheClient | undefined;
  readonly #callers: Promise<unknown>;
  #isStopped = false;

  private constructor(shop: Shop, port: number, cache: CacheClient | undefined) {
    this.#cache = cache;
    const call = async (): Promise<void> => {
      const redis = new Redis(port, "127.0.0.1");
      while (!this.#isStopped) {
        await Promise.all([shop.serve({ redis, cache }), delay(2 * thinkMs * Math.random())]);
      }
      redis.disconnect();
    };
    this.#callers = Promise.all(Array.from({ length: callersPerInstance }, call));
  }

  static async start(shop: Shop, { port, endpoints }: Address): Promise<Instance> {
    return new Instance(shop, port, endpoints && (await connect({ endpoints })));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#callers;
    await this.#cache?.close();
  }
}
