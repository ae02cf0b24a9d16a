// The caches that the hits benchmark compares: a Holdfast cluster, and Redis with the same memory.

import type { Redis } from "ioredis";
import { type ProcessCluster, withRetries } from "../../support/cluster.js";
import { RedisProcess } from "../../support/redis-server.js";
import type { Request } from "./workloads.js";

export type Cache = {
  /** Returns whether each key was found. */
  read(requests: readonly Request[]): Promise<boolean[]>;
  write(requests: readonly Request[]): Promise<unknown>;
  items(): Promise<number>;
};

export const nodeMemory = "16mb";
/** The pool of three such nodes, per replica. Like `maxmemory`, it excludes fragmentation. */
const poolBytes = 21 * 2 ** 20;
const retryMs = 120_000;
const filler = Buffer.alloc(16_384, "x");

export async function holdfastCache({ client }: ProcessCluster, count: number): Promise<Cache> {
  const names = Array.from({ length: count }, (_, at) => `group${at}`);
  for (const name of names) await client.admin.createNamespace(name, { max_bytes: "auto" });
  const namespaceOf = ({ group }: Request) => client.namespace(`group${group % count}`);
  /** A failed call is retried, so that only a miss is a load. */
  const forAll = <T>(requests: readonly Request[], call: (one: Request) => Promise<T>) => {
    const deadline = performance.now() + retryMs;
    const hasTime = (): boolean => performance.now() < deadline;
    return Promise.all(requests.map((one) => withRetries(hasTime, () => call(one))));
  };
  return {
    read: (all) => forAll(all, async (one) => (await namespaceOf(one).get(one.key)) !== undefined),
    write: (all) =>
      forAll(all, (one) => namespaceOf(one).set(one.key, filler.subarray(0, one.bytes))),
    async items() {
      const { stats } = await client.admin.namespaceStats();
      return stats.reduce((sum, { shard, items }) => sum + (shard === null ? items : 0), 0);
    },
  };
}

// Redis charges its client buffers to maxmemory, so values never cross the connection.
const readScript = `local found = {}
  for at, key in ipairs(KEYS) do found[at] = #redis.call('GETRANGE', key, 0, 0) end
  return found`;
const writeScript = `for at, key in ipairs(KEYS) do
  redis.call('SET', key, string.rep('x', ARGV[at])) end`;

export class RedisCache implements Cache, AsyncDisposable {
  readonly #server: RedisProcess;
  readonly #client: Redis;
  #emptyBytes = 0;

  private constructor(server: RedisProcess) {
    this.#server = server;
    this.#client = server.client();
  }

  static async start(program: string, policy: "lru" | "lfu"): Promise<RedisCache> {
    const flags = ["--maxmemory-policy", `allkeys-${policy}`, "--enable-debug-command", "local"];
    const cache = new RedisCache(await RedisProcess.start({ program, flags }));
    cache.#emptyBytes = Number(/used_memory:(\d+)/.exec(await cache.#client.info("memory"))?.[1]);
    await cache.resize(1);
    return cache;
  }

  resize(factor: number): Promise<unknown> {
    const bytes = Math.round(this.#emptyBytes + factor * poolBytes);
    return this.#client.config("SET", "maxmemory", bytes);
  }

  /** Saves and loads an RDB file, as a restart does. */
  reload(): Promise<unknown> {
    return this.#client.call("DEBUG", "RELOAD");
  }

  async read(requests: readonly Request[]): Promise<boolean[]> {
    const keys = requests.map(({ key }) => key);
    return ((await this.#client.eval(readScript, keys.length, ...keys)) as number[]).map(Boolean);
  }

  write(requests: readonly Request[]): Promise<unknown> {
    const keys = requests.map(({ key }) => key);
    const sizes = requests.map(({ bytes }) => bytes);
    return this.#client.eval(writeScript, keys.length, ...keys, ...sizes);
  }

  items(): Promise<number> {
    return this.#client.dbsize();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server[Symbol.asyncDispose]();
  }
}
