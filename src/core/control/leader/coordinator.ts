// The leader's control loop (PROTOCOL §4, §6, §7, §8), a pure, level-triggered state machine. It
// grants leases, detects failed nodes, and runs failovers, replica repair and handovers.

import { type Duration, distantFuture, distantPast, type Instant } from "../../../base/time.js";
import type { LogIndex, NodeId, ShardId, Term } from "../../../model/ids.js";
import { maxLeaseDuration } from "../../../model/settings.js";
import type { Member } from "../../../model/shard-map.js";
import type { CommandResult, Register } from "../commands/command.js";
import type { Heartbeat, LeaseMessage } from "../lease/message.js";
import { type ControlState, initialControlState } from "../state/control-state.js";
import { stateHash } from "../state/state-hash.js";
import { isReportAwaited } from "./config-propagation.js";
import type { TrafficCheck } from "./detector.js";
import { type Divergence, StateHashes } from "./divergence.js";
import type { Voters } from "./leader-choice.js";
import { Leadership, type OutgoingMessage } from "./leadership.js";
import { type CoordinatorProposal, ProposalTracker } from "./proposals.js";
import { LeaseRounds } from "./read-rounds.js";
import type { ReturnDeadlines } from "./return-deadlines.js";

export type CoordinatorOptions = {
  /** How many nodes the first placement waits for, for a limited time. */
  readonly expectedNodes: number;
  /**
   * Plans in every turn, even if nothing has changed. Tests use this to check that such passes find
   * no work. Default: false.
   */
  readonly plansAlways?: boolean;
  /** Default: no link is congested. */
  readonly hasRecentTraffic?: TrafficCheck;
};

/** Work for the driver, in any order. */
export type CoordinatorReady = {
  readonly messages: readonly OutgoingMessage[];
  /**
   * Propose these to this node's own Raft, in the term it leads. Never forward them: another leader
   * would not have frozen the nodes that they fence.
   */
  readonly proposals: readonly CoordinatorProposal[];
  /** ReadIndex rounds to begin now, each ended by `readIndexDone` with the same token. */
  readonly readIndex: readonly number[];
  /** Nodes whose state differs from the leader's (I4): warn the operator. */
  readonly divergences: readonly Divergence[];
  /** Transfer leadership to this voter, which has better connectivity or is in the home region. */
  readonly successor: NodeId | undefined;
};

/** The maximum planning passes per tick, so that conflicting plans cannot spin. */
const plansPerTickMax = 16;
/** Events trigger planning immediately; expired deadlines may wait this long. */
const planIntervalMs: Duration = 40;
/** Planning time grows with the shard count, so the interval does too. */
const shardsPerMs = 256;
/**
 * Shards checked from one tick to the next, on average: a few milliseconds' work. Otherwise, while
 * many shards move, every entry of the log would cause a check of all of them.
 */
const shardsPerTick = 4096;

/**
 * The leader's state machine. The driver:
 *
 * - calls `onApplied` after every applied batch, as leader or not, with a state whose
 *   `appliedIndex` counts every log entry (no-ops too), before `readIndexDone` and `proposalDone`
 *   of the batch;
 * - calls `becomeLeader` for every term this node leads, even directly after another one, and
 *   `stepDown` when it no longer leads; tokens of earlier leaderships are ignored;
 * - passes on every lease message for the leader (heartbeats and position responses; others are
 *   ignored), the node's own included;
 * - calls `tick` about every 25 ms, and `ready` after each of these calls.
 */
export class Coordinator {
  readonly #options: CoordinatorOptions;
  readonly #hashes = new StateHashes(stateHash);
  readonly #rounds = new LeaseRounds();
  readonly #proposals = new ProposalTracker();
  #state: ControlState = initialControlState;
  #leadership: Leadership | undefined;
  #plansLeft = plansPerTickMax;
  #shardsLeft = shardsPerTick;
  /** The time of the last check for planning work. */
  #checkedAt: Instant = distantPast;
  /** The time of the last event that may have changed the plan. */
  #planDueAt: Instant | undefined;
  #messages: OutgoingMessage[] = [];
  #divergences: Divergence[] = [];

  constructor(options: CoordinatorOptions) {
    this.#options = options;
  }

  /** @param voters as for {@link tick}; a plan may precede the first tick */
  becomeLeader(term: Term, now: Instant, voters?: Voters): void {
    this.stepDown();
    this.#leadership = new Leadership({
      term,
      electedAt: now,
      state: this.#state,
      expectedNodes: this.#options.expectedNodes,
      plansAlways: this.#options.plansAlways ?? false,
      hasRecentTraffic: this.#options.hasRecentTraffic,
    });
    if (voters !== undefined) this.#leadership.setVoters(voters);
  }

  /** Call this when the node stops being leader. It then grants and decides nothing. */
  stepDown(): void {
    this.#leadership = undefined;
    this.#rounds.reset();
    this.#proposals.clear();
    this.#planDueAt = undefined;
    this.#messages = [];
    this.#divergences = [];
  }

  /**
   * @param from the sender according to the transport
   * @param readIndex set if the heartbeat itself proves that this node was still the leader when it
   * was sent; otherwise it waits for a ReadIndex round
   */
  receive(from: NodeId, message: LeaseMessage, now: Instant, readIndex?: LogIndex): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    if (message.kind === "heartbeat" && message.node === from) {
      if (!leadership.onHeartbeat(message, this.#state, now)) return;
      const divergence = this.#hashes.compare(message);
      if (divergence !== undefined) this.#divergences.push(divergence);
      if (readIndex !== undefined) {
        leadership.grantor.confirmWithoutRound(message, readIndex);
        this.#grant(now);
      }
      // Start a round even if none is needed, since missed heartbeats count only up to the last
      // round.
      this.#beginRound(leadership, now, readIndex !== undefined);
      if (isUrgent(message) || isReportAwaited(this.#state)) this.#planDueAt = now;
    } else if (message.kind === "position-answer") {
      if (leadership.onPositionResponse(from, message)) this.#planDueAt = now;
    } else if (message.kind === "hearing-answer") {
      if (leadership.onProbeResponse(from, message)) this.#planDueAt = now;
    }
  }

  /**
   * Whether this node is the leader and the process may be alive: it sent a heartbeat within the
   * last lease, or the election was less than a lease ago ⚑. False if it announced its shutdown.
   */
  mayLive(member: Member): boolean {
    const leadership = this.#leadership;
    if (leadership === undefined || leadership.isLeaving(member)) return false;
    return leadership.detector.msSinceContact(member) < maxLeaseDuration(this.#state.settings);
  }

  /** Whether a primary reports differing replicas. Only the leader knows. */
  get hasFailedVerification(): boolean {
    return this.#leadership?.hasFailedVerification(this.#state) === true;
  }

  /** When lost shards will start empty. Only the leader knows. */
  get coldStartDeadlines(): ReadonlyMap<ShardId, Instant> {
    return this.#leadership?.coldStartDeadlines ?? new Map();
  }

  /** Until when absent nodes are awaited. Only the leader knows. */
  get returns(): Pick<ReturnDeadlines, "deadlineOf" | "deferralOf" | "isAbsent"> | undefined {
    return this.#leadership?.returns;
  }

  /** The shards that need the node's previous store, so that this registration must wait ⚑. */
  deferRegistration({ node, storeId }: Register, now: Instant): readonly ShardId[] {
    const record = this.#state.nodes.get(node);
    if (record === undefined || record.state === "GONE" || record.storeId === storeId) return [];
    return this.#leadership?.deferNewStore(record, this.#state, now) ?? [];
  }

  /** Handles a change of the control state. */
  onApplied(state: ControlState, now: Instant): void {
    const before = this.#state;
    this.#state = state;
    this.#hashes.onApplied(state);
    if (this.#leadership === undefined) return;
    this.#leadership.onApplied(before, state, now);
    this.#grant(now);
    this.#planDueAt = now;
  }

  /** Ends a round with its read index, or as aborted. */
  readIndexDone(token: number, index: LogIndex | "aborted", now: Instant): void {
    const leadership = this.#leadership;
    const tookMs = this.#rounds.finish(token, now);
    if (leadership === undefined || tookMs === undefined) return;
    if (index === "aborted") {
      this.#onRoundFailed(leadership, token);
      return;
    }
    leadership.detector.onRoundEnd({ tookMs, ok: true });
    leadership.grantor.onRoundConfirmed(token, index);
    this.#grant(now);
    this.#beginRound(leadership, now);
  }

  /**
   * Ends a proposal: with its result once it was applied here, or as "lost" if it never entered the
   * log or this node no longer leads. Report nothing else while the node leads: an uncommitted
   * entry of its log may still be committed.
   */
  proposalDone(token: number, result: CommandResult | "lost", now: Instant): void {
    if (this.#proposals.complete(token, result, now)) this.#planDueAt = now;
  }

  /**
   * Processes expired deadlines.
   * @param voters if omitted, leadership is never transferred for placement
   */
  tick(now: Instant, voters?: Voters): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    if (voters !== undefined) leadership.setVoters(voters);
    leadership.detector.tick(now);
    this.#proposals.tick(now);
    this.#plansLeft = plansPerTickMax;
    this.#shardsLeft = Math.min(0, this.#shardsLeft) + shardsPerTick;
    for (const token of this.#rounds.expire(now, this.#state.settings.leaseMs)) {
      this.#onRoundFailed(leadership, token);
    }
    this.#beginRound(leadership, now);
    const intervalMs = Math.max(planIntervalMs, this.#state.shards.length / shardsPerMs);
    if (now - this.#checkedAt >= intervalMs) this.#planDueAt = now;
  }

  /**
   * When to tick to start the round that a heartbeat is waiting for; `distantFuture` if there is
   * none.
   */
  get dueAt(): Instant {
    if (this.#leadership?.grantor.needsRound !== true) return distantFuture;
    return this.#rounds.nextAt(this.#state.settings.heartbeatMs);
  }

  /** The work to do now, returned once; undefined means none. */
  ready(): CoordinatorReady | undefined {
    // Plan once for all events of a turn, since separate passes would mostly repeat each other.
    if (this.#planDueAt !== undefined) this.#plan(this.#planDueAt);
    const proposals = this.#proposals.drain();
    const readIndex = this.#rounds.drain();
    const [messages, divergences] = [this.#messages, this.#divergences];
    const successor = this.#leadership?.takeSuccessor();
    const count = messages.length + proposals.length + readIndex.length + divergences.length;
    if (count === 0 && successor === undefined) return undefined;
    this.#messages = [];
    this.#divergences = [];
    return { messages, proposals, readIndex, divergences, successor };
  }

  /** Begins a round if a heartbeat waits for one, or the last proof of leadership is old. */
  #beginRound(leadership: Leadership, now: Instant, isRequested = false): void {
    const { heartbeatMs } = this.#state.settings;
    const isDue = leadership.grantor.needsRound || this.#rounds.isStale(now, heartbeatMs);
    if (!(isDue || isRequested) || !this.#rounds.mayBegin(now, heartbeatMs)) return;
    // ⚑ grant-needs-quorum
    leadership.grantor.onRoundStart(this.#rounds.begin(now));
  }

  #onRoundFailed(leadership: Leadership, token: number): void {
    leadership.detector.onRoundEnd({ tookMs: 0, ok: false });
    leadership.grantor.onRoundAborted(token);
  }

  #grant(now: Instant): void {
    if (this.#leadership === undefined) return;
    this.#messages.push(...this.#leadership.grants(this.#state, now));
  }

  #plan(now: Instant): void {
    if (this.#leadership === undefined || this.#state.clusterId === undefined) return;
    if (this.#plansLeft === 0 || this.#shardsLeft <= 0) return;
    this.#planDueAt = undefined;
    this.#checkedAt = now;
    const messages = this.#leadership.plan(this.#state, now, this.#proposals);
    if (messages === undefined) return;
    this.#plansLeft--;
    this.#shardsLeft -= this.#state.shards.length;
    this.#messages.push(...messages);
  }
}

/** Whether a heartbeat should be handled before the next tick. */
function isUrgent(heartbeat: Heartbeat): boolean {
  return heartbeat.leaving || heartbeat.gaveUpThrough > 0 || heartbeat.released.length > 0;
}
