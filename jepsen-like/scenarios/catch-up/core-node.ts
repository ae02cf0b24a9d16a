// One replica of the core fuzzer: the real store, replication and write-behind queue, with the few
// lines of the shard driver that connect them.

import type { Random } from "../../../src/base/random.js";
import { type Instant, instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CheckpointReader } from "../../../src/core/replication/checkpoint-reader.js";
import type { Send } from "../../../src/core/replication/ready.js";
import {
  Replica,
  type ReplicaOptions,
  type ReplicationSettings,
} from "../../../src/core/replication/replica.js";
import type { RestoredReplica } from "../../../src/core/replication/sealed-replica.js";
import { ConfigLog, type ConfigSource } from "../../../src/driver/shard/config-records.js";
import { ShardFlushes } from "../../../src/driver/shard/shard-flushes.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import { type Sequence, shardId, slot } from "../../../src/model/ids.js";
import { ReadResult } from "../../../src/model/read-result.js";
import type { Member, Merge, Shard } from "../../../src/model/shard-map.js";
import type { CacheEngine, MutationRequest, ShardStore } from "../../../src/model/shard-store.js";
import type { ReplicaAudit } from "../../invariants/replica-audit.js";
import { checkRefusal } from "../../invariants/store-checks.js";
import type { Scheduler } from "../../world/sim/scheduler.js";
import { behind } from "../data/namespaces.js";

/** What the nodes of a run share. */
export type CoreEnvironment = {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly audit: ReplicaAudit;
  readonly engine: Parameters<typeof createCacheEngine>[0];
  readonly settings: ReplicationSettings;
  readonly clusterVersion: number;
};

export type CoreState = ConfigSource & {
  readonly shard: Shard;
};

/** A merge replaces all of these. */
type ShardParts = {
  readonly store: ShardStore;
  readonly replica: Replica;
  readonly configs: ConfigLog;
  readonly flushes: ShardFlushes;
};

/** The nodes with read replicas. They share a region, so one relays records to the other. */
export const remoteNodes: readonly string[] = ["r1", "r2"];

export class CoreNode {
  readonly shard = shardId(0);
  readonly member: Member;
  /** Control states that it has yet to apply. */
  readonly unapplied: CoreState[] = [];
  record: Shard | undefined;
  isIsolated = false;
  hasLease = true;
  delayMs = 0;
  readonly #environment: CoreEnvironment;
  readonly #engine: CacheEngine;
  /** An empty primary. It lends its budget, so that the shard can exceed its own share. */
  readonly #lender: ShardStore;
  readonly #send: Send;
  readonly #rounds = { round: 0 };
  #parts: ShardParts;

  constructor(environment: CoreEnvironment, self: Member, send: Send, checkpoint: Uint8Array[]) {
    this.#send = send;
    this.#environment = environment;
    this.member = self;
    this.#engine = createCacheEngine(environment.engine);
    this.#engine.setClusterVersion(environment.clusterVersion);
    this.#lender = this.#engine.open(shardId(1));
    this.#lender.setPrimary(true);
    const store = this.#engine.open(this.shard);
    const copy = restore(store, checkpoint);
    this.#parts = this.#open(store, { restored: copy && { replica: copy, now: this.now } });
  }

  get store(): ShardStore {
    return this.#parts.store;
  }

  get replica(): Replica {
    return this.#parts.replica;
  }

  get now(): Instant {
    return instant(this.#environment.scheduler.now);
  }

  get mayServe(): boolean {
    return this.hasLease && this.replica.isPrimary();
  }

  configure(state: CoreState): void {
    const { shard } = state;
    const { merge } = shard;
    if (this.record && merge && merge !== this.record.merge) this.#parts = this.#merge(merge);
    const { record, replica } = this;
    if (record && record.slots.hi > shard.slots.hi) this.#engine.fork(this.shard, shard.slots, []);
    this.record = shard;
    replica.configure(shard, this.now);
    this.store.setPrimary(replica.role() === "primary", replica.releasing());
    if (record?.epoch !== shard.epoch) {
      this.hasLease = true;
      this.#parts.configs.beginEpoch();
      this.#parts.flushes.restart();
    }
    if (!replica.isPrimary()) return;
    this.append(this.#parts.configs.takeMissing(state, shard.slots, undefined));
    const rest = { lo: slot(shard.slots.hi + 1), hi: slot(16_383) };
    for (const config of new ConfigLog(this.#lender).takeMissing(state, rest, undefined)) {
      this.#lender.apply(replica.last(), config, replica.shardTime(this.now));
    }
  }

  append(records: readonly DataRecord[]): Sequence {
    return records.length > 0 ? this.replica.log(records, this.now) : this.replica.last();
  }

  tick(): void {
    const { random, scheduler, audit } = this.#environment;
    this.replica.tick(this.now);
    this.replica.sweep(random.pick([0, 0, 8, 256]));
    if (random.chance(0.3)) this.#engine.maintain();
    if (random.chance(0.5)) this.#engine.writeDeferred();
    audit.observe(this.member.node, this);
    if (!this.mayServe) return;
    this.append(this.store.dueEvictions(4));
    const id = this.store.resolve(behind)?.id;
    for (const flush of id === undefined
      ? []
      : this.#parts.flushes.takeReady(new Set([id]), this.now)) {
      const written = { kind: "written", refused: new Map() } as const;
      scheduler.after(random.pick([1, 40, 40, 300]), () => flush.onComplete(written, this.now));
    }
  }

  /** Returns the lease of a load that has missed. */
  execute(request: DataRequest): Sequence | undefined {
    const { store, replica } = this;
    const now = replica.shardTime(this.now);
    const namespace = store.resolve(request.namespace)?.id;
    if (namespace === undefined || request.kind === "scan" || request.kind === "refused") return;
    if (request.kind === "get" || request.kind === "load") {
      const name = { namespace, key: request.key };
      const read = new ReadResult();
      if (store.read(namespace, request.key, now, read) || request.kind === "get") return;
      // A miss is not reported until the delete that caused it is acknowledged.
      if (store.dirtyItem(name) !== undefined || read.dependsOn > replica.acked()) return;
      const lease = store.leaseAvailability(name, now, request.leaseMs);
      return lease.kind === "free" ? this.append([lease.record]) : undefined;
    }
    const result = store.evaluate(this.#withPolicy(request), { now, last: replica.last() });
    if (result.kind === "refuse") checkRefusal(result);
    if (result.kind !== "answer") this.append(result.records ?? []);
    return undefined;
  }

  #open(store: ShardStore, from: Pick<ReplicaOptions, "restored" | "merged">): ShardParts {
    const { audit, settings } = this.#environment;
    const replica = new Replica({
      ...from,
      shard: this.shard,
      self: this.member,
      store,
      settings,
      send: this.#send,
      rounds: this.#rounds,
      regionOf: ({ node }) => (remoteNodes.includes(node) ? "remote" : "home"),
    });
    audit.watch(this.member.node, store, () => this);
    const flushes = new ShardFlushes({
      store,
      replica,
      slots: () => (this.record as Shard).slots,
      mayServe: () => this.mayServe,
      log: (records) => this.append(records),
    });
    return { store, replica, flushes, configs: new ConfigLog(store) };
  }

  /** A replica that lacks records from before the merge starts empty. */
  #merge(merge: Merge): ShardParts {
    const { shard, replica, now } = this;
    const { last, complete, staged } = replica.position();
    this.#parts.flushes.restart();
    if (!complete || staged || last !== merge.last) {
      this.#engine.drop(shard);
      return this.#open(this.#engine.open(shard), {});
    }
    const parts = merge.parts.map((part) => ({ ...part, shard, lost: replica.lostRanges(merge) }));
    const store = this.#engine.merge(shard, parts, merge);
    return this.#open(store, { merged: { merge, parts: [replica], time: merge.time, now } });
  }

  /** Under write-behind, a delete is either a write or the invalidation of a key. */
  #withPolicy(request: MutationRequest): MutationRequest {
    if (request.namespace !== behind) return request;
    if (request.kind === "set") return { ...request, kind: "behind", change: request };
    if (request.kind !== "delete" || this.#environment.random.chance(0.6)) return request;
    const write = { ttl: "none", writeConcern: undefined, identity: undefined } as const;
    return { ...request, ...write, kind: "behind", change: request };
  }
}

function restore(store: ShardStore, parts: readonly Uint8Array[]): RestoredReplica | undefined {
  const restored: RestoredReplica[] = [];
  const reader = new CheckpointReader(
    () => store,
    (_, copy) => restored.push(copy),
  );
  for (const part of parts) reader.addPart(part);
  reader.finish();
  return restored[0];
}
