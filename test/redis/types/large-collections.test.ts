// Collections that grow from one value into pages: older formats, renames and full reads.

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { sequence, shardTime } from "../../../src/model/ids.js";
import { isPageKey } from "../../../src/model/page-key.js";
import { createStepProgram } from "../../../src/redis/executor.js";
import { decodeResult, PreparedCall } from "../../../src/redis/steps.js";
import {
  encodeHash,
  encodeList,
  encodeMembers,
  encodeScores,
} from "../../../src/redis/types/collections.js";
import {
  SmallHash,
  SmallList,
  SmallMembers,
  SmallScores,
} from "../../../src/redis/types/small-collections.js";
import { setRequest } from "../../core/cache/requests.js";
import { SingleShard } from "../../core/cache/single-shard.js";
import { type RedisNode, startRedisNode } from "../redis-node.js";
import { frozenEnv } from "../step-world.js";

const steps = createStepProgram(frozenEnv());

/** Runs one command as a shard's primary does; returns the reply as the client gets it. */
function run(shard: SingleShard, ...args: readonly string[]): string {
  const work = { kind: "commands", commands: [args.map(utf8)] } as const;
  const call = new PreparedCall({ version: 2, watched: [], isKept: false, work });
  const rest = { isRead: false, writeConcern: undefined, identity: undefined } as const;
  const evaluation = shard.send({ kind: "step", namespace: "n", key: utf8("{k}"), call, ...rest });
  if (evaluation.kind === "refuse") return evaluation.message;
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  const { replies } = decodeResult(result ?? new Uint8Array(0));
  return fromUtf8(replies[0] ?? new Uint8Array(0))
    .replaceAll("\r\n", " ")
    .trim();
}

const countPages = ({ store }: SingleShard) =>
  [...store.walkAll(0, Number.POSITIVE_INFINITY).items].filter(({ key }) => isPageKey(key)).length;

const members = Array.from({ length: 500 }, (_, at) => `member:${at}`);

describe("a collection", () => {
  it("from an older release is read as is, and converted to pages on write", () => {
    const shard = new SingleShard({ steps });
    const [hash, set, scores] = [new SmallHash(), new SmallMembers(), new SmallScores()];
    for (const [at, one] of members.entries()) {
      hash.set(one, utf8("v"));
      set.add(one);
      scores.set(one, at % 7);
    }
    const unpaged = {
      "{k}h": encodeHash(hash),
      "{k}s": encodeMembers(set),
      "{k}l": encodeList(new SmallList(members.map(utf8))),
      "{k}z": encodeScores(scores),
    };
    for (const [key, value] of Object.entries(unpaged)) shard.send(setRequest(key, "", { value }));
    expect(run(shard, "HGET", "{k}h", "member:7")).toBe("$1 v");
    expect(run(shard, "ZRANK", "{k}z", "member:7")).toBe(":66");
    expect(countPages(shard)).toBe(0);
    expect(run(shard, "HSET", "{k}h", "new", "v")).toBe(":1");
    expect(run(shard, "SADD", "{k}s", "new")).toBe(":1");
    expect(run(shard, "LPUSH", "{k}l", "new")).toBe(":501");
    expect(run(shard, "ZADD", "{k}z", "0", "new")).toBe(":1");
    expect(countPages(shard)).toBeGreaterThan(12);
    expect(run(shard, "HLEN", "{k}h")).toBe(":501");
    expect(run(shard, "SISMEMBER", "{k}s", "member:499")).toBe(":1");
    expect(run(shard, "LINDEX", "{k}l", "-1")).toBe("$10 member:499");
    expect(run(shard, "ZRANGE", "{k}z", "71", "72")).toBe("*2 $9 member:98 $3 new");
    expect(shard.stats()?.items).toBe(4);
  });

  it("keeps its pages when renamed, and shares none with a COPY", () => {
    const shard = new SingleShard({ steps });
    run(shard, "SADD", "{k}s", ...members);
    run(shard, "COPY", "{k}s", "{k}copy");
    run(shard, "RENAME", "{k}s", "{k}moved");
    run(shard, "SREM", "{k}moved", ...members.slice(0, 100));
    for (let i = 0; i < 3; i++) shard.store.sweep(sequence(shard.last), 1000);
    expect(run(shard, "SCARD", "{k}moved")).toBe(":400");
    expect(run(shard, "SDIFF", "{k}copy", "{k}moved").split("$")).toHaveLength(101);
    expect(run(shard, "EXISTS", "{k}s")).toBe(":0");
    run(shard, "SET", "{k}copy", "text", "KEEPTTL");
    run(shard, "DEL", "{k}moved");
    for (let i = 0; i < 3; i++) shard.store.sweep(sequence(shard.last), 1000);
    expect(countPages(shard)).toBe(0);
    expect(shard.stats()?.items).toBe(1);
  });

  it("replicates a change in a small record, and is identical on replicas", () => {
    const shard = new SingleShard({ steps });
    const replica = new SingleShard({ steps });
    run(shard, "ZADD", "{k}z", ...members.flatMap((one, at) => [`${at}`, one]));
    for (let round = 0; round < 300; round++) {
      run(shard, "ZINCRBY", "{k}z", `${(round * 31) % 99}`, `member:${(round * 7) % 600}`);
    }
    for (const { record } of shard.records.slice(replica.records.length)) replica.log(record);
    expect(replica.digest()).toBe(shard.digest());
    const edits = shard.records.slice(-200).flatMap(({ record }) => {
      return record.kind === "paged-group" ? record.pages : [];
    });
    const rewrites = edits.filter(({ kind }) => kind === "write");
    expect(edits.length).toBeGreaterThan(400);
    expect(rewrites.length).toBeLessThan(20);
    expect(shardTime(replica.now)).toBe(shardTime(shard.now));
  });
});

describe("a full read of a collection", () => {
  let node: RedisNode;
  beforeAll(async () => {
    node = await startRedisNode();
  });
  afterAll(() => node[Symbol.asyncDispose]());

  it("is chunked transparently, even under concurrent writes", async () => {
    const redis = node.client();
    const all = Array.from({ length: 12_000 }, (_, at) => `member:${at}`);
    for (let from = 0; from < all.length; from += 1000) {
      const part = all.slice(from, from + 1000);
      await redis.sadd("s", ...part);
      await redis.rpush("l", ...part);
      await redis.zadd("z", ...part.flatMap((one, at) => [from + at, one]));
      await redis.hset("h", ...part.flatMap((one) => [one, "v"]));
    }
    expect(new Set(await redis.smembers("s"))).toEqual(new Set(all));
    expect(await redis.lrange("l", 0, -1)).toEqual(all);
    expect(await redis.zrange("z", 0, -1)).toEqual(all);
    expect(await redis.zrevrange("z", 1, -1)).toEqual(all.slice(0, -1).reverse());
    const scored = await redis.zrange("z", 5000, 10_500, "WITHSCORES");
    expect(scored.slice(-2)).toEqual(["member:10500", "10500"]);
    expect(scored).toHaveLength(11_002);
    expect(Object.keys(await redis.hgetall("h"))).toHaveLength(12_000);
    let isDone = false;
    const writer = node.client();
    const writing = (async () => {
      for (let at = 0; !isDone; at++) await writer.rpush("l", `more:${at}`);
    })();
    const read = await redis.lrange("l", 0, -1);
    isDone = true;
    await writing;
    expect(read.slice(0, 12_000)).toEqual(all);
    expect(read.slice(12_000)).toEqual(read.slice(12_000).map((_, at) => `more:${at}`));
    const [, list] = (await redis.multi().llen("l").lrange("l", 0, 6000).exec()) ?? [];
    expect(list?.[1]).toHaveLength(6001);
  });

  it("scans page by page and misses no element that remains", async () => {
    const redis = node.client();
    const scanned = new Set<string>();
    let cursor = "0";
    do {
      const [next, fields] = await redis.hscan("h", cursor, "COUNT", 200);
      for (let at = 0; at < fields.length; at += 2) scanned.add(fields[at] ?? "");
      // The original elements stay, while pages before and after the cursor change.
      await redis.hset("h", `new:${next}`, "v", `a:${next}`, "v".repeat(900));
      cursor = next;
    } while (cursor !== "0");
    for (let at = 0; at < 12_000; at++) expect(scanned.has(`member:${at}`)).toBe(true);
  });
});
