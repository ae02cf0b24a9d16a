// The subject of the pause benchmark: a full cache (10 M items by default) under mixed load. An
// idle instance of the same program runs next to it.

import { Random } from "../../../src/base/random.js";
import type { ShardTime } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { evictionsOf } from "../../../src/model/statistics/namespace-stats.js";
import { type LoadResult, runLoad } from "./event-loop.js";
import {
  ShardedEngine,
  setRequest,
  shardCount,
  shardOf,
  tagInvalidation,
} from "./sharded-engine.js";
import type { SubjectApi } from "./subject.js";
import { keyLength, valueLength, writeKey } from "./workload.js";

/** Requests per second of the mixed load. */
const requestsPerSecond = 50_000;
/** Every twentieth item has one of these tags. */
const tagCount = 10_000;
const taggedEvery = 20;
const tagInvalidationsPerSecond = 10;
/** Far below the insert rate, so that the cache stays full and most inserts evict. */
const expirationsPerSecond = 1000;
const dayMs = 24 * 3_600_000;

/** The result of a run under load. */
export type MixedResult = LoadResult & {
  readonly items: number;
  /** Samples in which usage exceeded the budget; must be 0. */
  readonly overBudget: number;
  readonly evictions: number;
  readonly expirations: number;
  readonly residentPerFootprint: number;
};

/** The result of reclaiming expired items. */
export type SurgeResult = LoadResult & {
  readonly items: number;
  /**
   * Milliseconds from the simultaneous expiry until the last item was freed; null if unfinished.
   */
  readonly reclaimedMs: number | null;
};

/** The result of an eviction policy change. */
export type SwitchResult = LoadResult & {
  readonly items: number;
  readonly lost: number;
  /** Milliseconds taken to reconfigure all shards sequentially. */
  readonly appliedMs: number;
};

const noop = () => undefined;

/** An idle process that only monitors its event loop. */
export function idleSubject(): SubjectApi {
  return { run: (ms) => runLoad({ ms, perSecond: 0, request: noop, tick: noop }) };
}

/** A node that is as full as its budget allows. */
export function pauseSubject(items: number): SubjectApi {
  const load = new MixedLoad(items, items * footprint());
  return {
    fill: () => load.fill(),
    run: (ms) => load.run(ms),
  };
}

/** The accounted size of one item, in bytes. */
function footprint(): number {
  const node = new ShardedEngine(2 ** 30);
  node.mutate(0, setRequest(new Uint8Array(keyLength), new Uint8Array(valueLength), 1));
  return node.engine.bytesUsed();
}

class MixedLoad {
  readonly #node: ShardedEngine;
  readonly #random = new Random(7);
  readonly #key = new Uint8Array(keyLength);
  readonly #value = new Uint8Array(valueLength);
  readonly #items: number;
  /** TTLs are uniformly distributed up to this limit. */
  readonly #ttlMsMax: number;
  /** Items beyond this number were never set. */
  #newest = 0;
  #overBudget = 0;
  #invalidatedAt = 0;

  constructor(items: number, maxBytes: number) {
    this.#node = new ShardedEngine(maxBytes);
    this.#items = items;
    this.#ttlMsMax = (1000 * items) / expirationsPerSecond;
  }

  /** Sets items until every shard has had to evict; returns how many there are. */
  fill(): number {
    // Keys are unevenly distributed, so a small surplus is needed to fill every shard.
    const target = Math.ceil(this.#items * 1.02);
    while (this.#newest < target) this.#set(this.#newest++);
    return this.#node.items();
  }

  async run(ms: number): Promise<MixedResult> {
    const clockOffset = this.#node.now - performance.now();
    const before = this.#counts();
    this.#overBudget = 0;
    const result = await runLoad({
      ms,
      perSecond: requestsPerSecond,
      request: () => this.#request(),
      tick: (now) => {
        this.#node.now = Math.floor(clockOffset + now) as ShardTime;
        this.#tick(now);
      },
    });
    const after = this.#counts();
    return {
      ...result,
      items: this.#node.items(),
      overBudget: this.#overBudget,
      evictions: after.evictions - before.evictions,
      expirations: after.expirations - before.expirations,
      residentPerFootprint: process.memoryUsage.rss() / this.#node.engine.bytesUsed(),
    };
  }

  /** The mix: 70% gets, 10% overwrites, 15% inserts, 3% deletes and 2% touches. */
  #request(): void {
    const node = this.#node;
    const draw = this.#random.between(0, 99);
    if (draw < 15) {
      this.#set(this.#newest++);
      return;
    }
    // Newer items are requested more often.
    const age = Math.floor(this.#items * this.#random.float() * this.#random.float());
    const n = Math.max(0, this.#newest - 1 - age);
    if (draw < 25) {
      this.#set(n);
      return;
    }
    writeKey(this.#key, n);
    const shard = shardOf(this.#key);
    if (draw < 95) node.read(shard, this.#key);
    else if (draw < 98) {
      node.mutate(shard, { kind: "delete", namespace: "bench", key: this.#key });
    } else {
      const ttl = this.#random.between(1, this.#ttlMsMax);
      const rest = { writeConcern: undefined, identity: undefined };
      node.mutate(shard, { kind: "touch", namespace: "bench", key: this.#key, ttl, ...rest });
    }
  }

  #set(n: number): void {
    writeKey(this.#key, n);
    this.#value.fill(n & 0xff);
    const tags = n % taggedEvery === 0 ? [`tag-${(n / taggedEvery) % tagCount}`] : [];
    const ttl = this.#random.between(1, this.#ttlMsMax);
    this.#node.mutate(shardOf(this.#key), setRequest(this.#key, this.#value, ttl, tags));
  }

  #tick(now: number): void {
    this.#node.tick();
    if (this.#node.engine.bytesUsed() > this.#node.maxBytes) this.#overBudget++;
    if (now - this.#invalidatedAt < 1000 / tagInvalidationsPerSecond) return;
    this.#invalidatedAt = now;
    if (this.#node.shardsOverBudget() > 0) this.#overBudget++;
    const tag = `tag-${this.#random.between(0, tagCount - 1)}`;
    for (let shard = 0; shard < shardCount; shard++) {
      this.#node.mutate(shard, tagInvalidation(shard, tag));
    }
  }

  #counts(): { evictions: number; expirations: number } {
    const counts = { evictions: 0, expirations: 0 };
    for (const store of this.#node.stores) {
      for (const one of store.stats()) {
        counts.evictions += evictionsOf(one);
        counts.expirations += one.expirations;
      }
    }
    return counts;
  }
}

/** A node with `items` long-lived items, and as many that expire simultaneously. */
export function surgeSubject(items: number): SubjectApi {
  const node = new ShardedEngine(16 * 2 ** 30);
  const key = new Uint8Array(keyLength);
  const value = new Uint8Array(valueLength);
  /** Footprint of the long-lived items. */
  let persistentBytes = 0;
  const fill = (from: number, ttl: number) => {
    for (let n = from; n < from + items; n++) {
      writeKey(key, n);
      node.mutate(shardOf(key), setRequest(key, value, ttl));
    }
  };
  const tickFrom = (clockOffset: number) => (now: number) => {
    node.now = Math.floor(clockOffset + now) as ShardTime;
    node.tick();
  };
  return {
    fill: () => {
      fill(0, dayMs);
      persistentBytes = node.engine.bytesUsed();
      fill(items, 1);
    },
    expire: async (ms): Promise<SurgeResult> => {
      const startedAt = performance.now();
      const advance = tickFrom(node.now + 1 - startedAt);
      let reclaimedMs: number | null = null;
      const tick = (now: number) => {
        advance(now);
        const isFreed = node.engine.bytesUsed() <= persistentBytes;
        if (reclaimedMs === null && isFreed) reclaimedMs = performance.now() - startedAt;
      };
      const result = await runLoad({ ms, perSecond: 0, request: noop, tick });
      return { ...result, items, reclaimedMs };
    },
    switchPolicy: async (ms): Promise<SwitchResult> => {
      const before = node.items();
      const clockOffset = node.now - performance.now();
      let appliedMs = 0;
      const tick = (now: number) => {
        if (appliedMs === 0) {
          node.configure(defaultNamespaceConfig.eviction === "lfu" ? "lru" : "lfu");
          appliedMs = performance.now() - now;
        }
        tickFrom(clockOffset)(now);
      };
      const result = await runLoad({ ms, perSecond: 0, request: noop, tick });
      return { ...result, items: before, lost: before - node.items(), appliedMs };
    },
  };
}
