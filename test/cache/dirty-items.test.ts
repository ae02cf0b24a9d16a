// Dirty items are write-behind items not yet flushed to the origin. They must not be lost or
// overwritten.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import type { BehindRequest } from "../../src/model/data-request.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../src/model/ids.js";
import type { Evaluation } from "../../src/model/shard-store.js";
import { slotOfText } from "../../src/model/slot.js";
import {
  deleteRequest,
  emptyResult,
  fillRequest,
  identityOf,
  invalidateRequest,
  setRequest,
} from "./requests.js";
import { type LoneOptions, SingleShard } from "./single-shard.js";

const id = namespaceId(7);

function writeBehindRequest(
  key: string,
  change: BehindRequest["change"],
  more: Partial<BehindRequest> = {},
): BehindRequest {
  const rest = { ttl: "none", writeConcern: undefined, identity: undefined, ...more } as const;
  return { kind: "behind", namespace: "n", key: utf8(key), change, ...rest };
}

const set = (key: string, value: string, more: Partial<BehindRequest> = {}) =>
  writeBehindRequest(key, { kind: "set", value: utf8(value), condition: { kind: "none" } }, more);
const remove = (key: string) => writeBehindRequest(key, { kind: "delete" });
const add = (key: string, more: Partial<BehindRequest> = {}) =>
  writeBehindRequest(key, { kind: "increment", delta: 1, initial: 10 }, more);

function outcomeOf(evaluation: Evaluation): string | number {
  if (evaluation.kind === "refuse") return evaluation.code;
  if (evaluation.kind === "answer") return evaluation.status;
  return evaluation.outcome.value || evaluation.outcome.status;
}

class Shop extends SingleShard {
  constructor(options: LoneOptions = {}) {
    super({ config: { config: { eviction: "lru" } }, ...options });
  }

  /** Marks all current values as flushed to the origin. */
  clean(): void {
    const items = [...this.store.dirty(id)].map(({ key, version }) => ({ key, version }));
    this.log({ kind: "clean", namespace: id, items, isDropped: false });
  }

  /** Acquires a load lease. */
  lease(key: string): number {
    const name = { namespace: id, key: utf8(key) };
    const right = this.store.loadRight(name, shardTime(this.now), 1000);
    if (right.kind !== "free") throw new Error(right.kind);
    return this.log(right.record);
  }

  load(key: string, value: string | undefined): void {
    const loaded =
      value === undefined
        ? ({ kind: "not-found" } as const)
        : ({ kind: "value", value: utf8(value) } as const);
    this.send(fillRequest(key, this.lease(key), { loaded }));
  }

  /** Returns the value that a loading caller would find. */
  valueAt(key: string): string | undefined {
    const hit = this.read(key);
    if (hit !== undefined) return hit.value;
    return this.store.readStale(id, utf8(key), shardTime(this.now), emptyResult(), false);
  }

  dirtyKeys(): string {
    return [...this.store.dirty(id)].map(({ key }) => new TextDecoder().decode(key)).join(" ");
  }
}

describe("a dirty item", () => {
  it("survives expiry, invalidation and eviction until it is flushed", () => {
    const shop = new Shop({ config: { shareBytes: 2000, config: { eviction: "lru" } } });
    shop.send(set("a", "1", { ttl: 10 }));
    shop.send(set("b", "1"));
    shop.send(remove("gone"));
    shop.now += 1000;
    shop.tick();
    for (let i = 0; i < 60; i++) shop.send(setRequest(`other-${i}`, "v".repeat(40)));
    expect(shop.valueAt("a")).toBe("1");
    shop.send(deleteRequest("b"));
    shop.send({ ...invalidateRequest([]), soft: true });
    shop.send(invalidateRequest([]));
    shop.store.sweep(sequence(shop.last), 10_000);
    expect(["a", "b", "gone"].map((key) => shop.valueAt(key))).toEqual(["1", "1", "negative"]);
    const copied = shop.present(["a", "b", "gone"]);
    expect(copied).toEqual(["a", "b", "gone"]);
    shop.clean();
    expect(["a", "b", "gone"].map((key) => shop.valueAt(key))).toEqual(["miss", "miss", "miss"]);
  });

  it("survives a reduction of the namespace's budget", () => {
    const shop = new Shop({ config: { shareBytes: 2000, config: { eviction: "lru" } } });
    shop.send(set("a", "1"));
    shop.send(setRequest("b", "1"));
    shop.configure({ shareBytes: 10, version: 11, config: { eviction: "lru" } });
    for (const record of shop.store.overflow(10)) shop.log(record);
    expect(shop.present(["a", "b"])).toEqual(["a"]);
  });

  it("keeps its TTL after the flush, and ignores a delete older than its last write", () => {
    const shop = new Shop();
    shop.send(set("a", "1", { ttl: 10 }));
    shop.send(deleteRequest("a"));
    shop.send(set("a", "2", { ttl: 10 }));
    shop.clean();
    expect(shop.valueAt("a")).toBe("2");
    shop.send(set("b", "1"));
    shop.send(deleteRequest("b"));
    shop.clean();
    expect(shop.valueAt("b")).toBe("miss");
    shop.now += 11;
    expect(shop.valueAt("a")).toBe("miss");
  });

  it("is clean only when its last write is flushed, and keeps its queue position", () => {
    const shop = new Shop();
    shop.send(set("hot", "1"));
    const since = shop.now;
    const [first] = shop.store.dirty(id);
    shop.now += 5;
    shop.send(set("other", "1"));
    shop.send(set("hot", "2"));
    const items = [{ key: utf8("hot"), version: first?.version ?? sequence(0) }];
    shop.log({ kind: "clean", namespace: id, items, isDropped: false });
    expect(shop.dirtyKeys()).toBe("hot other");
    expect([...shop.store.dirty(id)][0]).toMatchObject({ since, version: shop.last - 1 });
    shop.clean();
    expect(shop.store.hasDirty()).toBe(false);
  });

  it("is not overwritten by plain writes or earlier loads", () => {
    const shop = new Shop();
    const stamp = shop.last;
    const lease = shop.lease("a");
    shop.send(set("a", "new"));
    expect(shop.refusal(setRequest("a", "plain"))).toContain("ORIGIN_BUSY");
    expect(outcomeOf(shop.send(setRequest("a", "old", { loadStamp: stamp })))).toBe(
      "CONDITION_NOT_MET",
    );
    expect(outcomeOf(shop.send(fillRequest("a", lease)))).toBe("CONDITION_NOT_MET");
    shop.clean();
    expect(outcomeOf(shop.send(setRequest("a", "old", { loadStamp: stamp })))).toBe(
      "CONDITION_NOT_MET",
    );
    expect(shop.valueAt("a")).toBe("new");
  });

  it("is removed when an operator discards it", () => {
    const shop = new Shop();
    shop.send(set("a", "1"));
    const items = [{ key: utf8("a"), version: sequence(shop.last) }];
    shop.log({ kind: "clean", namespace: id, items, isDropped: true });
    expect(shop.valueAt("a")).toBe("miss");
    expect(shop.store.hasDirty()).toBe(false);
  });

  it("is rejected when half of the shard's budget is already dirty", () => {
    const shop = new Shop({ config: { shareBytes: 2000, config: { eviction: "lru" } } });
    let stored = 0;
    while (outcomeOf(shop.send(set(`${stored}`, "v".repeat(50)))) === "STORED") stored++;
    expect(shop.refusal(set("one more", "v".repeat(50)))).toContain("ORIGIN_BUSY");
    expect(shop.stats()?.bytes).toBeGreaterThan(800);
    expect(shop.stats()?.bytes).toBeLessThanOrEqual(1000);
    // Changing an item that is already dirty needs no extra space.
    expect(outcomeOf(shop.send(set("0", "w".repeat(50))))).toBe("STORED");
    shop.clean();
    expect(outcomeOf(shop.send(set("one more", "v".repeat(50))))).toBe("STORED");
  });

  it("stays dirty after a table import and a shard split", () => {
    const shop = new Shop();
    const keys = ["a", "b", "c", "d", "e", "f"];
    for (const key of keys) shop.send(set(key, "1"));
    shop.log({ kind: "fence", namespace: id });
    const replica = new Shop();
    replica.store.importTables(shop.store.exportTables());
    replica.store.seed(shop.store.walk(0, 1_000_000).items);
    expect(replica.dirtyKeys()).toBe(shop.dirtyKeys());
    expect(replica.digest()).toBe(shop.digest());
    const upper = { lo: slot(8192), hi: slot(16_383) };
    const parts = [{ shard: shardId(1), slots: upper }];
    const [half] = shop.engine.fork(shardId(0), { lo: slot(0), hi: slot(8191) }, parts);
    const isUpper = (key: string) => slotOfText(key) >= 8192;
    expect(shop.dirtyKeys()).toBe(keys.filter((key) => !isUpper(key)).join(" "));
    expect([...(half?.dirty(id) ?? [])]).toHaveLength(keys.filter(isUpper).length);
    expect(half?.isFenced(id)).toBe(true);
  });
});

describe("a read-modify-write", () => {
  it("waits until the origin's value is loaded", () => {
    const shop = new Shop();
    expect(outcomeOf(shop.send(add("a")))).toBe("UNREAD");
    shop.log({ kind: "fence", namespace: id });
    expect(outcomeOf(shop.send(add("a")))).toBe("UNREAD");
    shop.load("a", undefined);
    expect(outcomeOf(shop.send(add("a")))).toBe(11);
    shop.load("b", "5");
    expect(outcomeOf(shop.send(add("b", { identity: identityOf("c", 1) })))).toBe(6);
    expect(outcomeOf(shop.send(add("b", { identity: identityOf("c", 1) })))).toBe("REPEATED");
    expect(shop.valueAt("b")).toBe("6");
    const absent = { kind: "set", value: utf8("1"), condition: { kind: "if-absent" } } as const;
    expect(outcomeOf(shop.send(writeBehindRequest("b", absent)))).toBe("CONDITION_NOT_MET");
    expect(outcomeOf(shop.send(writeBehindRequest("c", absent)))).toBe("UNREAD");
    shop.send(remove("b"));
    expect(outcomeOf(shop.send(writeBehindRequest("b", absent)))).toBe("STORED");
  });

  it("ignores values loaded before the fence", () => {
    const shop = new Shop();
    shop.load("a", "5");
    expect(outcomeOf(shop.send(add("a")))).toBe("UNREAD");
    shop.log({ kind: "fence", namespace: id });
    expect(shop.valueAt("a")).toBe("miss");
    shop.load("a", "5");
    expect(outcomeOf(shop.send(add("a")))).toBe(6);
    shop.clean();
    // The promoted replica may lack writes that were in flight to the origin.
    shop.log({ kind: "distrust", namespaces: [id] });
    shop.load("a", "5");
    expect(outcomeOf(shop.send(add("a")))).toBe("UNREAD");
  });
});
