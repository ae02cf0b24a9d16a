// Reports a primary's replication positions to its replicas, which use them to bound their
// staleness for reads (PROTOCOL §9). It tracks what it last sent to each node, so that an idle
// shard costs one comparison and no bytes.

import type { Instant } from "../../base/time.js";
import type { Epoch, Incarnation, NodeId, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import type { AgeRequest, AgeResponse, ShardPosition } from "./age-message.js";

/** A position, the first response that contained it, and the last one that confirmed it. */
type SentPosition = { epoch: Epoch; last: Sequence; since: number; confirmed: number };

export class AgeResponses {
  readonly #self: Incarnation;
  readonly #sent = new Map<NodeId, Map<ShardId, SentPosition>>();
  #number = 0;

  constructor(self: Incarnation) {
    this.#self = self;
  }

  /**
   * Responds to a node's request.
   * @param positions read after the request arrived, for every local primary that the node
   * replicates
   */
  respond(
    requester: NodeId,
    request: AgeRequest,
    positions: Iterable<ShardPosition>,
    now: Instant,
  ): AgeResponse {
    const lastReceived = request.from === this.#self ? request.heard : 0;
    const sent = this.#sent.get(requester) ?? new Map<ShardId, SentPosition>();
    this.#sent.set(requester, sent);
    const number = ++this.#number;
    const updates: ShardPosition[] = [];
    let confirmed = 0;
    for (const position of positions) {
      const row = recordSent(sent, position, number);
      row.confirmed = number;
      confirmed++;
      if (row.since > lastReceived) updates.push(position);
    }
    if (confirmed < sent.size) updates.push(...endedPositions(sent, number, lastReceived));
    return { from: this.#self, number, at: now, positions: updates };
  }

  /** Forgets nodes that have left the cluster. */
  retain(isMember: (node: NodeId) => boolean): void {
    for (const node of this.#sent.keys()) if (!isMember(node)) this.#sent.delete(node);
  }
}

function recordSent(
  sent: Map<ShardId, SentPosition>,
  position: ShardPosition,
  number: number,
): SentPosition {
  const { shard, epoch, last } = position;
  const previous = sent.get(shard);
  if (previous?.epoch === epoch && previous.last === last) return previous;
  const row = { epoch, last, since: number, confirmed: number };
  sent.set(shard, row);
  return row;
}

/**
 * The shards that this response no longer confirms. The requester must be notified: otherwise it
 * would count later responses as proofs of a position that another primary has moved past ⚑.
 */
function endedPositions(
  sent: Map<ShardId, SentPosition>,
  number: number,
  lastReceived: number,
): ShardPosition[] {
  const ended: ShardPosition[] = [];
  for (const [shard, row] of sent) {
    if (row.confirmed === number) continue;
    if (row.epoch !== 0) {
      row.epoch = 0 as Epoch;
      row.since = number;
    }
    // ⚑ end-of-service-is-announced
    if (row.since > lastReceived) ended.push(unservedPosition(shard));
    else sent.delete(shard);
  }
  return ended;
}

/** The position of a shard that the responding process does not serve. */
export function unservedPosition(shard: ShardId): ShardPosition {
  return { shard, epoch: 0 as Epoch, last: 0 as Sequence, time: 0 as ShardTime };
}
