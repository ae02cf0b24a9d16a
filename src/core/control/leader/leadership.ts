// The in-memory state of the Raft leader's control loop (coordinator.ts) for one term. It is
// discarded when the term ends; only the Raft log carries over to the next leader.

import { after, type Duration, type Instant, later } from "../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../model/ids.js";
import { maxLeaseDuration, type Settings } from "../../../model/settings.js";
import type { Member } from "../../../model/shard-map.js";
import { LeaseGrantor } from "../lease/grantor.js";
import { LeaseChange } from "../lease/length.js";
import type {
  Heartbeat,
  IndirectProbeResponse,
  LeaseMessage,
  PositionResponse,
} from "../lease/message.js";
import { PermitGrantor } from "../origin/permit-grantor.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import { memberOf } from "../state/registry.js";
import { absentNodes } from "./absences.js";
import { ColdStarts } from "./cold-shards.js";
import { planEffective } from "./config-propagation.js";
import { planDefaultBudget } from "./default-budget.js";
import { type DetectorLimits, FailureDetector, type TrafficCheck } from "./detector.js";
import { Failovers, orphanedShards } from "./failover.js";
import { IndirectProbe } from "./indirect-probe.js";
import { LeaderChoice, type Voters } from "./leader-choice.js";
import { shardsNeedingStore } from "./needed-stores.js";
import { NodeStates } from "./node-states.js";
import { HandOvers } from "./placement/hand-over.js";
import { MergePlanner } from "./placement/merging.js";
import { MoveSchedule } from "./placement/move-schedule.js";
import { NewNodeBalancer } from "./placement/newcomers.js";
import { PrimaryBalance } from "./placement/primary-balance.js";
import { ReplicaRepair } from "./placement/replica-repair.js";
import { ReturnedNodes } from "./placement/returned-nodes.js";
import { SlowJoins } from "./placement/slow-joins.js";
import { PlanTime } from "./plan-time.js";
import type { ProposalTracker } from "./proposals.js";
import { ExcludedRegions } from "./regions/excluded-regions.js";
import { FollowerPlan } from "./regions/follower-plan.js";
import { planClearLostRegion } from "./regions/lost-region.js";
import { Promotions } from "./regions/promotions.js";
import { type PlanInputs, ReplanTrigger } from "./replanning.js";
import { ReturnDeadlines } from "./return-deadlines.js";
import { type LeaderView, Roster, type RosterEntry } from "./roster.js";
import { ServeTimes } from "./serve-times.js";
import { planUnrecordedStops } from "./unrecorded-stops.js";

export type OutgoingMessage = { readonly to: NodeId; readonly message: LeaseMessage };

export type LeadershipOptions = {
  readonly term: Term;
  readonly electedAt: Instant;
  readonly state: ControlState;
  readonly expectedNodes: number;
  /** Plans even when nothing has changed. */
  readonly plansAlways: boolean;
  readonly hasRecentTraffic: TrafficCheck | undefined;
};

export class Leadership {
  readonly #term: Term;
  readonly #electedAt: Instant;
  readonly #electedAtIndex: number;
  readonly grantor = new LeaseGrantor();
  readonly detector: FailureDetector;
  readonly #serveTimes: ServeTimes;
  readonly #failovers: Failovers;
  readonly #coldStarts: ColdStarts;
  readonly #promotions: Promotions;
  readonly #handOvers: HandOvers;
  readonly #merging = new MergePlanner();
  readonly #probe: IndirectProbe;
  readonly #leaderChoice = new LeaderChoice();
  readonly #nodes = new NodeStates();
  readonly returns: ReturnDeadlines;
  readonly #replicas = new ReplicaRepair();
  readonly #excludedRegions = new ExcludedRegions();
  readonly #followers: FollowerPlan;
  readonly #moves = new MoveSchedule();
  readonly #returned: ReturnedNodes;
  readonly #newcomers = new NewNodeBalancer();
  readonly #primaryBalance: PrimaryBalance;
  readonly #slowJoins = new SlowJoins();
  readonly #leaseChange = new LeaseChange();
  readonly #permits: PermitGrantor;
  #voters: Voters = { self: "" as NodeId, ids: [] };
  #successor: NodeId | undefined;
  readonly #replanning = new ReplanTrigger();
  readonly #plansAlways: boolean;

  constructor(options: LeadershipOptions) {
    const { term, electedAt, state, expectedNodes, plansAlways } = options;
    this.#term = term;
    this.#plansAlways = plansAlways;
    this.#electedAt = electedAt;
    this.#electedAtIndex = state.appliedIndex;
    this.returns = new ReturnDeadlines(state.settings);
    const limits = detectorLimits(state.settings);
    this.detector = new FailureDetector(limits, electedAt, options.hasRecentTraffic);
    this.#serveTimes = new ServeTimes(state, electedAt);
    this.#failovers = new Failovers(term, this.grantor);
    this.#coldStarts = new ColdStarts(expectedNodes, electedAt);
    this.#handOvers = new HandOvers(term);
    this.#promotions = new Promotions(term);
    this.#probe = new IndirectProbe(term);
    this.#followers = new FollowerPlan(term);
    this.#returned = new ReturnedNodes(expectedNodes);
    this.#primaryBalance = new PrimaryBalance(electedAt);
    this.#permits = new PermitGrantor(state, electedAt);
    this.#trackNewMembers(state);
  }

  hasFailedVerification(state: ControlState): boolean {
    return new Roster(state, this.detector, this.grantor).hasFailedVerification();
  }

  get coldStartDeadlines(): ReadonlyMap<ShardId, Instant> {
    return new Map([...this.#failovers.tails.deadlines, ...this.#coldStarts.deadlines]);
  }

  /** The shards that delay a registration with another store. Call this for each attempt. */
  deferNewStore(record: NodeRecord, state: ControlState, now: Instant): ShardId[] {
    const roster = new Roster(state, this.detector, this.grantor);
    const entry = roster.current(memberOf(record));
    if (entry === undefined) return [];
    const view = { state, roster, electedAtIndex: this.#electedAtIndex };
    const shards = shardsNeedingStore(entry, view);
    return shards.length > 0 && this.returns.defer(record.id, shards, now) ? shards : [];
  }

  /** Sets the current voters, which are the candidates for a leadership transfer. */
  setVoters(voters: Voters): void {
    this.#voters = voters;
  }

  /** The voter that should take over as leader, returned only once. */
  takeSuccessor(): NodeId | undefined {
    const successor = this.#successor;
    this.#successor = undefined;
    return successor;
  }

  /** Returns false for a heartbeat older than one already received. */
  onHeartbeat(heartbeat: Heartbeat, state: ControlState, now: Instant): boolean {
    if (!this.grantor.onHeartbeat(heartbeat)) return false;
    this.#permits.onHeartbeat(heartbeat, state, now);
    // A process that receives no confirmations cannot serve, so its heartbeats do not count.
    if (this.grantor.isInContact(heartbeat)) this.detector.recordContact(heartbeat);
    this.#nodes.onHeartbeat(heartbeat, now);
    return true;
  }

  /** Whether the process was asked to stop, or has relinquished its lease. */
  isLeaving(member: Member): boolean {
    return (
      this.grantor.heartbeatOf(member)?.leaving === true || this.grantor.hasRelinquished(member)
    );
  }

  /** Returns false for a response from an older round. */
  onPositionResponse(from: NodeId, response: PositionResponse): boolean {
    const isAwaited =
      this.#failovers.onResponse(from, response) ||
      this.#promotions.onResponse(from, response) ||
      this.#handOvers.targets.onResponse(from, response) ||
      this.#followers.onResponse(from, response);
    // ⚑ plan-follows-responses
    if (isAwaited) this.#replanning.invalidate();
    return isAwaited;
  }

  /** Returns false for a response that no longer counts. */
  onProbeResponse(from: NodeId, response: IndirectProbeResponse): boolean {
    const isNew = this.#probe.onResponse(from, response);
    if (isNew) this.#replanning.invalidate();
    return isNew;
  }

  /** Records the changes of an applied batch. Call this before planning or granting. */
  onApplied(before: ControlState, state: ControlState, now: Instant): void {
    const leaseEnd = (member: Member) => this.#leaseEnd(member, state);
    this.#serveTimes.observe({ before, after: state, now, leaseEnd });
    this.#permits.onApplied(before, state, now, leaseEnd);
    if (before.settings.leaseMs !== state.settings.leaseMs) {
      this.detector.changeLimits(detectorLimits(state.settings), before.settings.leaseMs);
    }
    if (before.nodes === state.nodes) return;
    this.#recordFences(before, state);
    for (const { id, incarnation } of state.nodes.values()) {
      if (before.nodes.get(id)?.incarnation !== incarnation) this.returns.reset(id);
    }
    this.#nodes.onApplied(before, state);
    this.#coldStarts.onApplied(before, state, now);
    this.#primaryBalance.onApplied(before, state, now);
    this.#trackNewMembers(state);
    this.grantor.prune(state, now);
  }

  /** The confirmations that may be sent now. */
  grants(state: ControlState, now: Instant): readonly OutgoingMessage[] {
    const serveAfter = (member: Member) => this.#serveTimes.waitsOf(member, state, now);
    const origins = (heartbeat: Heartbeat) => this.#permits.grants(heartbeat, now);
    return this.grantor.grants({ term: this.#term, state, now, serveAfter, origins });
  }

  /**
   * Runs a planning pass: submits proposals and returns the messages to send. Returns undefined if
   * nothing has changed since the last pass.
   */
  plan(
    state: ControlState,
    now: Instant,
    proposals: ProposalTracker,
  ): readonly OutgoingMessage[] | undefined {
    const roster = new Roster(state, this.detector, this.grantor);
    const basis: PlanInputs = { state, roster, proposals: proposals.changes };
    if (!this.#plansAlways && !this.#replanning.isDue(basis, now)) return undefined;
    const time = new PlanTime(now);
    const slow = this.#slowJoins.slowShards(state.shards, time);
    const voters = this.#voters.ids;
    const { returns } = this;
    const messages = this.#planAll({ state, roster, voters, slow, time, returns }, proposals);
    this.#replanning.recordPass(basis, time);
    // Another pass is needed to schedule the retries of these requests.
    if (messages.length > 0) this.#replanning.invalidate();
    return messages;
  }

  /**
   * Runs every planner against the same state. The order matters in three ways. Nodes are evaluated
   * first, so that no planner assigns work to a newly suspected one. A proposal locks its shards
   * and nodes, so earlier planners take precedence: restoring a primary comes before handovers,
   * then replica repair, then moves and balancing. Finally, some planners use earlier results: cold
   * starts need the probes, promotions need the cold starts, and replica repair needs
   * to know which nodes are still handing over.
   */
  #planAll(before: LeaderView, proposals: ProposalTracker): readonly OutgoingMessage[] {
    const { state, time } = before;
    const isNewLeader = !time.hasPassed(after(this.#electedAt, maxLeaseDuration(state.settings)));
    const isNew = this.#failovers.evaluateNodes(before, proposals, isNewLeader);
    // Rebuild the roster: a node that has just become suspected must not be assigned anything.
    const roster = isNew ? new Roster(state, this.detector, this.grantor) : before.roster;
    const cluster: LeaderView = { ...before, roster };
    this.returns.update(cluster);
    const messages: OutgoingMessage[] = [];
    if (!isNewLeader) messages.push(...this.#failovers.plan(cluster, proposals));
    const probe = this.#probe;
    messages.push(...this.#sendProbes(cluster, proposals));
    const absent = absentNodes(cluster);
    planUnrecordedStops(cluster, proposals);
    const lost = this.#coldStarts.plan(cluster, proposals, { isNewLeader, probe });
    messages.push(...lost.requests, ...this.#promotions.plan(lost.promotable, cluster, proposals));
    this.#nodes.plan(cluster, proposals);
    messages.push(...this.#handOvers.plan(cluster, proposals));
    this.#merging.plan(cluster, proposals);
    const isHandingOver = (node: NodeId) => this.#handOvers.isHandingOver(node);
    messages.push(...this.#replicas.plan(cluster, proposals, absent, isHandingOver));
    messages.push(...this.#followers.plan(cluster, proposals, absent.lost));
    this.#moves.plan(cluster, proposals);
    // ⚑ returned-node-works
    this.#returned.plan(cluster, proposals);
    // ⚑ newcomer-gets-its-share
    this.#newcomers.plan(cluster, proposals);
    this.#excludedRegions.plan(cluster, proposals);
    planClearLostRegion(cluster, proposals);
    // ⚑ primaries-return
    this.#primaryBalance.plan(cluster, proposals, absent.awaited.size > 0);
    planDefaultBudget(state, proposals);
    planEffective(cluster, this.#serveTimes, proposals);
    this.#stepLease(state.settings, time, proposals);
    return messages;
  }

  /**
   * Sends indirect probes while a node that the shards need is unreachable: to the voters, since
   * one of them may be a better leader, and to all nodes while a shard may have to restart empty.
   */
  #sendProbes(cluster: LeaderView, proposals: ProposalTracker): readonly OutgoingMessage[] {
    const { roster } = cluster;
    const awaitsReplicas = orphanedShards(cluster, proposals).some(({ epoch, inSync }) => {
      return epoch > 0 && inSync.some((member) => roster.mayReturn(member));
    });
    if (!awaitsReplicas && !this.#leaderChoice.isRemote(cluster, this.#voters)) return [];
    if (!this.#probe.isRoundOver(cluster)) return [];
    this.#successor = this.#leaderChoice.chooseSuccessor(cluster, this.#probe, this.#voters);
    const isProbed = ({ live, returned, record }: RosterEntry): boolean =>
      (live || returned) && (awaitsReplicas || this.#voters.ids.includes(record.id));
    return this.#probe.beginRound(roster.all.filter(isProbed), cluster);
  }

  #stepLease(settings: Settings, time: PlanTime, proposals: ProposalTracker): void {
    const topic = "lease";
    const dueAt = this.#leaseChange.dueAt(settings, time.now);
    if (!time.hasPassed(dueAt) || proposals.isTopicBusy(topic)) return;
    const { leaseMs, leaseWaitMs, leaseGoalMs } = settings;
    const expect = { leaseMs, leaseWaitMs, leaseGoalMs };
    proposals.propose({ kind: "step-lease", expect }, { shards: [], nodes: [], topic });
  }

  #recordFences(before: ControlState, state: ControlState): void {
    for (const { id, incarnation, state: now } of state.nodes.values()) {
      if (now !== "FENCED" || before.nodes.get(id)?.state === "FENCED") continue;
      this.grantor.onFenced({ node: id, incarnation }, state.appliedIndex);
    }
  }

  /** Starts the failure detection timers of processes that are new to this leader. */
  #trackNewMembers(state: ControlState): void {
    for (const { id, incarnation } of state.nodes.values()) {
      const member = { node: id, incarnation };
      if (!this.detector.isTracking(member)) this.detector.recordContact(member);
    }
  }

  /**
   * When the process's lease is certain to have expired, whichever leader granted it. A newer
   * registration ends no lease: the new process may run on a clone of the machine.
   */
  #leaseEnd(member: Member, state: ControlState): Instant {
    const floor = after(this.#electedAt, maxLeaseDuration(state.settings) as Duration);
    // ⚑ replaced-keeps-its-lease
    return later(floor, this.grantor.leaseEnd(member));
  }
}

function detectorLimits({ leaseMs }: Settings): DetectorLimits {
  return { tickGapMaxMs: leaseMs / 4, roundMaxMs: leaseMs / 2 };
}
