// Polls primaries for their replication positions, so that local replicas can bound how stale they
// are (PROTOCOL §9). It sends one request per node: five times a second while there are
// bounded-staleness reads or a home region, and otherwise once a second.

import { appendTo } from "../base/maps.js";
import { after, distantPast, type Instant, isSameInterval } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { type AgeRequest, ageRequest, ageResponse } from "../core/replication/age-message.js";
import { AgeResponses, unservedPosition } from "../core/replication/age-responses.js";
import { contactMs } from "../core/replication/contacts.js";
import {
  ageOf,
  type RequestTime,
  type StalenessBound,
  StalenessBounds,
} from "../core/replication/staleness-bounds.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { allReplicasOf, type Member, sameMember } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { CallHandler, PeerCalls } from "./peer-calls.js";
import type { RegionWatch } from "./region-watch.js";
import type { ShardTable } from "./shard/shard-table.js";

export type AgeDriverOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  readonly shards: Pick<ShardTable, "get">;
  readonly regions: Pick<RegionWatch, "recordPolls" | "remoteVoters">;
  readonly wake: () => void;
};

type Call = Parameters<CallHandler>[0];

/** Milliseconds between requests to a node. */
const pollMs = 200;
/** How long after a read further reads are expected. */
const readActivityMs = 10_000;
/** Milliseconds after which a response is too old to be useful. */
const responseTimeoutMs = 5000;

export class AgeDriver {
  readonly #options: AgeDriverOptions;
  readonly #proofs = new StalenessBounds();
  readonly #responses: AgeResponses;
  /** Requests received in this turn, awaiting a response. */
  #pendingRequests: {
    readonly from: NodeId;
    readonly request: AgeRequest;
    readonly reply: Call["reply"];
  }[] = [];
  #requestedAt: Instant = distantPast;
  /** When a read last used a staleness proof. */
  #usedAt: Instant = distantPast;
  /** Nodes to poll ahead of schedule. */
  readonly #expedited = new Set<NodeId>();
  /** The shard records from which the cached values were derived. */
  #shards: ControlState["shards"] = [];
  /** The primaries of the shards that have a replica on this node. */
  #primaries: ReadonlySet<NodeId> = new Set();
  /** For each node, the shards that it replicates from this primary. */
  #shardsByReplica: ReadonlyMap<NodeId, readonly ShardId[]> = new Map();

  constructor(options: AgeDriverOptions) {
    this.#options = options;
    this.#responses = new AgeResponses(options.self.incarnation);
  }

  /** Polls the primaries that are due. */
  tick(now: Instant): void {
    if (!this.#isDue(now)) {
      for (const node of this.#expedited) this.#poll(node);
    } else {
      this.#requestedAt = now;
      this.#updateFromMap();
      const { regions } = this.#options;
      // ⚑ other-regions-are-probed
      const targets = new Set([...this.#primaries, ...regions.remoteVoters]);
      regions.recordPolls(targets, now);
      for (const node of targets) this.#poll(node);
    }
    this.#expedited.clear();
  }

  /** Whether proofs are needed five times a second. */
  isUsed(now: Instant): boolean {
    return now - this.#usedAt < readActivityMs || this.#options.state().settings.home !== "";
  }

  #isDue(now: Instant): boolean {
    if (this.isUsed(now)) return now >= after(this.#requestedAt, pollMs);
    // Poll in the same tick as the heartbeats of idle replicas.
    return !isSameInterval(this.#requestedAt, now, contactMs);
  }

  /** Accepts another node's request, and responds at the end of the turn. */
  onRequest({ from, payload, reply }: Call): void {
    this.#pendingRequests.push({ from, request: ageRequest.decode(payload), reply });
    this.#options.wake();
  }

  /** Responds to pending requests. Call this after sending the turn's records. */
  respond(): void {
    if (this.#pendingRequests.length === 0) return;
    this.#updateFromMap();
    for (const { from, request, reply } of this.#pendingRequests) {
      reply(ageResponse.encode(this.#responseTo(from, request)));
    }
    this.#pendingRequests = [];
  }

  /** The newest proof that the replica of a shard has reached. */
  proofOf(shard: ShardId): StalenessBound | undefined {
    this.#usedAt = this.#options.clock.now();
    const replica = this.#options.shards.get(shard);
    if (replica === undefined) return undefined;
    return this.#proofs.latestProof(shard, (epoch, last) => replica.has(epoch, last));
  }

  /** An upper bound on the current age of a proof's data, in milliseconds. */
  ageOf(proof: StalenessBound): number {
    return ageOf(proof, this.#readClocks(), this.#options.state().settings.slackMs);
  }

  /** Polls a node at the next tick, because readers need fresher proofs for its shards. */
  expedite(node: NodeId): void {
    this.#expedited.add(node);
  }

  #readClocks(): RequestTime {
    const { clock } = this.#options;
    return { now: clock.now(), wall: clock.wall() };
  }

  #poll(to: NodeId): void {
    const { self, calls, clock } = this.#options;
    // The clocks are read before the request is sent.
    const requestedAt = this.#readClocks();
    const request = this.#proofs.nextRequest(to);
    if (to === self.node) {
      // A primary that loses its lease may continue as a replica whose staleness is known.
      this.#proofs.onResponse(to, requestedAt, this.#responseTo(to, request), clock.now());
      return;
    }
    const payload = ageRequest.encode(request);
    const deadline = after(requestedAt.now, responseTimeoutMs);
    const call = { to, method: "age", payload, deadline, decode: ageResponse.decode } as const;
    calls.call(call, (outcome) => {
      if (outcome.kind !== "answered") return;
      // ⚑ age-from-request
      this.#proofs.onResponse(to, requestedAt, outcome.answer, clock.now());
    });
  }

  #responseTo(requester: NodeId, request: AgeRequest): ReturnType<AgeResponses["respond"]> {
    const { clock, shards } = this.#options;
    const now = clock.now();
    const shardIds = this.#shardsByReplica.get(requester) ?? [];
    // Read positions after the request has arrived, or a stale one would appear fresh ⚑.
    // ⚑ age-response-in-one-turn
    const positions = shardIds.map((shard) => {
      const position = shards.get(shard)?.position(now);
      return position === undefined ? unservedPosition(shard) : { shard, ...position };
    });
    return this.#responses.respond(requester, request, positions, now);
  }

  /** Derives from the shard map which nodes to poll, and which shards other nodes may poll. */
  #updateFromMap(): void {
    const { self, state, shards: table } = this.#options;
    const { shards, nodes } = state();
    if (shards === this.#shards) return;
    this.#shards = shards;
    const primaries = new Set<NodeId>();
    const shardsByReplica = new Map<NodeId, ShardId[]>();
    for (const shard of shards) {
      const { id, primary } = shard;
      if (primary === undefined || table.get(id) === undefined) continue;
      primaries.add(primary.node);
      if (!sameMember(primary, self)) continue;
      for (const { node } of allReplicasOf(shard)) {
        appendTo(shardsByReplica, node, id);
      }
    }
    this.#primaries = primaries;
    this.#shardsByReplica = shardsByReplica;
    this.#responses.retain((node) => nodes.has(node));
    this.#proofs.retain((shard) => table.get(shard) !== undefined);
  }
}
