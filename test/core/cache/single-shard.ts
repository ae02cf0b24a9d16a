// A store driven like a primary, without a model: it evaluates requests, and logs, applies and
// retains records. Used by directed tests and to feed replicas.
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import {
  type CacheEngineOptions,
  createCacheEngine,
} from "../../../src/core/cache/cache-engine.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import {
  epoch,
  namespaceId,
  type Sequence,
  sequence,
  shardId,
  shardTime,
} from "../../../src/model/ids.js";
import type {
  CacheEngine,
  Evaluation,
  MutationRequest,
  ShardStore,
} from "../../../src/model/shard-store.js";
import { type ConfigOptions, configRecord, emptyResult, firstEpoch } from "./requests.js";

export type SingleShardOptions = CacheEngineOptions & {
  /** The namespace's config record; the default has id 7, name `n`, and default settings. */
  readonly config?: ConfigOptions;
};

export class SingleShard {
  readonly engine: CacheEngine;
  readonly store: ShardStore;
  readonly records: { sequence: Sequence; record: DataRecord }[] = [];
  last: number;
  now = 1000;
  /** Each invariant check reads every item, so tests with many items check less often. */
  recordsPerCheck = 1;

  constructor(options: SingleShardOptions = {}, firstSequence = firstEpoch) {
    this.engine = createCacheEngine(options);
    this.store = this.engine.open(shardId(0));
    this.last = firstSequence - 1;
    this.log({ kind: "epoch", epoch: epoch(1) });
    this.log(configRecord(options.config));
  }

  /** Logs and applies one record. */
  log(record: DataRecord): number {
    this.last++;
    this.store.apply(sequence(this.last), record, shardTime(this.now));
    this.records.push({ sequence: sequence(this.last), record });
    if (this.last % this.recordsPerCheck === 0) checkStore(this.store);
    return this.last;
  }

  configure(options: ConfigOptions): void {
    this.log(configRecord(options));
  }

  evaluate(request: MutationRequest): Evaluation {
    const context = { now: shardTime(this.now), last: sequence(this.last) };
    return this.store.evaluate(request, context);
  }

  /** Evaluates a request and logs the resulting records. */
  send(request: MutationRequest): Evaluation {
    const evaluation = this.evaluate(request);
    const records = evaluation.kind === "answer" ? [] : (evaluation.records ?? []);
    for (const record of records) this.log(record);
    return evaluation;
  }

  /** A rejected request's error code and message, in one line. */
  refusal(request: MutationRequest): string {
    const evaluation = this.evaluate(request);
    if (evaluation.kind !== "refuse") return evaluation.kind;
    return `${evaluation.code}: ${evaluation.message}`;
  }

  /** The result of a read, or undefined on a miss. */
  read(key: string, namespace = 7) {
    const out = emptyResult();
    const hit = this.store.read(namespaceId(namespace), utf8(key), shardTime(this.now), out);
    if (!hit) return undefined;
    const { version, expiresAt, writtenAt, dependsOn } = out;
    return { version, expiresAt, writtenAt, dependsOn, value: fromUtf8(out.value) };
  }

  /** The sequence that a miss reveals. */
  missDependsOn(key: string, namespace = 7): number {
    const out = emptyResult();
    const hit = this.store.read(namespaceId(namespace), utf8(key), shardTime(this.now), out);
    return hit ? Number.NaN : out.dependsOn;
  }

  /** Returns those of `keys` that are stored, without affecting the eviction order. */
  storedKeys(keys: readonly string[], namespace = 7): string[] {
    return keys.filter((key) =>
      this.store.copyOf({ namespace: namespaceId(namespace), key: utf8(key) }),
    );
  }

  stats(namespace = 7) {
    return this.store.stats().find((one) => one.namespace === namespace);
  }

  digest(): number {
    return digestOf(this.store, shardTime(this.now));
  }

  tick(): void {
    this.log({ kind: "time", now: shardTime(this.now) });
  }
}
