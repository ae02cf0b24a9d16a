// Jobs that run `cachectl` or restart a server. The CPU time of both counts.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expectWhole, stored } from "./item-jobs.js";
import { type Cache, type Job, keyOf, type Side } from "./job.js";
import { cachectl, Program, redisCli } from "./programs.js";
import { viaPipeline } from "./redis-clients.js";
import { flush } from "./servers.js";

const program = (
  words: (side: Side) => string[],
  peer: (side: Side, cache: Cache) => Promise<unknown>,
): Job => ({
  width: 1,
  isSum: true,
  call: (cache, _, side) => (side.build ? cachectl(side, words(side)) : peer(side, cache)),
});

const bulk = (items: number, bytes: number) => ({ data: stored(items, bytes), isOnce: true });
const fileOf = ({ directory }: Side) => join(directory, "items.rdb");

/** Compared with an empty Node.js program. */
export const verb = (...words: string[]): Job => ({
  ...program(
    () => words,
    () => new Program(process.execPath, ["-e", "0"]).finished(),
  ),
  data: stored(1, 100),
  isCold: true,
});

export const listKeys = (items: number): Job => ({
  ...program(
    () => ["keys"],
    (side) => redisCli(side, ["--scan", "--count", "1000"]),
  ),
  ...bulk(items, 100),
});

export const exportRdb = (items: number, bytes: number): Job => ({
  ...program(
    () => ["export", "rdb", "-"],
    (side) => redisCli(side, ["--rdb", join(side.directory, "copy.rdb")]),
  ),
  ...bulk(items, bytes),
});

export const importRdb = (items: number, bytes: number): Job => ({
  ...program(
    (side) => ["import", fileOf(side)],
    (_, { redis }) => redis.call("DEBUG", "RELOAD", "NOSAVE"),
  ),
  isOnce: true,
  async data(cache, side) {
    await stored(items, bytes)(cache);
    rmSync(fileOf(side), { force: true });
    await (side.build ? cachectl(side, ["export", "rdb", fileOf(side)]) : cache.redis.save());
  },
  async before(_cache, _i, side) {
    await flush(side);
    await delay(2000);
  },
});

export const restart = (items: number, bytes: number): Job => ({
  ...bulk(items, bytes),
  width: 1,
  isSum: true,
  async call(_cache, _i, side) {
    await side.restart();
    const cache = await viaPipeline(side);
    expectWhole(await cache.get(keyOf(items - 1)), bytes);
    cache.close();
  },
});
