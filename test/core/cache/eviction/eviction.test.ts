// Eviction: exact LRU, LFU with aging, no-eviction, live policy changes and budget reductions.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkStore } from "../../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { Random } from "../../../../src/base/random.js";
import { epoch, namespaceId, sequence, shardId, shardTime } from "../../../../src/model/ids.js";
import type { EvictionPolicy } from "../../../../src/model/namespace-config.js";
import {
  configRecord,
  emptyResult,
  incrementRequest,
  invalidateRequest,
  setRequest,
} from "../requests.js";
import { SingleShard } from "../single-shard.js";

function newShard(eviction: EvictionPolicy, maxItems: number) {
  return new SingleShard({ config: { config: { eviction, maxItems } } });
}

function put(primary: SingleShard, ...keys: string[]) {
  for (const key of keys) primary.send(setRequest(key, "v"));
}

/** The keys that were evicted so far, in order. */
function evicted(primary: SingleShard): string {
  return primary.records
    .flatMap(({ record }) => (record.kind === "evict" ? [String.fromCharCode(...record.key)] : []))
    .join("");
}

describe("lru", () => {
  it("evicts the same keys as a reference LRU list", () => {
    const accesses = fc.array(fc.constantFrom(..."abcdefghij"), { maxLength: 200, size: "max" });
    fc.assert(
      fc.property(accesses, fc.integer({ min: 1, max: 6 }), (keys, capacity) => {
        const primary = newShard("lru", capacity);
        let model: string[] = [];
        let victims = "";
        for (const key of keys) {
          const hit = primary.read(key) !== undefined;
          expect(hit).toBe(model.includes(key));
          if (!hit) put(primary, key);
          model = [...model.filter((one) => one !== key), key];
          if (model.length > capacity) victims += model.shift();
          expect(evicted(primary)).toBe(victims);
        }
      }),
      { numRuns: 30 },
    );
  });

  it("evicts only as much as the item needs", () => {
    const primary = new SingleShard({ config: { shareBytes: 400, config: { eviction: "lru" } } });
    put(primary, "a", "b", "c", "d", "e");
    expect(primary.stats()).toMatchObject({ items: 5, bytes: 220 });
    primary.send(setRequest("f", "v".repeat(170)));
    expect(evicted(primary)).toBe("a");
    primary.send(setRequest("g", "v".repeat(300)));
    expect(evicted(primary)).toBe("abcdef");
    primary.send(setRequest("g", "v".repeat(350)));
    expect(evicted(primary)).toBe("abcdef");
    expect(primary.stats()).toMatchObject({ evictedForBytes: 6, evictedForItems: 0 });
  });

  it("evicts incrementally for one large item", () => {
    const primary = new SingleShard({
      config: { shareBytes: 120_000, config: { eviction: "lru" } },
    });
    primary.recordsPerCheck = 50;
    for (let i = 0; i < 2700; i++) put(primary, `k${i}`);
    const large = setRequest("large", "v".repeat(100_000));
    expect(primary.refusal(large)).toMatch(/^OVERLOADED: the write needs many evictions/);
    let steps = 0;
    for (
      let victims = primary.store.dueEvictions(900);
      victims.length > 0;
      victims = primary.store.dueEvictions(900)
    ) {
      expect(victims.length).toBeLessThanOrEqual(900);
      for (const record of victims) primary.log(record);
      steps++;
    }
    expect(steps).toBe(3);
    primary.send(large);
    expect(primary.read("large")?.value).toHaveLength(100_000);
    put(primary, "after");
    expect(primary.read("large")).toBeDefined();
    expect(primary.store.dueEvictions(900), "nothing more is evicted").toEqual([]);
  });

  it("reuses memory freed for a large write that was never retried", () => {
    const primary = new SingleShard({
      config: { shareBytes: 120_000, config: { eviction: "lru" } },
    });
    primary.recordsPerCheck = 50;
    for (let i = 0; i < 2700; i++) put(primary, `k${i}`);
    expect(primary.refusal(setRequest("large", "v".repeat(100_000)))).toMatch(/^OVERLOADED/);
    const tick = () => {
      for (const record of primary.store.dueEvictions(900)) primary.log(record);
    };
    for (let i = 0; i < 4; i++) tick();
    for (let i = 0; i < 2700; i++) put(primary, `new${i}`);
    tick();
    expect(primary.stats()?.bytes).toBeGreaterThan(119_000);
  });

  it("counts evictions by cause and records the age of live victims", () => {
    const primary = newShard("lru", 2);
    put(primary, "a", "b");
    primary.now += 700;
    put(primary, "c");
    expect(primary.stats()).toMatchObject({ evictedForItems: 1, evictedAgeMs: 700 });
    primary.send(setRequest("short", "v", { ttl: 10 }));
    expect(primary.stats()).toMatchObject({ evictedForItems: 2, evictedAgeMs: 1400 });
    primary.now += 60_000;
    put(primary, "d");
    expect(primary.stats()).toMatchObject({
      evictedForItems: 2,
      evictedDead: 1,
      evictedAgeMs: 1400,
    });
  });

  it("evicts for an increment that grows its item, but never that item", () => {
    const primary = new SingleShard({ config: { shareBytes: 100 } });
    primary.send(setRequest("n", "999999999999999"));
    put(primary, "a");
    expect(primary.stats()?.bytes).toBe(100);
    primary.send(incrementRequest("n", { delta: 1 }));
    expect(primary.read("n")?.value).toBe("1000000000000000");
    expect(evicted(primary)).toBe("a");
  });

  it("evicts expired items before live ones", () => {
    const primary = newShard("lru", 3);
    put(primary, "a", "b");
    primary.send(setRequest("c", "v", { ttl: 10 }));
    // Expiry is detected up to about a second late.
    primary.now += 2000;
    put(primary, "d");
    expect(evicted(primary)).toBe("c");
  });

  it("counts an expired victim once and continues in eviction order", () => {
    const primary = new SingleShard({ config: { shareBytes: 3 * 44 } });
    primary.send(setRequest("a", "v", { ttl: 10 }));
    put(primary, "b", "c");
    primary.now += 10;
    primary.send(setRequest("d", "v".repeat(30)));
    expect(evicted(primary)).toBe("ab");
    expect(primary.stats()?.bytes).toBe(44 + 72);
  });

  it("never evicts the expired item that is being overwritten", () => {
    const primary = new SingleShard({ config: { shareBytes: 3 * 44 } });
    primary.send(setRequest("a", "v", { ttl: 10 }));
    put(primary, "b", "c");
    primary.now += 10;
    primary.send(setRequest("a", "v".repeat(30)));
    expect(evicted(primary)).toBe("b");
    expect(primary.stats()?.bytes).toBe(44 + 72);
  });
});

describe("lfu", () => {
  it("evicts the least frequent, the least recent among equals", () => {
    const primary = newShard("lfu", 3);
    put(primary, "a", "b", "c");
    for (const key of ["a", "a", "b"]) primary.read(key);
    put(primary, "d", "e");
    expect(evicted(primary)).toBe("cd");
    primary.read("e");
    put(primary, "f");
    expect(evicted(primary)).toBe("cdb");
  });

  it("eventually evicts formerly hot items", () => {
    const primary = newShard("lfu", 4);
    put(primary, "h");
    for (let i = 0; i < 40; i++) primary.read("h");
    for (let i = 0; i < 30; i++) put(primary, "x", "y", "z", "u", "v", "w");
    expect(primary.storedKeys(["h"])).toEqual(["h"]);
    // Other keys are hit repeatedly between evictions, which raises the LFU cache age.
    for (let round = 0; round < 200 && primary.storedKeys(["h"]).length > 0; round++) {
      const key = `k${round}`;
      put(primary, key);
      for (let i = 0; i < 3; i++)
        for (let back = 0; back < 3; back++) primary.read(`k${round - back}`);
    }
    expect(primary.storedKeys(["h"])).toEqual([]);
  });

  it("ages out many formerly hot items even if new items only evict each other", () => {
    const primary = newShard("lfu", 100);
    const old = Array.from({ length: 90 }, (_, i) => `old${i}`);
    put(primary, ...old, ...old, ...old);
    const fresh = Array.from({ length: 50 }, (_, i) => `new${i}`);
    for (let round = 0; round < 30; round++) {
      for (const key of fresh) if (primary.read(key) === undefined) put(primary, key);
    }
    expect(primary.storedKeys(fresh)).toEqual(fresh);
  });

  it("caps the frequency counter so that the hottest items can age out", () => {
    const primary = newShard("lfu", 2);
    put(primary, "h");
    for (let i = 0; i < 2000; i++) primary.read("h");
    for (let i = 0; i < 400 && primary.storedKeys(["h"]).length > 0; i++) {
      put(primary, `k${i}`);
      for (let use = 0; use < 300; use++) primary.read(`k${i}`);
    }
    expect(primary.storedKeys(["h"])).toEqual([]);
  });
});

describe("no eviction", () => {
  it("rejects writes that do not fit, keeps existing items and allows overwrites", () => {
    const primary = newShard("none", 2);
    put(primary, "a", "b");
    expect(primary.refusal(setRequest("c", "v"))).toMatch(/^OUT_OF_MEMORY: namespace n is full/);
    expect(primary.refusal(incrementRequest("c"))).toContain("OUT_OF_MEMORY");
    expect(primary.send(setRequest("a", "w")).kind).toBe("apply");
    expect(primary.storedKeys(["a", "b", "c"])).toEqual(["a", "b"]);
  });

  it("reclaims expired and invalidated items", () => {
    const primary = newShard("none", 2);
    primary.send(setRequest("a", "v", { ttl: 10 }));
    primary.send(setRequest("b", "v", { tags: ["t"] }));
    primary.now += 10;
    put(primary, "c");
    expect(evicted(primary)).toBe("a");
    expect(primary.refusal(setRequest("d", "v"))).toContain("OUT_OF_MEMORY");
    primary.send(invalidateRequest(["t"]));
    put(primary, "d");
    expect(evicted(primary)).toBe("ab");
  });
});

describe("a configuration change", () => {
  it("switches the policy live and keeps items and their order", () => {
    const primary = newShard("lru", 3);
    put(primary, "a", "b", "c");
    primary.read("a");
    let version = 11;
    for (const eviction of ["lfu", "none", "lfu", "lru", "none", "lru"] as const) {
      primary.configure({ version: version++, config: { eviction, maxItems: 3 } });
      expect(primary.storedKeys(["a", "b", "c"])).toEqual(["a", "b", "c"]);
    }
    put(primary, "d");
    expect(evicted(primary)).toBe("b");
    primary.read("c");
    put(primary, "e");
    expect(evicted(primary)).toBe("ba");
  });

  it("that lowers the budget evicts incrementally until the items fit", () => {
    const primary = newShard("lru", 10);
    put(primary, ..."abcdefghij");
    expect(primary.store.dueEvictions(100)).toEqual([]);
    primary.configure({ version: 11, config: { maxItems: 4 } });
    expect(primary.store.dueEvictions(2)).toHaveLength(2);
    for (
      let victims = primary.store.dueEvictions(2);
      victims.length > 0;
      victims = primary.store.dueEvictions(2)
    ) {
      for (const record of victims) primary.log(record);
    }
    expect(evicted(primary)).toBe("abcdef");
    primary.configure({ version: 12, config: { maxItems: 4 }, shareBytes: 100 });
    for (const record of primary.store.dueEvictions(100)) primary.log(record);
    expect(primary.stats()).toMatchObject({ items: 2, bytes: 88, evictedByShrinking: 8 });
  });

  it("that lowers the item limit is enforced by the next set", () => {
    const primary = newShard("lru", 10);
    put(primary, ..."abcdefghij");
    primary.configure({ version: 11, config: { maxItems: 3 } });
    put(primary, "z");
    expect(primary.storedKeys([..."abcdefghijz"])).toEqual(["i", "j", "z"]);
  });

  it("to no eviction keeps items above the budget", () => {
    const primary = newShard("none", 10);
    put(primary, "a", "b");
    primary.configure({ version: 11, config: { eviction: "none", maxItems: 1 } });
    expect(primary.store.dueEvictions(100)).toEqual([]);
    expect(primary.refusal(setRequest("a", "w".repeat(50)))).toContain("OUT_OF_MEMORY");
    expect(primary.refusal(setRequest("a", "w")), "an overwrite of the same size").toBe("apply");
    primary.store.sweep(sequence(primary.last), 100);
    expect(primary.storedKeys(["a", "b"])).toEqual(["a", "b"]);
  });
});

describe("a replica filled by a catch-up scan", () => {
  const copyInto = (original: SingleShard, eviction: EvictionPolicy) => {
    const replica = newShard(eviction, 100);
    replica.store.importTables(original.store.exportTables());
    replica.last = original.last;
    replica.now = original.now;
    replica.store.seed(original.store.walk(0, 1e9).items);
    checkStore(replica.store);
    return replica;
  };

  it.each(["adaptive", "lru", "tinylfu", "s3fifo", "lfu"] as const)(
    "first evicts the items that were not read at the source (%s)",
    (eviction) => {
      const original = newShard(eviction, 10);
      put(original, ..."cabdjgfhie");
      for (const key of "cdgi".repeat(3)) original.read(key);
      const replica = copyInto(original, eviction);
      replica.configure({ version: 11, config: { eviction, maxItems: 4 } });
      for (const record of replica.store.dueEvictions(100)) replica.log(record);
      expect(replica.storedKeys([..."cabdjgfhie"])).toEqual([..."cdgi"]);
    },
  );

  it("ranks a few refetched items as recently used", () => {
    const primary = newShard("lru", 6);
    put(primary, ..."abcdef");
    const name = { namespace: namespaceId(7), key: utf8("a") };
    const item = primary.store.copyOf(name);
    if (item === undefined) throw new Error("a is there");
    primary.store.remove(name);
    primary.store.remove(name);
    primary.store.install({ ...item, version: sequence(primary.last) });
    put(primary, "g");
    expect(evicted(primary)).toBe("b");
  });

  it("accepts deletes and overwrites of items that are not ranked yet", () => {
    const original = newShard("lru", 300);
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}`);
    put(original, ...keys);
    const replica = copyInto(original, "lru");
    for (const key of keys.slice(0, 150)) {
      replica.store.remove({ namespace: namespaceId(7), key: utf8(key) });
    }
    put(replica, "k170");
    checkStore(replica.store);
    replica.configure({ version: 11, config: { eviction: "lfu", maxItems: 300 } });
    expect(replica.stats()?.items).toBe(50);
  });
});

describe("a node's counters", () => {
  it("survive the removal of a replica", () => {
    const primary = new SingleShard({ config: { shareBytes: 3 * 44 } });
    put(primary, "a", "b", "c", "d");
    primary.read("d");
    const retiredStats = () => primary.engine.retiredCounters().flatMap(({ stats }) => stats);
    expect(retiredStats()).toEqual([]);
    primary.engine.drop(primary.store.shard);
    expect(retiredStats()).toMatchObject([{ name: "n", items: 0, evictedForBytes: 1, hits: 1 }]);
  });

  it("are dropped with their namespace, whichever shard applies the deletion", () => {
    const primary = new SingleShard({ config: { shareBytes: 3 * 44 } });
    const other = primary.engine.open(shardId(1));
    other.apply(sequence(1), { kind: "epoch", epoch: epoch(1) }, shardTime(0));
    other.apply(sequence(2), configRecord(), shardTime(0));
    other.read(namespaceId(7), utf8("missing"), shardTime(0), emptyResult());
    primary.engine.drop(other.shard);
    expect(primary.engine.retiredCounters()).toHaveLength(1);
    primary.log({ kind: "drop", namespace: namespaceId(7), version: 2 });
    expect(primary.engine.retiredCounters()).toEqual([]);
  });

  it("exclude evictions that the primary counts for all replicas", () => {
    const primary = new SingleShard({ config: { shareBytes: 3 * 44 } });
    primary.store.setPrimary(false);
    put(primary, "a", "b", "c", "d");
    primary.read("d");
    expect(primary.stats()).toMatchObject({ items: 3, evictedForBytes: 0, hits: 1 });
  });
});

it("evicts the chosen victims even if allocation relocates items", () => {
  const bytesMax = 65_536;
  const config = { shareBytes: 0.9 * bytesMax, config: { eviction: "lru" } } as const;
  const primary = new SingleShard({ memory: { bytesMax, pageBytes: 1024 }, config });
  const random = new Random(4);
  const held = new Set<string>();
  const set = (key: string, size: number) => {
    const evaluation = primary.evaluate(setRequest(key, "v".repeat(size)));
    if (evaluation.kind !== "apply") return;
    for (const record of evaluation.records) {
      if (record.kind === "evict") expect(held.delete(fromUtf8(record.key))).toBe(true);
      primary.log(record);
    }
    held.add(key);
  };
  for (let i = 0; i < 400; i++) set(`k${i}`, random.between(1, 60));
  // Holes between small items, which are too small for the larger ones that follow.
  for (const key of [...held].filter(() => random.chance(0.6))) {
    primary.log({ kind: "delete", namespace: namespaceId(7), key: utf8(key) });
    held.delete(key);
  }
  for (let i = 0; i < 400; i++) set(`larger${i}`.padEnd(60, "x"), random.between(200, 900));
  expect(held.size).toBeGreaterThan(20);
});
