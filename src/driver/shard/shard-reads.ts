// Serves reads from one shard replica and builds their replies. A primary holds a reply until the
// data is acknowledged; replica reads return at once, and their caller decides whether they count.

import { distantPast, type Instant } from "../../base/time.js";
import type { Replica } from "../../core/replication/replica.js";
import type {
  GetReply,
  GetRequest,
  LoadRequest,
  ReplicaRead,
  ReplicaReply,
  ScanReply,
  ScanRequest,
  StepReply,
  StepRequest,
} from "../../model/data-request.js";
import type { NamespaceId, Sequence, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { ReadResult } from "../../model/read-result.js";
import { firstSequence } from "../../model/sequence.js";
import type { Shard } from "../../model/shard-map.js";
import { sameMember } from "../../model/shard-map.js";
import type { StoreNamespaces, StoreReads, StoreWrites } from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import type { KeyUses } from "../hot-keys/key-uses.js";
import type { DurableGate } from "./durable-gate.js";
import type { ShardFastPath } from "./fast-path.js";
import { nearTerms } from "./near-cache-leases.js";
import { unknownNamespace } from "./refusals.js";
import { type ReplyContext, replyTo, replyToRead } from "./replies.js";
import { refuse, type ShardCall } from "./shard-call.js";
import type { ShardOptions } from "./shard-options.js";
import type { ShardResponses } from "./shard-responses.js";

/** The parts of the shard's driver that reads use. */
type Driver = {
  readonly store: StoreNamespaces & StoreReads & StoreWrites;
  readonly replica: Replica;
  readonly record: Shard | undefined;
  readonly uses: KeyUses;
  readonly fastPath: Pick<ShardFastPath, "loadStamp">;
  mayServe(): boolean;
};

type Deps = {
  readonly driver: Driver;
  readonly node: Pick<
    ShardOptions<unknown>,
    "shard" | "self" | "settings" | "errors" | "mapVersion"
  >;
  readonly gate: DurableGate;
  readonly responses: ShardResponses;
  readonly slots: () => Shard["slots"];
};

export class ShardReads {
  /** The result of the latest lookup, reused to avoid an allocation per read. */
  readonly result: ReadResult = new ReadResult();
  readonly #driver: Driver;
  readonly #store: StoreNamespaces & StoreReads & StoreWrites;
  readonly #replica: Replica;
  readonly #node: Deps["node"];
  readonly #gate: DurableGate;
  readonly #responses: ShardResponses;
  readonly #slots: Deps["slots"];
  #lastContactAt: Instant = distantPast;

  constructor({ driver, node, gate, responses, slots }: Deps) {
    this.#driver = driver;
    this.#store = driver.store;
    this.#replica = driver.replica;
    this.#node = node;
    this.#gate = gate;
    this.#responses = responses;
    this.#slots = slots;
  }

  /** Records a message from the primary. Replies report the time since then as their lag. */
  onPrimaryContact(now: Instant): void {
    this.#lastContactAt = now;
  }

  /** Primary only. Responds once the record that the read depends on is acknowledged. */
  get(request: GetRequest, call: ShardCall): boolean {
    const namespace = this.#store.resolve(request.namespace);
    if (namespace === undefined) return refuse(call, unknownNamespace(request.namespace));
    const shardTime = this.#replica.shardTime(call.now);
    const hit = this.#store.read(namespace.id, request.key, shardTime, this.result);
    // ⚑ read-waits-for-replicas
    const requiredSequence = this.result.dependsOn;
    return this.#responses.read(call, this.replyTo(request, hit, call.now), requiredSequence);
  }

  /** Primary only. Lists keys, and responds like {@link get}. */
  scan(request: ScanRequest, call: ShardCall): boolean {
    const namespace = this.#store.resolve(request.namespace);
    if (namespace === undefined) return refuse(call, unknownNamespace(request.namespace));
    const reply = this.#list(request, namespace.id, this.#replica.shardTime(call.now), call.now);
    return this.#responses.read(call, reply, reply.fence.sequence);
  }

  /**
   * Reads from this replica, primary or backup. Returns undefined if it is incomplete or lacks the
   * namespace.
   * @param atLeast a lower bound for the shard's present time
   */
  readAny(request: ReplicaRead, now: Instant, atLeast = 0): ReplicaReply | undefined {
    const namespace = this.#store.resolve(request.namespace);
    const record = this.#driver.record;
    if (namespace === undefined || record === undefined) return undefined;
    // ⚑ closed-replica-is-silent
    if (this.#gate.isClosed(request, record)) return undefined;
    // ⚑ removed-replica-is-silent
    if (this.#replica.role() === "none" || !this.#replica.position().complete) return undefined;
    const shardTime = Math.max(this.#replica.shardTime(now), atLeast) as ShardTime;
    if (request.kind === "scan") return this.#list(request, namespace.id, shardTime, now);
    if (request.kind === "step") return this.#readInStep(request, shardTime, now);
    const hit = this.#store.read(namespace.id, request.key, shardTime, this.result);
    const reply = this.replyTo(request, hit, now);
    if (!hit && request.loader !== undefined) {
      const { key, loader } = request;
      const acceptsStale = loader === "takes-stale";
      const found = this.#store.readStale(namespace.id, key, shardTime, this.result, acceptsStale);
      if (found === "negative") return { ...reply, status: "NEGATIVE" };
      if (found === "stale") return { ...this.#getReply(true, now), status: "STALE", ttlMs: 0 };
    }
    const { hot } = reply;
    // Only the primary sees the writes, so only it can tell whether the value is worth caching.
    const hint =
      hot === undefined || this.#replica.role() === "primary" ? hot : { ms: hot.ms, keep: false };
    const position = request.near ? this.#replica.last() : undefined;
    return hot === undefined && !request.near ? reply : { ...reply, hot: hint, position };
  }

  /** The maximum staleness of a bounded read, in milliseconds on this node's clock. */
  allowedAge({ namespace, maxStalenessMs }: ReplicaRead): number {
    const { driftPct } = this.#node.settings;
    const allowed = maxStalenessMs ?? this.#store.resolve(namespace)?.config.maxStalenessMs ?? 0;
    return allowed * (1 - driftPct / 100);
  }

  /**
   * Whether this replica's history lacks a record that the session has observed in the key's shard.
   */
  hasLost({ key, seen }: GetRequest): boolean {
    const { replica, store } = this.#driver;
    // ⚑ merged-knows-losses
    const isLost = (one: Sequence): boolean =>
      replica.isLost(one) || store.wasLostBeforeMerge(slotOf(key), one);
    // Lower versions are no records: an importer derives them from the source server's values.
    return seen?.some((one) => one >= firstSequence(1) && isLost(one)) === true;
  }

  /** Primary only. Whether the shard's history lacks a write that the session has seen. */
  isLossCertain(request: GetRequest): boolean {
    const isLost =
      this.hasLost(request) || Math.max(0, ...(request.seen ?? [])) > this.#replica.last();
    // Only a serving primary can be certain: a deposed one may lack records that exist elsewhere ⚑.
    // ⚑ lost-needs-lease
    return isLost && this.#driver.mayServe();
  }

  /** The shard's position and slots, for a reply that depends on `sequence`. */
  replyContext(now: Instant, sequence: Sequence): ReplyContext {
    return {
      fence: {
        shard: this.#node.shard,
        epoch: this.#replica.epoch(),
        mapVersion: this.#node.mapVersion(),
        sequence,
      },
      sequence,
      achieved: this.#replica.achieved(sequence),
      now: this.#replica.shardTime(now),
      slots: this.#slots(),
    };
  }

  /** Builds the reply to the lookup in {@link result}, and counts the read of its key. */
  replyTo(request: GetRequest | LoadRequest, hit: boolean, now: Instant): GetReply {
    const namespace = this.#store.resolve(request.namespace);
    const hot =
      namespace && this.#driver.uses.read(namespace, request.key, hit ? this.result.length : 0);
    const reply = this.#getReply(hit, now);
    const { partialId } = this.result;
    if (partialId !== undefined && hit && request.kind === "get") return { ...reply, partialId };
    if (hot === undefined && !(hit && request.near)) return reply;
    return {
      hot,
      near: hit && request.near ? nearTerms(this.#store, request) : undefined,
      ...reply,
    };
  }

  #getReply(hit: boolean, now: Instant): GetReply {
    const { replica } = this.#driver;
    const { self, mapVersion } = this.#node;
    const isPrimary = sameMember(this.#driver.record?.primary, self);
    const role = isPrimary ? "primary" : "backup";
    return replyToRead(this.result, hit, {
      now: replica.shardTime(now),
      last: hit ? replica.last() : this.#driver.fastPath.loadStamp(now),
      servedBy: { node: self.node, role, lagMs: isPrimary ? 0 : this.#lagMs(now) },
      origin: { shard: this.#node.shard, epoch: replica.epoch(), mapVersion: mapVersion() },
    });
  }

  #list(request: ScanRequest, id: NamespaceId, shardTime: ShardTime, now: Instant): ScanReply {
    const looks = Math.min(request.looks, limits.scanVisitsMax);
    const query = { ...request, looks };
    const { entries, to, dependsOn } = this.#store.keys(id, request.cursor, query, shardTime);
    const { fence, slots } = this.replyContext(now, dependsOn);
    return { kind: "scan", fence, entries, cursor: to, slots };
  }

  /** Runs a read-only step on this replica, whatever its role. Returns undefined if rejected. */
  #readInStep(request: StepRequest, shardTime: ShardTime, now: Instant): StepReply | undefined {
    try {
      const evaluation = this.#store.evaluate(request, {
        now: shardTime,
        last: this.#replica.last(),
      });
      if (evaluation.kind !== "answer") return undefined;
      this.#driver.uses.recordEvaluated(request, evaluation);
      const reply = replyTo(request, evaluation, this.replyContext(now, evaluation.dependsOn));
      return reply.kind === "step" ? reply : undefined;
    } catch (error) {
      this.#node.errors.report(error, request.kind);
      return undefined;
    }
  }

  /**
   * Milliseconds since this replica last had contact with its primary; it may lack newer records.
   */
  #lagMs(now: Instant): number {
    return Math.min(Math.ceil(now - this.#lastContactAt), Number.MAX_SAFE_INTEGER);
  }
}
