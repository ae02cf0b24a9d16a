// Serves reads from a replica (PROTOCOL §9). For a bounded-staleness read the replica must be
// provably fresh enough, and for a session read it must have everything that the session has seen.
// Otherwise the read goes to the primary.

import type { Instant } from "../base/time.js";
import { isEligible } from "../core/control/state/registry.js";
import type { ShardDriver } from "../driver/shard/shard-driver.js";
import type { ReplicaRead, ReplicaReply } from "../model/data-request.js";
import { noSequence } from "../model/sequence.js";
import type { Shard } from "../model/shard-map.js";
import type { DataNode } from "./data-node.js";
import { positionRequest, positionResponse } from "./shard-availability.js";

/** A staleness proof is renewed once it reaches this fraction of the allowed age. */
const renewalShare = 0.5;

export class ReplicaReads {
  readonly #node: DataNode;

  constructor(node: DataNode) {
    this.#node = node;
    node.calls.serve("position", ({ payload, reply }) => {
      const request = positionRequest.decode(payload);
      reply(positionResponse.encode(node.shard(request)?.position(node.clock.now())));
    });
  }

  /** Reads from the local replica. Returns undefined if the primary must serve the read. */
  read(request: ReplicaRead, shard: Shard, now: Instant): ReplicaReply | undefined {
    const replica = this.#node.shard(shard.id);
    if (replica === undefined) return undefined;
    // Prefer serving as the primary whenever that is allowed.
    if (shard.primary?.node === this.#node.self && replica.mayServe()) return undefined;
    const { readMode, atLeast = noSequence } = request;
    // ⚑ own-writes-are-read
    const hasOwnWrites = atLeast === noSequence || replica.has(shard.epoch, atLeast);
    switch (readMode) {
      case "any":
        return hasOwnWrites ? replica.reads.readAny(request, now) : undefined;
      case "session": {
        const seen = (request.kind === "get" && request.seen) || [];
        const isLost = request.kind === "get" && replica.reads.hasLost(request);
        const hasSessionWrites = replica.has(shard.epoch, seen.at(-1) ?? noSequence);
        // ⚑ session-reads-own-writes
        return !isLost && hasOwnWrites && hasSessionWrites
          ? replica.reads.readAny(request, now)
          : undefined;
      }
      case "bounded":
        if (!hasOwnWrites) return undefined;
        return (
          this.#readBounded(request, replica, shard, now) ??
          (this.#isHomeLost(shard) ? this.readStale(request, shard, now) : undefined)
        );
      default:
        return undefined;
    }
  }

  /**
   * Reads a value of any age from the local replica during a partition. Returns undefined if there
   * is none, or if the namespace does not allow stale reads.
   */
  readStale(request: ReplicaRead, { id }: Shard, now: Instant): ReplicaReply | undefined {
    if (request.readMode !== "bounded") return undefined;
    const replica = this.#node.shard(id);
    const { config } = this.#node.state.namespaces.get(request.namespace) ?? {};
    if (replica === undefined || config?.staleIfCutOff !== true) return undefined;
    const reply = replica.reads.readAny(request, now);
    if (reply?.kind === "get") {
      if (reply.status === "MISS") return undefined;
      return reply.status === "HIT" ? { ...reply, status: "STALE" } : reply;
    }
    return reply?.kind === "scan" || reply?.isWhole === true ? reply : undefined;
  }

  /** A failover names its successor at once, so a primary stays fenced only if there is none. */
  #isHomeLost(shard: Shard): boolean {
    const { self, state, availability } = this.#node;
    const { home } = state.settings;
    if (home === "" || state.nodes.get(self)?.region === home) return false;
    const isFenced = !shard.primary || !isEligible(state.nodes, shard.primary);
    // ⚑ lost-home-is-a-partition
    return isFenced || availability.isUnavailable(shard);
  }

  #readBounded(
    request: ReplicaRead,
    replica: ShardDriver,
    shard: Shard,
    now: Instant,
  ): ReplicaReply | undefined {
    const { ages } = this.#node;
    const proof = ages?.proofOf(shard.id);
    if (ages === undefined || proof === undefined || proof.epoch !== shard.epoch) return undefined;
    const allowed = replica.reads.allowedAge(request);
    const reply = replica.reads.readAny(request, now, proof.time + (now - proof.lastContactAt));
    // The age counts from before the request to after the read ⚑.
    const age = ages.ageOf(proof);
    if (age > allowed * renewalShare && shard.primary !== undefined)
      ages.expedite(shard.primary.node);
    // ⚑ age-is-bounded
    if (reply === undefined || age > allowed) return undefined;
    if (reply.kind !== "get") return reply;
    return { ...reply, servedBy: { ...reply.servedBy, lagMs: Math.max(0, Math.ceil(age)) } };
  }
}
