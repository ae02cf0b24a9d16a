// Distinguishes the outage of a shard from a failover, for all protocols (PROTOCOL §5). Requests
// wait for a failover, but fail at once during an outage.
//
//   available → suspect: its primary is fenced, a request waits for it, or this node has no lease
//   suspect → unavailable: one lease and five seconds pass without a sign of a serving primary
//   any → available: the primary serves, a new one is installed, or this node regains its lease

import { counter, message, optional } from "../base/schema.js";
import { after, type Duration, distantPast, type Instant } from "../base/time.js";
import { isEligible } from "../core/control/state/registry.js";
import type { NodeDriver } from "../driver/node.js";
import { position } from "../model/data-request.js";
import type { Epoch, NodeId, ShardId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Shard, ShardMap } from "../model/shard-map.js";

/** Asks for a shard's position. */
export const positionRequest = message(counter<ShardId>());
/** Undefined means that the node does not serve the shard. */
export const positionResponse = message(optional(position));

type Node = Pick<NodeDriver, "self" | "state" | "calls" | "map" | "shard" | "holdsLease">;

type Suspicion = { readonly epoch: Epoch; readonly sinceMs: Duration };

/** A longer gap between ticks is this node's own pause, which says nothing about others. */
const tickMsMax = 1000;
/** Probes begin this long before a shard would be unavailable, so a failover causes none. */
const probeAheadMs = 3000;
/** The probe interval. A node without a lease probes every peer, and therefore less often. */
const probeMs = { leased: 100, unleased: 1000 } as const;

export class ShardAvailability {
  readonly #node: Node;
  readonly #suspects = new Map<ShardId, Suspicion>();
  /** The time for which this node has been running, without its pauses. */
  #runningMs: Duration = 0;
  #tickedAt: Instant | undefined;
  #probeAt: Instant = distantPast;
  #probeRounds = 0;
  #hadLease = false;
  #checkedMap: ShardMap | undefined;

  constructor(node: Node) {
    this.#node = node;
  }

  /** @param shard undefined if this node has no shard map yet */
  isUnavailable(shard: Shard | undefined): boolean {
    if (shard === undefined) return !this.#hadLease && this.#runningMs >= this.#thresholdMs();
    if (this.#suspects.size === 0) return false;
    // ⚑ failover-is-no-outage
    return this.#suspectMs(shard) >= this.#thresholdMs();
  }

  /** Records that a request found no serving primary. */
  recordFailure(id: ShardId): void {
    if (this.#suspects.has(id)) return;
    const epoch = this.#node.map().shards[id]?.epoch;
    if (epoch !== undefined) this.#suspects.set(id, { epoch, sinceMs: this.#runningMs });
  }

  /** Records that the shard's primary has served a request. */
  recordResponse(id: ShardId): void {
    if (this.#suspects.size > 0) this.#suspects.delete(id);
  }

  tick(now: Instant): void {
    this.#runningMs += Math.min(tickMsMax, now - (this.#tickedAt ?? now));
    this.#tickedAt = now;
    const hasLease = this.#node.holdsLease();
    if (hasLease && !this.#hadLease) {
      this.#suspects.clear();
      this.#checkedMap = undefined;
    }
    this.#hadLease = hasLease;
    if (now < this.#probeAt) return;
    this.#probeAt = after(now, hasLease ? probeMs.leased : probeMs.unleased);
    const map = this.#node.map();
    if (this.#suspects.size > 0) this.#probeSuspects(map, now);
    if (hasLease && map === this.#checkedMap) return;
    this.#checkedMap = map;
    for (const { id, primary } of map.shards) {
      if (!hasLease || !primary || !isEligible(this.#node.state.nodes, primary))
        this.recordFailure(id);
    }
  }

  #thresholdMs(): Duration {
    return this.#node.state.settings.leaseWaitMs + limits.defaultDeadlineMs;
  }

  /** For how long the shard has been suspect; negative if there is no reason any more. */
  #suspectMs({ id, epoch, primary }: Shard): Duration {
    const suspicion = this.#suspects.get(id);
    if (suspicion === undefined || (primary !== undefined && epoch !== suspicion.epoch)) return -1;
    if (primary?.node === this.#node.self && this.#node.shard(id)?.mayServe()) return -1;
    return this.#runningMs - suspicion.sinceMs;
  }

  /** Sends one probe to each primary's node, however many shards it has. */
  #probeSuspects({ shards }: ShardMap, now: Instant): void {
    const byNode = new Map<NodeId, ShardId[]>();
    for (const id of this.#suspects.keys()) {
      const shard = shards[id];
      const suspectMs = shard === undefined ? -1 : this.#suspectMs(shard);
      const to = shard?.primary?.node ?? this.#node.self;
      if (suspectMs < 0) this.#suspects.delete(id);
      if (to === this.#node.self || suspectMs < this.#thresholdMs() - probeAheadMs) continue;
      if (byNode.get(to)?.push(id) === undefined) byNode.set(to, [id]);
    }
    this.#probeRounds++;
    // ⚑ suspect-primary-is-probed
    for (const [to, ids] of byNode) this.#probe(to, ids, now);
  }

  #probe(to: NodeId, ids: readonly ShardId[], now: Instant): void {
    const payload = positionRequest.encode(ids[this.#probeRounds % ids.length] as ShardId);
    const deadline = after(now, limits.defaultDeadlineMs);
    const { decode } = positionResponse;
    this.#node.calls.call({ to, method: "position", payload, deadline, decode }, (outcome) => {
      if (outcome.kind !== "answered" || outcome.answer === undefined) return;
      for (const id of ids) this.recordResponse(id);
    });
  }
}
