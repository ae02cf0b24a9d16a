// Changes of the control plane's voters. Any node accepts the request, the leader starts the
// change, and later leaders complete it (PROTOCOL §3, joint consensus).

import { encodedAs, message, struct, text, type ValueOf } from "../../base/schema.js";
import { after, distantFuture, distantPast, type Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { Coordinator } from "../../core/control/leader/coordinator.js";
import { nextSwap } from "../../core/control/leader/vote-spread.js";
import { nextVoterStep } from "../../core/control/leader/voter-replacement.js";
import {
  nextVoters,
  nextZoneSwap,
  sortBySpread,
  surplusVoter,
} from "../../core/control/leader/voters.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { GroupMember } from "../../core/raft/membership.js";
import type { Raft } from "../../core/raft/raft.js";
import { planVoters, voterRequest } from "../../core/raft/voter-change.js";
import { CacheError } from "../../model/cache-error.js";
import { type NodeId, nodeNameOrNone } from "../../model/ids.js";
import type { Clock } from "../../ports/clock.js";
import type { NodeOptions } from "../node-options.js";
import type { PeerCalls } from "../peer-calls.js";
import { lostVoters } from "./voter-absences.js";
import { VoterPlacement } from "./voter-placement.js";

export type VoterChangesOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly returns: () => Coordinator["returns"];
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly leader: () => NodeId | undefined;
  readonly node: NodeOptions;
  /** Adds a command to the leader's log at once, before any later entry. */
  readonly propose: (command: Command) => void;
  /** The control state as applied here. */
  readonly state: () => ControlState;
  readonly wake: () => void;
};

const request = struct({ ...voterRequest.fields, lead: nodeNameOrNone });
/** A request to change the voters or transfer leadership. */
export type ControlPlaneRequest = ValueOf<typeof request>;
export const controlPlaneRequest = message(request);

/** Describes a request for the history. */
export function requestText({ add, remove, lead }: ControlPlaneRequest): string {
  if (lead !== undefined) return `leadership transfer (to ${lead})`;
  const parts = [...add.map((id) => `add ${id}`), ...remove.map((id) => `remove ${id}`)];
  return `voter change (${parts.join(", ")})`;
}

/** The leader's response: an error, or undefined. */
export const voterResponse = message(
  encodedAs<CacheError | undefined, { readonly code: string; readonly message: string }>(
    struct({ code: text(), message: text() }),
    {
      to: (error) => ({ code: error?.code ?? "", message: error?.message ?? "" }),
      from: ({ code, message: reason }) => {
        if (code === "") return undefined;
        return new CacheError(code === "CONFLICT" ? "CONFLICT" : "NO_LEADER", reason);
      },
    },
  ),
);

/** The timeout after which a member counts as unresponsive. */
const unresponsiveMs = 1000;

export class VoterChanges {
  /** Voter placement during a change of home region. */
  readonly home: VoterPlacement;
  readonly #options: VoterChangesOptions;
  #nextProposalAt: Instant = distantPast;

  constructor(options: VoterChangesOptions) {
    this.#options = options;
    this.home = new VoterPlacement(options);
    options.calls.serve("voters", ({ payload, reply }) =>
      reply(voterResponse.encode(this.#startChange(controlPlaneRequest.decode(payload)))),
    );
  }

  /**
   * Whether this node is a voter, or is being replaced as one. Until the replacement's last entry
   * is committed, a new leader may lack that entry and need this node's vote.
   */
  get votes(): boolean {
    const { raft, self } = this.#options;
    return [raft.membership(), raft.committedMembership()].some(({ voters, votersOutgoing = [] }) =>
      [...voters, ...votersOutgoing].some(({ id }) => id === self),
    );
  }

  /**
   * Sends a voter change to the leader. `done` gets an error, or undefined once the change is in
   * the log.
   */
  request(
    request: ControlPlaneRequest,
    deadline: Instant,
    done: (error: CacheError | undefined) => void,
  ): void {
    const { self, calls, leader } = this.#options;
    const to = leader();
    if (to === undefined) done(new CacheError("NO_LEADER", "there is no Raft leader"));
    else if (to === self) done(this.#startChange(request));
    else {
      const payload = controlPlaneRequest.encode(request);
      const query = { to, method: "voters", payload, deadline } as const;
      calls.call({ ...query, decode: voterResponse.decode }, (outcome) => {
        if (outcome.kind === "answered") done(outcome.answer);
        else done(new CacheError("INDETERMINATE", `the Raft leader ${to} did not respond`));
      });
    }
  }

  /** Advances a running change. Returns whether there was any work. */
  maintain(state: ControlState, now: Instant): boolean {
    const { raft } = this.#options;
    const { votersOutgoing, learners } = raft.membership();
    // ⚑ joint-ends
    if (votersOutgoing !== undefined) {
      const proposal = raft.proposeMembership({ kind: "leaveJoint" }, now);
      if (!proposal.ok && proposal.reason === "LEADER_LEAVES") this.#transferLeadership(now);
      return true;
    }
    if (this.#replaceRemoved(state, now) || this.#replaceGone(state, now)) return true;
    const { peers } = raft.status();
    // A removed node learns of its removal from the log and exits. Only then is it dropped as a
    // learner.
    const gone = learners.find(({ id }) => {
      const lastContactAt = peers.find((peer) => peer.id === id)?.lastContactAt ?? distantPast;
      return state.nodes.get(id)?.state === "GONE" && lastContactAt < after(now, -unresponsiveMs);
    });
    if (gone === undefined) return this.#addVoters(state, now);
    raft.proposeMembership({ kind: "removeLearner", id: gone.id }, now);
    return true;
  }

  /** Replaces or removes voters that will not return, one at a time. */
  #replaceGone(state: ControlState, now: Instant): boolean {
    // Do not override manual voter management.
    if (state.settings.autoVoters !== true) return false;
    const { raft, self, returns } = this.#options;
    const status = raft.status();
    const { voters, learners } = status.membership;
    const isOverdue = (id: NodeId): boolean =>
      now >= (returns()?.deadlineOf(id, now) ?? distantFuture);
    const lost = lostVoters({ self, status, state, isOverdue }, now);
    if (lost.gone.length + lost.wiped.length + lost.leaving.length === 0) return false;
    const activeSince = after(now, -unresponsiveMs);
    const isEligible = ({ id }: GroupMember): boolean =>
      state.nodes.get(id)?.state === "ACTIVE" &&
      planVoters(status, self, { add: [id], remove: [], force: true }, activeSince).ok;
    const eligible = learners.filter(isEligible).map(({ id }) => id);
    const step = nextVoterStep(state, { voters: voters.map(({ id }) => id), ...lost, eligible });
    if (step === undefined) return false;
    const plan = planVoters(status, self, { ...step, force: false }, activeSince);
    if (!plan.ok) return false;
    const proposal = raft.proposeMembership({ kind: "changeVoters", voters: plan.voters }, now);
    if (!proposal.ok && proposal.reason === "LEADER_LEAVES")
      this.#transferLeadership(now, plan.voters);
    return true;
  }

  /** Adds voters until there are enough, unless operators control the voters (R11). */
  #addVoters(state: ControlState, now: Instant): boolean {
    // ⚑ operators-voters-stay
    if (state.settings.autoVoters === false) return false;
    const { raft, self } = this.#options;
    const status = raft.status();
    const voters = status.membership.voters.map(({ id }) => id);
    if (state.settings.autoVoters === undefined) {
      this.#setAutoVoters(this.#areInitialVoters(voters), now);
      return false;
    }
    const activeSince = after(now, -unresponsiveMs);
    const candidates = status.membership.learners.flatMap(({ id }) => {
      const request = { add: [id], remove: [], force: true };
      return planVoters(status, self, request, activeSince).ok ? [id] : [];
    });
    const add = nextVoters(state, voters, candidates);
    if (add.length === 0) return this.#spreadVoters(state, candidates, now);
    const plan = planVoters(status, self, { add, remove: [], force: false }, activeSince);
    if (!plan.ok) return false;
    return raft.proposeMembership({ kind: "changeVoters", voters: plan.voters }, now).ok;
  }

  /**
   * Moves a voter to suit the current or requested home region, or out of an overrepresented zone.
   */
  #spreadVoters(
    { nodes, settings }: ControlState,
    candidates: readonly NodeId[],
    now: Instant,
  ): boolean {
    const { raft, self } = this.#options;
    const status = raft.status();
    const voters = status.membership.voters.map(({ id }) => id);
    const wanted = { nodes, settings: { ...settings, home: this.home.regionAt(now) } };
    // ⚑ home-has-votes
    const homeSwap = nextSwap(wanted, voters, candidates);
    // ⚑ votes-leave-crowded-zones
    const swap = homeSwap ?? nextZoneSwap(wanted, voters, candidates, self);
    // ⚑ surplus-vote-is-dropped
    const demoted = swap?.remove ?? surplusVoter(wanted, voters, self);
    if (demoted === undefined) return false;
    const request = { add: swap ? [swap.add] : [], remove: [demoted], force: false };
    const plan = planVoters(status, self, request, after(now, -unresponsiveMs));
    if (!plan.ok) return false;
    const proposal = raft.proposeMembership({ kind: "changeVoters", voters: plan.voters }, now);
    if (!proposal.ok && proposal.reason === "LEADER_LEAVES")
      this.#transferLeadership(now, plan.voters);
    return true;
  }

  /**
   * Whether the voters are still the initial ones. If not, operators have changed them before the
   * setting existed.
   */
  #areInitialVoters(voters: readonly NodeId[]): boolean {
    const { node } = this.#options;
    const first = node.start.initialVoters;
    const isSame = first.length === voters.length && first.every((id) => voters.includes(id));
    return isSame && !node.joined;
  }

  /** Proposes the `autoVoters` setting, at most once per `unresponsiveMs`. */
  #setAutoVoters(autoVoters: boolean, now: Instant): void {
    if (now < this.#nextProposalAt) return;
    this.#nextProposalAt = after(now, unresponsiveMs);
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, autoVoters };
    this.#options.propose({ kind: "change-settings", change });
  }

  /**
   * Promotes a learner to replace a removed voter. Without a learner, the other voters continue
   * alone. The removed node votes until then.
   */
  #replaceRemoved(state: ControlState, now: Instant): boolean {
    const { raft, self } = this.#options;
    const status = raft.status();
    const { voters, learners } = status.membership;
    const isGone = ({ id }: { readonly id: NodeId }) => state.nodes.get(id)?.state === "GONE";
    const removed = voters.find(isGone);
    if (removed === undefined) return false;
    const staying = voters.filter((one) => !isGone(one)).map(({ id }) => id);
    const eligible = learners.filter((one) => !isGone(one)).map(({ id }) => id);
    const ranked = sortBySpread(state, staying, eligible);
    // Some nodes may be caught up before they are registered.
    const rest = eligible.filter((id) => !ranked.includes(id));
    const successors = [...ranked, ...rest].map((id) => [id]);
    for (const add of successors.length > 0 ? successors : [[]]) {
      const request = { add, remove: [removed.id], force: false };
      const plan = planVoters(status, self, request, after(now, -unresponsiveMs));
      if (!plan.ok) continue;
      const proposal = raft.proposeMembership({ kind: "changeVoters", voters: plan.voters }, now);
      if (proposal.ok || proposal.reason !== "LEADER_LEAVES") return true;
      // The only voter cannot transfer leadership, so its successor first becomes a second voter.
      const hasOverlap = voters.some(({ id }) => plan.voters.includes(id));
      if (hasOverlap) this.#transferLeadership(now, plan.voters);
      else raft.proposeMembership({ kind: "changeVoters", voters: [self, ...add] }, now);
      return true;
    }
    return false;
  }

  #startChange({ lead, ...request }: ControlPlaneRequest): CacheError | undefined {
    const { raft, self, clock, wake } = this.#options;
    const now = clock.now();
    const status = raft.status();
    if (status.role !== "leader")
      return new CacheError("NO_LEADER", `${self} is not the Raft leader`);
    wake();
    if (lead !== undefined) {
      if (lead === self || raft.transferLeadership(lead, now)) return undefined;
      return new CacheError(
        "CONFLICT",
        `cannot transfer leadership: ${lead} is not an eligible voter`,
      );
    }
    // The removed node's process is ending or has ended, so it could never vote.
    const removed = request.add.find((id) => this.#options.state().nodes.get(id)?.state === "GONE");
    if (removed !== undefined) {
      return new CacheError(
        "CONFLICT",
        `cannot promote ${removed}: it was removed from the cluster`,
      );
    }
    const plan = planVoters(status, self, request, after(now, -unresponsiveMs));
    if (!plan.ok) return new CacheError("CONFLICT", plan.reason);
    this.#disableAutoVoters();
    const proposal = raft.proposeMembership({ kind: "changeVoters", voters: plan.voters }, now);
    if (proposal.ok) return undefined;
    if (proposal.reason !== "LEADER_LEAVES") {
      return new CacheError(
        "NO_LEADER",
        `another voter change is in progress (${proposal.reason})`,
      );
    }
    if (!status.membership.voters.some(({ id }) => plan.voters.includes(id))) {
      const text = `${self} is the Raft leader, and no current voter would remain`;
      return new CacheError(
        "CONFLICT",
        `${text}; add ${request.add.join(", ")} first, then remove ${self}`,
      );
    }
    this.#transferLeadership(now, plan.voters);
    return new CacheError("NO_LEADER", `${self} must transfer Raft leadership first`);
  }

  /** Records that an operator controls the voters from now on, before the change itself. */
  #disableAutoVoters(): void {
    if (this.#options.state().settings.autoVoters === false) return;
    this.#nextProposalAt = distantPast;
    this.#setAutoVoters(false, this.#options.clock.now());
  }

  /** Transfers leadership to the remaining voter with the longest log. */
  #transferLeadership(
    now: Instant,
    remaining: readonly NodeId[] = this.#options.raft.membership().voters.map(({ id }) => id),
  ): void {
    const { raft, self } = this.#options;
    const successors = raft
      .status()
      .peers.filter(
        ({ id, voter, storeMatches }) => voter && storeMatches && remaining.includes(id),
      )
      .sort((a, b) => b.matchIndex - a.matchIndex);
    const successor = successors.find(({ id }) => id !== self);
    if (successor !== undefined) raft.transferLeadership(successor.id, now);
  }
}
