// Runs the control loop (coordinator) while this node is the Raft leader, and performs its
// ReadIndex rounds, proposals and messages. Also adds newly registered nodes to the Raft group as
// learners.

import type { Instant } from "../base/time.js";
import { encodeLoggedCommand } from "../control/codec.js";
import type { Bootstrap, Command, CommandResult } from "../control/commands/command.js";
import { missingNote } from "../control/commands/note-change.js";
import { Coordinator } from "../control/leader/coordinator.js";
import type { LeaseMessage } from "../control/lease/message.js";
import type { ControlState } from "../control/state/control-state.js";
import type { LogIndex, NodeId, Term } from "../model/ids.js";
import type { Member } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import type { Membership } from "../raft/membership.js";
import type { Raft } from "../raft/raft.js";
import { logDecisions } from "./decision-log.js";
import { HeldConfirmations } from "./held-confirmations.js";
import type { ClusterUpgrade } from "./raft/cluster-upgrade.js";
import type { ControlMachine } from "./raft/control-machine.js";
import type { RaftDriver } from "./raft/raft-driver.js";
import type { VoterChanges } from "./raft/voter-changes.js";

export type LeaderDriverOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly driver: RaftDriver;
  readonly machine: ControlMachine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly expectedNodes: number;
  readonly voters: VoterChanges;
  readonly upgrade: ClusterUpgrade;
  readonly send: (to: NodeId, message: LeaseMessage) => void;
  /** Whether the next tick sends a heartbeat on which confirmations can be piggybacked. */
  readonly isQuiet: () => boolean;
  /** The first command of a new cluster. */
  readonly bootstrap: () => Bootstrap;
};

type Seen = { readonly state: ControlState; readonly membership: Membership };

/** Does nothing while another node is the leader. */
export class LeaderDriver {
  readonly #options: LeaderDriverOptions;
  readonly #coordinator: Coordinator;
  readonly #held: HeldConfirmations;
  #leading = false;
  /** The Raft term for which the coordinator was started. */
  #term: Term | undefined;
  #bootstrapping = false;
  #isRecording = false;
  #raising = false;
  /** The last state and membership that the history and the Raft group fully reflect. */
  #recorded: Seen | undefined;
  #joined: Seen | undefined;

  constructor(options: LeaderDriverOptions) {
    this.#options = options;
    this.#coordinator = new Coordinator({ expectedNodes: options.expectedNodes });
    this.#held = new HeldConfirmations(options.send);
  }

  get leading(): boolean {
    return this.#leading;
  }

  /** When the next tick is needed to process a pending heartbeat. */
  get dueAt(): Instant {
    return this.#coordinator.dueAt;
  }

  /** Handles a change of this node's role. */
  changeRole(leading: boolean, term: Term, now: Instant): void {
    this.#held.end();
    // A node may win two consecutive terms without a role change. Restart the coordinator then too.
    if (leading && this.#term !== term) this.#coordinator.becomeLeader(term, now);
    if (leading !== this.#leading) this.#options.upgrade.changeRole(leading);
    if (!leading && this.#leading) this.#coordinator.stepDown();
    this.#leading = leading;
    this.#term = leading ? term : undefined;
    this.#bootstrapping = false;
    this.#isRecording = false;
    this.#raising = false;
    this.#recorded = undefined;
  }

  /** Handles a newly applied state. */
  applied(state: ControlState, before: ControlState, now: Instant): void {
    if (this.#leading) logDecisions(state, before, this.#options.logger);
    this.#coordinator.applied(state, now);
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
    if (!this.#leading) return;
    this.#held.release();
    this.#coordinator.tick(now, this.#voters());
    this.settle(now);
  }

  /** Starts due membership changes and cluster version upgrades. */
  maintain(now: Instant): void {
    if (!this.#leading) return;
    this.#bootstrapOnce(now);
    this.#recordChanges(now);
    this.#raiseVersion(now);
    const { voters, machine } = this.#options;
    if (!voters.maintain(machine.state, now)) this.#addLearner(now);
  }

  /** Carries out the coordinator's effects. Returns whether there were any. */
  settle(now: Instant): boolean {
    if (!this.#leading) return false;
    const ready = this.#coordinator.ready();
    if (ready === undefined) return false;
    for (const token of ready.readIndex) {
      this.#options.driver.readIndex((index) => {
        const outcome: LogIndex | "aborted" = index ?? "aborted";
        this.#coordinator.readIndexDone(token, outcome, this.#options.clock.now());
      });
    }
    for (const { token, command } of ready.proposals) {
      this.#propose(command, now, (result) => {
        this.#coordinator.proposalDone(token, result, this.#options.clock.now());
      });
    }
    for (const { to, message } of ready.messages) {
      const mayWait = message.kind === "confirmation" && this.#options.isQuiet();
      if (!mayWait || !this.#held.hold(to, message)) this.#options.send(to, message);
    }
    if (ready.successor !== undefined) this.#transferLeadership(ready.successor, now);
    for (const divergence of ready.divergences) {
      this.#options.logger.error(
        "a node's Raft state machine has diverged from the leader's (I4)",
        {
          node: divergence.node,
          appliedIndex: divergence.appliedIndex,
        },
      );
    }
    return true;
  }

  #voters(): { readonly self: NodeId; readonly ids: readonly NodeId[] } {
    const { raft, self } = this.#options;
    return { self, ids: raft.membership().voters.map(({ id }) => id) };
  }

  #transferLeadership(successor: NodeId, now: Instant): void {
    const { raft, logger } = this.#options;
    const hasBegun = raft.transferLeadership(successor, now);
    if (hasBegun) logger.info("transferring Raft leadership to a preferred voter", { successor });
  }

  #bootstrapOnce(now: Instant): void {
    const { machine, bootstrap, upgrade } = this.#options;
    if (machine.state.clusterId !== undefined || this.#bootstrapping) return;
    const version = upgrade.firstVersion(now);
    if (version === undefined) return;
    this.#bootstrapping = true;
    this.#propose(version === 1 ? bootstrap() : { ...bootstrap(), version }, now, () => {
      this.#bootstrapping = false;
    });
  }

  /** Records the current leader and voters in the history. */
  #recordChanges(now: Instant): void {
    const { machine, raft } = this.#options;
    const seen = { state: machine.state, membership: raft.membership() };
    if (isSame(this.#recorded, seen)) return;
    const { leader, term } = raft.status();
    const { voters, votersOutgoing } = seen.membership;
    if (this.#isRecording || leader === undefined || votersOutgoing !== undefined) return;
    const note = missingNote(machine.state, { leader, term, voters: voters.map(({ id }) => id) });
    if (note === undefined) {
      this.#recorded = seen;
      return;
    }
    this.#isRecording = true;
    this.#propose(note, now, () => {
      this.#isRecording = false;
    });
  }

  #raiseVersion(now: Instant): void {
    if (this.#raising) return;
    const command = this.#options.upgrade.due(now);
    if (command === undefined) return;
    this.#raising = true;
    this.#options.logger.info("cluster version raised", { to: command.to });
    this.#propose(command, now, () => {
      this.#raising = false;
    });
  }

  /** Adds registered nodes to the group, with one change of membership at a time. */
  #addLearner(now: Instant): void {
    const { raft, machine } = this.#options;
    const membership = raft.membership();
    const seen = { state: machine.state, membership };
    if (isSame(this.#joined, seen)) return;
    const members = [...membership.voters, ...membership.learners];
    for (const node of machine.state.nodes.values()) {
      if (node.state === "GONE") continue;
      const listed = members.find((member) => member.id === node.id);
      const member = { id: node.id, storeId: node.storeId };
      if (listed === undefined) {
        raft.proposeMembership({ kind: "addLearner", member }, now);
        return;
      }
      const isLearner = membership.learners.some((learner) => learner.id === node.id);
      if (isLearner && listed.storeId !== node.storeId) {
        raft.proposeMembership({ kind: "rebindLearner", member }, now);
        return;
      }
    }
    this.#joined = seen;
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
    const proposed = driver.propose([bytes], now, (end) => {
      done(end === "applied" ? (machine.resultAt(index) ?? "lost") : "lost");
    });
    if (proposed.ok) index = proposed.firstIndex;
    else done("lost");
  }
}

function isSame(one: Seen | undefined, other: Seen): boolean {
  return one?.state === other.state && one.membership === other.membership;
}
