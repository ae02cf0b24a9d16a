// A replica retains tag invalidations only as long as an item or load may need them.

import { describe, expect, it } from "vitest";
import { checkStore } from "../../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../../src/model/ids.js";
import { limits } from "../../../../src/model/limits.js";
import { firstEpoch, invalidateRequest, setRequest } from "../requests.js";
import { SingleShard, type SingleShardOptions } from "../single-shard.js";

const tagged = (key: string, ...tags: string[]) => setRequest(key, "v", { tags });

/** Retains three tags, unless correctness requires more. */
class Shard extends SingleShard {
  constructor(options: SingleShardOptions = {}) {
    super({ limits: { tagsRememberedMax: 3 }, ...options });
  }

  /** Invalidates tags one by one; everything is acknowledged at once. */
  invalidate(...tags: string[]): void {
    for (const tag of tags) {
      this.send(invalidateRequest([tag]));
      this.sweep();
    }
  }

  /** Checks up to `max` items and frees the dead ones. */
  sweep(max = 100): void {
    this.store.sweep(sequence(this.last), max);
  }

  /** Returns the outcome of a load that began at a given sequence. */
  load(key: string, loadStart: number, ...tags: string[]): string {
    const evaluation = this.send(setRequest(key, "late", { loadStamp: loadStart, tags }));
    return evaluation.kind === "refuse" ? evaluation.code : evaluation.outcome.status;
  }
}

const numberedNames = (count: number, prefix = "other") =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at}`);

describe("after many tags were invalidated", () => {
  it("exactly the items without an invalidated tag remain", () => {
    const shard = new Shard();
    shard.send(tagged("kept", "catalog"));
    shard.send(tagged("killed", "catalog", "user"));
    shard.invalidate("user", ...numberedNames(100));
    expect(shard.storedKeys(["kept", "killed"])).toEqual(["kept"]);
  });

  it("a replica's tag table stays within its memory limit", () => {
    const shard = new Shard({ limits: {}, memory: { bytesMax: 2 ** 20 } });
    for (let round = 0; round < 20; round++) {
      shard.send(invalidateRequest(numberedNames(200, `${round}`)));
      shard.sweep();
    }
    expect(shard.engine.bytesHeld()).toBeLessThan(2 ** 20 / 8);
    shard.engine.drop(shardId(0));
    expect(shard.engine.bytesHeld()).toBe(0);
  });

  it("the tag table reduces the memory available to items", () => {
    const primary = new SingleShard({ memory: { bytesMax: 2 ** 20 } });
    const freeBytes = () => {
      primary.engine.capacity(0, 2 ** 20);
      return 2 ** 20 - primary.engine.bytesHeld();
    };
    const before = freeBytes();
    primary.send(invalidateRequest(numberedNames(500)));
    expect(freeBytes()).toBeLessThan(before - 500 * 16);
  });
});

describe("an invalidated item", () => {
  it("stays invalid until it is freed, however many other tags follow", () => {
    const shard = new Shard();
    for (const key of numberedNames(50, "key")) shard.send(tagged(key, "user"));
    shard.send(invalidateRequest(["user"]));
    for (const tag of numberedNames(40)) {
      shard.send(invalidateRequest([tag]));
      shard.sweep(1);
      expect(shard.storedKeys(numberedNames(50, "key"))).toEqual([]);
    }
  });

  it("is restored when the record is rolled back, unless it was already invalid", () => {
    const shard = new Shard();
    shard.send(tagged("old", "user"));
    shard.send(invalidateRequest(["user"]));
    shard.send(tagged("new", "user"));
    const common = sequence(shard.last);
    shard.send(invalidateRequest(["user"]));
    expect(shard.storedKeys(["old", "new"])).toEqual([]);
    shard.store.rollBackAfter(common);
    expect(shard.storedKeys(["old", "new"])).toEqual(["new"]);
  });

  it.each([
    { kind: "invalidate-namespace" },
    { kind: "invalidate-tag", tag: "user" },
    { kind: "link-gap", isVolatile: true, isSoft: false },
    { kind: "link-gap", isVolatile: false, isSoft: false },
  ] as const)("is freed for an acknowledged tag, although %j may be undone", (record) => {
    const shard = new Shard();
    shard.send(setRequest("a", "v", { tags: ["user"], ttl: 60_000 }));
    shard.send(invalidateRequest(["user"]));
    const acked = sequence(shard.last);
    shard.log({ ...record, namespace: namespaceId(7) });
    expect(shard.store.sweep(acked, 100)).toBe(1);
  });

  it("is invalid after a rewind even if it survived the rolled-back records", () => {
    const shard = new Shard();
    shard.send(tagged("a", "user"));
    const common = sequence(shard.last);
    // This replica was primary in an epoch unknown to the others, then follows an earlier epoch.
    shard.last = 2 * firstEpoch;
    shard.send(invalidateRequest(["other"]));
    expect(shard.storedKeys(["a"])).toEqual(["a"]);
    shard.store.rollBackAfter(common);
    shard.last = common;
    shard.send(invalidateRequest(["user"]));
    expect(shard.storedKeys(["a"])).toEqual([]);
  });
});

describe("a load", () => {
  it("is accepted unless one of its tags was invalidated", () => {
    const shard = new Shard({ limits: {} });
    const loadStart = shard.last;
    shard.invalidate("user", ...numberedNames(500));
    expect(shard.load("a", loadStart, "catalog")).toBe("STORED");
    expect(shard.load("a", loadStart, "user")).toBe("CONDITION_NOT_MET");
  });

  it("is rejected if it started before a discarded invalidation", () => {
    const shard = new Shard();
    const loadStart = shard.last;
    shard.invalidate("user", ...numberedNames(10));
    expect(shard.load("a", loadStart, "user")).toBe("CONDITION_NOT_MET");
    expect(shard.load("a", loadStart, "catalog")).toBe("CONDITION_NOT_MET");
    expect(shard.load("a", loadStart)).toBe("STORED");
    expect(shard.load("a", shard.last, "user")).toBe("STORED");
  });

  it("may take ten minutes", () => {
    const shard = new Shard({ limits: {} });
    const loadStart = shard.last;
    shard.invalidate("user");
    const end = shard.now + limits.loadMsMax;
    shard.now = end - 1;
    shard.invalidate("other");
    expect(shard.load("a", loadStart, "catalog")).toBe("STORED");
    shard.now = end;
    shard.invalidate("another");
    expect(shard.load("a", loadStart, "catalog")).toBe("CONDITION_NOT_MET");
  });
});

describe("other replicas", () => {
  it("learn invalidations and their retention horizon from exported tables", () => {
    const shard = new Shard();
    const loadStart = shard.last;
    shard.invalidate("user", ...numberedNames(10));
    const later = shard.last;
    shard.invalidate("late");
    const replica = new Shard();
    replica.store.clear();
    replica.store.importTables(shard.store.exportTables());
    [replica.last, replica.now] = [shard.last, shard.now];
    expect(replica.load("a", loadStart, "user")).toBe("CONDITION_NOT_MET");
    expect(replica.load("a", later, "late")).toBe("CONDITION_NOT_MET");
    expect(replica.load("a", later, "user")).toBe("STORED");
  });

  it("stay equal although each discards invalidations at a different time", () => {
    const [quick, slow] = [new Shard(), new Shard({ limits: {} })];
    for (const shard of [quick, slow]) {
      shard.send(tagged("a", "catalog"));
      shard.invalidate(...numberedNames(20));
    }
    expect(slow.digest()).toBe(quick.digest());
  });

  it("created by a split have the same invalidations", () => {
    const pageBytes = 1024;
    const shard = new Shard({ limits: {}, memory: { pageBytes } });
    const loadStart = shard.last;
    shard.send(tagged("a", "user"));
    shard.send(invalidateRequest(["user"]));
    const slots = { lo: slot(8192), hi: slot(16_383) };
    const retainedSlots = { lo: slot(0), hi: slot(8191) };
    const [upper] = shard.engine.fork(shardId(0), retainedSlots, [{ shard: shardId(1), slots }]);
    const late = setRequest("b", "late", { loadStamp: loadStart, tags: ["user"] });
    const context = { now: shardTime(shard.now), last: sequence(shard.last) };
    for (const store of [shard.store, upper]) {
      expect(store?.copyOf({ namespace: 7 as never, key: utf8("a") })).toBeUndefined();
      expect(store?.evaluate(late, context)).toMatchObject({ status: "CONDITION_NOT_MET" });
      if (store !== undefined) checkStore(store);
    }
    for (const id of [0, 1]) shard.engine.drop(shardId(id));
    while (shard.engine.maintain());
    expect(shard.engine.bytesHeld()).toBeLessThanOrEqual(4 * pageBytes);
  });
});

describe("when the tag table of a large shard is full", () => {
  function fullShard(): Shard {
    const shard = new Shard({ limits: { tagsRememberedMax: 512 } });
    shard.recordsPerCheck = Number.POSITIVE_INFINITY;
    for (const key of numberedNames(4000)) shard.send(setRequest(key, "v", { tags: ["all"] }));
    shard.send(invalidateRequest(["all"]));
    for (const tag of numberedNames(1000)) {
      if (shard.store.isSweepOverdue) break;
      shard.sweep(0);
      shard.send(invalidateRequest([tag]));
    }
    return shard;
  }

  it("an invalidation leaves most of its sweep to the background", () => {
    const shard = fullShard();
    expect(shard.store.isSweepOverdue).toBe(true);
    expect(shard.stats()?.items).toBeGreaterThan(3700);
    shard.sweep(1000);
    expect(shard.store.isSweepOverdue).toBe(false);
  });

  it("invalidations take over if the background does not keep up", () => {
    const shard = fullShard();
    for (const tag of numberedNames(160, "later")) shard.send(invalidateRequest([tag]));
    expect(shard.stats()?.items).toBeLessThan(500);
  });
});
