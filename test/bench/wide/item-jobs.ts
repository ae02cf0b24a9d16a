// Jobs on plain items, which any interface can run.

import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  any,
  type Cache,
  concurrently,
  type Job,
  keyOf,
  mb,
  textOf,
  times,
  until,
  type Value,
  type WriteOptions,
} from "./job.js";
import { viaPipeline } from "./redis-clients.js";

const widthFor = (bytes: number) => Math.max(2, Math.min(32, Math.floor(mb / bytes)));
const countFor = (bytes: number) => Math.max(10, Math.min(10_000, Math.floor((20 * mb) / bytes)));
const anyKey = (bytes: number) => keyOf(any(countFor(bytes)));
const keysOf = (i: number, count: number) => times(count, (j) => keyOf(i * count + j));
const missed = () => assert.fail("a value is missing");

function tagged(i: number, count: number): WriteOptions | undefined {
  return count > 0 ? { tags: times(count, (j) => `group${j}:${i % (50 + 17 * j)}`) } : undefined;
}

function someKeys(count: number, bytes: number): string[] {
  const [first, of] = [any(countFor(bytes)), countFor(bytes)];
  return times(count, (j) => keyOf((first + 7 * j) % of));
}

export function expectWhole(value: Value, bytes: number): void {
  if (value?.length !== bytes) missed();
}

export function stored(count: number, bytes: number, tags = 0): (cache: Cache) => Promise<void> {
  const [value, width] = [textOf(bytes), 8 * widthFor(bytes)];
  return (cache) =>
    concurrently({ width, count }, (i) => cache.set(keyOf(i), value, tagged(i, tags)));
}

export const get = (bytes: number, tags = 0): Job => ({
  width: widthFor(bytes),
  data: stored(countFor(bytes), bytes, tags),
  call: async (cache) => expectWhole(await cache.get(anyKey(bytes)), bytes),
});

export function set(bytes: number, tags = 0, options?: WriteOptions): Job {
  const [value, count] = [textOf(bytes), countFor(bytes)];
  return {
    width: widthFor(bytes),
    call: (cache, i) => cache.set(keyOf(i % count), value, tagged(i % count, tags) ?? options),
  };
}

export function setNew(bytes: number, options?: WriteOptions): Job {
  const value = textOf(bytes);
  return { width: widthFor(bytes), call: (cache, i) => cache.set(keyOf(i), value, options) };
}

export function remove(bytes: number): Job {
  const value = textOf(bytes);
  return {
    before: (cache, i) => cache.set(keyOf(i), value),
    call: async (cache, i) => assert(await cache.delete(keyOf(i))),
  };
}

export const increment = (keys: number): Job => ({
  call: (cache) => cache.increment(keyOf(any(keys))),
});

export const touch = (bytes: number): Job => ({
  data: stored(countFor(bytes), bytes),
  call: async (cache) => assert(await cache.touch(anyKey(bytes))),
});

export function swap(bytes: number): Job {
  const [value, count] = [textOf(bytes), countFor(bytes)];
  return { data: stored(count, bytes), call: (cache, i) => cache.swap(keyOf(i % count), value) };
}

export const getMany = (count: number, bytes: number): Job => ({
  width: 4,
  data: stored(countFor(bytes), bytes),
  async call(cache) {
    for (const value of await cache.getMany(someKeys(count, bytes))) expectWhole(value, bytes);
  },
});

export function setMany(count: number, bytes: number): Job {
  const value = textOf(bytes);
  return {
    width: 4,
    call: (cache) => cache.setMany(someKeys(count, bytes).map((key) => [key, value])),
  };
}

export function onKeys(command: "MSET" | "EXISTS", count: number): Job {
  const value = command === "MSET" ? textOf(100) : undefined;
  return {
    ...getMany(count, 100),
    call: (cache) => cache.onKeys(command, someKeys(count, 100), value),
  };
}

export const loadHit = (bytes: number): Job => ({
  ...get(bytes),
  call: (cache) => cache.getOrLoad(anyKey(bytes), missed),
});

export const loadHits = (count: number, bytes: number): Job => ({
  ...getMany(count, bytes),
  call: (cache) => cache.getOrLoadMany(someKeys(count, bytes), missed),
});

/** A loaded value may be stored after the call has returned, so a turn reads its last key. */
const lastLoad = (count: number) => (cache: Cache, end: number) =>
  until("the loaded value", () => cache.get(keyOf(end * count - 1)), 2);

export function loadMiss(bytes: number, tags = 0): Job {
  const value = textOf(bytes);
  return {
    width: widthFor(bytes),
    call: (cache, i) => cache.getOrLoad(keyOf(i), async () => value, tagged(i, tags)),
    after: lastLoad(1),
  };
}

export function loadMisses(count: number, bytes: number): Job {
  const value = textOf(bytes);
  const load = async (keys: readonly string[]) => keys.map(() => value);
  return {
    width: 4,
    call: (cache, i) => cache.getOrLoadMany(keysOf(i, count), load),
    after: lastLoad(count),
  };
}

const entriesOf = (i: number, count: number) =>
  keysOf(i, count).map((key): [string, string] => [key, "a value"]);

export const invalidateKeys = (count: number): Job => ({
  width: count > 1 ? 4 : 32,
  before: (cache, i) => cache.setMany(entriesOf(i, count)),
  call: (cache, i) => cache.invalidateKeys(keysOf(i, count)),
});

export function invalidateTags(tags: number, items: number): Job {
  const store = (cache: Cache, n: number) =>
    cache.setMany(entriesOf(n, items), { tags: [`tag:${n}`] });
  return {
    width: 1,
    settleMs: 300,
    before: (cache, i) => Promise.all(times(tags, (j) => store(cache, i * tags + j))),
    call: (cache, i) => cache.invalidateTags(times(tags, (j) => `tag:${i * tags + j}`)),
  };
}

export const limit = (keys: number, max: number): Job => ({
  call: (cache) => cache.limit(`client:${any(keys)}`, { max, per: 60_000 }),
});

export const lock = (keys: number): Job => ({
  settings: "eviction=none write_concern=insync min_in_sync=2",
  call: (cache, i) => cache.lock(`invoice:${i % keys}`, () => nextTurn()),
});

export const scan = (keys: number, prefix: string, bytes = 100): Job => ({
  width: 1,
  data: stored(keys, bytes),
  call: async (cache) => assert((await cache.count(prefix)) > 0),
});

/** In a namespace of its own, beside one with `others` items. */
export const beside = (others: number, job: Job): Job => ({
  ...job,
  settings: "max_bytes=16mb",
  async data(cache, side) {
    const other = await viaPipeline({ ...side, db: side.build ? 0 : 1 });
    side.cleanUps.push(() => other.redis.flushdb().finally(() => other.close()));
    await stored(others, 100)(other);
    await job.data?.(cache, side);
  },
});

export const expiring = (bytes: number): Job => ({
  ...setNew(bytes, { ttl: 1000 }),
  settleMs: 2000,
});

export const durable = (job: Job): Job => ({
  ...job,
  settings: "eviction=none durable=true max_bytes=128mb",
  redisSettings: { appendonly: "yes" },
});

const redisPolicies: Record<string, string> = {
  lru: "allkeys-lru",
  "volatile-lfu": "volatile-lfu",
};

export function full(policy: string, bytes: number, job = setNew(bytes)): Job {
  const [value, count] = [textOf(bytes), Math.ceil((40 * mb) / (bytes + 50))];
  const redisPolicy = redisPolicies[policy] ?? "allkeys-lfu";
  return {
    ...job,
    settings: `eviction=${policy} max_bytes=32mb`,
    redisSettings: { maxmemory: "32mb", "maxmemory-policy": redisPolicy },
    data: (cache) =>
      concurrently({ width: 8 * widthFor(bytes), count }, (i) => cache.set(`old:${i}`, value)),
  };
}

/** Cache-aside on keys whose popularity falls with their rank, three times as many as fit. */
export function aside(bytes: number): Job {
  const [value, keys] = [textOf(bytes), (100 * mb) / bytes];
  return {
    async call(cache) {
      const key = keyOf(Math.floor(keys ** Math.random()));
      if (!(await cache.get(key))) await cache.set(key, value);
    },
  };
}

export const connecting: Job = {
  width: 4,
  data: stored(1, 100),
  async call(_cache, _i, side, open) {
    const cache = await open(side);
    expectWhole(await cache.get(keyOf(0)), 100);
    await cache.close();
  },
};
