// A primary's store, a backup's store and the naive model, driven by the same steps: every
// response, every record, every item and every budget is compared after each step.

import { expect } from "vitest";
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { Reader, Writer } from "../../../src/base/binary.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { DataRecord, MutationOutcome, SetRecord } from "../../../src/model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../../src/model/data-record-codec.js";
import { epoch, namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import type { Evaluation, MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import { NaiveOrder } from "./eviction/naive-order.js";
import { asReceived, evaluateOnFastPath, readOnFastPath } from "./fast-path-forms.js";
import { expectedOf } from "./naive-evaluate.js";
import { type Expected, type NaiveItem, NaiveShard, naiveFootprint } from "./naive-shard.js";
import { configRecord, emptyResult, firstEpoch } from "./requests.js";
import { requestOf } from "./step-requests.js";
import { keyNames, namespaceNames, type Step } from "./steps.js";

export const smallLimits = {
  keyStampBuckets: 2 ** 13,
  dedupe: { clientsMax: 3, rowsPerClientMax: 3, sessionMs: 250 },
};

/** The granularity of expiry detection, in shard time. */
const expiryGranularityMs = 1024;

/** Cheaper than expect, which would dominate the time of a run. */
function assertEqual(what: string, actual: unknown, expected: unknown): void {
  if (actual === expected) return;
  throw new Error(`${what}: found ${String(actual)}, expected ${String(expected)}`);
}

export class ShardWorld {
  readonly engine = createCacheEngine({ limits: smallLimits });
  readonly primary: ShardStore = this.engine.open(shardId(1));
  readonly #backupEngine = createCacheEngine({ limits: smallLimits });
  readonly backup: ShardStore = this.#backupEngine.open(shardId(1));
  readonly model = new NaiveShard(smallLimits.dedupe);
  /** Called with every record after the primary applied it. */
  onRecord: (at: number, record: DataRecord, now: number) => void = () => {};
  last = firstEpoch - 1;
  now = 1000;
  /** Whether acknowledgements reach the backup late, so that it holds dead items for longer. */
  readonly #lagging: boolean;
  #configVersion = 10;
  #nextNamespace = 1;
  readonly #buckets = new Set<number>();

  constructor(options: { readonly lagging: boolean }) {
    this.#lagging = options.lagging;
    this.log({ kind: "epoch", epoch: epoch(1) });
    for (const name of namespaceNames) this.#create(name);
  }

  /** Gives a record its sequence and applies it to both stores, but not to the model. */
  log(record: DataRecord): number {
    if (!this.#lagging) this.backup.sweep(sequence(this.last), 0);
    this.last++;
    const writer = new Writer();
    encodeDataRecord(writer, record);
    const received = decodeDataRecord(new Reader(writer.finish()));
    const [at, time] = [sequence(this.last), shardTime(this.now)];
    this.primary.apply(at, asReceived(at, time, record), time);
    this.backup.apply(at, received, time);
    this.onRecord(this.last, record, this.now);
    return this.last;
  }

  /** The request of a step, or undefined when it is not a request. */
  requestOf(step: Step, last = this.last): MutationRequest | undefined {
    switch (step.op) {
      case "set":
      case "delete":
      case "touch":
      case "increment":
      case "invalidate":
        return requestOf(step, this.model, last);
      default:
        return undefined;
    }
  }

  run(step: Step): void {
    switch (step.op) {
      case "get":
        this.#get(step.ns, step.key);
        break;
      case "wait":
        this.now += step.ms;
        break;
      case "time":
        this.#logTime();
        break;
      case "sweep":
        this.#sweep(step.lag);
        break;
      case "config":
        this.#configure(step);
        break;
      case "recreate":
        this.#recreate(step.ns);
        break;
      default:
        this.#mutate(requestOf(step, this.model, this.last));
    }
    this.check();
  }

  /** Checks all invariants between steps. */
  check(): void {
    checkStore(this.primary);
    checkStore(this.backup);
    const now = shardTime(this.now);
    assertEqual("the backup's digest", digestOf(this.backup, now), digestOf(this.primary, now));
    for (const namespace of this.model.namespaces) {
      for (const store of this.#lagging ? [this.primary] : [this.primary, this.backup]) {
        const stats = store.stats().find((one) => one.namespace === namespace.id);
        const itemsMax =
          namespace.config.maxItems === 0 ? Number.POSITIVE_INFINITY : namespace.shareItems;
        const { bytes = Number.POSITIVE_INFINITY, items = Number.POSITIVE_INFINITY } = stats ?? {};
        assertEqual("bytes within the share", bytes <= namespace.shareBytes, true);
        assertEqual("items within the share", items <= itemsMax, true);
      }
      const held = this.primary.stats().find((one) => one.namespace === namespace.id);
      assertEqual("Σ footprint", held?.bytes, this.model.bytesOf(namespace.id));
      assertEqual("items", held?.items, this.model.countOf(namespace.id));
      for (const key of keyNames) this.#compareItem(namespace.id, key);
    }
  }

  #compareItem(namespace: number, key: string): void {
    const name = { namespace: namespaceId(namespace), key: utf8(key) };
    const item = this.model.find(namespace, key);
    const expected = item === undefined || this.model.isDead(item) ? undefined : item;
    for (const store of [this.primary, this.backup]) {
      const copy = store.copyOf(name);
      if (copy === undefined || expected === undefined) {
        assertEqual(`presence of ${key}`, copy === undefined, expected === undefined);
        continue;
      }
      const { writtenAt: _at, frequency: _uses, ...seen } = copy;
      const readable = { ...seen, key: fromUtf8(copy.key), value: fromUtf8(copy.value) };
      const fields = Object.entries(readable).filter(([field]) => field in expected);
      for (const [field, value] of fields) {
        assertEqual(
          `${field} of ${key}`,
          String(value),
          String(expected[field as keyof typeof expected]),
        );
      }
    }
  }

  #get(ns: string, key: string): void {
    const namespace = this.model.named(ns);
    if (namespace === undefined) return;
    const item = this.model.live(namespace.id, key, this.now);
    const out = emptyResult();
    const id = namespaceId(namespace.id);
    const hit = readOnFastPath(
      this.primary,
      { namespace: id, key: utf8(key), time: shardTime(this.now) },
      out,
    );
    expect(hit).toBe(item !== undefined);
    if (item === undefined) {
      const stored = this.model.find(namespace.id, key);
      const invalidations = stored === undefined ? [] : this.model.invalidatedAt(stored);
      if (invalidations.length > 0)
        expect(out.dependsOn).toBeGreaterThanOrEqual(Math.min(...invalidations));
      expect(out.dependsOn).toBeLessThanOrEqual(this.last);
      return;
    }
    namespace.order.hit(key);
    expect(fromUtf8(out.value)).toBe(item.value);
    expect([out.version, out.expiresAt]).toEqual([item.version, item.expiresAt]);
    expect(out.dependsOn).toBe(item.insync ? item.version : 0);
  }

  #mutate(request: MutationRequest): void {
    const at = { now: this.now, last: this.last };
    const expected = expectedOf(this.model, request, at);
    const context = { now: shardTime(this.now), last: sequence(this.last) };
    const before = digestOf(this.primary, context.now);
    const actual = this.primary.evaluate(request, context);
    expect(digestOf(this.primary, context.now), "evaluate changes nothing").toBe(before);
    expect(this.primary.evaluate(request, context), "evaluate is repeatable").toEqual(actual);
    this.#comparePlain(request, actual);
    const identified = "identity" in request && request.identity !== undefined;
    if (identified && expected.kind === "answer" && expected.status !== "REPEATED") {
      this.#compareNoOp(actual, expected);
    } else {
      this.#compareEvaluation(actual, expected);
    }
    if (actual.kind !== "apply") return;
    if (expected.kind === "apply" && expected.put !== undefined) {
      this.#checkVictims(actual.records, expected.put);
    }
    for (const record of actual.records) this.#applyToModel(record, this.log(record));
    this.model.dedupe.bind(request, this.model.named(request.namespace)?.id);
  }

  /** The fast path must produce the same record for a plain set as the general path. */
  #comparePlain(request: MutationRequest, actual: Evaluation): void {
    const context = { now: shardTime(this.now), last: sequence(this.last) };
    const plain = evaluateOnFastPath(this.primary, request, context);
    if (plain === undefined) return;
    const records = actual.kind === "apply" ? actual.records : [];
    expect(plain.map(bytesOfRecord)).toEqual(records.map(bytesOfRecord));
  }

  /** A no-op request is logged too, so that its retry can be deduplicated. */
  #compareNoOp(actual: Evaluation, expected: Extract<Expected, { kind: "answer" }>): void {
    expect(actual).toMatchObject({
      kind: "apply",
      existed: false,
      outcome: { status: expected.status, value: expected.version },
      records: [{ kind: "outcome", dedupe: { outcome: { status: expected.status } } }],
    });
  }

  #compareEvaluation(actual: Evaluation, expected: Expected): void {
    const context = JSON.stringify({ actual, expected });
    expect(actual.kind, context).toBe(expected.kind);
    if (actual.kind === "refuse" && expected.kind === "refuse") {
      expect(actual.code).toBe(expected.code);
      expect(actual.message).not.toBe("");
    } else if (actual.kind === "answer" && expected.kind === "answer") {
      expect([actual.status, actual.version]).toEqual([expected.status, expected.version]);
      expect(actual.dependsOn).toBeGreaterThanOrEqual(actual.version);
      expect(actual.dependsOn).toBeLessThanOrEqual(this.last);
    } else if (actual.kind === "apply" && expected.kind === "apply") {
      const { existed, insync } = actual;
      const outcome: MutationOutcome = actual.outcome;
      expect({ existed, insync, outcome }, context).toEqual({
        existed: expected.existed,
        insync: expected.insync,
        outcome: expected.outcome,
      });
    }
  }

  /**
   * Checks that evictions are minimal, take long-expired items first, and then follow the policy.
   */
  #checkVictims(records: readonly DataRecord[], put: Omit<NaiveItem, "version">): void {
    const namespace = this.model.namespaces.find((one) => one.id === put.namespace);
    const victims = records.filter((record) => record.kind === "evict");
    expect(records.length).toBe(victims.length + 1);
    if (namespace === undefined) throw new Error("the model lacks the namespace");
    const items = victims.map((record) => {
      const item = this.model.find(record.namespace, fromUtf8(record.key));
      if (item === undefined) throw new Error("a victim does not exist");
      expect(item.namespace).toBe(put.namespace);
      expect(item.key, "the replaced item is not evicted").not.toBe(put.key);
      return item;
    });
    const replaced = this.model.find(put.namespace, put.key);
    const fits = (evicted: readonly NaiveItem[]) => {
      const bytes = this.model.bytesOf(namespace.id) + naiveFootprint(put);
      const freed = [...evicted, ...(replaced ? [replaced] : [])];
      const left = freed.reduce((sum, item) => sum - naiveFootprint(item), bytes);
      const count = this.model.countOf(namespace.id) + 1 - freed.length;
      const itemsMax =
        namespace.config.maxItems === 0 ? Number.POSITIVE_INFINITY : namespace.shareItems;
      return left <= namespace.shareBytes && count <= itemsMax;
    };
    expect(fits(items), "the victims make enough room").toBe(true);
    if (items.length > 0) expect(fits(items.slice(0, -1)), "eviction is minimal").toBe(false);
    this.#checkOrder(items, put.key);
  }

  #checkOrder(victims: readonly NaiveItem[], replaced: string): void {
    const first = victims[0];
    if (first === undefined) return;
    const namespace = this.model.namespaces.find((one) => one.id === first.namespace);
    const isExpired = (item: NaiveItem) => item.expiresAt !== 0 && item.expiresAt <= this.now;
    const firstLive = victims.findIndex((item) => !isExpired(item));
    if (firstLive < 0) return;
    const expiredFirst = victims.slice(0, firstLive).map((item) => item.key);
    const others = victims.slice(firstLive).map((item) => item.key);
    const candidates = namespace?.order.keys().filter((key) => {
      const item = this.model.find(first.namespace, key);
      if (item === undefined || key === replaced || expiredFirst.includes(key)) return false;
      return namespace.config.eviction !== "none" || this.model.isDead(item) || isExpired(item);
    });
    expect(others, "the policy's order").toEqual(candidates?.slice(0, others.length));
    // Expiry is detected at the next time boundary. Until then the item keeps its eviction rank.
    const isDetected = ({ expiresAt }: NaiveItem) =>
      expiresAt !== 0 &&
      Math.ceil(expiresAt / expiryGranularityMs) <= Math.floor(this.now / expiryGranularityMs);
    const overdue = this.model.items.filter(
      (item) => item.namespace === first.namespace && item.key !== replaced && isDetected(item),
    );
    const left = overdue.map((item) => item.key).filter((key) => !expiredFirst.includes(key));
    expect(left, "long-expired items are freed").toEqual([]);
  }

  #applyToModel(record: DataRecord, at: number): void {
    const { model } = this;
    if (record.kind === "evict") model.remove(record.namespace, fromUtf8(record.key), true);
    else if (record.kind === "delete") model.delete(record.namespace, fromUtf8(record.key), at);
    else if (record.kind === "invalidate-tag") model.invalidate(record.namespace, at, record.tag);
    else if (record.kind === "invalidate-namespace") model.invalidate(record.namespace, at);
    else if (record.kind === "touch") {
      const item = model.find(record.namespace, fromUtf8(record.key));
      if (item !== undefined) item.expiresAt = record.expiresAt;
      model.namespaces.find((one) => one.id === record.namespace)?.order.hit(item?.key ?? "");
    } else if (record.kind === "set") this.#putInModel(record, at);
    if ("dedupe" in record && record.dedupe !== undefined) {
      const { clientId, requestSeq, ackedUpTo } = record.dedupe;
      model.dedupe.record(clientId, requestSeq, ackedUpTo, at);
    }
  }

  #putInModel(record: SetRecord, at: number): void {
    const { namespace, expiresAt, stamp, tags, graceMs, sourceVersion, insync } = record;
    this.model.put({
      namespace,
      key: fromUtf8(record.key),
      value: fromUtf8(record.value),
      version: at,
      ...{ expiresAt, stamp, tags, graceMs, sourceVersion, insync },
      isLoaded: record.isLoaded ? true : undefined,
    });
  }

  #logTime(): void {
    const now = shardTime(this.now);
    const due = this.model.items.filter((item) => item.expiresAt !== 0 && item.expiresAt <= now);
    // Expiry is detected up to about a second late.
    if (due.length > 0) expect(this.primary.isExpiryDue(shardTime(now + 2000))).toBe(true);
    this.log({ kind: "time", now });
    this.model.advanceTime(this.now);
    expect(this.primary.isExpiryDue(now)).toBe(false);
  }

  /** The primary frees all dead items, and the backup only some. */
  #sweep(lag: number): void {
    const dead = this.model.items.filter((item) => this.model.isDead(item));
    const bytesBefore = this.engine.bytesUsed();
    const freed = this.primary.sweep(sequence(this.last), 1000);
    expect(freed).toBeGreaterThanOrEqual(dead.length);
    for (const item of dead) this.model.remove(item.namespace, item.key, false);
    const used = this.primary.stats().reduce((sum, one) => sum + one.bytes, 0);
    expect(this.engine.bytesUsed(), "dropped namespaces return their memory").toBe(used);
    expect(bytesBefore).toBeGreaterThanOrEqual(used);
    this.backup.sweep(sequence(this.last), lag % 2);
  }

  #configure(step: Extract<Step, { op: "config" }>): void {
    const namespace = this.model.named(step.ns);
    if (namespace === undefined) return;
    const config = { ...namespace.config, eviction: step.policy, maxItems: step.items };
    const generation = namespace.generation + (step.flush ? 1 : 0);
    const at = this.log(
      configRecord({
        id: namespace.id,
        name: step.ns,
        version: ++this.#configVersion,
        generation,
        config,
        shareBytes: step.bytes,
        shareItems: step.items,
      }),
    );
    namespace.order.switchTo(step.policy);
    Object.assign(namespace, { config, generation });
    Object.assign(namespace, { shareBytes: step.bytes, shareItems: step.items });
    if (step.flush) this.model.invalidate(namespace.id, at);
    this.#trimToBudget(step);
    // The flushed items are not freed yet, because the flush is acknowledged only after it is
    // applied.
    if (!this.#lagging) this.backup.sweep(sequence(this.last), 1000);
  }

  /** A policy that never evicts cannot shrink, so restore the share, as an operator would. */
  #trimToBudget(step: Extract<Step, { op: "config" }>): void {
    for (;;) {
      const records = this.primary.dueEvictions(2);
      expect(records.length).toBeLessThanOrEqual(2);
      if (records.length === 0) break;
      for (const record of records) this.#applyToModel(record, this.log(record));
    }
    const namespace = this.model.named(step.ns);
    if (step.policy !== "none" || namespace === undefined) return;
    const bytes = this.model.bytesOf(namespace.id);
    const items = this.model.countOf(namespace.id);
    const tooMany = step.items !== 0 && items > step.items;
    const extra = { bytes: Math.max(step.bytes, bytes), items: tooMany ? items : step.items };
    if (extra.bytes === step.bytes && extra.items === step.items) return;
    this.#configure({ ...step, ...extra, flush: false });
  }

  #recreate(name: string): void {
    const namespace = this.model.named(name);
    if (namespace === undefined) return;
    const id = namespaceId(namespace.id);
    this.log({ kind: "drop", namespace: id, version: ++this.#configVersion });
    this.model.drop(namespace.id);
    this.#create(name);
  }

  #create(name: string): void {
    const id = this.#freeId();
    const config = { ...defaultNamespaceConfig, eviction: "lru", ttlDefaultMs: 200 } as const;
    const shareBytes = 1200;
    const version = ++this.#configVersion;
    const at = this.log(configRecord({ id, name, version, config, shareBytes, shareItems: 0 }));
    const order = new NaiveOrder("lru");
    const created = { id, name, config, shareBytes, shareItems: 0, generation: 1, order };
    this.model.namespaces.push(created);
    this.model.invalidate(id, at);
  }

  /** A namespace id whose keys share no key stamp bucket, since the model tracks exact keys. */
  #freeId(): number {
    for (;;) {
      const id = this.#nextNamespace++;
      const buckets = keyNames.map((key) => {
        const name = { namespace: namespaceId(id), key: utf8(key) };
        return this.primary.hashOf(name) % smallLimits.keyStampBuckets;
      });
      if (new Set([...this.#buckets, ...buckets]).size < this.#buckets.size + buckets.length) {
        continue;
      }
      for (const bucket of buckets) this.#buckets.add(bucket);
      return id;
    }
  }
}

function bytesOfRecord(record: DataRecord): Uint8Array {
  const writer = new Writer();
  encodeDataRecord(writer, record);
  return writer.finish();
}
