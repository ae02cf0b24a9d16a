// The cache as an application builds it on ioredis. On Redis, it routes by key, keeps a set per
// tag, takes a lock per load, and waits for the replica where Holdfast does.

import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { Redis } from "ioredis";
import {
  type Cache,
  host,
  hourMs,
  type Open,
  type Side,
  times,
  type Value,
  type WriteOptions,
} from "./job.js";

const slidingWindow = `
local now, period, max = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local window = math.floor(now / period)
local state = redis.call("HMGET", KEYS[1], "window", "current", "previous")
local current, previous = tonumber(state[2]) or 0, tonumber(state[3]) or 0
if tonumber(state[1]) ~= window then previous, current = current, 0 end
if previous * (1 - now % period / period) + current >= max then return 0 end
redis.call("HSET", KEYS[1], "window", window, "current", current + 1, "previous", previous)
redis.call("PEXPIRE", KEYS[1], 2 * period)
return 1`;

type Connection = Redis & {
  limit(key: string, now: number, period: number, max: number): Promise<number>;
  waiting?: Promise<unknown> | undefined;
};

class RedisCache implements Cache {
  readonly #side: Side;
  /** For each server, its connections. */
  readonly #servers: readonly Connection[][];
  #turn = 0;

  constructor(side: Side, servers: readonly Connection[][]) {
    this.#side = side;
    this.#servers = servers;
  }

  get redis(): Redis {
    return this.#servers[0]?.[0] as Redis;
  }

  get(key: string): Promise<Value> {
    return this.#of(key).get(key);
  }

  set(key: string, value: string, options: WriteOptions = {}): Promise<unknown> {
    const { ttl = hourMs, tags, ifAbsent, writeConcern } = options;
    const redis = this.#of(key);
    if (tags && this.#side.build) {
      return redis.call("HOLDFAST.SET", key, value, "PX", ttl, "TAGS", ...tags);
    }
    const reply = ifAbsent
      ? redis.set(key, value, "PX", ttl, "NX")
      : redis.set(key, value, "PX", ttl);
    if (tags) return Promise.all([reply, ...tags.map((tag) => this.#of(tag).sadd(tag, key))]);
    return writeConcern ? this.#replicated(redis, reply) : reply;
  }

  delete(key: string): Promise<unknown> {
    const redis = this.#of(key);
    return this.#replicated(redis, redis.del(key));
  }

  increment(key: string): Promise<unknown> {
    return this.#of(key).incr(key);
  }

  touch(key: string): Promise<unknown> {
    return this.#of(key).pexpire(key, hourMs);
  }

  async swap(key: string, value: string): Promise<unknown> {
    const redis = this.#of(key);
    return redis.call("SET", key, value, "IFEQ", `${await redis.get(key)}`);
  }

  async getMany(keys: string[]): Promise<Value[]> {
    return (await this.#byServer(keys, (redis, own) => redis.mget(own))).flat();
  }

  setMany(entries: [string, string][], options?: WriteOptions): Promise<unknown> {
    return Promise.all(entries.map(([key, value]) => this.set(key, value, options)));
  }

  onKeys(command: string, keys: string[], value?: string): Promise<unknown> {
    return this.#byServer(keys, (redis, own) =>
      redis.call(command, value === undefined ? own : own.flatMap((key) => [key, value])),
    );
  }

  invalidateKeys(keys: string[]): Promise<unknown> {
    return this.#byServer(keys, (redis, own) => this.#replicated(redis, redis.del(own)));
  }

  async invalidateTags(tags: string[]): Promise<unknown> {
    const keys = await Promise.all(tags.map((tag) => this.#of(tag).spop(tag, 1e6)));
    return this.invalidateKeys(keys.flat());
  }

  async getOrLoad(key: string, load: () => Promise<string>, options?: WriteOptions) {
    return (await this.getOrLoadMany([key], async () => [await load()], options))[0];
  }

  async getOrLoadMany(
    keys: string[],
    load: (keys: readonly string[]) => Promise<string[]>,
    options?: WriteOptions,
  ): Promise<unknown[]> {
    const [found, missing]: [string[], string[]] = [[], []];
    await this.#byServer(keys, async (redis, own) => {
      for (const [at, value] of (await redis.mget(own)).entries()) {
        if (value === null) missing.push(own[at] as string);
        else found.push(value);
      }
    });
    if (missing.length === 0) return found;
    await Promise.all(missing.map((key) => this.#of(key).set(`${key}:lock`, 1, "PX", 5000, "NX")));
    const loaded = await load(missing);
    await Promise.all(
      missing.flatMap((key, at) => [
        this.set(key, loaded[at] as string, options),
        this.#of(key).unlink(`${key}:lock`),
      ]),
    );
    return found.concat(loaded);
  }

  limit(key: string, { max, per }: { max: number; per: number }): Promise<unknown> {
    return this.#of(key).limit(key, Date.now(), per, max);
  }

  async lock(key: string, work: () => Promise<unknown>): Promise<void> {
    const redis = this.#of(key);
    const acquire = () => this.#replicated(redis, redis.set(key, "owner", "PX", 10_000, "NX"));
    while (!(await acquire())) await delay(1);
    await work();
    await this.#replicated(redis, redis.call("DELEX", key, "IFEQ", "owner"));
  }

  async count(prefix: string): Promise<number> {
    let found = 0;
    for (const [redis] of this.#servers) {
      const pages = redis?.scanStream({ match: `${prefix}*`, count: 1000 }) ?? [];
      for await (const keys of pages) found += keys.length;
    }
    return found;
  }

  close(): void {
    for (const redis of this.#servers.flat()) redis.disconnect();
  }

  #serverOf(key: string): number {
    if (this.#servers.length === 1) return 0;
    let hash = 0;
    for (let at = 0; at < key.length; at++) {
      hash = Math.imul(hash ^ key.charCodeAt(at), 16_777_619) >>> 4;
    }
    return hash % this.#servers.length;
  }

  #at(server: number): Connection {
    const connections = this.#servers[server] as Connection[];
    return connections[this.#turn++ % connections.length] as Connection;
  }

  #of(key: string): Connection {
    return this.#at(this.#serverOf(key));
  }

  #byServer<T>(keys: string[], run: (redis: Connection, own: string[]) => Promise<T>) {
    if (this.#servers.length === 1) return Promise.all([run(this.#at(0), keys)]);
    const groups = this.#servers.map((): string[] => []);
    for (const key of keys) groups[this.#serverOf(key)]?.push(key);
    return Promise.all(groups.flatMap((own, at) => (own.length > 0 ? run(this.#at(at), own) : [])));
  }

  /** One WAIT follows all writes that a connection sends in a turn of the event loop. */
  #replicated<T>(redis: Connection, reply: Promise<T>): Promise<T> {
    if (this.#side.build || !this.#side.stage.hasReplicas) return reply;
    redis.waiting ??= nextTurn().then(() => {
      redis.waiting = undefined;
      return redis.wait(1, 0);
    });
    return Promise.all([reply, redis.waiting]).then(([result]) => result);
  }
}

async function open(side: Side, count: number, enableAutoPipelining: boolean): Promise<Cache> {
  const { db, credentials } = side;
  const options = {
    db,
    ...(credentials && { password: credentials.token, tls: { ca: credentials.ca } }),
    scripts: { limit: { lua: slidingWindow, numberOfKeys: 1 } },
    enableAutoPipelining,
    lazyConnect: true,
    retryStrategy: null,
    enableReadyCheck: false,
  };
  const servers = side.redisPorts.map((port) =>
    times(count, () => new Redis(port, host, options).on("error", () => undefined) as Connection),
  );
  await Promise.all(servers.flat().map((redis) => redis.connect()));
  return new RedisCache(side, servers);
}

/** One connection per server, which pipelines. */
export const viaPipeline: Open = (side) => open(side, 1, true);

/** One connection per caller and server. */
export const viaConnections: Open = (side, count = 1) => open(side, count, false);
