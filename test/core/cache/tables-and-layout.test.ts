// Footprints, hashes, table exports, digests, and the engine that owns the stores.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { AssertionError } from "../../../src/base/assert.js";
import { DecodeError } from "../../../src/base/binary.js";
import { utf8, utf8Length } from "../../../src/base/bytes.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { footprintOf, sizeClassOf } from "../../../src/core/cache/footprint.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { scanEnd } from "../../../src/model/shard-store.js";
import { naiveFootprint } from "./naive-shard.js";
import {
  configRecord,
  deleteRequest,
  firstEpoch,
  identityOf,
  invalidateRequest,
  setRequest,
} from "./requests.js";
import { SingleShard } from "./single-shard.js";

describe("the footprint", () => {
  it("is header, key, value and tags in a size class, and the index share", () => {
    expect(footprintOf({ key: 16, value: 64, tags: [], rare: false })).toBe(112 + 8);
    expect(footprintOf({ key: 1, value: 0, tags: [], rare: false })).toBe(36 + 8);
    expect(footprintOf({ key: 1, value: 0, tags: [], rare: true })).toBe(48 + 8);
    expect(footprintOf({ key: 1, value: 0, tags: ["ab", "ü"], rare: true })).toBe(64 + 8);
  });

  it("wastes at most one eighth, covers the contents and is monotonic", () => {
    fc.assert(
      fc.property(fc.integer({ min: 33, max: 2 ** 24 }), (bytes) => {
        const size = sizeClassOf(bytes);
        expect(size).toBeGreaterThanOrEqual(bytes);
        expect(size - bytes).toBeLessThanOrEqual(size / 8);
        expect(sizeClassOf(bytes + 1)).toBeGreaterThanOrEqual(size);
        expect(sizeClassOf(size)).toBe(size);
      }),
    );
  });

  it("agrees with the naive model", () => {
    const text = () => fc.string({ unit: "grapheme", maxLength: 300 });
    const tags = fc.array(text(), { maxLength: 3 });
    fc.assert(
      fc.property(text(), text(), tags, fc.nat(1), (key, value, tags, graceMs) => {
        const rare = graceMs > 0;
        const lengths = { key: utf8(key).length, value: utf8(value).length, tags, rare };
        const item = { key, value, tags, graceMs, sourceVersion: 0, isLoaded: undefined };
        expect(footprintOf(lengths)).toBe(naiveFootprint(item));
        expect(utf8Length(value)).toBe(utf8(value).length);
      }),
    );
  });
});

describe("hashes", () => {
  const primary = new SingleShard();
  const hashOf = (key: string, namespace = 7) =>
    primary.store.hashOf({ namespace: namespaceId(namespace), key: utf8(key) });

  it("are unsigned integers that depend on key and namespace", () => {
    expect(hashOf("a")).toBe(hashOf("a"));
    expect(hashOf("a")).not.toBe(hashOf("b"));
    expect(hashOf("a")).not.toBe(hashOf("a", 8));
    expect(hashOf("a", 7)).not.toBe(hashOf("a", 7 + 2 ** 32));
    const many = Array.from({ length: 2000 }, (_, i) => hashOf(`key ${i}`));
    expect(many.every((at) => Number.isInteger(at) && at >= 0 && at < scanEnd)).toBe(true);
    expect(new Set(many.map((at) => at >>> 26)).size).toBe(64);
  });

  it("that collide keep their keys distinct and in the same scan batch", () => {
    const seen = new Map<number, string>();
    let pair: [string, string] | undefined;
    for (let i = 0; pair === undefined; i++) {
      const other = seen.get(hashOf(`${i}`));
      if (other !== undefined) pair = [other, `${i}`];
      seen.set(hashOf(`${i}`), `${i}`);
    }
    for (const key of pair) primary.send(setRequest(key, key));
    expect(pair.map((key) => primary.read(key)?.value)).toEqual(pair);
    const chunk = primary.store.walk(0, 1);
    expect(chunk.items).toHaveLength(2);
    expect(chunk.to).toBe(hashOf(pair[0]) + 1);
    primary.send(deleteRequest(pair[0]));
    expect(pair.map((key) => primary.read(key)?.value)).toEqual([undefined, pair[1]]);
  });
});

function busyShard(): SingleShard {
  const primary = new SingleShard({ config: { config: { ttlDefaultMs: 500 } } });
  primary.configure({ id: 9, name: "other", config: { eviction: "lfu" } });
  for (let i = 0; i < 20; i++) {
    const identity = identityOf(`client-${i % 3}`, i + 1);
    primary.send(setRequest(`k${i}`, `v${i}`, { tags: [`t${i % 4}`], identity }));
  }
  primary.send(deleteRequest("k3"));
  primary.send(invalidateRequest(["t1"]));
  primary.send(invalidateRequest([], "other"));
  primary.tick();
  primary.send(setRequest("last", "v", { identity: identityOf("client-9", 1) }));
  return primary;
}

describe("table exports", () => {
  it("include all state that is not per key", () => {
    const primary = busyShard();
    const replica = new SingleShard();
    replica.store.clear();
    replica.store.importTables(primary.store.exportTables());
    replica.store.seed(primary.store.walk(0, 1e9).items);
    checkStore(replica.store);
    expect(digestOf(replica.store, shardTime(primary.now))).toBe(primary.digest());
    expect(replica.store.resolve("other")).toEqual(primary.store.resolve("other"));
    [replica.last, replica.now] = [primary.last, primary.now];
    for (const request of [
      setRequest("k3", "v", { loadStamp: firstEpoch + 5 }),
      setRequest("new", "v", { loadStamp: firstEpoch + 5, tags: ["t1"] }),
      setRequest("new", "v", { identity: identityOf("client-1", 2) }),
      setRequest("new", "v", { identity: identityOf("client-9", 1) }),
    ]) {
      expect(replica.evaluate(request)).toEqual(primary.evaluate(request));
      expect(replica.evaluate(request)).toMatchObject({ kind: "answer" });
    }
    primary.now += 20 * 60_000;
    const later = shardTime(primary.now);
    for (const { store } of [primary, replica])
      store.apply(sequence(primary.last + 1), timeAt(later), later);
    expect(digestOf(replica.store, later)).toBe(digestOf(primary.store, later));
  });

  it("replace existing tables and drop items of unlisted namespaces", () => {
    const primary = busyShard();
    const empty = new SingleShard();
    primary.store.importTables(empty.store.exportTables());
    expect(primary.store.namespaces()).toEqual(empty.store.namespaces());
    checkStore(primary.store);
    const none = createCacheEngine().open(shardId(0));
    primary.store.importTables(none.exportTables());
    expect(primary.engine.bytesUsed()).toBe(0);
  });

  it("force revalidation, even of items that survived unreplicated invalidations", () => {
    const primary = new SingleShard();
    primary.send(setRequest("a", "v", { tags: ["t"] }));
    const other = new SingleShard();
    other.send(setRequest("a", "v", { tags: ["t"] }));
    // A later epoch, whose sequence numbers exceed any that this replica has seen.
    other.last = 2 * firstEpoch;
    other.send(invalidateRequest(["t"]));
    for (const tag of ["u", "v", "w"]) primary.send(invalidateRequest([tag]));
    expect(primary.read("a")?.value).toBe("v");
    primary.store.importTables(other.store.exportTables());
    expect(primary.read("a")).toBeUndefined();
  });

  it("throw DecodeError and change nothing if truncated, corrupt or random", () => {
    const primary = busyShard();
    const bytes = new Uint8Array(primary.store.exportTables());
    const digest = primary.digest();
    for (let length = 0; length < bytes.length; length++) {
      const cut = bytes.subarray(0, length);
      expect(() => primary.store.importTables(cut)).toThrow(DecodeError);
    }
    expect(() => primary.store.importTables(Uint8Array.of(...bytes, 0))).toThrow(DecodeError);
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (garbage) => {
        const first = Uint8Array.of(1, ...garbage);
        for (const input of [garbage, first]) {
          try {
            createCacheEngine().open(shardId(0)).importTables(input);
          } catch (error) {
            expect(error).toBeInstanceOf(DecodeError);
          }
        }
      }),
    );
    expect(primary.digest()).toBe(digest);
    checkStore(primary.store);
  });
});

function timeAt(now: ReturnType<typeof shardTime>) {
  return { kind: "time", now } as const;
}

describe("the digest", () => {
  it("detects every difference in replicated state", () => {
    const base = busyShard().digest();
    const changes: readonly ((primary: SingleShard) => void)[] = [
      (primary) => primary.send(setRequest("k0", "other")),
      (primary) => primary.send(setRequest("k0", "v0", { ttl: "none" })),
      (primary) => primary.send(deleteRequest("absent")),
      (primary) => primary.send(invalidateRequest(["unused"])),
      (primary) => primary.configure({ id: 9, name: "other", version: 11 }),
      (primary) => primary.store.remove({ namespace: namespaceId(7), key: utf8("k0") }),
    ];
    const digests = changes.map((change) => {
      const primary = busyShard();
      change(primary);
      return primary.digest();
    });
    expect(new Set([base, ...digests]).size).toBe(changes.length + 1);
  });

  it("depends on neither reads nor the eviction order", () => {
    const primary = busyShard();
    const before = primary.digest();
    for (let i = 0; i < 20; i++) primary.read(`k${i}`);
    expect(primary.digest()).toBe(before);
  });

  it("excludes expired and invalidated items, freed or not", () => {
    const primary = new SingleShard();
    primary.send(setRequest("a", "v", { ttl: 10 }));
    const with10 = primary.digest();
    primary.now += 10;
    const expired = primary.digest();
    expect(expired).not.toBe(with10);
    primary.store.remove({ namespace: namespaceId(7), key: utf8("a") });
    expect(primary.digest()).toBe(expired);
  });
});

describe("the engine", () => {
  it("opens a store once, counts the memory of all, and returns it when one is dropped", () => {
    const engine = createCacheEngine();
    const stores = [1, 2].map((id) => engine.open(shardId(id)));
    expect(() => engine.open(shardId(1))).toThrow(AssertionError);
    for (const store of stores) {
      store.apply(sequence(firstEpoch), configRecord(), shardTime(0));
      const context = { now: shardTime(0), last: sequence(firstEpoch) };
      const evaluation = store.evaluate(setRequest("k", "v"), context);
      if (evaluation.kind !== "apply") throw new Error("a set is stored");
      for (const record of evaluation.records) {
        store.apply(sequence(firstEpoch + 1), record, shardTime(0));
      }
    }
    expect(engine.bytesUsed()).toBe(88);
    engine.drop(shardId(1));
    expect(engine.bytesUsed()).toBe(44);
    stores[1]?.clear();
    expect(engine.bytesUsed()).toBe(0);
    expect(engine.open(shardId(1)).namespaces()).toEqual([]);
    engine.drop(shardId(5));
  });

  it("throws on a record for an unknown namespace", () => {
    const store = createCacheEngine().open(shardId(1));
    const record = { kind: "invalidate-namespace", namespace: namespaceId(1) } as const;
    expect(() => store.apply(sequence(1), record, shardTime(0))).toThrow(AssertionError);
  });
});
