// Splitting a store: at every step the halves together equal the original, stay within budget, and
// retain invalidations and deduplication state.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkStore } from "../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, toHex, utf8 } from "../../../src/base/bytes.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import type { Evaluation, MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import { scanEnd } from "../../../src/model/shard-store.js";
import { slotOfText } from "../../../src/model/slot.js";
import {
  type ConfigOptions,
  configRecord,
  deleteRequest,
  identityOf,
  incrementRequest,
  invalidateRequest,
  setRequest,
  touchRequest,
} from "./requests.js";
import { SingleShard } from "./single-shard.js";

const middle = 8192;
const lower = { lo: slot(0), hi: slot(middle - 1) };
const upper = { lo: slot(middle), hi: slot(16_383) };

/** A shard and the two that `fork` creates from it, which share one sequence counter. */
class Halves {
  readonly source: SingleShard;
  #upper: ShardStore | undefined;

  constructor(config: ConfigOptions = {}) {
    this.source = new SingleShard({ config });
  }

  fork(): this {
    const parts = [{ shard: shardId(1), slots: upper }];
    this.#upper = this.source.engine.fork(shardId(0), lower, parts)[0];
    return this;
  }

  storeOf(key: string): ShardStore {
    const isUpper = this.#upper !== undefined && slotOfText(key) >= middle;
    return isUpper ? (this.#upper as ShardStore) : this.source.store;
  }

  get stores(): ShardStore[] {
    return this.#upper === undefined ? [this.source.store] : [this.source.store, this.#upper];
  }

  /** Applies a record to the half that owns its key, or to both if it has no key. */
  log(record: DataRecord): void {
    this.source.last++;
    const stores =
      "key" in record ? [this.storeOf(new TextDecoder().decode(record.key))] : this.stores;
    for (const store of stores) {
      store.apply(sequence(this.source.last), record, shardTime(this.source.now));
    }
  }

  send(request: MutationRequest): Evaluation {
    const context = { now: shardTime(this.source.now), last: sequence(this.source.last) };
    const key = "key" in request ? new TextDecoder().decode(request.key) : "";
    const evaluation = this.storeOf(key).evaluate(request, context);
    if (evaluation.kind === "apply") for (const record of evaluation.records) this.log(record);
    return evaluation;
  }

  /** A key's item as sent to another replica, without its access frequency. */
  item(key: string) {
    const item = this.storeOf(key).copyOf({ namespace: namespaceId(7), key: utf8(key) });
    return item && { ...item, frequency: 0 };
  }

  /** The total item count and footprint, as accounted. */
  usage(): { items: number; bytes: number } {
    const all = this.stores.flatMap((store) => store.stats());
    const sum = (unit: "items" | "bytes") => all.reduce((total, one) => total + one[unit], 0);
    return { items: sum("items"), bytes: sum("bytes") };
  }
}

const keys = Array.from({ length: 24 }, (_, at) => `key-${at}`);
const anyStep = fc.record({
  op: fc.constantFrom("set", "set", "delete", "touch", "increment", "tag", "time", "tidy", "walk"),
  key: fc.constantFrom(...keys),
  size: fc.nat(80),
});

describe("a store that is split", () => {
  it("matches an unsplit store at every step", () => {
    fc.assert(
      fc.property(fc.array(anyStep, { minLength: 20, maxLength: 120 }), fc.nat(60), (steps, at) => {
        const [unsplit, halves] = [new Halves(), new Halves()];
        for (const key of keys)
          for (const one of [unsplit, halves]) one.send(setRequest(key, "old"));
        for (const [index, { op, key, size }] of steps.entries()) {
          if (index === Math.min(at, steps.length - 1)) halves.fork();
          if (op === "tidy") halves.source.engine.maintain();
          if (op === "walk") for (const store of halves.stores) store.walk(size * 2 ** 25, 200);
          for (const one of [unsplit, halves]) one.source.now += 7;
          const more = { ttl: size % 3 === 0 ? 50 : ("none" as const), tags: ["red"] };
          const requests: Record<string, MutationRequest> = {
            set: setRequest(key, "x".repeat(size), {
              ...more,
              identity: identityOf("c", index + 1),
            }),
            delete: deleteRequest(key),
            touch: touchRequest(key, { ttl: 40 }),
            increment: incrementRequest(key, { delta: size }),
            tag: invalidateRequest(["red"]),
          };
          const request = requests[op];
          if (request !== undefined) {
            const { existed: _, ...result } = { existed: false, ...halves.send(request) };
            expect(unsplit.send(request)).toMatchObject(result);
          }
          if (op === "time") {
            for (const one of [unsplit, halves])
              one.log({ kind: "time", now: shardTime(one.source.now) });
          }
          expect(halves.item(key)).toEqual(unsplit.item(key));
        }
        for (const store of halves.stores) checkStore(store);
        const items = (one: Halves) =>
          one.stores
            .flatMap((store) => [...store.walk(0, Number.MAX_SAFE_INTEGER).items])
            .map(({ key, version, expiresAt }) => `${key} ${version} ${expiresAt}`)
            .sort();
        expect(items(halves)).toEqual(items(unsplit));
      }),
      { numRuns: 60 },
    );
  });

  it("keeps deduplication and invalidation state in both halves", () => {
    const halves = new Halves();
    const request = (key: string) => setRequest(key, "v", { identity: identityOf("c", 1) });
    const one = keys.find((key) => slotOfText(key) < middle) ?? "";
    const other = keys.find((key) => slotOfText(key) >= middle) ?? "";
    halves.send(request(other));
    const loadStart = halves.source.last;
    halves.send(invalidateRequest(["red"]));
    const tables = toHex(halves.source.store.exportTables());
    halves.fork();
    for (const store of halves.stores) expect(toHex(store.exportTables())).toBe(tables);
    expect(halves.send(request(other))).toMatchObject({ kind: "answer", status: "REPEATED" });
    for (const key of [one, other]) {
      const late = setRequest(key, "late", { tags: ["red"], loadStamp: sequence(loadStart) });
      expect(halves.send(late)).toMatchObject({ kind: "answer", status: "CONDITION_NOT_MET" });
    }
  });

  it("never holds more than its budget, and in the end each half no more than its share", () => {
    const shareBytes = 200_000;
    const config = { maxBytes: shareBytes, eviction: "lru" } as const;
    const halves = new Halves({ config, shareBytes });
    for (let at = 0; at < 3000; at++) halves.send(setRequest(`old-${at}`, "x".repeat(40)));
    const before = halves.usage();
    halves.fork();
    const half = configRecord({ config, shareBytes: shareBytes / 2 });
    for (const store of halves.stores)
      store.apply(sequence(++halves.source.last), half, shardTime(1));
    for (let at = 0; at < 400; at++) {
      halves.send(setRequest(`new-${at}`, "x".repeat(40)));
      // Shared overhead is rounded when it is divided between the halves.
      expect(halves.usage().bytes).toBeLessThanOrEqual(shareBytes + 1000);
      if (at % 100 === 99) halves.source.engine.maintain();
    }
    while (halves.source.engine.maintain());
    for (const store of halves.stores) {
      for (const record of store.dueEvictions(1000)) halves.log(record);
      const [stats] = store.stats();
      expect(stats?.bytes).toBeLessThanOrEqual(shareBytes / 2);
      checkStore(store);
    }
    expect(halves.usage().items).toBeGreaterThan(before.items * 0.95);
    // The oldest items were evicted, and none of the newest.
    for (let at = 0; at < 400; at++) expect(halves.item(`new-${at}`), `new-${at}`).toBeDefined();
    expect(halves.item("old-2999")).toBeDefined();
  });

  it("lists every key once, even during the split", () => {
    const halves = new Halves();
    const names = Array.from({ length: 3000 }, (_, at) => `key-${at}`);
    for (const name of names) halves.send(setRequest(name, "v"));
    const query = { prefix: utf8("key-"), pattern: utf8(""), looks: 70, headBytes: 0 };
    const listed: string[] = [];
    /** Lists some keys of a store, and returns the next cursor. */
    const list = (store: ShardStore, from: number): number => {
      const { entries, to } = store.keys(namespaceId(7), from, query, shardTime(halves.source.now));
      listed.push(...entries.map(({ key }) => fromUtf8(key)));
      return to;
    };
    let started = 0;
    while (started < scanEnd / 3) started = list(halves.source.store, started);
    halves.fork();
    const cursors = halves.stores.map(() => started);
    while (cursors.some((cursor) => cursor < scanEnd)) {
      for (const [at, store] of halves.stores.entries()) {
        cursors[at] = list(store, cursors[at] ?? scanEnd);
      }
      halves.source.engine.maintain();
    }
    expect(listed.sort()).toEqual(names.sort());
  });

  it("hands its items to the remaining halves when one is dropped", () => {
    const halves = new Halves();
    for (const key of keys) halves.send(setRequest(key, "v"));
    halves.fork().source.engine.drop(shardId(1));
    const lowerKeys = keys.filter((key) => slotOfText(key) < middle);
    while (halves.source.engine.maintain());
    expect(halves.source.store.walk(0, scanEnd).items).toHaveLength(lowerKeys.length);
    expect(halves.source.engine.bytesUsed()).toBe(halves.source.store.stats()[0]?.bytes);
  });
});
