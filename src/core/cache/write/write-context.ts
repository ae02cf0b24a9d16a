// The context for evaluating one write: lookups and responses that all kinds of write share.
// Evaluation has no side effects; only applying its records changes the shard.

import { unreachable } from "../../../base/assert.js";
import { hash32 } from "../../../base/hash.js";
import type { Dedupe, MutationOutcome } from "../../../model/data-record.js";
import type { RequestIdentity, SetCondition, TtlChoice } from "../../../model/data-request.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import type { WriteConcern } from "../../../model/namespace-config.js";
import type { Evaluation, EvaluationContext, Eviction } from "../../../model/shard-store.js";
import { storedFingerprint } from "../../../model/write-fingerprint.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ShardState } from "../shard-state.js";
import { computeExpiry } from "./ttl.js";

/** A key's hash and current item. */
export type Target = {
  readonly hash: number;
  /** The current item, even if dead or expired, since its memory becomes free. */
  readonly present: Handle;
  /** The item if a read would hit it, otherwise none. */
  readonly live: Handle;
};

/** A write's identity and write concern. */
export type WriterOptions = {
  readonly identity?: RequestIdentity | undefined;
  readonly writeConcern?: WriteConcern | undefined;
};

/** The outcome of a write that has nothing to report. */
export const storedOutcome: MutationOutcome = {
  status: "STORED",
  value: 0,
  expiresAt: 0 as ShardTime,
};

/** Only another write-behind write may replace a dirty item. */
export const dirtyMessage =
  "the item has a write-behind change that is not yet flushed to the origin";

export class WriteContext {
  readonly state: ShardState;
  readonly namespace: Namespace;
  readonly now: ShardTime;
  /** The shard's last sequence before the write. */
  readonly last: Sequence;
  /** Evictions that the write requires in other shards. */
  elsewhere: readonly Eviction[] = [];
  /** Whether the write runs although the namespace is full and nothing can be evicted. */
  mayExceedLimit = false;
  readonly #writer: WriterOptions;

  constructor(
    state: ShardState,
    namespace: Namespace,
    writer: WriterOptions,
    context: EvaluationContext,
  ) {
    this.state = state;
    this.namespace = namespace;
    this.now = context.now;
    this.last = context.last;
    this.#writer = writer;
  }

  target(key: Uint8Array): Target {
    const { state, namespace } = this;
    const hash = hash32(key, namespace.seed);
    const present = state.find(namespace, key, hash);
    const live = present !== none && state.isLive(namespace, present, this.now) ? present : none;
    return { hash, present, live };
  }

  /** @param jitterPct undefined means the namespace's default */
  expiry({ hash }: Target, ttl: TtlChoice, jitterPct?: number): ShardTime {
    const { now, last } = this;
    return computeExpiry({ ttl, jitterPct, config: this.namespace.config, now, hash, last });
  }

  /** A live item's expiry. That of a dirty item takes effect after its flush, and is in its row. */
  currentExpiry({ live }: Target): ShardTime {
    const { items, dirty } = this.state;
    const row = dirty.isEmpty ? undefined : dirty.get(this.namespace.id, items.key(live));
    return row?.expiresAt ?? items.expiresAt(live);
  }

  /** Whether the response waits for every in-sync replica, by the effective write concern. */
  isInsync(replacesLive: boolean): boolean {
    const concern = this.#writer.writeConcern ?? this.namespace.config.writeConcern;
    return concern === "insync" || (concern === "coherent" && replacesLive);
  }

  /** Returns the record's deduplication entry, from which a retry gets its outcome. */
  dedupe(outcome: MutationOutcome): Dedupe | undefined {
    const { identity } = this.#writer;
    if (identity === undefined) return undefined;
    const { clientId, requestSeq, ackedUpTo, fingerprint: hash } = identity;
    const fingerprint = storedFingerprint(this.namespace.id, hash);
    return { clientId, requestSeq, ackedUpTo, outcome: { fingerprint, ...outcome } };
  }

  meetsCondition(condition: SetCondition, { live }: Target): boolean {
    const { items } = this.state;
    switch (condition.kind) {
      case "none":
        return true;
      case "if-absent":
        return live === none;
      case "if-present":
        return live !== none;
      case "if-version":
        return live !== none && items.version(live) === condition.version;
      case "source-version":
        return live === none || condition.version >= items.optionalFields(live).sourceVersion;
      default:
        return unreachable(condition);
    }
  }

  /**
   * The response to a write whose condition does not hold.
   * @param staleBy the record that made its value stale, or 0
   */
  conditionFailed(target: Target, insync: boolean, staleBy = 0): Evaluation {
    const { items } = this.state;
    const { live } = target;
    const version = live === none ? (0 as Sequence) : items.version(live);
    const observed = live === none ? this.missDependency(target) : version;
    // Even an async reply must not reveal an in-sync record before that is acknowledged.
    const exposesInsync = live === none ? observed > 0 : items.insync(live);
    const expiry = live === none ? (0 as ShardTime) : items.expiresAt(live);
    return {
      kind: "answer",
      status: "CONDITION_NOT_MET",
      outcome: { status: "CONDITION_NOT_MET", value: version, expiresAt: expiry },
      version,
      // ⚑ refusal-waits-for-replicas
      dependsOn: Math.max(observed, staleBy) as Sequence,
      insync: insync || exposesInsync || staleBy > 0,
    };
  }

  missDependency({ hash, present }: Target): Sequence {
    return this.state.missDependency(this.namespace, hash, present);
  }

  /**
   * Logs a no-op outcome if the request may be retried. Otherwise a delayed duplicate could take
   * effect in a later state.
   */
  withOutcomeRecord(evaluation: Evaluation): Evaluation {
    if (evaluation.kind !== "answer") return evaluation;
    const { outcome, insync } = evaluation;
    const dedupe = this.dedupe(outcome);
    // ⚑ refusal-remembered
    if (dedupe === undefined) return evaluation;
    const records = [{ kind: "outcome", dedupe, insync } as const];
    return { kind: "apply", records, insync, outcome, existed: false };
  }
}
