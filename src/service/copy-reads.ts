// Serves reads from a replica (PROTOCOL §9). For a bounded-staleness read the replica must be
// provably fresh enough, and for a session read it must have everything that the session has seen.
// Otherwise the read goes to the primary.

import { counter, message, optional } from "../base/shape.js";
import type { Instant } from "../base/time.js";
import type { ShardDriver } from "../driver/shard/shard-driver.js";
import { type CopyRead, type CopyReply, position } from "../model/data-request.js";
import type { ShardId } from "../model/ids.js";
import { noSequence } from "../model/sequence.js";
import type { Shard } from "../model/shard-map.js";
import type { DataNode } from "./data-node.js";

/** Newer proofs are asked for when the present one has used up this share of the allowed age. */
const renewalShare = 0.5;

/** Nodes of the first release ask for the position of one shard when they need it. */
export const positionQuestion = message(counter<ShardId>());
/** undefined = the node does not serve the shard. */
export const positionAnswer = message(optional(position));

export class CopyReads {
  readonly #node: DataNode;

  constructor(node: DataNode) {
    this.#node = node;
    node.calls.serve("position", ({ payload, reply }) => {
      const asked = positionQuestion.decode(payload);
      reply(positionAnswer.encode(node.shard(asked)?.position(node.clock.now())));
    });
  }

  /** Reads from the copy here. Returns undefined when the primary has to answer. */
  read(request: CopyRead, shard: Shard, now: Instant): CopyReply | undefined {
    const copy = this.#node.shard(shard.id);
    if (copy === undefined) return undefined;
    // A primary gives the better answer, while it may.
    if (shard.primary?.node === this.#node.self && copy.mayServe()) return undefined;
    const { readMode, atLeast = noSequence } = request;
    // ⚑ own-writes-are-read
    const hasOwn = atLeast === noSequence || copy.has(shard.epoch, atLeast);
    switch (readMode) {
      case "any":
        return hasOwn ? copy.readAny(request, now) : undefined;
      case "session": {
        const seen = (request.kind === "get" && request.seen) || [];
        const isLost = request.kind === "get" && copy.hasLost(request);
        const hasAll = copy.has(shard.epoch, seen.at(-1) ?? noSequence);
        // ⚑ session-reads-own-writes
        return !isLost && hasOwn && hasAll ? copy.readAny(request, now) : undefined;
      }
      case "bounded":
        return hasOwn ? this.#readBounded(request, copy, shard, now) : undefined;
      default:
        return undefined;
    }
  }

  /**
   * A value of any age from the copy here, for a region that is cut off. undefined when there is
   * none, or when the namespace does not want such answers.
   */
  readStale(request: CopyRead, { id }: Shard, now: Instant): CopyReply | undefined {
    if (request.readMode !== "bounded") return undefined;
    const copy = this.#node.shard(id);
    const { config } = this.#node.state.namespaces.get(request.namespace) ?? {};
    if (copy === undefined || config?.staleIfCutOff !== true) return undefined;
    const reply = copy.readAny(request, now);
    if (reply?.kind === "get") {
      if (reply.status === "MISS") return undefined;
      return reply.status === "HIT" ? { ...reply, status: "STALE" } : reply;
    }
    return reply?.kind === "scan" || reply?.isWhole === true ? reply : undefined;
  }

  #readBounded(
    request: CopyRead,
    copy: ShardDriver,
    shard: Shard,
    now: Instant,
  ): CopyReply | undefined {
    const { ages } = this.#node;
    const proof = ages?.proofOf(shard.id);
    if (ages === undefined || proof === undefined || proof.epoch !== shard.epoch) return undefined;
    const allowed = copy.allowedAge(request);
    const reply = copy.readAny(request, now, proof.time + (now - proof.heardAt));
    // The age counts from before the question to after the read ⚑.
    const age = ages.ageOf(proof);
    if (age > allowed * renewalShare && shard.primary !== undefined) ages.hurry(shard.primary.node);
    // ⚑ age-is-bounded
    if (reply === undefined || age > allowed) return undefined;
    if (reply.kind !== "get") return reply;
    return { ...reply, servedBy: { ...reply.servedBy, lagMs: Math.max(0, Math.ceil(age)) } };
  }
}
