// A node's primary shards with one namespace, used in the cache-aside pattern. Nothing is recorded
// or checked, so it is fast enough for traces.
import { utf8 } from "../../../src/base/bytes.js";
import { hash32 } from "../../../src/base/hash.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { SetRequest } from "../../../src/model/data-request.js";
import { epoch, namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import type { NamespaceConfig } from "../../../src/model/namespace-config.js";
import type {
  CacheEngine,
  Eviction,
  MutationRequest,
  ShardStore,
} from "../../../src/model/shard-store.js";
import { missCurveOf } from "../../../src/model/statistics/miss-curve.js";
import { configRecord, emptyResult, firstEpoch, setRequest } from "./requests.js";

export type PrimaryShardsOptions = {
  readonly config: Partial<NamespaceConfig> & { readonly maxBytes: number };
  /** Default: 1. */
  readonly shards?: number;
  /** Whether curves are simulated. Default: true. */
  readonly curves?: boolean;
};

type Shard = { readonly store: ShardStore; last: number };

export const testNamespace = namespaceId(7);

export class PrimaryShards {
  readonly engine: CacheEngine = createCacheEngine();
  readonly shards: readonly Shard[];
  now = 1000;
  reads = 0;
  hits = 0;
  readonly #hasCurves: boolean;
  readonly #out = emptyResult();
  #tickedAt = this.now;
  #version = 10;

  constructor({ config, shards = 1, curves = true }: PrimaryShardsOptions) {
    this.#hasCurves = curves;
    if (curves) this.engine.curves.advance(0);
    this.shards = Array.from({ length: shards }, (_, id) => {
      const shard = { store: this.engine.open(shardId(id)), last: firstEpoch - 1 };
      this.#log(shard, { kind: "epoch", epoch: epoch(1) });
      shard.store.setPrimary(true);
      return shard;
    });
    this.configure(config);
  }

  configure(config: PrimaryShardsOptions["config"]): void {
    const { length } = this.shards;
    const shareBytes = Math.floor(config.maxBytes / length);
    const shareItems = Math.floor((config.maxItems ?? 0) / length);
    this.logEverywhere(configRecord({ config, shareBytes, shareItems, version: ++this.#version }));
  }

  /** Logs a record in every shard, and frees the items that it invalidates. */
  logEverywhere(record: DataRecord): void {
    for (const shard of this.shards) {
      this.#log(shard, record);
      shard.store.sweep(sequence(shard.last), 100_000);
    }
  }

  /** Advances time, and does what a node does once a second. */
  wait(ms: number): void {
    this.now += ms;
    if (this.now - this.#tickedAt < 1000) return;
    if (this.#hasCurves) this.engine.curves.advance(this.now - this.#tickedAt);
    this.#tickedAt = this.now;
    this.logEverywhere({ kind: "time", now: shardTime(Math.floor(this.now)) });
  }

  read(key: string): boolean {
    const bytes = utf8(key);
    const isHit = this.#shardOf(bytes).store.read(testNamespace, bytes, this.#time, this.#out);
    this.reads++;
    if (isHit) this.hits++;
    return isHit;
  }

  /** Reads a key, and writes it after a miss. */
  getOrLoad(key: string, value: Uint8Array, more?: Partial<SetRequest>): void {
    if (!this.read(key)) this.send(setRequest(key, value, more));
  }

  send(request: MutationRequest & { readonly key: Uint8Array }): void {
    const shard = this.#shardOf(request.key);
    const evaluation = shard.store.evaluate(request, {
      now: this.#time,
      last: sequence(shard.last),
    });
    if (evaluation.kind === "apply") {
      this.#evict(evaluation.elsewhere ?? []);
      for (const record of evaluation.records) this.#log(shard, record);
    }
    if (!this.engine.needsEviction) return;
    for (const one of this.shards) this.#evict(one.store.dueEvictions(100_000));
    this.engine.finishEviction();
  }

  /** The hit ratios that the node expects at each scale. */
  curve(): readonly number[] {
    this.engine.curves.advance(1);
    const curve = missCurveOf([...this.engine.curves.counts().values()]);
    return curve?.missesPerSecond.map((misses) => 1 - misses / curve.readsPerSecond) ?? [];
  }

  get #time() {
    return shardTime(Math.floor(this.now));
  }

  #shardOf(key: Uint8Array): Shard {
    return this.shards[hash32(key, 1) % this.shards.length] as Shard;
  }

  #evict(evictions: readonly Eviction[]): void {
    for (const record of evictions) this.#log(this.shards[record.shard] as Shard, record);
  }

  #log(shard: Shard, record: DataRecord): void {
    shard.store.apply(sequence(++shard.last), record, this.#time);
  }
}
