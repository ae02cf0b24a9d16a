// Connects the memory management of a process to its replicas and its peers (PROTOCOL §C2).

import { distantPast, type Instant } from "../../base/time.js";
import type { RoomPlan } from "../../core/cache/budget/room-plan.js";
import type { MemoryReport } from "../../core/control/lease/message.js";
import { type ControlState, initialControlState } from "../../core/control/state/control-state.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { poolFraction, unevictableBytesOf } from "../../model/memory/room.js";
import {
  allReplicasOf,
  hasMember,
  type Member,
  replicasOf,
  type Shard,
} from "../../model/shard-map.js";
import type { CacheEngine } from "../../model/shard-store.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type { PeerTransport } from "../../ports/peer-transport.js";
import { shardShareOf } from "../shard/config-records.js";
import type { ShardDriver } from "../shard/shard-driver.js";
import { type Grant, type MemoryMessage, memoryMessage } from "./messages.js";
import { ReadSharing } from "./read-sharing.js";
import { RoomAccounts } from "./room-accounts.js";
import { type NodeContents, RoomGrants } from "./room-grants.js";

/** Milliseconds between checks of the memory in use. */
const checkMs = 250;
/** The fraction of the memory that is kept free ahead of a journal's replay. */
const replayHeadroom = 1 / 8;
/** The fraction of a limit from which dead items are worth a search. Eviction starts later. */
const pressureFraction = 0.8;

export type MemoryDriverOptions = {
  readonly self: Member;
  readonly engine: CacheEngine;
  readonly memoryBytes: number;
  readonly transport: Pick<PeerTransport, "send">;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly wake: () => void;
  /** Schedules a replica to send its pending messages at the end of this turn. */
  readonly drainSoon: (driver: ShardDriver) => void;
  /** See `Recoveries.replayedBytes`. */
  readonly replayedBytes: () => number | undefined;
};

export class MemoryDriver {
  readonly accounts: RoomAccounts;
  /** Whether a grant has arrived since the waiting writes were last tried. */
  hasNewGrant = false;
  /** See {@link RoomPlan.isShort}. */
  isShort = false;
  /** The memory report for the next heartbeat. */
  report: MemoryReport | undefined = undefined;
  readonly #options: MemoryDriverOptions;
  readonly #drivers: ReadonlyMap<ShardId, ShardDriver>;
  readonly #reads: ReadSharing;
  readonly #grants: RoomGrants;
  /** This node's messages to itself. */
  #loopback: MemoryMessage[] = [];
  #state = initialControlState;
  #reserved = new WeakMap<Shard["slots"], number>();
  #capacity = 0;
  #checkedAt: Instant = distantPast;
  #allowance = 1;
  #unevictableRatio = 0;

  constructor(options: MemoryDriverOptions, drivers: ReadonlyMap<ShardId, ShardDriver>) {
    const { self, engine, memoryBytes } = options;
    const send = (to: NodeId, message: MemoryMessage): void => this.#send(to, message);
    this.#options = options;
    this.#drivers = drivers;
    this.accounts = new RoomAccounts(self, send);
    this.#grants = new RoomGrants(self, send);
    const recordOf = (shard: ShardId) => drivers.get(shard)?.record;
    this.#reads = new ReadSharing({ self: self.node, engine, recordOf, send });
    this.#capacity = engine.capacity(0, memoryBytes);
  }

  /** Call this after local replicas have applied a control state change or were restored. */
  configure(state: ControlState, isRestored = false): void {
    const before = this.#state;
    this.#state = state;
    if (state.namespaces !== before.namespaces) {
      const pool = [...state.namespaces.values()].filter(({ config }) => config.maxBytesPct > 0);
      this.#options.engine.setPool(new Map(pool.map(({ id, config }) => [id, config.maxBytesPct])));
      this.#reserved = new WeakMap();
    }
    if (!isRestored && state.shards === before.shards) return;
    this.accounts.configure(this.#drivers.values());
    this.#grants.isStale = true;
  }

  /** Whether a journal's replay should wait for evictions. */
  isFull(): boolean {
    return this.#options.engine.bytesUsed() > this.#capacity * (1 - replayHeadroom / 2);
  }

  /** Whether a namespace, this node or a node with one of its backups is nearly full. */
  isUnderPressure(): boolean {
    const { engine } = this.#options;
    if (engine.bytesUsed() > this.#capacity * pressureFraction) return true;
    return this.accounts.isAnyFull() || engine.hasBudgetAbove(pressureFraction);
  }

  tick(now: Instant): void {
    this.#reads.tick(now);
    this.accounts.tick(now);
    if (now - this.#checkedAt < checkMs) return;
    const elapsedMs = this.#checkedAt === distantPast ? 0 : now - this.#checkedAt;
    this.#checkedAt = now;
    const { engine, memoryBytes } = this.#options;
    this.#unevictableRatio = engine.unevictableRatio();
    this.#capacity = engine.capacity(elapsedMs, memoryBytes);
    this.#grants.isStale = true;
  }

  /** Sends the reports and grants that are due. */
  settle(now: Instant): void {
    this.accounts.settle(now);
    this.#receiveLocal(now);
    if (!this.#grants.isStale) return;
    this.#dropSetAsideIfOverfull();
    const contents = this.#contents();
    const plan = this.#grants.settle(contents, now);
    const shards = contents.replicas
      .filter(({ primary }) => primary === this.#options.self.node)
      .map(({ shard, usage }) => {
        const bytes = Math.max(0, Math.ceil(usage.bytes));
        return { shard, bytes, hasUnevictable: unevictableBytesOf(usage) > 0 };
      });
    this.report = { freeBytes: Math.min(plan.freeBytes, Number.MAX_SAFE_INTEGER), shards };
    this.#publishMetrics(plan);
    this.isShort = plan.isShort;
    for (const shard of plan.shed) {
      const driver = this.#drivers.get(shard);
      if (driver?.replica.shed(now)) this.#options.drainSoon(driver);
    }
    this.#receiveLocal(now);
  }

  /** Handles a "memory" message. @throws {DecodeError} when it is malformed */
  receive(from: NodeId, payload: Uint8Array, now: Instant): void {
    this.#handle(from, memoryMessage.decode(payload), now);
  }

  /** Evictions do not reach items that are set aside, so catch-ups would stay paused forever. */
  #dropSetAsideIfOverfull(): void {
    for (const { store } of this.#drivers.values()) {
      if (this.#options.engine.bytesUsed() <= this.#capacity) return;
      store.dropSetAside();
    }
  }

  #receiveLocal(now: Instant): void {
    if (this.#loopback.length === 0) return;
    const messages = this.#loopback;
    this.#loopback = [];
    for (const message of messages) this.#handle(this.#options.self.node, message, now);
  }

  #handle(from: NodeId, message: MemoryMessage, now: Instant): void {
    if (message.kind === "reads") {
      for (const { shard, hashes } of message.shards)
        this.#drivers.get(shard)?.store.recordReads(hashes);
      return;
    }
    const { self, wake } = this.#options;
    // The message is for an earlier process of this node (I15).
    if (message.to !== self.incarnation) return;
    if (message.kind === "grant") {
      this.#handleGrant(from, message);
      return;
    }
    this.#grants.receive(from, message, now);
    if (from !== self.node) wake();
  }

  #handleGrant(from: NodeId, grant: Grant): void {
    const { accounts } = this;
    const paused = accounts.pausedOn(from);
    if (accounts.receive(from, grant)) this.hasNewGrant = true;
    // Otherwise the paused catch-ups would resume only at the next tick.
    for (const shard of paused) {
      const driver = this.#drivers.get(shard);
      if (driver !== undefined && !accounts.isPaused(from, shard)) this.#options.drainSoon(driver);
    }
    const hasWork = this.hasNewGrant || accounts.hasDebt || paused.length > 0;
    if (grant.wantsAnswer || hasWork) this.#options.wake();
  }

  #send(to: NodeId, message: MemoryMessage): void {
    const { self, transport } = this.#options;
    if (to === self.node) this.#loopback.push(message);
    else transport.send(to, "control", { kind: "memory", payload: memoryMessage.encode(message) });
  }

  #contents(): NodeContents {
    const { self, engine } = this.#options;
    const replicas = [...this.#drivers.values()].flatMap(({ shard, record, store, replica }) => {
      if (record === undefined || !hasMember(allReplicasOf(record), self)) return [];
      const isFollower = !hasMember(replicasOf(record), self);
      const primary = isFollower ? undefined : record.primary?.node;
      const { slots } = record;
      return {
        shard,
        primary,
        usage: store.usage(),
        isFollower,
        isComplete: record.primary === undefined || replica.position().complete,
        slots: slots.hi - slots.lo + 1,
        reserved: this.#reservedBy(slots),
      };
    });
    // ⚑ replay-takes-room
    const replayed = this.#options.replayedBytes();
    if (replayed === undefined) {
      return { capacity: this.#capacity, poolFraction, localBytes: engine.bytesUsed(), replicas };
    }
    // Replayed items belong to no replica yet, so deduct them from the capacity.
    const capacity = Math.max(1, Math.floor(this.#capacity * (1 - replayHeadroom)) - replayed);
    return {
      capacity,
      poolFraction,
      localBytes: Math.max(0, engine.bytesUsed() - replayed),
      replicas,
    };
  }

  #reservedBy(slots: Shard["slots"]): number {
    let bytes = this.#reserved.get(slots);
    if (bytes !== undefined) return bytes;
    bytes = 0;
    for (const namespace of this.#state.namespaces.values()) {
      const { maxBytes, maxBytesPct } = namespace.config;
      if (maxBytesPct === 0) bytes += shardShareOf(maxBytes, namespace, slots);
    }
    this.#reserved.set(slots, bytes);
    return bytes;
  }

  #publishMetrics({ allowance, pinnedFill }: RoomPlan): void {
    const { logger, metrics } = this.#options;
    if (this.#allowance === 1 && allowance < 1) {
      logger.warn("memory is low; lowering the memory limits of shards", { part: allowance });
    }
    this.#allowance = allowance;
    metrics.gauge("holdfast_memory_allowance", allowance);
    metrics.gauge("holdfast_unevictable_ratio", Math.max(pinnedFill, this.#unevictableRatio));
  }
}
