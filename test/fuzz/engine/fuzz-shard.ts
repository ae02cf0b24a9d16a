// One shard under random steps: its replicas and the model get the same input, and every response
// is checked.

import { recordHash } from "../../../jepsen-like/world/sim/record-tap.js";
import type { Random } from "../../../src/base/random.js";
import type { DataRecord, SetRecord } from "../../../src/model/data-record.js";
import {
  type NamespaceId,
  namespaceId,
  type Sequence,
  type ShardTime,
} from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import type { MutationRequest } from "../../../src/model/shard-store.js";
import { evaluateOnFastPath, readOnFastPath } from "../../core/cache/fast-path-forms.js";
import { expectedOf } from "../../core/cache/naive-evaluate.js";
import { configRecord, emptyResult } from "../../core/cache/requests.js";
import { BudgetChecker, checkEvaluation, decodeLatin1, itemOf } from "./budget-checker.js";
import { check, checkEqual } from "./check.js";
import { type FuzzLimits, FuzzModel, type FuzzNamespace } from "./fuzz-model.js";
import type { Replicas } from "./replicas.js";
import { RequestMaker } from "./request-maker.js";
import { policies, type StepKind, type Swarm } from "./swarm.js";

const out = emptyResult();

/** The steps that concern one shard rather than its nodes. */
export type ShardStep = Exclude<StepKind, "tidy" | "starve">;

export class FuzzShard {
  readonly replicas: Replicas;
  readonly model: FuzzModel;
  readonly #random: Random;
  readonly #swarm: Swarm;
  readonly #requests: RequestMaker;
  readonly #budget: BudgetChecker;
  readonly #logsTagFloors: boolean;
  /** The handler for each kind of step. Some ignore the namespace argument. */
  readonly #steps: Readonly<Record<ShardStep, (name: string) => void>> = {
    set: (name) => this.#mutate(this.#requests.set(name, this.model, this.replicas.last)),
    get: (name) => this.#get(name),
    delete: (name) => this.#mutate(this.#requests.delete(name)),
    touch: (name) => this.#mutate(this.#requests.touch(name)),
    increment: (name) => this.#mutate(this.#requests.increment(name)),
    invalidateTags: (name) => {
      if (this.#swarm.tags.length > 0) this.#mutate(this.#requests.invalidate(name, 3));
      if (this.#logsTagFloors) this.#logTagFloor(name);
    },
    invalidateNamespace: (name) => this.#mutate(this.#requests.invalidate(name, 0)),
    wait: () => {
      this.replicas.now += this.#random.between(0, this.#random.chance(0.01) ? 50_000 : 100);
    },
    time: () => this.#logTime(),
    sweep: () => this.#sweep(),
    sweepAll: () => this.sweepAll(),
    configure: (name) => this.#configure(name),
    recreate: (name) => this.#recreate(name),
    refetch: (name) => {
      const key = this.#random.pick(this.#swarm.keys);
      this.replicas.refetch(this.#nameOf(this.#namespace(name).id, key));
    },
    tables: () => this.replicas.replaceTables(),
    join: () => this.replicas.advanceJoin(),
    handOver: () => this.replicas.handOver(),
  };
  #acked = 0;
  #configVersion = 0;
  #namespaceCount = 0;
  /** The last step's request, for failure reports. */
  lastRequest: MutationRequest | string = "";

  constructor(
    replicas: Replicas,
    options: {
      readonly random: Random;
      readonly swarm: Swarm;
      readonly limits: FuzzLimits;
      readonly logsTagFloors: boolean;
    },
  ) {
    this.replicas = replicas;
    this.#random = options.random;
    this.#swarm = options.swarm;
    this.#logsTagFloors = options.logsTagFloors;
    this.#requests = new RequestMaker(options.random, options.swarm);
    this.model = new FuzzModel(options.limits, (namespace, key) =>
      replicas.primary.hashOf(this.#nameOf(namespace, key)),
    );
    this.#budget = new BudgetChecker(this.model, replicas);
    for (const name of options.swarm.namespaces) this.#create(name);
  }

  step(kind: ShardStep): void {
    this.lastRequest = kind;
    this.#steps[kind](this.#random.pick(this.#swarm.namespaces));
  }

  /** Checks all invariants between steps, including the expensive ones. */
  check(): void {
    const { replicas, model } = this;
    replicas.checkConsistent();
    const scanned = replicas.items();
    checkEqual("items of a full scan", scanned.length, model.alive.size);
    for (const item of scanned) {
      const expected = model.find(item.namespace, decodeLatin1(item.key));
      if (expected === undefined) throw new Error(`unexpected key ${decodeLatin1(item.key)}`);
      checkEqual(`value of ${expected.key}`, decodeLatin1(item.value), expected.value);
      checkEqual(`version of ${expected.key}`, item.version, expected.version);
      checkEqual(`stamp of ${expected.key}`, item.stamp, expected.stamp);
      checkEqual(`expiry of ${expected.key}`, item.expiresAt, expected.expiresAt);
      checkEqual(`tags of ${expected.key}`, item.tags.join(), expected.tags.join());
      checkEqual(`grace of ${expected.key}`, item.graceMs, expected.graceMs);
      checkEqual(`source version of ${expected.key}`, item.sourceVersion, expected.sourceVersion);
      checkEqual(`concern of ${expected.key}`, item.insync, expected.insync);
    }
    for (const store of [replicas.primary, replicas.backup]) {
      for (const stats of store.stats()) this.#budget.checkBytes(stats);
    }
  }

  #get(name: string): void {
    const { replicas, model } = this;
    const key = this.#random.pick(this.#swarm.keys);
    const { id } = this.#namespace(name);
    const store = this.#random.chance(0.9) ? replicas.primary : replicas.backup;
    const bytes = this.#requests.keyBytes(key);
    const request = { namespace: namespaceId(id), key: bytes, time: replicas.now as ShardTime };
    const isHit =
      replicas.last % 2 === 0
        ? readOnFastPath(store, request, out)
        : store.read(request.namespace, bytes, request.time, out);
    const item = model.live(id, key, replicas.now);
    checkEqual(`a hit of ${key}`, isHit, item !== undefined);
    if (item === undefined) {
      check("a miss reveals the delete behind it", out.dependsOn >= model.deletedAt(id, key));
      check("a miss reveals what happened", out.dependsOn <= replicas.last);
      return;
    }
    checkEqual(`value of ${key}`, decodeLatin1(out.value), item.value);
    checkEqual(`version of ${key}`, out.version, item.version);
    checkEqual(`expiry of ${key}`, out.expiresAt, item.expiresAt);
    checkEqual(`what ${key} reveals`, out.dependsOn, item.insync ? item.version : 0);
  }

  #mutate(request: MutationRequest): void {
    const { replicas, model } = this;
    this.lastRequest = request;
    const moment = { now: replicas.now as ShardTime, last: replicas.last as Sequence };
    const fastRecords = evaluateOnFastPath(replicas.primary, request, moment);
    const evaluation = replicas.primary.evaluate(request, moment);
    // A dead item rejects an older stamped set only until it is freed, so both results are right.
    const isRejected = "outcome" in evaluation && evaluation.outcome.status === "CONDITION_NOT_MET";
    const unfreed = (id: number, key: string) => (isRejected ? model.findDead(id, key) : undefined);
    const expected = expectedOf(model, request, { ...moment, unfreed });
    const isFull =
      evaluation.kind === "refuse" && /^(OUT_OF_MEMORY|OVERLOADED)$/.test(evaluation.code);
    if (fastRecords !== undefined) {
      const put = expected.kind === "apply" ? expected.put : undefined;
      if (put !== undefined) this.#budget.checkVictims(put, fastRecords.slice(0, -1));
      // Each expiry scan is bounded and resumes where the last one stopped. The second decision
      // may therefore pick other victims, or too few if it may take only expired ones.
      const lacksVictims = isFull && fastRecords.length > 1 && !replicas.isOutOfMemory;
      if (!lacksVictims) {
        const records = evaluation.kind === "apply" ? evaluation.records : [];
        const lastOf = (all: readonly DataRecord[]) => all.slice(-1).map(recordHash).join();
        checkEqual("the fast path's record", lastOf(fastRecords), lastOf(records));
        checkEqual("whether the fast path evicts", fastRecords.length > 1, records.length > 1);
      }
    }
    if (isFull && expected.kind === "apply") {
      this.#budget.checkRefusal(expected.put);
      return;
    }
    checkEvaluation(request, evaluation, expected);
    if (evaluation.kind !== "apply") return;
    const put = expected.kind === "apply" ? expected.put : undefined;
    if (put !== undefined) this.#budget.checkVictims(put, evaluation.records.slice(0, -1));
    for (const record of evaluation.records) this.#apply(record);
    model.dedupe.bind(request, model.named(request.namespace)?.id);
    if (put === undefined) return;
    const set = evaluation.records.at(-1) as SetRecord;
    this.#budget.checkWithinBudget(put.namespace, () => this.#apply({ ...set, dedupe: undefined }));
  }

  /** No request causes this record, but the log in an old checkpoint may have it. */
  #logTagFloor(name: string): void {
    const { id, tags } = this.#namespace(name);
    const [oldest] = [...tags].sort((a, b) => a[1] - b[1]);
    if (oldest === undefined || tags.size < 2) return;
    const [tag, floor] = oldest;
    this.#apply({ kind: "tag-floor", namespace: namespaceId(id), tag, floor: floor as Sequence });
  }

  /** Logs a record and applies it to the model. */
  #apply(record: DataRecord): void {
    const { model } = this;
    // Decode the key first, before the stores can modify the request's buffers.
    const key = "key" in record ? decodeLatin1(record.key) : "";
    const put = record.kind === "set" ? itemOf(record) : undefined;
    const at = this.replicas.log(record);
    if (put !== undefined) model.put({ ...put, version: at });
    else if (record.kind === "evict") model.remove(record.namespace, key);
    else if (record.kind === "delete") model.delete(record.namespace, key, at);
    else if (record.kind === "invalidate-tag") model.invalidate(record.namespace, at, record.tag);
    else if (record.kind === "invalidate-namespace") model.invalidate(record.namespace, at);
    else if (record.kind === "tag-floor") model.forgetTag(record.namespace, record.tag, at);
    else if (record.kind === "touch") {
      const item = model.find(record.namespace, key);
      if (item !== undefined) item.expiresAt = record.expiresAt;
    }
    if ("dedupe" in record && record.dedupe !== undefined) {
      const { clientId, requestSeq, ackedUpTo } = record.dedupe;
      model.dedupe.record(clientId, requestSeq, ackedUpTo, at);
    }
  }

  #logTime(): void {
    const { replicas, model } = this;
    const now = replicas.now as ShardTime;
    model.pass(now, replicas.log({ kind: "time", now }));
    check("nothing is due after its time was logged", !replicas.primary.isExpiryDue(now));
  }

  /** The acknowledged sequence never goes back; only items dead by then may be freed. */
  #sweep(): void {
    const { replicas, model } = this;
    this.#acked = Math.max(this.#acked, replicas.last - this.#random.between(0, 50));
    const freeable = model.countFreeable(this.#acked);
    for (const store of replicas.stores()) {
      const freed = store.sweep(this.#acked as Sequence, this.#random.between(0, 100));
      check(
        "nothing is freed before its removal is acknowledged",
        replicas.acksImmediately || freed <= freeable,
      );
    }
  }

  /** Acknowledges everything and frees all dead items. */
  sweepAll(): void {
    const { replicas, model } = this;
    this.#acked = replicas.last;
    for (const store of replicas.stores()) {
      while (store.sweep(replicas.last as Sequence, 1_000_000) > 0);
    }
    model.dead.clear();
    for (const store of [replicas.primary, replicas.backup]) {
      for (const stats of store.stats()) this.#budget.checkBytes(stats);
    }
  }

  #configure(name: string): void {
    const random = this.#random;
    const namespace = this.#namespace(name);
    const generation = namespace.generation + (random.chance(0.1) ? 1 : 0);
    const shareItems = random.chance(0.3) ? random.between(0, this.#swarm.keys.length) : 0;
    const bounded = shareItems > 0 || random.chance(0.02);
    const config = {
      ...namespace.config,
      eviction: random.pick(policies),
      maxItems: bounded ? 1 : 0,
      ttlDefaultMs: random.pick([0, 1000]),
      writeConcern: random.pick(["async", "coherent", "insync"] as const),
    };
    const shareBytes = Math.floor(this.#swarm.shareBytesMax * random.float());
    const isFlushed = generation > namespace.generation;
    Object.assign(namespace, { config, generation, shareBytes, shareItems });
    const at = this.replicas.log(this.#configOf(namespace));
    if (isFlushed) this.model.invalidate(namespace.id, at);
    this.#trim();
  }

  /** Evicts what no longer fits, as the driver does at every tick. */
  #trim(): void {
    for (;;) {
      const records = this.replicas.primary.dueEvictions(this.#random.between(1, 50));
      if (records.length === 0) return;
      for (const record of records) this.#apply(record);
    }
  }

  #recreate(name: string): void {
    const { id } = this.#namespace(name);
    const version = ++this.#configVersion;
    const at = this.replicas.log({ kind: "drop", namespace: namespaceId(id), version });
    this.model.drop(name, id, at);
    this.#create(name);
  }

  #create(name: string): void {
    const id = ++this.#namespaceCount;
    const shareBytes = this.#swarm.shareBytesMax;
    const stamps = { all: 0, floor: 0, tags: new Map<string, number>() };
    const config = defaultNamespaceConfig;
    const namespace = { id, name, config, shareBytes, shareItems: 0, generation: 1, ...stamps };
    this.model.namespaces.set(name, namespace);
    this.model.invalidate(id, this.replicas.log(this.#configOf(namespace)));
  }

  #configOf(namespace: FuzzNamespace): DataRecord {
    return configRecord({ ...namespace, version: ++this.#configVersion });
  }

  #namespace(name: string): FuzzNamespace {
    const namespace = this.model.named(name);
    if (namespace === undefined) throw new Error(`namespace ${name} is missing`);
    return namespace;
  }

  #nameOf(namespace: number, key: string): { namespace: NamespaceId; key: Uint8Array } {
    return { namespace: namespaceId(namespace), key: Buffer.from(key, "latin1") };
  }
}
