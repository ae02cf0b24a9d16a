// Runs the control loop (coordinator) while this node is the Raft leader, and performs its
// ReadIndex rounds, proposals and messages. Also adds newly registered nodes to the Raft group as
// learners.

import { allHandled } from "../base/assert.js";
import type { Instant } from "../base/time.js";
import { encodeLoggedCommand } from "../core/control/codec.js";
import type { Bootstrap, Command, CommandResult } from "../core/control/commands/command.js";
import { missingHistoryRow } from "../core/control/commands/note-change.js";
import { Coordinator } from "../core/control/leader/coordinator.js";
import type { TrafficCheck } from "../core/control/leader/detector.js";
import type { Divergence } from "../core/control/leader/divergence.js";
import type { Voters } from "../core/control/leader/leader-choice.js";
import type { LeaseMessage } from "../core/control/lease/message.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { allMembers, type Membership } from "../core/raft/membership.js";
import type { Raft } from "../core/raft/raft.js";
import { supportedVersions } from "../model/cluster-version.js";
import { newStoreProblem } from "../model/disk-health.js";
import type { LogIndex, NodeId, ShardId, Term } from "../model/ids.js";
import type { Member } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import { logDecisions } from "./decision-log.js";
import { HeldConfirmations } from "./held-confirmations.js";
import type { NodeWarnings } from "./node-warnings.js";
import type { ClusterUpgrade } from "./raft/cluster-upgrade.js";
import type { ControlMachine } from "./raft/control-machine.js";
import type { RaftDriver } from "./raft/raft-driver.js";
import type { VoterChanges } from "./raft/voter-changes.js";
import { logStandbys } from "./standby-log.js";

export type LeaderDriverOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly driver: RaftDriver;
  readonly machine: ControlMachine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly warnings: NodeWarnings;
  readonly expectedNodes: number;
  readonly voters: VoterChanges;
  readonly upgrade: ClusterUpgrade;
  readonly send: (to: NodeId, message: LeaseMessage) => void;
  /** Whether the next tick sends a heartbeat on which confirmations can be piggybacked. */
  readonly isQuiet: () => boolean;
  readonly hasRecentTraffic: TrafficCheck;
  /** The first command of a new cluster. */
  readonly bootstrap: () => Bootstrap;
};

type StateAndMembership = { readonly state: ControlState; readonly membership: Membership };

/** Does nothing while another node is the leader. */
export class LeaderDriver {
  readonly #options: LeaderDriverOptions;
  readonly #coordinator: Coordinator;
  readonly #held: HeldConfirmations;
  #isLeader = false;
  /** The Raft term for which the coordinator was started. */
  #term: Term | undefined;
  /** The end of the log at the election. */
  #termStart = 0;
  #isBootstrapping = false;
  #isRecording = false;
  #isUpgrading = false;
  /** The last state and membership that the history and the Raft group fully reflect. */
  #lastRecorded: StateAndMembership | undefined;
  #lastReconciled: StateAndMembership | undefined;

  constructor(options: LeaderDriverOptions) {
    this.#options = options;
    const { expectedNodes, hasRecentTraffic } = options;
    this.#coordinator = new Coordinator({ expectedNodes, hasRecentTraffic });
    this.#held = new HeldConfirmations(options.send);
  }

  /** When the next tick is needed to process a pending heartbeat. */
  get dueAt(): Instant {
    return this.#coordinator.dueAt;
  }

  get hasFailedVerification(): boolean {
    return this.#coordinator.hasFailedVerification;
  }

  get coldStartDeadlines(): ReadonlyMap<ShardId, Instant> {
    return this.#coordinator.coldStartDeadlines;
  }

  get returns(): Coordinator["returns"] {
    return this.#coordinator.returns;
  }

  /** Why a registration with an unknown store must wait (PROTOCOL §12). */
  refusal(command: Command): CommandResult | undefined {
    const { self, raft, machine, clock } = this.#options;
    if (command.kind !== "register" || command.node === self) return undefined;
    const { role, term } = raft.status();
    if (role !== "leader") return undefined;
    const { node, storeId } = command;
    const isVoter = raft
      .membership()
      .voters.some((one) => one.id === node && one.storeId === storeId);
    const isKnown = isVoter || machine.state.nodes.get(node)?.storeId === storeId;
    // After a restart, the state may lack even the node's record until the log is replayed.
    const isCurrent = term === this.#term && machine.state.appliedIndex >= this.#termStart;
    // ⚑ new-store-awaits-the-log
    if (!isKnown && !isCurrent) {
      return { ok: false, index: 0, code: "CONFLICT", message: "the leader is replaying its log" };
    }
    const shards = this.#coordinator.deferRegistration(command, clock.now());
    if (shards.length === 0) return undefined;
    return { ok: false, index: 0, code: "CONFLICT", message: newStoreProblem(node, shards) };
  }

  /** Handles a change of this node's role. */
  changeRole(leading: boolean, term: Term, now: Instant): void {
    this.#held.end();
    // A node may win two consecutive terms without a role change. Restart the coordinator then too.
    if (leading && this.#term !== term) {
      this.#termStart = this.#options.raft.status().lastIndex;
      this.#coordinator.becomeLeader(term, now, this.#voters());
    }
    if (leading !== this.#isLeader) this.#options.upgrade.changeRole(leading);
    if (!leading && this.#isLeader) this.#coordinator.stepDown();
    this.#isLeader = leading;
    this.#term = leading ? term : undefined;
    this.#isBootstrapping = false;
    this.#isRecording = false;
    this.#isUpgrading = false;
    this.#lastRecorded = undefined;
  }

  /** Handles a newly applied state. */
  onApplied(state: ControlState, before: ControlState, now: Instant): void {
    if (this.#isCoordinating()) {
      logDecisions(state, before, this.#options.logger);
      logStandbys(state, before, this.#options.logger);
    }
    this.#coordinator.onApplied(state, now);
    // The coordinator's timeouts begin only now, since no node could register earlier.
    if (this.#term !== undefined && awaitsMigration(before) && !awaitsMigration(state)) {
      this.#coordinator.becomeLeader(this.#term, now, this.#voters());
    }
  }

  #isCoordinating(): boolean {
    // ⚑ coordinator-awaits-migration
    return this.#isLeader && !awaitsMigration(this.#options.machine.state);
  }

  /** Whether this node is the leader and the process may still be alive. */
  mayLive(member: Member): boolean {
    return this.#coordinator.mayLive(member);
  }

  /** Handles a lease message for the leader. */
  receive(from: NodeId, message: LeaseMessage, now: Instant): void {
    const readIndex = this.#readIndexFor(from, message);
    if (readIndex !== undefined && message.kind === "heartbeat" && from !== this.#options.self) {
      this.#held.onHeartbeat(message, now, this.#options.machine.state.settings.heartbeatMs);
    }
    this.#coordinator.receive(from, message, now, readIndex);
  }

  /** The read index confirmed by the heartbeat itself, without a ReadIndex round, if any. */
  #readIndexFor(from: NodeId, message: LeaseMessage): LogIndex | undefined {
    if (message.kind !== "heartbeat" || message.raftTerm === undefined) return undefined;
    // A node that relinquished its lease gets no new one until another node has taken over.
    if (message.gaveUpThrough > 0) return undefined;
    const { raft, machine } = this.#options;
    const node = machine.state.nodes.get(from);
    // The voter's store id may belong to an earlier process of this node.
    if (node?.incarnation !== message.incarnation) return undefined;
    return raft.readIndexFor({ id: from, storeId: node.storeId }, message.raftTerm);
  }

  /** Handles deadlines. */
  tick(now: Instant): void {
    if (!this.#isCoordinating()) return;
    this.#held.release();
    this.#coordinator.tick(now, this.#voters());
    this.settle(now);
  }

  /** Starts due membership changes and cluster version upgrades. */
  maintain(now: Instant): void {
    if (!this.#isLeader) return;
    const { voters, machine } = this.#options;
    if (machine.version < supportedVersions.oldest) {
      this.#reachSupportedVersion(now);
      return;
    }
    this.#recordChanges(now);
    this.#raiseVersion(now);
    if (!voters.maintain(machine.state, now)) this.#addLearners(now);
  }

  /** Creates or migrates the cluster, unless an entry of an earlier term has done so. */
  #reachSupportedVersion(now: Instant): void {
    const { appliedIndex, clusterId } = this.#options.machine.state;
    if (appliedIndex < this.#termStart) return;
    if (clusterId === undefined) this.#bootstrapOnce(now);
    else this.#raiseVersion(now);
  }

  /** Carries out the coordinator's effects. Returns whether there were any. */
  settle(now: Instant): boolean {
    if (!this.#isCoordinating()) return false;
    const ready = this.#coordinator.ready();
    if (ready === undefined) return false;
    const { readIndex, proposals, messages, successor, divergences, ...rest } = ready;
    allHandled(rest);
    for (const token of readIndex) {
      this.#options.driver.readIndex((index) => {
        const outcome: LogIndex | "aborted" = index ?? "aborted";
        this.#coordinator.readIndexDone(token, outcome, this.#options.clock.now());
      });
    }
    for (const { token, command } of proposals) {
      this.#propose(command, now, (result) => {
        this.#coordinator.proposalDone(token, result, this.#options.clock.now());
      });
    }
    for (const { to, message } of messages) {
      const mayWait = message.kind === "confirmation" && this.#options.isQuiet();
      if (!mayWait || !this.#held.hold(to, message)) this.#options.send(to, message);
    }
    if (successor !== undefined) this.#transferLeadership(successor, now);
    for (const divergence of divergences) this.#reportDivergence(divergence, now);
    return true;
  }

  /** No node is stopped, since the leader may be the one whose state is wrong. */
  #reportDivergence({ node, appliedIndex }: Divergence, now: Instant): void {
    const { self, warnings, logger } = this.#options;
    const remedy =
      "compare the state hashes in `cachectl raft status`, " +
      "and replace the node that differs from the majority";
    const text = `the control state of ${node} differs from that of the leader, ${self}: ${remedy}`;
    if (!warnings.raise({ kind: "state_diverged", text }, now)) return;
    const message = "a node's Raft state machine has diverged from the leader's (I4)";
    logger.error(message, { node, appliedIndex });
  }

  #voters(): Voters {
    const { raft, self, machine } = this.#options;
    const { voters } = raft.membership();
    const lost = voters.filter(
      ({ id, storeId }) => machine.state.nodes.get(id)?.storeId !== storeId,
    );
    return { self, ids: voters.map(({ id }) => id), lost: lost.map(({ id }) => id) };
  }

  #transferLeadership(successor: NodeId, now: Instant): void {
    const { raft, logger } = this.#options;
    const hasBegun = raft.transferLeadership(successor, now);
    if (hasBegun) logger.info("transferring Raft leadership to a preferred voter", { successor });
  }

  #bootstrapOnce(now: Instant): void {
    if (this.#isBootstrapping) return;
    const { bootstrap, upgrade } = this.#options;
    const version = upgrade.firstVersion(now);
    if (version === undefined) return;
    this.#isBootstrapping = true;
    this.#propose({ ...bootstrap(), version }, now, () => {
      this.#isBootstrapping = false;
    });
  }

  /** Records the current leader and voters in the history. */
  #recordChanges(now: Instant): void {
    const { machine, raft } = this.#options;
    const current = { state: machine.state, membership: raft.membership() };
    if (isSame(this.#lastRecorded, current)) return;
    const { leader, term } = raft.status();
    const { voters, votersOutgoing } = current.membership;
    if (this.#isRecording || leader === undefined || votersOutgoing !== undefined) return;
    const note = missingHistoryRow(machine.state, {
      leader,
      term,
      voters: voters.map(({ id }) => id),
    });
    if (note === undefined) {
      this.#lastRecorded = current;
      return;
    }
    this.#isRecording = true;
    this.#propose(note, now, () => {
      this.#isRecording = false;
    });
  }

  #raiseVersion(now: Instant): void {
    if (this.#isUpgrading) return;
    const command = this.#options.upgrade.dueCommand(now);
    if (command === undefined) return;
    this.#isUpgrading = true;
    this.#options.logger.info("cluster version raised", { to: command.to });
    this.#propose(command, now, () => {
      this.#isUpgrading = false;
    });
  }

  /**
   * Adds all registered nodes to the group in one entry. A node sends no heartbeat until it has the
   * log, so with one commit each, the last of many would be fenced while they wait.
   */
  #addLearners(now: Instant): void {
    const { raft, machine } = this.#options;
    const membership = raft.membership();
    const current = { state: machine.state, membership };
    if (isSame(this.#lastReconciled, current)) return;
    const { nodes } = machine.state;
    const listed = new Set(allMembers(membership).map(({ id }) => id));
    const stores = new Map(membership.learners.map(({ id, storeId }) => [id, storeId]));
    const registered = [...nodes.values()]
      .filter(({ state }) => state !== "GONE")
      .map(({ id, storeId }) => ({ id, storeId }));
    const members = registered.filter(({ id }) => !listed.has(id));
    const wiped = registered.find(
      ({ id, storeId }) => stores.has(id) && stores.get(id) !== storeId,
    );
    if (members.length > 0) raft.proposeMembership({ kind: "addLearners", members }, now);
    else if (wiped) raft.proposeMembership({ kind: "rebindLearner", member: wiped }, now);
    else this.#lastReconciled = current;
  }

  #propose(command: Command, now: Instant, done: (result: CommandResult | "lost") => void): void {
    const { driver, machine, clock } = this.#options;
    const logged = {
      requestId: undefined,
      basisIndex: machine.state.appliedIndex,
      at: clock.wall(),
      command,
    };
    const bytes = encodeLoggedCommand(logged, driver.version);
    let index = 0;
    const proposed = driver.propose([bytes], now, (outcome) => {
      done(outcome === "applied" ? (machine.resultAt(index) ?? "lost") : "lost");
    });
    if (proposed.ok) index = proposed.firstIndex;
    else done("lost");
  }
}

function awaitsMigration({ clusterId, clusterVersion }: ControlState): boolean {
  return clusterId !== undefined && clusterVersion < supportedVersions.oldest;
}

function isSame(one: StateAndMembership | undefined, other: StateAndMembership): boolean {
  return one?.state === other.state && one.membership === other.membership;
}
