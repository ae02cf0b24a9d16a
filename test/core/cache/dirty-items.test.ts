// Dirty items are write-behind items not yet flushed to the origin. They must not be lost or
// overwritten.

import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { WriteBehindRequest } from "../../../src/model/data-request.js";
import { foundItem } from "../../../src/model/delete-outcome.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import { flushRowOf } from "../../../src/model/pending-changes.js";
import type { Evaluation } from "../../../src/model/shard-store.js";
import { slotOfText } from "../../../src/model/slot.js";
import { keptTtl } from "../../../src/model/ttl-protection.js";
import {
  deleteRequest,
  emptyResult,
  fillRequest,
  identityOf,
  invalidateRequest,
  setRequest,
  touchRequest,
} from "./requests.js";
import { SingleShard, type SingleShardOptions } from "./single-shard.js";

const id = namespaceId(7);

function writeBehindRequest(
  key: string,
  change: WriteBehindRequest["change"],
  overrides: Partial<WriteBehindRequest> = {},
): WriteBehindRequest {
  const rest = { ttl: "none", writeConcern: undefined, identity: undefined, ...overrides } as const;
  return { kind: "behind", namespace: "n", key: utf8(key), change, ...rest };
}

const set = (key: string, value: string, overrides: Partial<WriteBehindRequest> = {}) =>
  writeBehindRequest(
    key,
    { kind: "set", value: utf8(value), condition: { kind: "none" } },
    overrides,
  );
const remove = (key: string) => writeBehindRequest(key, { kind: "delete" });
const add = (key: string, overrides: Partial<WriteBehindRequest> = {}) =>
  writeBehindRequest(key, { kind: "increment", delta: 1, initial: 10 }, overrides);

function outcomeOf(evaluation: Evaluation): string | number {
  if (evaluation.kind === "refuse") return evaluation.code;
  if (evaluation.kind === "answer") return evaluation.status;
  return evaluation.outcome.value || evaluation.outcome.status;
}

class WriteBehindShard extends SingleShard {
  constructor(options: SingleShardOptions = {}) {
    super({ config: { config: { eviction: "lru" } }, ...options });
  }

  /** Marks all current values as flushed to the origin. */
  clean(): void {
    const items = [...this.store.dirtyItems(id)].map(({ key, version }) => ({ key, version }));
    this.log({ kind: "clean", namespace: id, items, isDropped: false });
  }

  /** Acquires a load lease. */
  lease(key: string): number {
    const name = { namespace: id, key: utf8(key) };
    const grant = this.store.leaseAvailability(name, shardTime(this.now), 1000);
    if (grant.kind !== "free") throw new Error(grant.kind);
    return this.log(grant.record);
  }

  load(key: string, value: string | undefined): void {
    const loaded =
      value === undefined
        ? ({ kind: "not-found" } as const)
        : ({ kind: "value", value: utf8(value) } as const);
    this.send(fillRequest(key, this.lease(key), { loaded, fromOrigin: true }));
  }

  /** Returns the value that a loading caller would find. */
  valueAt(key: string): string | undefined {
    const hit = this.read(key);
    if (hit !== undefined) return hit.value;
    return this.store.readStale(id, utf8(key), shardTime(this.now), emptyResult(), false);
  }

  dirtyKeys(): string {
    return [...this.store.dirtyItems(id)].map(({ key }) => new TextDecoder().decode(key)).join(" ");
  }
}

describe("a dirty item", () => {
  it("survives expiry, invalidation and eviction until it is flushed", () => {
    const shard = new WriteBehindShard({
      config: { shareBytes: 2000, config: { eviction: "lru" } },
    });
    shard.send(set("a", "1", { ttl: 10 }));
    shard.send(set("b", "1"));
    shard.send(remove("gone"));
    shard.now += 1000;
    shard.tick();
    for (let i = 0; i < 60; i++) shard.send(setRequest(`other-${i}`, "v".repeat(40)));
    expect(shard.valueAt("a")).toBe("1");
    shard.send(deleteRequest("b"));
    shard.send({ ...invalidateRequest([]), soft: true });
    shard.send(invalidateRequest([]));
    shard.store.sweep(sequence(shard.last), 10_000);
    expect(["a", "b", "gone"].map((key) => shard.valueAt(key))).toEqual(["1", "1", "negative"]);
    const copied = shard.storedKeys(["a", "b", "gone"]);
    expect(copied).toEqual(["a", "b", "gone"]);
    shard.clean();
    expect(["a", "b", "gone"].map((key) => shard.valueAt(key))).toEqual(["miss", "miss", "miss"]);
  });

  it("gets its turn although the items before it change during every flush", () => {
    const shard = new WriteBehindShard();
    const busy = ["a", "b", "c", "d"];
    for (const key of [...busy, "quiet"]) shard.send(set(key, "0"));
    const flushed: string[] = [];
    for (let round = 1; round <= 3; round++) {
      const batch = [...shard.store.dirtyItems(id)].slice(0, 2);
      for (const key of busy) shard.send(set(key, `${round}`));
      const items = batch.map(({ key, version }) => ({ key, version }));
      shard.log({ kind: "clean", namespace: id, items, isDropped: false });
      flushed.push(...items.map(({ key }) => fromUtf8(key)));
    }
    expect(flushed.join(" ")).toBe("a b c d quiet a");
    expect(shard.dirtyKeys()).toBe("b c d a");
  });

  it("keeps its turn between the flush of a delete and that of the set after it", () => {
    const shard = new WriteBehindShard();
    shard.send(remove("a"));
    const items = [...shard.store.dirtyItems(id)].map(({ key, version }) => ({ key, version }));
    for (const key of ["a", "b"]) shard.send(set(key, '{"n":1}', { mapping: "row" }));
    shard.log({ kind: "clean", namespace: id, items, isDropped: false });
    expect(shard.dirtyKeys()).toBe("a b");
  });

  it("survives a reduction of the namespace's budget", () => {
    const shard = new WriteBehindShard({
      config: { shareBytes: 2000, config: { eviction: "lru" } },
    });
    shard.send(set("a", "1"));
    shard.send(setRequest("b", "1"));
    shard.configure({ shareBytes: 10, version: 11, config: { eviction: "lru" } });
    for (const record of shard.store.dueEvictions(10)) shard.log(record);
    expect(shard.storedKeys(["a", "b"])).toEqual(["a"]);
  });

  it("keeps its TTL after the flush, and ignores a delete older than its last write", () => {
    const shard = new WriteBehindShard();
    shard.send(set("a", "1", { ttl: 10 }));
    shard.send(deleteRequest("a"));
    shard.send(set("a", "2", { ttl: 10 }));
    shard.clean();
    expect(shard.valueAt("a")).toBe("2");
    shard.send(set("b", "1"));
    shard.send(deleteRequest("b"));
    shard.clean();
    expect(shard.valueAt("b")).toBe("miss");
    shard.now += 11;
    expect(shard.valueAt("a")).toBe("miss");
  });

  it("is clean only when its last write is flushed, and keeps its place until a flush", () => {
    const shard = new WriteBehindShard();
    shard.send(set("hot", "1"));
    const since = shard.now;
    const [first] = shard.store.dirtyItems(id);
    shard.now += 5;
    shard.send(set("other", "1"));
    shard.send(set("hot", "2"));
    const items = [{ key: utf8("hot"), version: first?.version ?? sequence(0) }];
    expect(shard.dirtyKeys()).toBe("hot other");
    shard.log({ kind: "clean", namespace: id, items, isDropped: false });
    expect(shard.dirtyKeys()).toBe("other hot");
    expect([...shard.store.dirtyItems(id)][1]).toMatchObject({ since, version: shard.last - 1 });
    shard.clean();
    expect(shard.store.hasDirty()).toBe(false);
  });

  it("is not overwritten by plain writes or earlier loads", () => {
    const shard = new WriteBehindShard();
    const stamp = shard.last;
    const lease = shard.lease("a");
    shard.send(set("a", "new"));
    expect(shard.refusal(setRequest("a", "plain"))).toContain("ORIGIN_BUSY");
    expect(outcomeOf(shard.send(setRequest("a", "old", { loadStamp: stamp })))).toBe(
      "CONDITION_NOT_MET",
    );
    expect(outcomeOf(shard.send(fillRequest("a", lease)))).toBe("CONDITION_NOT_MET");
    shard.clean();
    expect(outcomeOf(shard.send(setRequest("a", "old", { loadStamp: stamp })))).toBe(
      "CONDITION_NOT_MET",
    );
    expect(shard.valueAt("a")).toBe("new");
  });

  it("refuses earlier loads even once it has been flushed and evicted", () => {
    const shard = new WriteBehindShard({ config: { config: { eviction: "lru", maxItems: 4 } } });
    const stamp = shard.last;
    for (const key of "abcde") {
      shard.send(set(key, "new"));
      shard.clean();
    }
    expect(shard.valueAt("a")).toBe("miss");
    const fill = (loadStamp: typeof stamp) => shard.send(setRequest("a", "old", { loadStamp }));
    expect(outcomeOf(fill(stamp))).toBe("CONDITION_NOT_MET");
    expect(outcomeOf(fill(shard.last))).toBe("STORED");
  });

  it("is removed when an operator discards it", () => {
    const shard = new WriteBehindShard();
    shard.send(set("a", "1"));
    const items = [{ key: utf8("a"), version: sequence(shard.last) }];
    shard.log({ kind: "clean", namespace: id, items, isDropped: true });
    expect(shard.valueAt("a")).toBe("miss");
    expect(shard.store.hasDirty()).toBe(false);
  });

  it("is rejected when half of the shard's budget is already dirty", () => {
    const shard = new WriteBehindShard({
      config: { shareBytes: 2000, config: { eviction: "lru" } },
    });
    let stored = 0;
    while (outcomeOf(shard.send(set(`${stored}`, "v".repeat(50)))) === "STORED") stored++;
    expect(shard.refusal(set("one more", "v".repeat(50)))).toContain("ORIGIN_BUSY");
    expect(shard.stats()?.bytes).toBeGreaterThan(800);
    expect(shard.stats()?.bytes).toBeLessThanOrEqual(1000);
    // Changing an item that is already dirty needs no extra space.
    expect(outcomeOf(shard.send(set("0", "w".repeat(50))))).toBe("STORED");
    shard.clean();
    expect(outcomeOf(shard.send(set("one more", "v".repeat(50))))).toBe("STORED");
  });

  it("stays dirty after a table import and a shard split", () => {
    const shard = new WriteBehindShard();
    const keys = ["a", "b", "c", "d", "e", "f"];
    for (const key of keys) shard.send(set(key, "1"));
    shard.log({ kind: "fence", namespace: id });
    const replica = new WriteBehindShard();
    replica.store.importTables(shard.store.exportTables());
    replica.store.seed(shard.store.walk(0, 1_000_000).items);
    expect(replica.dirtyKeys()).toBe(shard.dirtyKeys());
    expect(replica.digest()).toBe(shard.digest());
    const upper = { lo: slot(8192), hi: slot(16_383) };
    const parts = [{ shard: shardId(1), slots: upper }];
    const [half] = shard.engine.fork(shardId(0), { lo: slot(0), hi: slot(8191) }, parts);
    const isUpper = (key: string) => slotOfText(key) >= 8192;
    expect(shard.dirtyKeys()).toBe(keys.filter((key) => !isUpper(key)).join(" "));
    expect([...(half?.dirtyItems(id) ?? [])]).toHaveLength(keys.filter(isUpper).length);
    expect(half?.isFenced(id)).toBe(true);
  });
});

describe("a read-modify-write", () => {
  it("increments an integer in the notation of any numeric column", () => {
    const shard = new WriteBehindShard();
    shard.log({ kind: "fence", namespace: id });
    const incremented = (value: string) => {
      shard.load(value, value);
      return outcomeOf(shard.send(add(value)));
    };
    const integers = ["12.00", "0.0", `-3.${"0".repeat(30)}`, "1e+06", "1.234567e+06"];
    expect(integers.map(incremented)).toEqual([13, 1, -2, 1_000_001, 1_234_568]);
    const tiny = `1.${"0".repeat(20)}1`;
    for (const value of ["12.50", tiny, `${tiny}e+06`, "1.2345675e+06", "1e+16", "NaN", "007"])
      expect(incremented(value), value).toBe("NOT_AN_INTEGER");
  });

  it("waits until the origin's value is loaded", () => {
    const shard = new WriteBehindShard();
    expect(outcomeOf(shard.send(add("a")))).toBe("UNREAD");
    shard.log({ kind: "fence", namespace: id });
    expect(outcomeOf(shard.send(add("a")))).toBe("UNREAD");
    shard.load("a", undefined);
    expect(outcomeOf(shard.send(add("a")))).toBe(11);
    shard.load("b", "5");
    expect(outcomeOf(shard.send(add("b", { identity: identityOf("c", 1) })))).toBe(6);
    expect(outcomeOf(shard.send(add("b", { identity: identityOf("c", 1) })))).toBe("REPEATED");
    expect(shard.valueAt("b")).toBe("6");
    const absent = { kind: "set", value: utf8("1"), condition: { kind: "if-absent" } } as const;
    expect(outcomeOf(shard.send(writeBehindRequest("b", absent)))).toBe("CONDITION_NOT_MET");
    expect(outcomeOf(shard.send(writeBehindRequest("c", absent)))).toBe("UNREAD");
    shard.send(remove("b"));
    expect(outcomeOf(shard.send(writeBehindRequest("b", absent)))).toBe("STORED");
  });

  it("ignores values loaded before the fence", () => {
    const shard = new WriteBehindShard();
    shard.load("a", "5");
    expect(outcomeOf(shard.send(add("a")))).toBe("UNREAD");
    shard.log({ kind: "fence", namespace: id });
    expect(shard.valueAt("a")).toBe("miss");
    shard.load("a", "5");
    expect(outcomeOf(shard.send(add("a")))).toBe(6);
    shard.clean();
    // The promoted replica may lack writes that were in flight to the origin.
    shard.log({ kind: "distrust", namespaces: [id] });
    shard.load("a", "5");
    expect(outcomeOf(shard.send(add("a")))).toBe("UNREAD");
  });
});

describe("a partial row", () => {
  const patch = (value: string) => set("a", value, { mapping: "row" });
  const shardWithRow = (row: string): WriteBehindShard => {
    const shard = new WriteBehindShard({
      config: { config: { eviction: "lru", maxItemBytes: 1000 } },
    });
    shard.log({ kind: "fence", namespace: id });
    shard.load("a", row);
    return shard;
  };
  const flushed = (shard: WriteBehindShard): string => {
    const [item] = shard.store.dirtyItems(id);
    const row = flushRowOf(utf8("a"), utf8(shard.valueAt("a") ?? ""), item?.pending);
    return fromUtf8((row.merged ?? row).value ?? utf8("deleted"));
  };

  it("is read with the cached columns, but flushes only those that the origin lacks", () => {
    const shard = shardWithRow('{"x":0,"y":0,"z":0}');
    shard.send(patch('{"x":1.10}'));
    const items = [{ key: utf8("a"), version: sequence(shard.last) }];
    shard.send(patch('{"y":2}'));
    expect([shard.valueAt("a"), flushed(shard)]).toEqual([
      '{"x":1.10,"y":2,"z":0}',
      '{"x":1.10,"y":2}',
    ]);
    shard.log({ kind: "clean", namespace: id, items, isDropped: false });
    expect(flushed(shard)).toBe('{"y":2}');
    shard.send(deleteRequest("a"));
    expect(shard.valueAt("a")).toBe('{"y":2}');
    shard.send(patch('{"x":3}'));
    expect(shard.valueAt("a")).toBe('{"y":2,"x":3}');
  });

  it("hides its cached columns, and outdates loaded ones, at every invalidation", () => {
    const all = invalidateRequest([]);
    for (const request of [deleteRequest("a"), all, { ...all, soft: true }]) {
      const shard = shardWithRow('{"x":0,"y":0}');
      shard.send(patch('{"x":1}'));
      const ids = [1, 2].map(() => {
        const result = emptyResult();
        shard.send(request);
        shard.store.read(id, utf8("a"), shardTime(shard.now), result);
        expect(fromUtf8(result.value)).toBe('{"x":1}');
        return result.partialId;
      });
      expect(new Set([undefined, ...ids]).size).toBe(3);
    }
  });

  it("keeps its columns through a value that is no row", () => {
    const shard = shardWithRow("{}");
    for (const value of ['{"x":1}', "[]", '{"y":2}']) shard.send(patch(value));
    expect(flushed(shard)).toBe('{"x":1,"y":2}');
  });

  it("gives up cached columns for room, but waits for unflushed ones", () => {
    const large = (name: string): string => `{"${name}":"${"v".repeat(600)}"}`;
    const shard = shardWithRow(large("x"));
    expect(outcomeOf(shard.send(patch(large("y"))))).toBe("STORED");
    expect(outcomeOf(shard.send(patch(large("z"))))).toBe("ORIGIN_BUSY");
    shard.clean();
    expect(outcomeOf(shard.send(patch(large("z"))))).toBe("STORED");
  });

  it("builds on a stored item that lists no pending columns", () => {
    const shard = shardWithRow("{}");
    const item = { namespace: id, key: utf8("a"), value: utf8('{"x":1}'), expiresAt: shardTime(0) };
    shard.log({ kind: "dirty", ...item, isGone: false, dedupe: undefined });
    expect([...shard.store.dirtyItems(id)]).toMatchObject([{ pending: undefined }]);
    expect(flushed(shard)).toBe('{"x":1}');
    shard.send(patch('{"y":2}'));
    expect(flushed(shard)).toBe('{"x":1,"y":2}');
  });
});

describe("a delete with an identity", () => {
  const identity = identityOf("client", 1);
  const plain = { ...deleteRequest("a"), identity };
  const claim = { ...plain, ifFlushed: true, claim: { token: 5, ifVersion: undefined } };
  const shardWith = (eviction: "lru" | "volatile-lru" | "none") => {
    const shard = new WriteBehindShard({ config: { config: { eviction } } });
    shard.send(setRequest("a", "old"));
    return shard;
  };

  it.each([
    ["none", plain],
    ["volatile-lru", plain],
    ["lru", claim],
    ["lru", { ...remove("a"), identity }],
  ] as const)(
    "is applied once with eviction=%s, and remembers its result (%#)",
    (eviction, request) => {
      const shard = shardWith(eviction);
      shard.send(request);
      const repeated = shard.send(request);
      expect(repeated.kind === "answer" && foundItem(repeated.outcome)).toBe(true);
    },
  );

  it("keeps its identity unused while its claim waits for a flush", () => {
    const shard = shardWith("lru");
    shard.send(set("a", "unflushed"));
    expect(outcomeOf(shard.send(claim))).toBe("ORIGIN_BUSY");
    shard.clean();
    expect(shard.send(claim).kind).toBe("apply");
  });

  it("is not acknowledged under another write policy once it is claimed", () => {
    const shard = shardWith("lru");
    shard.send(claim);
    for (const request of [plain, { ...remove("a"), identity }]) {
      expect(outcomeOf(shard.send(request))).toBe("INDETERMINATE");
    }
  });
});

it.each([0, 11])("keeps an unflushed delete in a shard that is %i years old", (years) => {
  const shard = new WriteBehindShard();
  shard.now += years * 365 * 24 * 3_600_000;
  shard.send(remove("k"));
  const now = shardTime(shard.now + 60_000);
  shard.store.sweep(sequence(shard.log({ kind: "time", now })), 1000);
  expect(shard.store.readStale(id, utf8("k"), now, emptyResult(), false)).toBe("negative");
});

it.each(["dirty", "flushed"])("protects the expiry of a %s item", (state) => {
  const shard = new WriteBehindShard();
  shard.log({ kind: "fence", namespace: id });
  shard.send(set("k", "1", { ttl: 5000 }));
  const [version, expiresAt] = [shard.last, shard.now + 5000];
  if (state === "flushed") shard.clean();
  shard.now += 1000;
  expect(outcomeOf(shard.evaluate(touchRequest("k")))).toBe("INVALID_ARGUMENT");
  const condition = { kind: "if-version", version } as const;
  shard.send(
    writeBehindRequest("k", { kind: "set", value: utf8("2"), condition }, { ttl: keptTtl }),
  );
  shard.clean();
  expect(shard.read("k")).toMatchObject({ value: "2", expiresAt });
});
