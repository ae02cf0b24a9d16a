// Registers this process with the control plane. It retries until the registration appears in the
// control state, and registers again if a delayed registration of an earlier process replaced it.

import { after, type Instant, longAgo } from "../base/time.js";
import type { Bootstrap, SealedReplicas } from "../control/commands/command.js";
import type { ControlState } from "../control/state/control-state.js";
import { clusterId, type Incarnation } from "../model/ids.js";
import type { GroupMember } from "../raft/membership.js";
import type { NodeOptions } from "./node-options.js";
import type { ControlMachine } from "./raft/control-machine.js";
import type { Submitter } from "./raft/submitter.js";

/** The timeout for one attempt. */
const attemptMs = 2000;
/**
 * The retry delay for a registration that is logged but not yet applied locally. The delay doubles
 * each time, since each retry may add an entry to the log that this node is waiting for.
 */
const arrivalMs = { first: 2000, max: 60_000 };
/** The retry delay while the node's previous process may still be alive. */
const refusedMs = 50;
/**
 * After this many milliseconds without a known leader, a registered process repeats its idempotent
 * registration. This is its only way to detect that its node was removed while unreachable.
 */
const silenceMs = 5000;

export class Registration {
  readonly #options: NodeOptions;
  readonly #submitter: Submitter;
  readonly #machine: ControlMachine;
  readonly #voters: () => readonly GroupMember[];
  readonly #votes: () => boolean;
  readonly #knowsLeader: () => boolean;
  /** When a leader was last known, or last searched for. */
  #leaderAt: Instant = longAgo;
  /** When this process lost track of the leader; undefined while a leader is known. */
  #aloneSince: Instant | undefined;
  /** The random id of this process, and the number of times that it has re-registered. */
  readonly #process: string;
  #bootId: string;
  #restarts = 0;
  /** The checkpoint summary to register with; see {@link Restart}. */
  #sealed: (() => SealedReplicas | undefined) | undefined;
  #wasRegistered = false;
  #busyUntil: Instant = longAgo;
  /** The number of registrations that are logged but not yet applied locally. */
  #awaited = 0;

  constructor(
    options: NodeOptions,
    submitter: Submitter,
    machine: ControlMachine,
    sources: {
      /** The voters of the control plane, as far as this node knows. */
      readonly voters: () => readonly GroupMember[];
      /** Whether this node is a voter of the control plane now. */
      readonly votes: () => boolean;
      readonly knowsLeader: () => boolean;
      /** The replicas in the shutdown checkpoint of this node's previous process. */
      readonly sealed?: () => SealedReplicas | undefined;
    },
  ) {
    this.#sealed = sources.sealed;
    this.#voters = sources.voters;
    this.#votes = sources.votes;
    this.#knowsLeader = sources.knowsLeader;
    this.#options = options;
    this.#submitter = submitter;
    this.#machine = machine;
    this.#process = options.process ?? options.ports.identity.unique();
    this.#bootId = this.#process;
  }

  /** The random identity of this process, by which it recognizes its registration. */
  get bootId(): string {
    return this.#bootId;
  }

  /** Registers again as a new process, without replicas. */
  restart(): void {
    this.#sealed = undefined;
    this.#wasRegistered = false;
    this.#bootId = `${this.#process}/${++this.#restarts}`;
    this.#busyUntil = longAgo;
  }

  /** The incarnation of this process in a state; undefined while it is not registered. */
  incarnation(state: ControlState): Incarnation | undefined {
    const record = state.nodes.get(this.#options.self.id);
    const own = record?.bootId === this.#bootId ? record.incarnation : undefined;
    if (own !== undefined) {
      this.#wasRegistered = true;
      this.#awaited = 0;
    }
    if (own === undefined && this.#wasRegistered) {
      // A delayed registration of an earlier process replaced this one: register as a new one.
      this.restart();
    }
    return own;
  }

  /** Submits a registration if one is due. */
  tick(now: Instant): void {
    const state = this.#machine.state;
    const { self: own, onFatal } = this.#options;
    const isLed = this.#knowsLeader();
    if (isLed) this.#leaderAt = now;
    this.#aloneSince = isLed ? undefined : (this.#aloneSince ?? now);
    const isForgotten = now >= after(this.#leaderAt, silenceMs);
    const record = state.nodes.get(own.id);
    if (record?.state === "GONE" && record.bootId === this.#bootId && !isForgotten) {
      // The leader first replaces this node's vote. Until then, a quorum may need it.
      if (this.#votes()) return;
      onFatal("it was removed from the cluster; it can rejoin with an empty data directory");
      return;
    }
    const successor = this.#options.ports.transport.successor();
    // A known leader of its own cluster proves that the cluster is not lost, so wait for one.
    const isAlone = this.#aloneSince !== undefined && now >= after(this.#aloneSince, silenceMs);
    if (isAlone && successor !== undefined) {
      const reason = `it was removed: its cluster was replaced by cluster ${successor}`;
      onFatal(`${reason}; it can rejoin with an empty data directory`);
      return;
    }
    // An initial voter has the log from bootstrap on. Other nodes receive the log only after
    // registering. So does a node with a voter's name but another store, since the cluster may have
    // removed it.
    // ⚑ voter-by-store
    const voter = this.#voters().some((one) => one.id === own.id && one.storeId === own.storeId);
    if ((voter && state.clusterId === undefined) || now < this.#busyUntil) return;
    // ⚑ removal-is-delivered
    if (this.incarnation(state) !== undefined && !isForgotten) return;
    this.#leaderAt = now;
    this.#busyUntil = after(now, attemptMs);
    const { self, address, httpAddress, region, zone, memoryBytes } = this.#options;
    const submission = {
      command: {
        kind: "register",
        node: self.id,
        storeId: self.storeId,
        bootId: this.#bootId,
        address,
        httpAddress,
        region,
        zone,
        memoryBytes,
        sealed: this.#sealed?.(),
      },
      // The boot id makes it idempotent. With a request id, an earlier refusal would be repeated.
      requestId: undefined,
      basisIndex: state.appliedIndex,
      deadline: this.#busyUntil,
    } as const;
    this.#submitter.submit(submission, (submitted) => {
      this.#busyUntil = longAgo;
      if (!submitted.ok) return;
      if (submitted.result.ok) {
        const doubled = arrivalMs.first * 2 ** Math.min(this.#awaited++, 10);
        const timeout = Math.min(arrivalMs.max, doubled);
        this.#busyUntil = after(this.#options.ports.clock.now(), timeout);
        return;
      }
      // The node was removed, perhaps by an entry that has not been applied locally. It exits once
      // its vote is no longer needed.
      if (this.#votes() && this.#knowsLeader()) return;
      if (submitted.result.code === "CONFLICT") {
        this.#busyUntil = after(this.#options.ports.clock.now(), refusedMs);
      }
      // An invalid registration will never succeed.
      if (submitted.result.code === "INVALID_ARGUMENT") onFatal(submitted.result.message);
    });
  }
}

/** The command that creates a new cluster with this node's options. */
export function bootstrapOf(options: NodeOptions): Bootstrap {
  const { ports, settings, shardCount } = options;
  return { kind: "bootstrap", clusterId: clusterId(ports.identity.unique()), settings, shardCount };
}
