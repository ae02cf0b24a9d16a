// Forwards a read to a replica in the same region when this node has none, to avoid a cross-region
// round trip to the primary.

import { counter, flag, message, optional, struct } from "../base/schema.js";
import { after, earlier, type Instant } from "../base/time.js";
import {
  dataReply,
  dataRequest,
  isReplicaRead,
  type ReplicaRead,
  type ReplicaReply,
  readMode,
} from "../model/data-request.js";
import type { NodeId, Sequence } from "../model/ids.js";
import { noSequence } from "../model/sequence.js";
import { allReplicasOf, type Shard } from "../model/shard-map.js";
import type { DataNode } from "./data-node.js";
import { forwardVersion } from "./forward.js";
import type { ReplicaReads } from "./replica-reads.js";
import { shardOf } from "./request-shard.js";

/** The timeout within the region, and how long an unresponsive node is skipped. */
const requestTimeoutMs = 150;
const backoffMs = 1000;

const method = "near-read-10";

/** The read, including fields that forwarded requests normally omit. */
const requestShape = struct({
  request: dataRequest,
  readMode,
  atLeast: counter<Sequence>(),
  maxStalenessMs: optional(counter()),
  /** Whether the requesting node is partitioned. */
  isCutOff: flag,
});
const requestFormat = message(requestShape, undefined, forwardVersion);
/** Undefined if the remote replica cannot serve the read either. */
const responseFormat = message(optional(dataReply), undefined, forwardVersion);

export class NearbyReads {
  readonly #node: DataNode;
  /** Unresponsive neighbours, and the time until which each is skipped. */
  readonly #skippedUntil = new Map<NodeId, Instant>();

  constructor(node: DataNode, replicas: ReplicaReads) {
    this.#node = node;
    node.calls.serve(method, ({ payload, reply }) => {
      const { request: requested, isCutOff, ...mode } = requestFormat.decode(payload);
      const now = node.clock.now();
      const map = node.map();
      let replicaReply: ReplicaReply | undefined;
      // If only this node is partitioned, the other still reaches the primary and must not get
      // values of unbounded age.
      const isIsolated = node.isCutOff() && !isCutOff;
      if (isReplicaRead(requested) && (!isIsolated || mode.readMode === "bounded")) {
        const request = { ...requested, ...mode };
        const shard = shardOf(map, requested);
        replicaReply = shard && replicas.read(request, shard, now);
        if (shard && isCutOff && node.isCutOff())
          replicaReply ??= replicas.readStale(request, shard, now);
        if (replicaReply !== undefined) node.replicaReads++;
      }
      reply(responseFormat.encode(replicaReply));
    });
  }

  /** Chooses a node for this read; undefined if only the primary can serve it. */
  neighbourFor({ readMode: mode }: ReplicaRead, shard: Shard): NodeId | undefined {
    const node = this.#node;
    if ((mode ?? "linearizable") === "linearizable") return undefined;
    if (node.shard(shard.id) !== undefined) return undefined;
    const { nodes } = node.map();
    const region = nodes.get(node.self)?.region;
    const isInRegion = (id: NodeId): boolean => nodes.get(id)?.region === region;
    if (shard.primary !== undefined && isInRegion(shard.primary.node)) return undefined;
    const now = node.clock.now();
    const isSkipped = (id: NodeId): boolean => (this.#skippedUntil.get(id) ?? now) > now;
    return allReplicasOf(shard).find(({ node: id }) => isInRegion(id) && !isSkipped(id))?.node;
  }

  /** Calls `done` with the response, or with undefined when the primary must serve the read. */
  read(
    to: NodeId,
    request: ReplicaRead,
    deadline: Instant,
    done: (reply: ReplicaReply | undefined) => void,
  ): void {
    const { atLeast = noSequence, maxStalenessMs } = request;
    const { calls, clock } = this.#node;
    const isCutOff = this.#node.isCutOff();
    const call = {
      to,
      method,
      payload: requestFormat.encode({
        request,
        readMode: request.readMode,
        atLeast,
        maxStalenessMs,
        isCutOff,
      }),
      deadline: earlier(deadline, after(clock.now(), requestTimeoutMs)),
      decode: responseFormat.decode,
    } as const;
    calls.call(call, (outcome) => {
      if (outcome.kind === "answered") this.#skippedUntil.delete(to);
      else this.#skippedUntil.set(to, after(clock.now(), backoffMs));
      const reply = outcome.kind === "answered" ? outcome.answer : undefined;
      done(reply?.kind === request.kind ? (reply as ReplicaReply) : undefined);
    });
  }
}
