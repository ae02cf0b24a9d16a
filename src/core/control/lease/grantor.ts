// The leader's side of leases (PROTOCOL §4): when a heartbeat may be confirmed, and when each lease
// is certain to have expired. The caller runs the ReadIndex rounds.

import { after, type Duration, distantPast, type Instant, later } from "../../../base/time.js";
import type { NodeId, Term } from "../../../model/ids.js";
import { maxLeaseDuration, type Settings } from "../../../model/settings.js";
import { type Member, memberText } from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import type { Confirmation, Heartbeat, OriginGrant, ServeAfter } from "./message.js";

type LeaseRecord = {
  readonly member: Member;
  /**
   * The newest heartbeat that arrived. Invariant: its number only increases, so a reordered
   * heartbeat cannot bring back an outdated report.
   */
  heartbeat: Heartbeat;
  /**
   * The greatest heartbeat this leader confirmed, 0 if none. Invariant: it never decreases. A lease
   * counts as relinquished only if this is at most `gaveUpThrough`, because a later confirmation
   * may have renewed it.
   */
  confirmedSeq: number;
  /** The first confirmed heartbeat that the process has not acknowledged, 0 if none. */
  unackedSeq: number;
  /** Index of the entry that fenced it, 0 if none. Compared with the process's `appliedIndex`. */
  fenceIndex: number;
  /**
   * When every lease granted by this leader has ended, allowing for clock drift. Invariant: it
   * advances before a confirmation is sent and never moves back, even if leases become shorter. A
   * successor may serve from this time, so an underestimate would allow two primaries (I7).
   */
  leaseEnd: Instant;
};

/** A ReadIndex round and the heartbeats that arrived before it began. */
type Round = { readonly heartbeats: readonly Heartbeat[]; index: number | undefined };

export type GrantContext = {
  readonly term: Term;
  /** The leader's state; grants wait until its `appliedIndex` has reached the read index. */
  readonly state: ControlState;
  readonly now: Instant;
  /** The waits of shards that this process took over. */
  readonly serveAfter: (member: Member) => readonly ServeAfter[];
  /** The permits for origins that go with the confirmation; default: none. */
  readonly origins?: (heartbeat: Heartbeat) => readonly OriginGrant[];
};

/** Grants leases during one leader term. */
export class LeaseGrantor {
  readonly #records = new Map<string, LeaseRecord>();
  /** The newest heartbeat of each process that no round covers yet. */
  readonly #awaiting = new Map<string, Heartbeat>();
  /**
   * Keyed by round token, or by the single heartbeat if it needed no token. Invariant: a round has
   * only heartbeats that arrived before it began. It proves leadership at its start; by the time of
   * a later heartbeat, another leader may already be waiting for the old leases to end.
   */
  readonly #rounds = new Map<number | Heartbeat, Round>();
  /**
   * The processes about to be fenced. Invariant: they get no confirmation, even from a round that
   * has begun. Their `leaseEnd` is therefore final while the failover is proposed.
   */
  readonly #frozen = new Set<string>();

  /** Returns false if a newer heartbeat of that process arrived before. */
  onHeartbeat(heartbeat: Heartbeat): boolean {
    const member = { node: heartbeat.node, incarnation: heartbeat.incarnation };
    const name = memberText(member);
    const record = this.#records.get(name);
    if (record === undefined) {
      const initial = { confirmedSeq: 0, unackedSeq: 0, fenceIndex: 0, leaseEnd: distantPast };
      this.#records.set(name, { member, heartbeat, ...initial });
    } else {
      if (heartbeat.heartbeatSeq <= record.heartbeat.heartbeatSeq) return false;
      record.heartbeat = heartbeat;
      if (heartbeat.heardSeq >= record.unackedSeq) record.unackedSeq = 0;
    }
    this.#awaiting.set(name, heartbeat);
    return true;
  }

  /** Whether a heartbeat waits for a round to begin. */
  get needsRound(): boolean {
    return this.#awaiting.size > 0;
  }

  /** Starts a round, which can confirm only heartbeats that have already arrived ⚑. */
  onRoundStart(token: number): void {
    this.#rounds.set(token, { heartbeats: [...this.#awaiting.values()], index: undefined });
    this.#awaiting.clear();
  }

  /**
   * Confirms a heartbeat without a round, since its sender proves that this node was still leader.
   */
  confirmWithoutRound(heartbeat: Heartbeat, index: number): void {
    this.#awaiting.delete(memberText(heartbeat));
    this.#rounds.set(heartbeat, { heartbeats: [heartbeat], index });
  }

  /** Handles a failed round. The nodes' next heartbeats retry. */
  onRoundAborted(token: number): void {
    this.#rounds.delete(token);
  }

  onRoundConfirmed(token: number, index: number): void {
    const round = this.#rounds.get(token);
    if (round !== undefined) round.index = index;
  }

  /** The confirmations that may be sent now: of rounds whose read index is applied ⚑. */
  grants(
    context: GrantContext,
  ): readonly { readonly to: NodeId; readonly message: Confirmation }[] {
    const granted: { to: NodeId; message: Confirmation }[] = [];
    for (const [token, round] of this.#rounds) {
      if (round.index === undefined || round.index > context.state.appliedIndex) continue;
      this.#rounds.delete(token);
      for (const heartbeat of round.heartbeats) {
        const message = this.#grant(heartbeat, context);
        if (message !== undefined) granted.push({ to: heartbeat.node, message });
      }
    }
    return granted;
  }

  /**
   * Stops all confirmations to this process until `unfreeze`, including those that await a round ⚑.
   * Returns false if they were stopped already.
   */
  freeze(member: Member): boolean {
    if (this.isFrozen(member)) return false;
    // ⚑ freeze
    this.#frozen.add(memberText(member));
    return true;
  }

  /**
   * Ends a freeze. Call this once the fencing entry was applied, or if none is or will be proposed.
   * Returns false if there was no freeze.
   */
  unfreeze(member: Member): boolean {
    return this.#frozen.delete(memberText(member));
  }

  isFrozen(member: Member): boolean {
    return this.#frozen.has(memberText(member));
  }

  /**
   * When every lease that THIS leader granted the process has ended; `distantPast` if it has
   * already. Call this after the freeze. Earlier leaders' leases end a full lease after the
   * election.
   */
  leaseEnd(member: Member): Instant {
    if (this.hasRelinquished(member)) return distantPast;
    return this.#records.get(memberText(member))?.leaseEnd ?? distantPast;
  }

  /** Whether its last heartbeat relinquished the lease, and no later heartbeat was confirmed ⚑. */
  hasRelinquished(member: Member): boolean {
    const record = this.#records.get(memberText(member));
    if (record === undefined) return false;
    const through = record.heartbeat.gaveUpThrough;
    // ⚑ give-up-is-newest
    return through > 0 && record.confirmedSeq <= through;
  }

  /**
   * Whether its last heartbeat shows that the leader's messages arrive. A process that sends but
   * does not receive cannot hold a lease, and must not count as healthy.
   */
  isInContact(member: Member): boolean {
    const record = this.#records.get(memberText(member));
    if (record === undefined) return false;
    return record.unackedSeq === 0 && record.heartbeat.appliedIndex >= record.fenceIndex;
  }

  /** The entry at `index` fenced the process: it gets no leases, but must learn of the fence. */
  onFenced(member: Member, index: number): void {
    const record = this.#records.get(memberText(member));
    if (record === undefined) return;
    record.unackedSeq = 0;
    // ⚑ fenced-while-isolated
    record.fenceIndex = index;
  }

  heartbeatOf(member: Member): Heartbeat | undefined {
    return this.#records.get(memberText(member))?.heartbeat;
  }

  /** Removes superseded processes whose leases have expired. */
  prune(state: ControlState, now: Instant): void {
    for (const [name, { member, leaseEnd }] of this.#records) {
      const current = state.nodes.get(member.node)?.incarnation;
      if (current !== undefined && current > member.incarnation && leaseEnd < now) {
        this.#records.delete(name);
      }
    }
  }

  #grant(heartbeat: Heartbeat, context: GrantContext): Confirmation | undefined {
    const { state, now } = context;
    const member = { node: heartbeat.node, incarnation: heartbeat.incarnation };
    const record = this.#records.get(memberText(member));
    if (record === undefined || !mayHoldLease(state, member) || this.isFrozen(member))
      return undefined;
    if (heartbeat.heartbeatSeq <= record.heartbeat.gaveUpThrough) return undefined;
    record.confirmedSeq = Math.max(record.confirmedSeq, heartbeat.heartbeatSeq);
    // ⚑ isolated-is-recorded
    if (record.unackedSeq === 0) record.unackedSeq = heartbeat.heartbeatSeq;
    // ⚑ grants-are-counted
    record.leaseEnd = later(record.leaseEnd, after(now, maxLeaseDuration(state.settings)));
    return {
      kind: "confirmation",
      term: context.term,
      incarnation: heartbeat.incarnation,
      heartbeatSeq: heartbeat.heartbeatSeq,
      leaseMs: leaseDurationOf(state.settings),
      mapVersion: state.mapVersion,
      serveAfter: context.serveAfter(member),
      origins: context.origins?.(heartbeat),
    };
  }
}

/** Whether this process may hold a lease at all: current, and not fenced ⚑. */
function mayHoldLease(state: ControlState, member: Member): boolean {
  const record = state.nodes.get(member.node);
  if (record === undefined || record.incarnation !== member.incarnation) return false;
  return record.state === "ACTIVE" || record.state === "DRAINING";
}

/** A lease is never longer than the wait for its end, even while the settings change. */
function leaseDurationOf(settings: Settings): Duration {
  return Math.floor(Math.min(settings.leaseMs, settings.leaseWaitMs));
}
