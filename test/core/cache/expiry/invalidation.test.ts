// Invalidation stamps: affected items, late fills, floors, generations and sweeps.

import { describe, expect, it } from "vitest";
import { checkStore, digestOf } from "../../../../jepsen-like/invariants/store-checks.js";
import { namespaceId, sequence, shardTime } from "../../../../src/model/ids.js";
import {
  configRecord,
  deleteRequest,
  firstEpoch,
  invalidateRequest,
  setRequest,
} from "../requests.js";
import { SingleShard } from "../single-shard.js";

const tagged = (key: string, ...tags: string[]) => setRequest(key, "v", { tags });

function fill(primary: SingleShard, key: string, loadStamp: number, tags: readonly string[] = []) {
  const evaluation = primary.send(setRequest(key, "late", { loadStamp, tags }));
  return evaluation.kind === "answer" ? evaluation.status : evaluation.kind;
}

describe("an invalidation", () => {
  it("removes tagged items written before it, but not after", () => {
    const primary = new SingleShard();
    for (const request of [tagged("a", "t"), tagged("b", "u", "t"), tagged("c", "u")]) {
      primary.send(request);
    }
    primary.send(invalidateRequest(["t"]));
    primary.send(tagged("d", "t"));
    expect(primary.storedKeys(["a", "b", "c", "d"])).toEqual(["c", "d"]);
    primary.send(tagged("a", "t"));
    expect(primary.read("a")?.value).toBe("v");
  });

  it("of a tag leaves untagged items and other namespaces alone", () => {
    const primary = new SingleShard();
    primary.configure({ id: 8, name: "m" });
    primary.send(setRequest("a", "v"));
    primary.send(setRequest("a", "v", { namespace: "m", tags: ["t"] }));
    primary.send(invalidateRequest(["t"]));
    expect(primary.storedKeys(["a"])).toEqual(["a"]);
    expect(primary.storedKeys(["a"], 8)).toEqual(["a"]);
    primary.send(invalidateRequest([]));
    expect(primary.storedKeys(["a"])).toEqual([]);
    expect(primary.storedKeys(["a"], 8)).toEqual(["a"]);
  });

  it("removes an item that was read and validated repeatedly", () => {
    const primary = new SingleShard();
    primary.send(tagged("a", "t"));
    primary.send(invalidateRequest(["u"]));
    expect(primary.read("a")?.value).toBe("v");
    primary.send(invalidateRequest(["t"]));
    expect(primary.read("a")).toBeUndefined();
  });

  it("counts its records", () => {
    const primary = new SingleShard();
    primary.send(invalidateRequest(["t", "u", "t"]));
    primary.send(invalidateRequest([]));
    expect(primary.stats()?.invalidations).toBe(3);
  });
});

describe("a late fill", () => {
  it("is discarded if its tag, namespace or key was invalidated during the load", () => {
    const primary = new SingleShard();
    const loadStart = primary.last;
    expect(fill(primary, "a", loadStart, ["t"])).toBe("apply");
    primary.send(invalidateRequest(["t"]));
    const invalidated = primary.last;
    expect(fill(primary, "b", loadStart, ["t"])).toBe("CONDITION_NOT_MET");
    expect(fill(primary, "other", loadStart, ["u"])).toBe("apply");
    expect(fill(primary, "b", invalidated, ["t"])).toBe("apply");
    primary.send(deleteRequest("c"));
    expect(fill(primary, "c", invalidated)).toBe("CONDITION_NOT_MET");
    expect(fill(primary, "c", primary.last)).toBe("apply");
    primary.send(invalidateRequest([]));
    expect(fill(primary, "d", invalidated)).toBe("CONDITION_NOT_MET");
  });

  it("waits for the superseding record and reports the current item", () => {
    const primary = new SingleShard();
    const loadStart = primary.last;
    primary.send(deleteRequest("a"));
    const deleted = primary.last;
    expect(primary.evaluate(setRequest("a", "x", { loadStamp: loadStart }))).toMatchObject({
      status: "CONDITION_NOT_MET",
      version: 0,
      dependsOn: deleted,
      insync: true,
    });
    primary.send(setRequest("a", "v"));
    expect(primary.evaluate(setRequest("a", "x", { loadStamp: loadStart }))).toMatchObject({
      version: primary.last,
    });
  });

  it("that was stored is removed by an invalidation newer than its load", () => {
    const primary = new SingleShard();
    const loadStart = primary.last;
    primary.send(setRequest("x", "v"));
    expect(fill(primary, "a", loadStart, ["t"])).toBe("apply");
    expect(primary.records.at(-1)?.record).toMatchObject({ stamp: loadStart });
  });

  it("cannot claim a stamp from the future", () => {
    const primary = new SingleShard();
    fill(primary, "a", primary.last + 1000, ["t"]);
    primary.send(invalidateRequest(["t"]));
    expect(primary.read("a")).toBeUndefined();
  });

  it("whose load began before a cold start is refused", () => {
    const cold = new SingleShard({}, 5 * 2 ** 32);
    expect(fill(cold, "a", firstEpoch + 77)).toBe("CONDITION_NOT_MET");
    expect(fill(cold, "a", cold.last)).toBe("apply");
  });
});

describe("a stored record that replaces a tag's stamp by a floor", () => {
  /** Invalidates the tag, and returns the record that discards this stamp. */
  function invalidateAndFloor(shard: SingleShard, tag: string) {
    shard.send(invalidateRequest([tag]));
    const floor = sequence(shard.last);
    return { kind: "tag-floor", namespace: namespaceId(7), tag, floor } as const;
  }

  it("invalidates only the tagged items below the floor", () => {
    const primary = new SingleShard();
    primary.send(setRequest("plain", "v"));
    primary.send(tagged("old", "other"));
    const record = invalidateAndFloor(primary, "t1");
    primary.send(tagged("new", "other"));
    primary.log(record);
    expect(primary.storedKeys(["plain", "old", "new"])).toEqual(["plain", "new"]);
  });

  it("revives neither the items nor the loads of that tag", () => {
    const primary = new SingleShard();
    primary.send(tagged("a", "t1"));
    const loadStart = primary.last;
    primary.log(invalidateAndFloor(primary, "t1"));
    expect(primary.storedKeys(["a"])).toEqual([]);
    expect(fill(primary, "b", loadStart, ["t1"])).toBe("CONDITION_NOT_MET");
    expect(fill(primary, "b", loadStart)).toBe("apply");
  });

  it("invalidates the same items whether or not a replica validated them before", () => {
    const [primary, other] = [new SingleShard(), new SingleShard()];
    primary.send(tagged("a", "x"));
    const floor = invalidateAndFloor(primary, "t1");
    expect(primary.read("a")?.value).toBe("v");
    primary.log(floor);
    for (const { sequence: at, record } of primary.records.slice(other.records.length)) {
      other.log(record);
      expect(other.last).toBe(at);
    }
    expect(other.storedKeys(["a"])).toEqual(primary.storedKeys(["a"]));
    expect(other.digest()).toBe(primary.digest());
  });
});

describe("a namespace configuration", () => {
  it("invalidates older items only if its generation is higher", () => {
    const primary = new SingleShard();
    primary.send(setRequest("a", "v"));
    const loadStart = primary.last;
    primary.configure({ version: 11 });
    expect(primary.storedKeys(["a"])).toEqual(["a"]);
    primary.configure({ version: 12, generation: 2 });
    expect(primary.storedKeys(["a"])).toEqual([]);
    expect(fill(primary, "b", loadStart)).toBe("CONDITION_NOT_MET");
  });

  it("of a lower version is ignored", () => {
    const primary = new SingleShard();
    primary.configure({ version: 5, config: { eviction: "none" } });
    expect(primary.store.resolve("n")).toMatchObject({
      version: 10,
      config: { eviction: "adaptive" },
    });
    primary.configure({ version: 10, shareBytes: 4096 });
    expect(primary.stats()?.shareBytes).toBe(4096);
  });

  it("is dropped with all its items, and its name can be reused", () => {
    const primary = new SingleShard();
    primary.send(setRequest("a", "v"));
    primary.log({ kind: "drop", namespace: namespaceId(7), version: 11 });
    expect(primary.store.resolve("n")).toBeUndefined();
    expect(primary.store.namespaces()).toEqual([]);
    expect(primary.refusal(setRequest("a", "v"))).toContain("UNKNOWN_NAMESPACE");
    expect(primary.read("a")).toBeUndefined();
    primary.configure({ id: 20 });
    expect(primary.store.resolve("n")?.id).toBe(20);
    expect(primary.storedKeys(["a"], 20)).toEqual([]);
    expect(primary.engine.bytesUsed()).toBeGreaterThan(0);
    primary.store.sweep(sequence(primary.last), 100);
    expect(primary.engine.bytesUsed()).toBe(0);
    checkStore(primary.store);
  });

  it("resolves a name to the newer id while both exist", () => {
    const primary = new SingleShard();
    primary.log(configRecord({ id: 9, name: "n" }));
    expect(primary.store.resolve("n")?.id).toBe(9);
    primary.log({ kind: "drop", namespace: namespaceId(9), version: 12 });
    expect(primary.store.resolve("n")?.id).toBe(7);
  });
});

describe("a sweep", () => {
  it.each([[["red"]], [[]]])(
    "frees invalidated items despite a repeated invalidation (%j)",
    (tags) => {
      const primary = new SingleShard();
      for (const key of "abc") primary.send(setRequest(key, "v", { tags: ["red"] }));
      primary.send(invalidateRequest(tags));
      const acked = primary.last;
      primary.send(invalidateRequest(tags));
      expect(primary.store.sweep(sequence(acked), 100)).toBe(3);
    },
  );

  it("frees only items invalidated at or below the acknowledged sequence", () => {
    const primary = new SingleShard();
    primary.send(tagged("a", "t"));
    primary.send(tagged("b", "u"));
    primary.send(setRequest("c", "v"));
    primary.send(invalidateRequest(["t"]));
    const acked = primary.last;
    primary.send(invalidateRequest(["u"]));
    expect(primary.store.sweep(sequence(acked - 1), 100)).toBe(0);
    expect(primary.stats()?.items).toBe(3);
    expect(primary.store.sweep(sequence(acked), 100)).toBe(1);
    expect(primary.stats()?.items).toBe(2);
    expect(primary.store.sweep(sequence(primary.last), 100)).toBe(1);
    expect(primary.storedKeys(["a", "b", "c"])).toEqual(["c"]);
  });

  it("waits for any number of invalidations that are not acknowledged yet", () => {
    const primary = new SingleShard();
    const sequences: number[] = [];
    for (let i = 0; i < 100; i++) {
      primary.configure({ id: 100 + i, name: `m${i}` });
      primary.send(setRequest("k", "v", { namespace: `m${i}` }));
    }
    for (let i = 0; i < 100; i++) {
      primary.send(invalidateRequest([], `m${i}`));
      sequences.push(primary.last);
    }
    const items = () => primary.store.stats().reduce((sum, one) => sum + one.items, 0);
    primary.store.sweep(sequence(sequences[9] ?? 0), 1000);
    expect(items()).toBe(90);
    for (const acked of sequences.slice(10)) primary.store.sweep(sequence(acked), 1000);
    expect(items()).toBe(0);
  });

  it("continues after importing another replica's tables", () => {
    const primary = new SingleShard();
    primary.send(setRequest("a", "v"));
    primary.send(invalidateRequest([]));
    primary.store.importTables(primary.store.exportTables());
    expect(primary.store.sweep(sequence(primary.last - 1), 100)).toBe(0);
    expect(primary.store.sweep(sequence(primary.last), 100)).toBe(1);
  });

  it("works in small steps and changes no digest", () => {
    const primary = new SingleShard();
    for (let i = 0; i < 500; i++) primary.send(tagged(`k${i}`, i % 2 ? "t" : "u"));
    primary.send(invalidateRequest(["t"]));
    const digest = primary.digest();
    let freed = 0;
    for (let calls = 0; calls < 200; calls++) {
      const count = primary.store.sweep(sequence(primary.last), 7);
      expect(count).toBeLessThan(7 + 16);
      freed += count;
    }
    expect(freed).toBe(250);
    expect(primary.digest()).toBe(digest);
    expect(primary.store.sweep(sequence(primary.last), 1000)).toBe(0);
    checkStore(primary.store);
  });

  it("frees memory on a replica that lags behind the primary's sweep", () => {
    const config = { config: {}, shareBytes: 1000 };
    const primary = new SingleShard({ config });
    const backup = new SingleShard({ config });
    const replicate = () =>
      primary.records.slice(backup.records.length).map(({ record }) => backup.log(record));
    for (let i = 0; i < 10; i++) primary.send(setRequest(`old${i}`, "v".repeat(40)));
    primary.send(invalidateRequest([]));
    replicate();
    primary.store.sweep(sequence(primary.last), 100);
    backup.store.sweep(sequence(primary.last), 0);
    for (let i = 0; i < 10; i++) {
      const evaluation = primary.send(setRequest(`new${i}`, "v".repeat(40)));
      expect(evaluation.kind === "apply" && evaluation.records).toHaveLength(1);
      replicate();
      expect(backup.stats()?.bytes).toBeLessThanOrEqual(1000);
    }
    expect(digestOf(backup.store, shardTime(0))).toBe(digestOf(primary.store, shardTime(0)));
  });
});
