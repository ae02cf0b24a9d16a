// A node without a replica caches the primary's responses to some reads.
import { beforeEach, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import type { Instant } from "../../src/base/time.js";
import type { GetReply, GetRequest } from "../../src/model/data-request.js";
import type { Sequence } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import type { Shard } from "../../src/model/shard-map.js";
import { HotReadCache } from "../../src/service/hot-read-cache.js";

let now: number;
let wall: number;
let reads: HotReadCache;

beforeEach(() => {
  now = 1000;
  wall = 50_000;
  reads = new HotReadCache({ now: () => now as Instant, wall: () => wall });
});

const shard = { id: 1, epoch: 7, primary: { node: "n1", incarnation: 1 } } as unknown as Shard;

function read(overrides: Partial<GetRequest> = {}, key = "k"): GetRequest {
  const bounded = { readMode: "bounded", maxStalenessMs: 500 } as const;
  return { kind: "get", namespace: "default", key: utf8(key), ...bounded, ...overrides };
}

function replyOf(overrides: Partial<GetReply> = {}): GetReply {
  return {
    kind: "get",
    status: "HIT",
    value: utf8("v"),
    version: 40,
    ttlMs: 300,
    ageMs: 5,
    loadStamp: 0,
    servedBy: { node: "n1", role: "primary", lagMs: 0 },
    fence: { shard: 1, epoch: 7, mapVersion: 9, sequence: 40 },
    ...overrides,
  } as GetReply;
}

function storeReply(request = read(), reply = replyOf()): void {
  reads.store(request, reply, { requestedAt: now as Instant, sentWall: wall });
}

it("serves a cached response within the staleness bound and the item's TTL", () => {
  storeReply();
  now += 200;
  wall += 200;
  const cached = reads.find(read(), shard, "n2");
  expect(cached).toMatchObject({ ttlMs: 100, ageMs: 205 });
  expect(cached?.servedBy).toEqual({ node: "n2", role: "backup", lagMs: 200 });
  expect(reads.find(read({ maxStalenessMs: 150 }), shard, "n2")).toBeUndefined();
  now += 100;
  expect(reads.find(read(), shard, "n2")).toBeUndefined();
});

it("counts time during which the machine was suspended", () => {
  storeReply(read(), replyOf({ ttlMs: undefined }));
  wall += 600;
  expect(reads.find(read(), shard, "n2")).toBeUndefined();
});

it("is bypassed for linearizable and near cache reads, own writes and another epoch", () => {
  storeReply();
  expect(reads.find(read(), shard, "n2")).toBeDefined();
  expect(reads.find(read({ readMode: "linearizable" }), shard, "n2")).toBeUndefined();
  expect(reads.find(read({ near: true }), shard, "n2")).toBeUndefined();
  expect(reads.find(read({ atLeast: 41 as Sequence }), shard, "n2")).toBeUndefined();
  expect(reads.find(read(), { ...shard, epoch: 8 } as Shard, "n2")).toBeUndefined();
  expect(reads.find(read(), shard, "n1")).toBeUndefined();
});

it("is bounded and evicts the oldest response", () => {
  for (let at = 0; at <= limits.rememberedReadsMax; at++) storeReply(read({}, `k${at}`));
  expect(reads.find(read({}, "k0"), shard, "n2")).toBeUndefined();
  expect(reads.find(read({}, "k1"), shard, "n2")).toBeDefined();
});
