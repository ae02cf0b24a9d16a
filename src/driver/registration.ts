// Registers this process with the control plane. It retries until the registration appears in the
// control state, and registers again if a delayed registration of an earlier process replaced it.

import { Backoff } from "../base/backoff.js";
import { after, distantPast, type Instant } from "../base/time.js";
import type { Bootstrap, SealedReplicas } from "../core/control/commands/command.js";
import type { ControlState } from "../core/control/state/control-state.js";
import type { GroupMember } from "../core/raft/membership.js";
import { clusterId, type Incarnation } from "../model/ids.js";
import { removedStoreText } from "../model/released-texts.js";
import type { NodeOptions } from "./node-options.js";
import type { ControlMachine } from "./raft/control-machine.js";
import type { Submitter } from "./raft/submitter.js";

/** The timeout for one attempt. */
const attemptMs = 2000;
/**
 * The retry delay for a registration that is logged but not yet applied locally. The delay doubles
 * each time, since each retry may add an entry to the log that this node is waiting for.
 */
const applyWaitMs = { first: 2000, max: 60_000 };
/** The retry delay while the node's previous process may still be alive. */
const conflictRetryMs = 50;
/** Shorter conflicts are normal: the leader first makes sure that a previous process is gone. */
const conflictReportMs = 3000;
/**
 * After this many milliseconds without a known leader, a registered process repeats its idempotent
 * registration. This is its only way to detect that its node was removed while unreachable.
 */
const leaderTimeoutMs = 5000;

export class Registration {
  readonly #options: NodeOptions;
  readonly #submitter: Submitter;
  readonly #machine: ControlMachine;
  readonly #voters: () => readonly GroupMember[];
  readonly #isVoter: () => boolean;
  readonly #knowsLeader: () => boolean;
  /** When a leader was last known, or last searched for. */
  #leaderSeenAt: Instant = distantPast;
  /** The random id of this process, and the number of times that it has re-registered. */
  readonly #process: string;
  #bootId: string;
  #restarts = 0;
  /** The checkpoint summary to register with; see {@link WarmRestart}. */
  readonly #sealed: (() => SealedReplicas | undefined) | undefined;
  readonly #mayRegister: (() => boolean) | undefined;
  #wasRegistered = false;
  #nextAttemptAt: Instant = distantPast;
  readonly #applyWait = new Backoff(applyWaitMs);
  #conflictSince: Instant | undefined;
  /** Why the leader keeps deferring the registration. */
  problem: string | undefined;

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
      /** False while those replicas are not known yet. */
      readonly mayRegister?: () => boolean;
    },
  ) {
    this.#sealed = sources.sealed;
    this.#mayRegister = sources.mayRegister;
    this.#voters = sources.voters;
    this.#isVoter = sources.votes;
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

  /** Registers again as a new process. */
  #restart(): void {
    this.#wasRegistered = false;
    this.#bootId = `${this.#process}/${++this.#restarts}`;
    this.#nextAttemptAt = distantPast;
  }

  /** The incarnation of this process in a state; undefined while it is not registered. */
  incarnation(state: ControlState): Incarnation | undefined {
    const record = state.nodes.get(this.#options.self.id);
    const own = record?.bootId === this.#bootId ? record.incarnation : undefined;
    if (own !== undefined) {
      this.#wasRegistered = true;
      this.#applyWait.reset();
    }
    if (own === undefined && this.#wasRegistered) {
      // A delayed registration of an earlier process replaced this one: register as a new one.
      this.#restart();
    }
    return own;
  }

  /** Submits a registration if one is due. */
  tick(now: Instant): void {
    const state = this.#machine.state;
    const { self: own, onFatal } = this.#options;
    if (this.#knowsLeader()) this.#leaderSeenAt = now;
    const isRecheckDue = now >= after(this.#leaderSeenAt, leaderTimeoutMs);
    const record = state.nodes.get(own.id);
    if (record?.state === "GONE" && record.bootId === this.#bootId && !isRecheckDue) {
      // The leader first replaces this node's vote. Until then, a quorum may need it.
      if (this.#isVoter()) return;
      onFatal(
        "it was removed from the cluster; it can rejoin with a new data directory",
        "removed",
      );
      return;
    }
    if (this.#mayRegister?.() === false) return;
    // An initial voter has the log from bootstrap on. Other nodes receive the log only after
    // registering. So does a node with a voter's name but another store, since the cluster may have
    // removed it.
    // ⚑ voter-by-store
    const voter = this.#voters().some((one) => one.id === own.id && one.storeId === own.storeId);
    if ((voter && state.clusterId === undefined) || now < this.#nextAttemptAt) return;
    // ⚑ removal-is-delivered
    if (this.incarnation(state) !== undefined && !isRecheckDue) return;
    this.#leaderSeenAt = now;
    this.#nextAttemptAt = after(now, attemptMs);
    this.#submit(state.appliedIndex);
  }

  #submit(basisIndex: number): void {
    const { self, onFatal, address, httpAddress, region, zone, memoryBytes } = this.#options;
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
      basisIndex,
      deadline: this.#nextAttemptAt,
    } as const;
    this.#submitter.submit(submission, (submitted) => {
      this.#nextAttemptAt = distantPast;
      if (!submitted.ok) return;
      if (submitted.result.ok) {
        this.#conflictSince = undefined;
        this.problem = undefined;
        this.#nextAttemptAt = after(this.#options.ports.clock.now(), this.#applyWait.next());
        return;
      }
      if (submitted.result.code === "CONFLICT") this.#onConflict(submitted.result.message);
      // The node was removed, perhaps by an entry that has not been applied locally. It exits once
      // its vote is no longer needed.
      if (this.#isVoter() && this.#knowsLeader()) return;
      // An invalid registration will never succeed.
      if (submitted.result.code !== "INVALID_ARGUMENT") return;
      const { message } = submitted.result;
      onFatal(message, message === removedStoreText(self.id) ? "removed" : undefined);
    });
  }

  #onConflict(reason: string): void {
    const { clock, logger } = this.#options.ports;
    const now = clock.now();
    this.#nextAttemptAt = after(now, conflictRetryMs);
    this.#conflictSince ??= now;
    if (now < after(this.#conflictSince, conflictReportMs)) return;
    if (this.problem === undefined) logger.error("cannot register yet; waiting", { reason });
    this.problem = reason;
  }
}

/** The command that creates a new cluster with this node's options. */
export function bootstrapCommand(options: NodeOptions): Bootstrap {
  const { ports, settings, shardCount } = options;
  return { kind: "bootstrap", clusterId: clusterId(ports.identity.unique()), settings, shardCount };
}
