// Reports whether a node is still starting and loading its data. Clients hold their commands
// meanwhile, so this never includes a wait for absent nodes, which may not end.

import { after, type Instant } from "../../base/time.js";
import { recoverySourceOf } from "../../core/control/state/recovery-source.js";
import { isEligible, memberOf } from "../../core/control/state/registry.js";
import type { NodeDriver } from "../../driver/node.js";
import { type Shard, sameMember } from "../../model/shard-map.js";
import { hasUnservedReplica } from "./unserved-replicas.js";

/** `loading` refers to a checkpoint. `stuck` means that an operator has to deal with a journal. */
type Phase = "joining" | "loading" | "restoring" | "stuck" | "done";

/** A node that has not joined after this time plus two leases is assumed to wait for peers. */
const joinMs = 3000;

export class StartUp {
  readonly #node: NodeDriver;
  readonly #joinDeadline: Instant;
  #isDone = false;

  constructor(node: NodeDriver) {
    const { ports, settings } = node.options;
    this.#node = node;
    this.#joinDeadline = after(ports.clock.now(), joinMs + 2 * settings.leaseMs);
  }

  /** For `INFO`. Like Redis, a single node does not finish loading a damaged journal. */
  get isLoading(): boolean {
    const phase = this.#phase();
    if (phase === "done" || phase === "restoring") return phase === "restoring";
    const node = this.#node;
    const { voters } = node.raftStatus().membership;
    if (voters.length === 1 && voters[0]?.id === node.self) return true;
    return phase === "joining" && node.options.ports.clock.now() < this.#joinDeadline;
  }

  /** For `/readyz`. A stuck node is ready, since the operator has to reach it. */
  get notReady(): string | undefined {
    const phase = this.#phase();
    if (phase === "loading") return "loading the shutdown checkpoint";
    return phase === "restoring" ? "restoring durable data" : undefined;
  }

  #phase(): Phase {
    if (this.#isDone) return "done";
    if (!this.#node.holdsLease()) return "joining";
    const phases = this.#node.state.shards.map((shard) => this.#phaseOf(shard));
    if (phases.includes("restoring")) return "restoring";
    // ⚑ loading-node-is-not-ready
    if (this.#loadsUnservedShard()) return "loading";
    this.#isDone = !phases.includes("stuck");
    return this.#isDone ? "done" : "stuck";
  }

  /** While other nodes serve its shards, a node that is loading them can forward requests. */
  #loadsUnservedShard(): boolean {
    const { isLoading, state, self } = this.#node;
    return isLoading && hasUnservedReplica(state, self);
  }

  #phaseOf(shard: Shard): Phase {
    const { state, member } = this.#node;
    const { recoverySet, recovery, primary, inSync } = shard;
    if (recoverySet === undefined) return "done";
    if (recovery !== undefined) return this.#phaseOfClosed(shard);
    if (primary === undefined || !isEligible(state.nodes, primary)) {
      // The shard is about to get a primary or to be closed, unless it waits for a replica.
      return inSync.every((one) => isEligible(state.nodes, one)) ? "restoring" : "done";
    }
    if (!sameMember(primary, member)) return "done";
    const replica = this.#node.shard(shard.id);
    if (replica?.journal.hasFailed) return "done";
    return replica?.mayServe() && replica.journal.isReady ? "done" : "restoring";
  }

  #phaseOfClosed(shard: Shard): Phase {
    const { state } = this.#node;
    const source = recoverySourceOf(state, shard);
    for (const id of source.kind === "wait" ? source.nodes : []) {
      const record = state.nodes.get(id);
      if (record === undefined || !isEligible(state.nodes, memberOf(record))) return "done";
      if (shard.recovery?.offers.some(({ by }) => sameMember(by, memberOf(record)))) return "stuck";
    }
    return "restoring";
  }
}
