// The terms of the benchmark. A job runs on each side, which is Holdfast or Redis, through a cache
// that hides the interface.

import { setTimeout as delay } from "node:timers/promises";
import type { Redis } from "ioredis";
import type { Pool } from "pg";

export const host = "127.0.0.1";
export const [kb, mb] = [1000, 1_000_000];
export const hourMs = 3_600_000;

/** The servers that a group of cases shares. */
export type Stage = {
  /** For `holdfast dev`. */
  readonly flags: readonly string[];
  readonly nodes: number;
  /** The number of Holdfast's processes, if it differs from that of nodes. */
  readonly processes?: number;
  readonly hasReplicas?: boolean;
  readonly isSecure?: boolean;
  readonly hasDatabase?: boolean;
  readonly readyText?: string;
};

export type Credentials = { readonly caFile: string; readonly ca: Buffer; readonly token: string };

export type Servers = {
  readonly stage: Stage;
  /** The directory with Holdfast's dist/. Undefined for Redis. */
  readonly build: string | undefined;
  readonly port: number;
  readonly redisPorts: readonly number[];
  readonly directory: string;
  readonly credentials: Credentials | undefined;
  /** The processes whose CPU time counts, with that of their descendants. */
  readonly pids: number[];
  pool?: Pool;
  restart(): Promise<void>;
};

/** Servers, and the place on them where one job runs. */
export type Side = Servers & {
  readonly namespace: string;
  readonly db: number;
  readonly cleanUps: (() => unknown)[];
};

export type WriteOptions = {
  readonly ttl?: number;
  readonly tags?: string[];
  readonly ifAbsent?: boolean;
  readonly writeConcern?: "insync";
};
export type Value = { readonly length: number } | null | undefined;

/** An interface has only the methods that its cases use. */
export type Cache = {
  readonly redis: Redis;
  get(key: string): Promise<Value>;
  set(key: string, value: string, options?: WriteOptions): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  increment(key: string): Promise<unknown>;
  touch(key: string): Promise<unknown>;
  swap(key: string, value: string): Promise<unknown>;
  getMany(keys: string[]): Promise<Value[]>;
  setMany(entries: [string, string][], options?: WriteOptions): Promise<unknown>;
  /** One Redis command per server, on the keys or on their pairs with the value. */
  onKeys(command: string, keys: string[], value?: string): Promise<unknown>;
  invalidateKeys(keys: string[]): Promise<unknown>;
  invalidateTags(tags: string[]): Promise<unknown>;
  getOrLoad(key: string, load: () => Promise<string>, options?: WriteOptions): Promise<unknown>;
  getOrLoadMany(
    keys: string[],
    load: (keys: readonly string[]) => Promise<string[]>,
    options?: WriteOptions,
  ): Promise<unknown[]>;
  limit(key: string, options: { max: number; per: number }): Promise<unknown>;
  lock(key: string, work: () => Promise<unknown>): Promise<unknown>;
  count(prefix: string): Promise<number>;
  close(): unknown;
};
export type Open = (side: Side, connections?: number) => Promise<Cache>;

export type Job = {
  /** The timed call. */
  call(cache: Cache, i: number, side: Side, open: Open): Promise<unknown>;
  /** Concurrent calls. Default: 32. */
  readonly width?: number;
  /** Runs once, with the side's fastest client. */
  data?(cache: Cache, side: Side): Promise<unknown>;
  /** Runs for each call before its turn, with the same client. */
  before?(cache: Cache, i: number, side: Side): Promise<unknown>;
  /** The timed end of a turn. */
  after?(cache: Cache, end: number, side: Side): Promise<unknown>;
  /** How long the servers keep working after the last reply. */
  readonly settleMs?: number;
  /** Settings for a namespace of the job's own, and their counterparts in Redis. */
  readonly settings?: string;
  readonly redisSettings?: Readonly<Record<string, string>>;
  /** An existing namespace with an origin. */
  readonly table?: string;
  /** Whether the client's time counts too, since the sides divide the work differently. */
  readonly isSum?: boolean;
  /** Whether one call is a whole measurement. */
  readonly isOnce?: boolean;
  /** Whether each call starts a program, which cannot warm up. */
  readonly isCold?: boolean;
};

export function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}

export const any = (count: number): number => Math.floor(Math.random() * count);
export const keyOf = (i: number): string => `product:${i}`;
export const textOf = (bytes: number): string =>
  Buffer.alloc(bytes, "A product description. ").toString();

/** Calls `call` with `count` numbers from `first`, `width` at a time. */
export async function concurrently(
  { width, first = 0, count }: { width: number; first?: number; count: number },
  call: (i: number) => Promise<unknown>,
): Promise<void> {
  let next = first;
  const work = async (): Promise<void> => {
    while (next < first + count) await call(next++);
  };
  await Promise.all(times(width, work));
}

export async function until(what: string, probe: () => unknown, pauseMs = 50): Promise<void> {
  const deadline = performance.now() + 180_000;
  while (!(await probe())) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${what}`);
    await delay(pauseMs);
  }
}
