// The keys of the migration scenario. Each value carries the number of the request that wrote it,
// and any missing element is detectable.

import type { Redis } from "ioredis";

type Command = readonly [name: string, ...args: (string | number)[]];

/** The number of the request that wrote a key, null if it is absent, or what is wrong with it. */
export type KeyState = number | null | `partial: ${string}`;

export type KeyShape = {
  /** The transaction of request `n`. Request 0 creates the key. */
  readonly write: (key: string, n: number) => readonly Command[];
  readonly read: (redis: Redis, key: string) => Promise<KeyState>;
};

const smallLength = 5;
/** Several transactions are needed to copy this many elements. */
const largeLength = 5000;

const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** Runs commands atomically. @throws {Error} if any of them fails */
export async function transact(redis: Redis, commands: readonly Command[]): Promise<unknown[]> {
  const queued = redis.multi();
  for (const [name, ...args] of commands) queued.call(name, ...args);
  return ((await queued.exec()) ?? []).map(([error, reply]) => {
    if (error !== null) throw error;
    return reply;
  });
}

/** A collection that each request replaces, with elements of the form `N:POSITION`. */
function small(add: (key: string, element: string) => Command, list: Command): KeyShape {
  return {
    write: (key, n) => [["DEL", key], ...numbers(smallLength).map((at) => add(key, `${n}:${at}`))],
    read: async (redis, key) => {
      const [name, ...args] = list;
      const reply = (await redis.call(name, key, ...args)) as unknown[];
      const elements = reply.flat(3).filter((one) => String(one).includes(":"));
      if (reply.length === 0) return null;
      const n = Number.parseInt(String(elements[0]), 10);
      const expected = numbers(smallLength).map((at) => `${n}:${at}`);
      return elements.toSorted().join() === expected.join() ? n : `partial: ${elements}`;
    },
  };
}

/** A collection in which a request changes one element, as it would in an emptied one. */
function large(commands: {
  readonly fill: (key: string) => Command;
  readonly mark: (key: string, n: number) => readonly Command[];
  readonly count: string;
  readonly readMark: (key: string) => Command;
}): KeyShape {
  const { fill, mark, count, readMark } = commands;
  return {
    write: (key, n) => (n === 0 ? [fill(key), ...mark(key, n)] : mark(key, n)),
    read: async (redis, key) => {
      const [length, ttl, n] = await transact(redis, [[count, key], ["TTL", key], readMark(key)]);
      if (length === 0) return null;
      const isWhole = length === largeLength && ttl === -1;
      return isWhole ? Number(n) : `partial: ${length} of ${largeLength} elements, TTL ${ttl}`;
    },
  };
}

export const stringShape: KeyShape = {
  write: (key, n) => [["SET", key, n]],
  read: async (redis, key) => {
    const value = await redis.get(key);
    return value === null ? null : Number(value);
  },
};

export const smallShapes: Readonly<Record<string, KeyShape>> = {
  string: stringShape,
  hash: small((key, element) => ["HSET", key, element, 1], ["HKEYS"]),
  list: small((key, element) => ["RPUSH", key, element], ["LRANGE", 0, -1]),
  set: small((key, element) => ["SADD", key, element], ["SMEMBERS"]),
  zset: small((key, element) => ["ZADD", key, 1, element], ["ZRANGE", 0, -1]),
  stream: small((key, element) => ["XADD", key, "*", "element", element], ["XRANGE", "-", "+"]),
};

export const largeShapes: Readonly<Record<string, KeyShape>> = {
  board: large({
    fill: (key) => ["ZADD", key, ...numbers(largeLength).flatMap((at) => [0, at])],
    mark: (key, n) => [["ZADD", key, n, 0]],
    count: "ZCARD",
    readMark: (key) => ["ZSCORE", key, 0],
  }),
  jobs: large({
    fill: (key) => ["RPUSH", key, ...numbers(largeLength)],
    mark: (key, n) => [
      ["RPOP", key],
      ["RPUSH", key, n],
    ],
    count: "LLEN",
    readMark: (key) => ["LINDEX", key, -1],
  }),
};
