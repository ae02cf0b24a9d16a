// The cache engine with 64 shards, each the primary of its keys, and the work that the driver does
// for them at every tick.

import { viewOf } from "../../../src/base/byte-ranges.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { Background } from "../../../src/driver/background.js";
import { Reclaimer } from "../../../src/driver/shard/reclaimer.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { SetRequest } from "../../../src/model/data-request.js";
import { FastPathItem } from "../../../src/model/fast-path-item.js";
import {
  type ClientId,
  epoch,
  namespaceId,
  type Sequence,
  type ShardTime,
  shardId,
} from "../../../src/model/ids.js";
import {
  defaultNamespaceConfig,
  type EvictionPolicy,
} from "../../../src/model/namespace-config.js";
import { shareOf } from "../../../src/model/namespace-schema.js";
import type { MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import { slotCount, slotOf } from "../../../src/model/slot.js";
import { nodeTimers } from "../../../src/platform/node-timers.js";
import { systemClock } from "../../../src/platform/system-clock.js";
import { emptyResult } from "../../core/cache/requests.js";

/** The product's default. */
export const shardCount = 64;

const namespace = namespaceId(1);
const name = "bench";
const slotsPerShard = slotCount / shardCount;
/** How often time is logged, as in src/core/replication. */
const timeRecordMs = 100;
/** Evictions per tick after a budget shrinks, as in src/driver. */
const overflowPerTick = 2000;

/** Requests that the client of {@link ShardedEngine.set} has in flight. */
const inFlight = 64;

/** The shard that owns a key. */
export function shardOf(key: Uint8Array): number {
  return Math.floor(slotOf(key) / slotsPerShard);
}

/** A plain set of the bench's namespace. */
export function setRequest(
  key: Uint8Array,
  value: Uint8Array,
  ttl: number,
  tags: readonly string[] = [],
): SetRequest {
  return {
    kind: "set",
    namespace: name,
    key,
    value,
    ttl,
    ttlJitterPct: undefined,
    tags,
    graceMs: undefined,
    condition: { kind: "none" },
    writeConcern: undefined,
    loadStamp: undefined,
    identity: undefined,
  };
}

/** An invalidation of one tag in one shard. */
export function tagInvalidation(shard: number, tag: string): MutationRequest {
  const lo = shard * slotsPerShard;
  const slots = { lo, hi: lo + slotsPerShard - 1 } as Extract<
    MutationRequest,
    { kind: "invalidate" }
  >["slots"];
  return { kind: "invalidate", namespace: name, slots, tags: [tag], wait: "PRIMARY" };
}

/** All shards of a node, with one namespace whose budget they share. */
export class ShardedEngine {
  readonly engine = createCacheEngine();
  readonly stores: readonly ShardStore[];
  readonly maxBytes: number;
  /** Shard time of all shards, in integer milliseconds. */
  now = 1000 as ShardTime;
  readonly out = emptyResult();
  readonly #last = new Float64Array(shardCount).fill(2 ** 32 - 1);
  readonly #background = new Background({ clock: systemClock, timers: nodeTimers });
  readonly #reclaimer = new Reclaimer({
    shards: () => this.stores.map((store) => store.shard),
    reclaim: (shard, max) => this.#sweep(shard, max),
    maintain: () => this.engine.maintain(),
    background: this.#background,
  });
  readonly #timeLoggedAt = new Float64Array(shardCount);
  #configVersion = 0;
  readonly #set = new FastPathItem();
  /** Simulates the frame in which a set arrives. */
  readonly #frame = new Uint8Array(4096);
  readonly #view = viewOf(this.#frame);
  #sets = 0;

  /** @param maxBytes the namespace's budget, Σ footprint over all shards */
  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
    this.stores = Array.from({ length: shardCount }, (_, at) => this.engine.open(shardId(at)));
    for (let shard = 0; shard < shardCount; shard++) {
      this.#log(shard, { kind: "epoch", epoch: epoch(1) });
    }
    this.configure(defaultNamespaceConfig.eviction);
  }

  /** Sets the eviction policy in every shard within one turn, as primaries do. */
  configure(eviction: EvictionPolicy): void {
    const { maxBytes } = this;
    const config = { ...defaultNamespaceConfig, eviction, maxBytes };
    this.#configVersion++;
    for (let shard = 0; shard < shardCount; shard++) {
      const slots = { lo: shard * slotsPerShard, hi: (shard + 1) * slotsPerShard - 1 };
      this.#log(shard, {
        kind: "config",
        namespace,
        name,
        version: this.#configVersion,
        generation: 1,
        config,
        shareBytes: shareOf(maxBytes, slots as Parameters<typeof shareOf>[1]),
        shareItems: 0,
      });
    }
  }

  /** Reads a key of the shard into `out`. */
  read(shard: number, key: Uint8Array): boolean {
    const store = this.stores[shard] as ShardStore;
    return store.read(namespace, key, this.now, this.out);
  }

  /** Sets a key with a request identity, as for a client that may retry. */
  set(shard: number, key: Uint8Array, value: Uint8Array, ttl: number): void {
    const store = this.stores[shard] as ShardStore;
    const item = this.#set;
    this.#frame.set(key);
    this.#frame.set(value, key.length);
    item.setKeyRange(this.#view, 0, key.length);
    item.valueAt = key.length;
    item.valueEnd = key.length + value.length;
    item.namespace = namespace;
    item.ttl = ttl;
    item.clientId = "bench" as ClientId;
    item.requestSeq = ++this.#sets;
    item.ackedUpTo = Math.max(0, this.#sets - inFlight);
    item.time = this.now;
    item.stamp = this.#last[shard] as Sequence;
    const evictions = store.evaluatePlain(item);
    if (evictions === undefined) throw new Error("a plain set needs more than a plain decision");
    for (const one of evictions) this.#log(one.shard, one);
    this.#log(shard, item);
  }

  /** Evaluates a request and applies its records. Returns false if there were none. */
  mutate(shard: number, request: MutationRequest): boolean {
    const store = this.stores[shard] as ShardStore;
    const last = this.#last[shard] as Sequence;
    const evaluation = store.evaluate(request, { now: this.now, last });
    if (evaluation.kind === "refuse") throw new Error(`${evaluation.code}: ${evaluation.message}`);
    if (evaluation.kind === "answer") return false;
    for (const one of evaluation.elsewhere ?? []) this.#log(one.shard, one);
    for (const record of evaluation.records) this.#log(shard, record);
    return true;
  }

  /** The driver's periodic work, which runs 40 times a second. */
  tick(): void {
    this.#background.recordRequest(systemClock.now());
    this.#reclaimer.tick();
    for (let shard = 0; shard < shardCount; shard++) {
      const store = this.stores[shard] as ShardStore;
      this.#sweep(shard, 0);
      if (
        this.now - (this.#timeLoggedAt[shard] ?? 0) >= timeRecordMs &&
        store.isExpiryDue(this.now)
      ) {
        this.#timeLoggedAt[shard] = this.now;
        this.#log(shard, { kind: "time", now: this.now });
      }
      for (const one of store.dueEvictions(overflowPerTick)) this.#log(one.shard, one);
    }
  }

  /** Items in all shards, including dead ones that are not yet freed. */
  items(): number {
    let items = 0;
    for (const store of this.stores) for (const one of store.stats()) items += one.items;
    return items;
  }

  /** Counts the shards that exceed their share of the budget. */
  shardsOverBudget(): number {
    return this.stores.filter((store) => store.stats().some((one) => one.bytes > one.shareBytes))
      .length;
  }

  #sweep(shard: number, max: number): number {
    return (this.stores[shard] as ShardStore).sweep(this.#last[shard] as Sequence, max);
  }

  #log(shard: number, record: DataRecord): void {
    const sequence = (this.#last[shard] ?? 0) + 1;
    this.#last[shard] = sequence;
    (this.stores[shard] as ShardStore).apply(sequence as Sequence, record, this.now);
  }
}
