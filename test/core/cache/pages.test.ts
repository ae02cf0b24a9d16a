// Pages hold the body of a large value and share its item's lifetime.

import { describe, expect, it } from "vitest";
import { checkStore, digestOf, viewOf } from "../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { payloadBytes, type StepProgram } from "../../../src/model/atomic-operation.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import { ItemRun } from "../../../src/model/item-run.js";
import { isPageKey } from "../../../src/model/page-key.js";
import { scanEnd, type TransferredItem } from "../../../src/model/shard-store.js";
import { slotOfText } from "../../../src/model/slot.js";
import { deleteRequest, emptyResult, setRequest } from "./requests.js";
import { SingleShard, type SingleShardOptions } from "./single-shard.js";
import { textSteps } from "./text-steps.js";

function step(command: string): StepRequest {
  const rest = { isRead: false, writeConcern: undefined, identity: undefined };
  return { kind: "step", namespace: "n", key: utf8("{k}"), call: utf8(command), ...rest };
}

const shardWith = (options: SingleShardOptions = {}) =>
  new SingleShard({ steps: textSteps, ...options });

/** The result or error of an atomic operation. */
function run(shard: SingleShard, command: string): string {
  const evaluation = shard.send(step(command));
  if (evaluation.kind === "refuse") return evaluation.message;
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  return fromUtf8(result ?? new Uint8Array(0));
}

function allItems(shard: SingleShard): readonly TransferredItem[] {
  return [...shard.store.walkAll(0, Number.POSITIVE_INFINITY).items];
}

const pagesIn = (shard: SingleShard) => allItems(shard).filter(({ key }) => isPageKey(key));

/** Adds notes 0 to n − 1. */
function fill(shard: SingleShard, key: string, notes: number): string {
  for (let note = 0; note < notes; note++) run(shard, `note ${note} ${key}`);
  return Array.from({ length: notes }, (_, note) => note).join(",");
}

describe("pages", () => {
  it("are accounted to their item: one key and all bytes", () => {
    const shard = shardWith();
    const notes = fill(shard, "{k}a", 10);
    expect(run(shard, "notes {k}a")).toBe(notes);
    expect(pagesIn(shard)).toHaveLength(4);
    const held = shard.stats();
    expect(held?.items).toBe(1);
    expect(held?.bytes).toBeGreaterThan(4 * 40);
    const query = { prefix: utf8(""), pattern: utf8(""), looks: 1e6, headBytes: 0 };
    const { entries } = shard.store.keys(namespaceId(7), 0, query, shardTime(shard.now));
    expect(entries.map(({ key }) => fromUtf8(key))).toEqual(["{k}a"]);
    expect(run(shard, "drop {k}a")).toBe("3,4,5,6,7,8,9");
    expect(pagesIn(shard)).toHaveLength(3);
    expect(shard.stats()?.bytes).toBeLessThan(held?.bytes ?? 0);
    checkStore(shard.store);
  });

  it("cannot make their item larger than max_bytes, where it would be evicted", () => {
    const mib = 1024 * 1024;
    let count = 0;
    const steps: StepProgram = (payload, items) => {
      const key = payloadBytes(payload);
      const pages = items.pages(key) ?? items.newPages();
      pages.write(count++, new Uint8Array(mib));
      items.set(key, key, { ttl: "none", tags: [], pages });
      return key;
    };
    const config = { shareBytes: 10 * mib, config: { maxBytes: 40 * mib } };
    const shard = shardWith({ steps, config });
    shard.store.setPrimary(true);
    const grow = step("{k}a");
    while (count < 50) shard.send(grow);
    expect(shard.refusal(grow)).toMatch(/ITEM_TOO_LARGE.*max_bytes, 41943040 bytes/);
    expect(shard.store.dueEvictions(10)).toEqual([]);
    expect(shard.stats()?.bytes).toBeGreaterThan(36 * mib);
  });

  it("can be removed from an item that exceeds a reduced budget", () => {
    const shard = shardWith({ config: { config: { eviction: "none" } } });
    fill(shard, "{k}a", 30);
    shard.configure({ version: 99, shareBytes: 100, config: { eviction: "none" } });
    expect(shard.refusal(step("note 30 {k}a"))).toContain("ITEM_TOO_LARGE");
    expect(run(shard, "drop {k}a")).toMatch(/^3,4,/);
  });

  it("are freed once any removal of their item is acknowledged", () => {
    const shard = shardWith();
    const removals: Record<string, () => unknown> = {
      deleted: () => shard.send(deleteRequest("{k}a")),
      replaced: () => shard.send(setRequest("{k}a", "text")),
      overwritten: () => run(shard, "put text {k}a"),
      evicted: () => shard.log({ kind: "evict", namespace: namespaceId(7), key: utf8("{k}a") }),
      invalidated: () => shard.log({ kind: "invalidate-namespace", namespace: namespaceId(7) }),
    };
    for (const [name, remove] of Object.entries(removals)) {
      fill(shard, "{k}a", 10);
      expect(pagesIn(shard), name).toHaveLength(4);
      const before = sequence(shard.last);
      remove();
      shard.store.sweep(before, 1000);
      expect(pagesIn(shard), `${name}, which may be undone`).toHaveLength(4);
      for (let i = 0; i < 3; i++) shard.store.sweep(sequence(shard.last), 1000);
      expect(pagesIn(shard), name).toHaveLength(0);
      shard.send(deleteRequest("{k}a"));
      expect(shard.stats(), name).toMatchObject({ items: 0, bytes: 0 });
      checkStore(shard.store);
    }
  });

  it("keep their id when a record grows their item in place", () => {
    const shard = shardWith();
    fill(shard, "{k}a", 4);
    const name = { namespace: namespaceId(7), key: utf8("{k}a") };
    for (let longer = 0; longer < 8; longer++) {
      const item = shard.store.copyOf(name);
      if (item?.pages === undefined) throw new Error("the item has no pages");
      const id = [...item.pages.id];
      const value = new Uint8Array(item.value.length + 1);
      const stamp = sequence(shard.last);
      shard.log({ ...item, kind: "set", value, stamp, dedupe: undefined });
      expect([...item.pages.id]).toEqual(id);
    }
  });

  it("are invisible to a new item with the same key", () => {
    const shard = shardWith();
    fill(shard, "{k}a", 10);
    shard.send(deleteRequest("{k}a"));
    expect(run(shard, "notes {k}a")).toBe("-");
    expect(run(shard, "note new {k}a")).toBe("new");
    shard.store.sweep(sequence(shard.last), 1000);
    expect(run(shard, "notes {k}a")).toBe("new");
    expect(pagesIn(shard)).toHaveLength(1);
  });

  it("survive invalidations that spare their item", () => {
    const shard = shardWith();
    const notes = fill(shard, "{k}a", 5);
    shard.log({ kind: "invalidate-tag", namespace: namespaceId(7), tag: "t" });
    for (let i = 0; i < 3; i++) shard.store.sweep(sequence(shard.last), 1000);
    expect(run(shard, "notes {k}a")).toBe(notes);
  });

  it("reach a replica intact in any catch-up order", () => {
    const shard = shardWith();
    const notes = fill(shard, "{k}a", 10);
    fill(shard, "{k}gone", 4);
    const items = allItems(shard);
    const replica = shardWith();
    replica.last = shard.last;
    // The pages come first. Meanwhile, one item is removed and the other one changed.
    const pages = items.filter(({ key }) => isPageKey(key));
    replica.store.seed(ItemRun.of(pages));
    const at = sequence(shard.last);
    replica.store.sweep(at, 1000);
    run(shard, "note more {k}a");
    shard.send(deleteRequest("{k}gone"));
    for (const { record } of shard.records.slice(-2)) replica.log(record);
    replica.store.seed(ItemRun.of(allItems(shard).filter(({ key }) => !isPageKey(key))));
    replica.store.complete(sequence(replica.last));
    expect(digestOf(replica.store, shardTime(replica.now))).toBe(
      digestOf(shard.store, shardTime(shard.now)),
    );
    replica.store.sweep(sequence(replica.last), 1000);
    shard.store.sweep(sequence(shard.last), 1000);
    expect(run(replica, "notes {k}a")).toBe(`${notes},more`);
    expect(pagesIn(replica)).toHaveLength(pagesIn(shard).length);
    expect(digestOf(replica.store, shardTime(replica.now))).toBe(
      digestOf(shard.store, shardTime(shard.now)),
    );
  });

  it("are restored by a full resync, whatever the state of their item on the replica", () => {
    const shard = shardWith();
    const keys = Array.from({ length: 8 }, (_, at) => `{k}${at}`);
    const notes = keys.map((key) => fill(shard, key, 30));
    const replica = shardWith();
    for (const { record } of shard.records.slice(replica.records.length)) replica.log(record);
    // Only the replica has these deletes: a failover has lost them.
    for (const key of keys.slice(2, 6)) replica.send(deleteRequest(key));
    for (const key of keys.slice(4)) run(shard, `note more ${key}`);
    replica.store.setAside();
    replica.store.importTables(shard.store.exportTables());
    replica.last = shard.last;
    const versions = new Map(
      replica.store.listSetAside(0, 1e6).items.map((one) => [one.hash, one.version]),
    );
    const isHeld = (hash: number, version: number) => versions.get(hash) === version;
    for (let from = 0; from < scanEnd; ) {
      const chunk = shard.store.walk(from, 100, { to: scanEnd, isHeld });
      replica.store.seed(chunk.items);
      for (const hash of chunk.skipped) expect(replica.store.restoreItem(hash)).toBe(true);
      replica.store.trimSetAside(from, chunk.to);
      expect(replica.store.listSetAside(0, 1).items.every(({ hash }) => hash >= chunk.to)).toBe(
        true,
      );
      replica.store.sweep(sequence(replica.last), 1000);
      from = chunk.to;
    }
    replica.store.complete(sequence(replica.last));
    while (replica.engine.maintain());
    replica.store.sweep(sequence(replica.last), 1000);
    const expected = notes.map((all, at) => (at < 4 ? all : `${all},more`));
    expect(keys.map((key) => run(replica, `notes ${key}`))).toEqual(expected);
    expect(replica.store.walk(0, Number.POSITIVE_INFINITY).items).toHaveLength(
      allItems(shard).length,
    );
  });

  it("follow their item in a shard split, in any access order", () => {
    const shard = shardWith();
    const keys = Array.from({ length: 40 }, (_, at) => `key-${at}`);
    const notes = new Map(keys.map((key) => [key, [] as number[]]));
    const stores = [shard.store];
    const storeOf = (key: string) => stores[slotOfText(key) < 8192 ? 0 : 1] ?? shard.store;
    const act = (command: string, key: string): string => {
      const request = { ...step(`${command} ${key}`), key: utf8(key) };
      const context = { now: shardTime(shard.now), last: sequence(shard.last) };
      const evaluation = storeOf(key).evaluate(request, context);
      if (evaluation.kind === "refuse") return evaluation.message;
      for (const record of evaluation.kind === "apply" ? evaluation.records : []) {
        storeOf(key).apply(sequence(++shard.last), record, shardTime(shard.now));
      }
      const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
      return fromUtf8(result ?? new Uint8Array(0));
    };
    const add = (key: string, note: number) => {
      notes.get(key)?.push(note);
      expect(act(`note ${note}`, key)).toBe(notes.get(key)?.join(","));
    };
    for (let note = 0; note < 10; note++) for (const key of keys) add(key, note);
    act("put gone", "key-0");
    notes.delete("key-0");
    const [lower, upper] = [
      { lo: slot(0), hi: slot(8191) },
      { lo: slot(8192), hi: slot(16_383) },
    ];
    const parts = [{ shard: shardId(1), slots: upper }];
    stores.push(...shard.engine.fork(shardId(0), lower, parts));
    // Some keys are read during the split, and some pages move before their items.
    for (let round = 10; round < 20; round++) {
      for (const key of keys.slice(round, round + 5)) add(key, round);
      for (const store of stores) {
        store.walk(round * 2 ** 27, 500);
        store.sweep(sequence(shard.last), 100);
      }
      shard.engine.maintain();
    }
    while (shard.engine.maintain());
    for (const store of stores) {
      for (let i = 0; i < 3; i++) store.sweep(sequence(shard.last), 1000);
      checkStore(store);
    }
    for (const [key, all] of notes) expect(act("notes", key), key).toBe(all.join(","));
    const pages = stores.flatMap((store) => [...store.walkAll(0, Number.POSITIVE_INFINITY).items]);
    const needed = [...notes.values()].reduce((sum, { length }) => sum + Math.ceil(length / 3), 0);
    expect(pages.filter(({ key }) => isPageKey(key))).toHaveLength(needed);
  });

  it("stay in the half of a split until the delete of their item is acknowledged", () => {
    const shard = shardWith();
    const notes = fill(shard, "{k}a", 10);
    const name = { namespace: namespaceId(7), key: utf8("{k}a") };
    const item = shard.store.copyOf(name) as TransferredItem;
    const splitAt = sequence(shard.last);
    const cut = slotOfText("k");
    const upper = { shard: shardId(1), slots: { lo: slot(cut + 1), hi: slot(16_383) } };
    shard.engine.fork(shardId(0), { lo: slot(0), hi: slot(cut) }, [upper]);
    shard.send(deleteRequest("{k}a"));
    while (shard.engine.maintain());
    shard.store.sweep(splitAt, 1000);
    // A rewind restores the item without its pages.
    shard.store.install(item);
    expect(run(shard, "notes {k}a")).toBe(notes);
  });

  it.each([
    ["only pages", isPageKey],
    ["only their item", (key) => !isPageKey(key)],
    ["both", () => true],
    ["neither", () => false],
  ])("are freed with their namespace when a split has moved %s", (_, isMoved) => {
    const shard = shardWith();
    fill(shard, "{k}a", 10);
    const namespace = namespaceId(7);
    const keys = allItems(shard).map(({ key }) => key.slice());
    const cut = slotOfText("k");
    const upper = { shard: shardId(1), slots: { lo: slot(cut + 1), hi: slot(16_383) } };
    shard.engine.fork(shardId(0), { lo: slot(0), hi: slot(cut) }, [upper]);
    for (const key of keys.filter(isMoved)) shard.store.copyOf({ namespace, key });

    shard.log({ kind: "drop", namespace, version: 2 });
    checkStore(shard.store);
    while (shard.engine.maintain());
    for (let i = 0; i < 3; i++) shard.store.sweep(sequence(shard.last), 1000);

    expect(viewOf(shard.store).hasPages).toBe(false);
  });

  it("are inaccessible through client keys, and require cluster-wide support", () => {
    const shard = shardWith();
    fill(shard, "{k}a", 1);
    const [page] = pagesIn(shard);
    const key = page?.key ?? new Uint8Array(0);
    expect(shard.refusal({ ...setRequest("k", "v"), key })).toContain("pages of large collections");
    expect(shard.refusal({ ...deleteRequest("k"), key })).toContain("pages of large collections");
    const now = shardTime(shard.now);
    expect(shard.store.read(namespaceId(7), key, now, emptyResult())).toBe(false);
  });
});
