// The shards of one node with one namespace, driven as its shard table does.

import { expect } from "vitest";
import { checkStore } from "../../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { createCacheEngine } from "../../../../src/core/cache/cache-engine.js";
import type { DataRecord } from "../../../../src/model/data-record.js";
import {
  epoch,
  namespaceId,
  sequence,
  shardId,
  shardTime,
  slot,
} from "../../../../src/model/ids.js";
import {
  defaultNamespaceConfig,
  type NamespaceConfig,
} from "../../../../src/model/namespace-config.js";
import { shareOf } from "../../../../src/model/namespace-schema.js";
import { ReadResult } from "../../../../src/model/read-result.js";
import type { Eviction, ShardStore } from "../../../../src/model/shard-store.js";
import { slotCount, slotOf } from "../../../../src/model/slot.js";
import { configRecord, setRequest } from "../requests.js";

const now = shardTime(1000);
const namespace = namespaceId(7);

/** Each shard has an equal share of the namespace. At first the node is primary for all. */
export class BudgetFixture {
  readonly engine = createCacheEngine();
  readonly stores: ShardStore[];
  /** The evicted keys, in order. */
  readonly evicted: string[] = [];
  readonly roles: string[] = [];
  /** How often a set had to wait for memory. */
  waits = 0;
  /** The shards that may log records. */
  readonly #primaries = new Set<number>();
  readonly #last = new Map<number, number>();
  #version = 10;

  constructor(count: number, config: Partial<NamespaceConfig>, fraction = 1) {
    this.stores = Array.from({ length: count }, (_, id) => this.engine.open(shardId(id)));
    for (const store of this.stores) {
      this.log(store, { kind: "epoch", epoch: epoch(1) });
      this.configure(store, config, fraction);
      this.setRole(store.shard, "primary");
    }
  }

  setRole(at: number, role: "primary" | "released" | "backup"): void {
    this.#store(at).setPrimary(role !== "backup", role === "released");
    this.roles[at] = role;
    if (role === "primary") this.#primaries.add(at);
    else this.#primaries.delete(at);
  }

  isPrimary(at: number): boolean {
    return this.#primaries.has(at);
  }

  slotsOf(shard: number, fraction = 1) {
    const end = (one: number) => Math.floor((one * slotCount * fraction) / this.stores.length);
    return { lo: slot(end(shard)), hi: slot(end(shard + 1) - 1) };
  }

  /** @param fraction the fraction of all slots that the node leads */
  configure(store: ShardStore, config: Partial<NamespaceConfig>, fraction = 1): void {
    const all = { ...defaultNamespaceConfig, ...config };
    const slots = this.slotsOf(store.shard, fraction);
    const shareBytes = shareOf(all.maxBytes, slots);
    const shareItems = shareOf(all.maxItems, slots);
    const version = ++this.#version;
    this.log(store, configRecord({ config: all, shareBytes, shareItems, version }));
  }

  log(store: ShardStore, record: DataRecord): void {
    const next = (this.#last.get(store.shard) ?? 2 ** 32) + 1;
    this.#last.set(store.shard, next);
    if (record.kind === "evict") this.evicted.push(new TextDecoder().decode(record.key));
    store.apply(sequence(next), record, now);
  }

  /** Sets an item as a node does: a write that waits for space is retried after evictions. */
  set(at: number, key: string, bytes: number): string {
    const store = this.#store(at);
    for (let attempt = 0; ; attempt++) {
      const last = sequence(this.#last.get(store.shard) ?? 0);
      const evaluation = store.evaluate(setRequest(key, "v".repeat(bytes)), { now, last });
      if (attempt > 0) this.waits++;
      if (evaluation.kind === "apply") {
        this.#evict(evaluation.elsewhere ?? []);
        for (const record of evaluation.records) this.log(store, record);
      }
      this.settle();
      if (evaluation.kind !== "refuse" || !evaluation.awaitsEviction || attempt === 9) {
        return evaluation.kind === "refuse" ? evaluation.code : evaluation.kind;
      }
    }
  }

  /** Applies a set that the shard's primary on another node has logged. */
  replicate(at: number, key: string, bytes: number): void {
    const store = this.#store(at);
    this.log(store, {
      kind: "set",
      namespace,
      key: utf8(key),
      value: new Uint8Array(bytes),
      expiresAt: shardTime(0),
      stamp: sequence(this.#last.get(store.shard) ?? 0),
      tags: [],
      graceMs: 0,
      sourceVersion: 0,
      insync: false,
      dedupe: undefined,
    });
  }

  /** Applies a write that is not yet flushed to the origin. */
  writeDirty(at: number, key: string): void {
    const item = { namespace, key: utf8(key), value: new Uint8Array(10), expiresAt: shardTime(0) };
    this.log(this.#store(at), { kind: "dirty", ...item, isGone: false, dedupe: undefined });
  }

  /** Marks all writes as flushed. */
  markClean(): void {
    for (const store of this.stores) {
      const items = [...store.dirtyItems(namespace)].map(({ key, version }) => ({ key, version }));
      this.log(store, { kind: "clean", namespace, items, isDropped: false });
    }
  }

  /**
   * Splits a shard as if it had all slots. Returns a function from a key to its new shard.
   * @param changes config changes to apply to both halves
   */
  split(at: number, changes: Partial<NamespaceConfig> = {}): (key: string) => number {
    const added = shardId(this.stores.length);
    const [kept, rest] = [
      { lo: slot(0), hi: slot(slotCount / 2 - 1) },
      { lo: slot(slotCount / 2), hi: slot(slotCount - 1) },
    ];
    const {
      config = {},
      shareBytes = 0,
      shareItems = 0,
    } = this.#store(at).configOf(namespace) ?? {};
    this.setRole(at, "released");
    this.stores.push(...this.engine.fork(shardId(at), kept, [{ shard: added, slots: rest }]));
    this.#last.set(added, this.#last.get(at) ?? 0);
    for (const half of [at, added]) {
      const shares = { shareBytes: shareBytes / 2, shareItems: shareItems / 2 };
      this.setRole(half, "primary");
      const settings = { ...shares, config: { ...config, ...changes }, version: ++this.#version };
      this.log(this.#store(half), configRecord(settings));
    }
    return (key) => (slotOf(utf8(key)) <= kept.hi ? at : added);
  }

  /** Merges the first two shards into the first. */
  merge(config: Partial<NamespaceConfig>): void {
    const parts = [0, 1].map((at) => {
      this.setRole(at, "released");
      return { shard: shardId(at), slots: this.slotsOf(at), behindMs: 0, lost: [] };
    });
    const last = sequence(Math.max(...this.#last.values()));
    const merged = this.engine.merge(shardId(0), parts, { last, time: now });
    this.stores[0] = merged;
    this.#last.set(0, last);
    this.setRole(0, "primary");
    this.configure(merged, config, 2);
  }

  /** Moves the items of split and merged shards, and evicts any excess. */
  moveItems(): void {
    while (this.engine.maintain());
    this.settle();
  }

  settle(): void {
    let evicted = 1;
    while (this.engine.needsEviction && evicted > 0) {
      evicted = 0;
      for (const at of this.#primaries) {
        const evictions = this.#store(at).dueEvictions(1000);
        this.#evict(evictions);
        evicted += evictions.length;
      }
    }
    this.engine.finishEviction();
  }

  has(at: number, key: string): boolean {
    return this.#store(at).read(namespace, utf8(key), now, new ReadResult());
  }

  usage(at?: number): { items: number; bytes: number } {
    const sum = { items: 0, bytes: 0 };
    for (const store of at === undefined ? this.stores : [this.#store(at)]) {
      checkStore(store);
      for (const { items, bytes } of store.stats()) {
        sum.items += items;
        sum.bytes += bytes;
      }
    }
    return sum;
  }

  #store(at: number): ShardStore {
    return this.stores[at % this.stores.length] as ShardStore;
  }

  #evict(evictions: readonly Eviction[]): void {
    for (const record of evictions) {
      const { shard } = record;
      if (!this.#primaries.has(shard)) expect.fail(`shard ${shard} may log no eviction`);
      this.log(this.#store(shard), record);
    }
  }
}
