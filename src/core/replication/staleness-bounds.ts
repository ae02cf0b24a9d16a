// Computes an upper bound on a replica's staleness, from the replication positions that its primary
// reports. Bounded-staleness reads depend on it (PROTOCOL §9).

import type { Instant } from "../../base/time.js";
import type { Epoch, Incarnation, NodeId, Sequence, ShardId } from "../../model/ids.js";
import type { AgeRequest, AgeResponse, ShardPosition } from "./age-message.js";

/** When a request was sent, by both clocks of the requester. */
export type RequestTime = { readonly now: Instant; readonly wall: number };

/** A replica that has reached the primary's position is current as of the time of the request. */
export type StalenessBound = {
  readonly epoch: Epoch;
  readonly requestedAt: RequestTime;
  /** A lower bound on the shard time when the response arrived. */
  readonly time: number;
  readonly lastContactAt: Instant;
};

/** The last response from a primary's process. It also confirms all positions that it omits. */
type Source = {
  readonly from: Incarnation;
  number: number;
  requestedAt: RequestTime;
  lastContactAt: Instant;
  /** The source's own clock at the response. */
  at: number;
};

type TimedPosition = ShardPosition & { readonly at: number };
type PastProof = StalenessBound & { readonly last: Sequence };
type ShardProofs = {
  readonly source: Source;
  readonly position: TimedPosition;
  /**
   * Proofs of earlier positions, oldest first: the replica may not have reached a later one yet.
   */
  readonly older: readonly PastProof[];
};

/** The number of earlier positions retained per shard, about three seconds' worth. */
const olderMax = 16;
const none: readonly PastProof[] = [];

/** The proofs of all replicas of one process. */
export class StalenessBounds {
  readonly #sources = new Map<NodeId, Source>();
  readonly #byShard = new Map<ShardId, ShardProofs>();

  /** The next request to a node. */
  nextRequest(to: NodeId): AgeRequest {
    const source = this.#sources.get(to);
    if (source === undefined) return { from: 0 as Incarnation, heard: 0 };
    return { from: source.from, heard: source.number };
  }

  /** Handles a node's response to the request that was sent at `requestedAt`. */
  onResponse(node: NodeId, requestedAt: RequestTime, response: AgeResponse, now: Instant): void {
    const { from, number, at, positions } = response;
    const previous = this.#sources.get(node);
    if (previous !== undefined && previous.from > from) return;
    // Ignore a response that arrives after a newer one.
    if (previous?.from === from && previous.number >= number) return;
    const isSame = previous?.from === from;
    const source = isSame ? previous : { from, number, requestedAt, lastContactAt: now, at };
    this.#sources.set(node, source);
    for (const position of positions) this.#record(source, { ...position, at });
    source.number = number;
    source.requestedAt = requestedAt;
    source.lastContactAt = now;
    source.at = at;
  }

  /**
   * The newest proof that the replica of a shard has reached; undefined means none.
   * @param hasReached whether the replica has everything up to a sequence of an epoch
   */
  latestProof(
    shard: ShardId,
    hasReached: (epoch: Epoch, last: Sequence) => boolean,
  ): StalenessBound | undefined {
    const row = this.#byShard.get(shard);
    if (row === undefined) return undefined;
    const { position, source, older } = row;
    // ⚑ proof-is-reached
    if (position.epoch !== 0 && hasReached(position.epoch, position.last))
      return proofOf(position, source);
    return older.findLast(({ epoch, last }) => hasReached(epoch, last));
  }

  /** Discards the proofs of shards without a local replica. */
  retain(isLocal: (shard: ShardId) => boolean): void {
    for (const shard of this.#byShard.keys()) if (!isLocal(shard)) this.#byShard.delete(shard);
  }

  #record(source: Source, position: TimedPosition): void {
    const { shard, epoch, last } = position;
    const previous = this.#byShard.get(shard);
    // Ignore late messages from a former primary.
    if (previous !== undefined && previous.source !== source && previous.position.epoch > epoch)
      return;
    const isSame = previous?.position.epoch === epoch && previous.position.last === last;
    if (previous?.source === source && isSame) return;
    this.#byShard.set(shard, {
      source,
      position,
      older: previous === undefined ? none : freezeProofs(previous),
    });
  }
}

function proofOf(position: TimedPosition, source: Source): StalenessBound {
  const { requestedAt, lastContactAt, at } = source;
  const time = position.time + Math.floor(at - position.at);
  return { epoch: position.epoch, requestedAt, time, lastContactAt };
}

/** The row's proofs, frozen when its source reports a new position. */
function freezeProofs({ position, source, older }: ShardProofs): readonly PastProof[] {
  if (position.epoch === 0) return older;
  const current = { ...proofOf(position, source), last: position.last };
  return [...older.slice(1 - olderMax), current];
}

/**
 * An upper bound on the age of a proof's data, in milliseconds. While a machine is suspended, only
 * its wall clock advances ⚑.
 * @param slackMs by how much the two clocks may differ without a suspension
 */
export function ageOf(
  { requestedAt }: StalenessBound,
  current: RequestTime,
  slackMs: number,
): number {
  // ⚑ age-by-both-clocks
  return Math.max(current.now - requestedAt.now, current.wall - requestedAt.wall - slackMs);
}
