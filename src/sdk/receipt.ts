// Invalidation receipts and traces, which show the shards, replicas and near caches that have
// applied an invalidation.

import { cache } from "../gen/messages.js";
import { type Epoch, epoch, type ShardId, shardId } from "../model/ids.js";
import type { SlotRange } from "../model/shard-map.js";
import { slotRangeOf } from "../protocol/near/slot-range.js";

/** The result of an invalidation on one shard. */
export type ShardReceipt = {
  readonly shard: ShardId;
  /** The range of hash slots, inclusive. */
  readonly slots: SlotRange;
  readonly epoch: Epoch;
  /** The sequence number from which the shard has none of the invalidated items. */
  readonly sequence: number;
  /** The number of replicas that had applied it when the response was sent. */
  readonly achieved: number;
  /** Whether the shard applied it (`DONE`), did not (`REFUSED`), or may have. */
  readonly outcome: "DONE" | "REFUSED" | "INDETERMINATE";
  /** With `wait: "region"` or `"all"`: the nodes and near caches that did not confirm it. */
  readonly missing: readonly string[];
};

/** The result of an invalidation. */
export type Receipt = {
  /** The id for `admin.traceInvalidation`. If several requests were needed, that of the last. */
  readonly id: string;
  /** The result on each affected shard. */
  readonly shards: readonly ShardReceipt[];
  /**
   * For each node id, the milliseconds until that node had applied the whole invalidation, if
   * known.
   */
  readonly appliedMs: Readonly<Record<string, number>>;
  /** The largest `appliedMs` in each region, and the time until each link confirmed. */
  readonly regionsMs?: Readonly<Record<string, number>>;
  /** For keys: how many had an item, if known. A retry may count fewer. */
  readonly existed?: number;
  /** From `cache.invalidateTags`: the namespaces in which the tags were invalidated. */
  readonly namespaces?: readonly string[];
  /** From `cache.invalidateTags`: the namespaces that the user may see but not write, if any. */
  readonly skipped?: readonly string[];
  /** From `cache.invalidateTags`: true if it also left out namespaces that the user may not see. */
  readonly hasHidden?: boolean;
  /**
   * The keys whose items a replay has not removed.
   * @internal
   */
  readonly kept?: readonly Uint8Array[];
  /**
   * Whether a link's flush was not applied.
   * @internal
   */
  readonly isSkipped?: boolean;
  /** The version of the shard map at the responding node. */
  readonly mapVersion: number;
};

export function invalidatedShardOf(part: cache.v1.InvalidatedShard.$Properties): ShardReceipt {
  return {
    shard: shardId(part.shard ?? 0),
    slots: slotRangeOf(part.slots),
    epoch: epoch(part.epoch ?? 0),
    sequence: part.sequence ?? 0,
    achieved: part.achieved ?? 0,
    outcome: outcomeOf(part.outcome ?? 0),
    missing: part.missing ?? [],
  };
}

export function receiptOf(reply: cache.v1.InvalidateResponse): Receipt {
  return {
    id: reply.id,
    shards: reply.shards.map(invalidatedShardOf),
    appliedMs: { ...reply.appliedMs },
    mapVersion: reply.mapVersion,
    ...(reply.kept?.length > 0 && { kept: reply.kept }),
    ...(typeof reply.existed === "number" && { existed: reply.existed }),
    ...(reply.skipped && { isSkipped: true }),
  };
}

/** Adds the per-region latencies to a receipt. */
export function withRegions(
  receipt: Receipt,
  nodes: ReadonlyMap<string, { readonly region: string }>,
): Receipt {
  const regionsMs: Record<string, number> = {};
  for (const [node, ms] of Object.entries(receipt.appliedMs)) {
    const region = nodes.get(node)?.region ?? /^link (.+)/.exec(node)?.[1];
    if (region !== undefined) regionsMs[region] = Math.max(regionsMs[region] ?? 0, ms);
  }
  return { ...receipt, regionsMs };
}

/** The replicas and near caches that have applied an invalidation so far. */
export type InvalidationTrace = {
  readonly namespace: string;
  /** Milliseconds since the invalidation began. */
  readonly ageMs: number;
  readonly shards: readonly {
    readonly shard: ShardId;
    readonly epoch: Epoch;
    readonly sequence: number;
    readonly copies: readonly ReachedView[];
  }[];
  readonly nearCaches: readonly ReachedView[];
};

/**
 * A node or near cache, and the milliseconds until it applied the invalidation; null means not yet.
 */
export type ReachedView = { readonly name: string; readonly ms: number | null };

/** The state of a link from this cluster to another. */
export type LinkView = {
  readonly name: string;
  /** Whether every primary has a recent report from the link's worker. */
  readonly isConnected: boolean;
  /** The age of the oldest unconfirmed invalidation, plus the time without a worker. */
  readonly lagMs: number;
  /** The approximate number of unconfirmed keys, tags and namespaces. */
  readonly pending: number;
  /** Why the link is not making progress; null means no known reason. */
  readonly error: string | null;
};

export function linkViewOf(link: cache.v1.ListLinksResponse.Link): LinkView {
  const { name, connected: isConnected, lagMs, pending, error } = link;
  return { name, isConnected, lagMs, pending, error: error || null };
}

/** The state of a link from another cluster, as one node sees it. */
export type IncomingLinkView = {
  /** The `name` in its worker's configuration, or else the beginning of `clusterId`. */
  readonly name: string;
  readonly clusterId: string;
  /** The source's address in that configuration. */
  readonly address: string;
  /** Whether a heartbeat has arrived recently. */
  readonly isConnected: boolean;
  /** The time since the link was last caught up in all namespaces, or since tracking began. */
  readonly lagMs: number;
  /**
   * For each linked namespace, all invalidations older than this are applied. Absent if unknown.
   */
  readonly caughtUpMs: Readonly<Record<string, number>>;
};

export function incomingLinkViewOf(link: cache.v1.ListLinksResponse.Incoming): IncomingLinkView {
  const { name, clusterId, address, connected: isConnected, lagMs, caughtUpMs } = link;
  return { name, clusterId, address, isConnected, lagMs, caughtUpMs };
}

export function invalidationTraceOf(reply: cache.v1.TraceResponse): InvalidationTrace {
  const reached = ({ name, ms }: cache.v1.Reached): ReachedView => ({ name, ms: ms ?? null });
  return {
    namespace: reply.namespace,
    ageMs: reply.ageMs,
    shards: reply.shards.map((part) => ({
      shard: shardId(part.shard),
      epoch: epoch(part.epoch),
      sequence: part.sequence,
      copies: part.copies.map(reached),
    })),
    nearCaches: reply.nearCaches.map(reached),
  };
}

function outcomeOf(outcome: number): ShardReceipt["outcome"] {
  const { Outcome } = cache.v1.InvalidatedShard;
  if (outcome === Outcome.DONE) return "DONE";
  return outcome === Outcome.REFUSED ? "REFUSED" : "INDETERMINATE";
}

/** The sum of `existed`, if every receipt has it. */
export function totalExisted(receipts: readonly Receipt[]): Pick<Receipt, "existed"> {
  if (receipts.length === 0 || receipts.some(({ existed }) => existed === undefined)) return {};
  return { existed: receipts.reduce((sum, { existed = 0 }) => sum + existed, 0) };
}
