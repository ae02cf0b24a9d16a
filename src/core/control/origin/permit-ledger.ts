// Accounts for the permits that limit concurrent loads from one backing database (PROTOCOL §C5).
// Live nodes together never hold more than the limit. A dead node's loads may still be running, so
// they are counted separately, up to the limit again, until they time out.

import { type Duration, distantPast, type Instant, later } from "../../../base/time.js";
import type { OriginReport } from "../lease/message.js";
import { fairShares } from "./shares.js";

/** The permits that the leader sent with the confirmation of one heartbeat. */
type SentGrant = { readonly seq: number; readonly permits: number; readonly lost: number };

/** The permits of one process. */
type Allocation = {
  report: Pick<OriginReport, "held" | "wanted">;
  /** The last confirmation that the node received, and all later ones, oldest first. */
  sent: SentGrant[];
  /** The maximum number of permits that the node may hold, whichever confirmations arrive. */
  held: number;
  /** The number of lost permits that the process has acknowledged. */
  knownLost: number;
  /** The last rotation in which it received a contended permit. */
  rotation: number;
};

/** Permits whose loads have an unknown outcome, and may run until the given time. */
export type LostPermits = { readonly permits: number; readonly until: Instant };

/** The report of a process in a heartbeat. */
export type ReceivedReport = {
  readonly report: Pick<OriginReport, "held" | "wanted">;
  /** The newest of its heartbeats whose confirmation it has received. */
  readonly heardSeq: number;
  /** The lost permits that an earlier leader reported to it. */
  readonly lost: LostPermits;
  /** Whether it was presumed dead at the election, so that its permits may have been replaced. */
  readonly wasDown?: boolean;
};

/** If permits do not suffice for all nodes that want one, they rotate this often. */
const rotationMs: Duration = 1000;
/** The confirmations tracked per process. The oldest ones are merged. */
const sentMax = 16;

export class PermitLedger {
  /** All permits of the budget. */
  total: number;
  /** The time until which loads permitted by an earlier leader may run; `distantPast` if none. */
  readonly #unknownUntil: Instant;
  readonly #allocations = new Map<string, Allocation>();
  /** The sum of all `held`. */
  #held = 0;
  /** The allocations of dead processes. */
  readonly #dead = new Map<string, { readonly allocation: Allocation; readonly until: Instant }>();
  /** Lost permits inherited from earlier leaders. */
  #inherited: LostPermits = { permits: 0, until: distantPast };
  /** The permits that processes had when this leader received their first reports. */
  #initialPermits = 0;
  /** Those of them that the previous leader still counted as live. */
  #keptPermits = 0;
  /** The lost permits known to a majority, and so to any later leader. */
  #lostRecorded = 0;
  #sharesComputedAt: Instant = distantPast;
  #shares: ReadonlyMap<string, number> = new Map();

  constructor(total: number, unknownUntil: Instant) {
    this.total = total;
    this.#unknownUntil = unknownUntil;
  }

  /** @param nodes how many nodes the cluster has */
  onReport(member: string, received: ReceivedReport, nodes: number): void {
    const { report, heardSeq } = received;
    const allocation = this.#allocations.get(member) ?? this.#addMember(member, received);
    allocation.report = report;
    allocation.knownLost =
      allocation.sent.findLast(({ seq }) => seq <= heardSeq)?.lost ?? allocation.knownLost;
    allocation.sent = allocation.sent.filter(({ seq }) => seq >= heardSeq);
    this.#updateHeld(allocation);
    // Require a majority, which intersects that of every later leader.
    if (this.#allocations.size * 2 <= nodes) return;
    const min = Math.min(...[...this.#allocations.values()].map(({ knownLost }) => knownLost));
    this.#lostRecorded = Math.max(this.#lostRecorded, min);
  }

  /** Marks a process as dead or presumed dead. Its loads may run up to `until`. */
  markDead(member: string, until: Instant): void {
    const allocation = this.#allocations.get(member);
    if (allocation === undefined) return;
    this.#allocations.delete(member);
    this.#held -= allocation.held;
    // ⚑ lost-loads-count
    this.#dead.set(member, { allocation, until });
  }

  /** The permits to confirm with a heartbeat; undefined if the process reported none. */
  grant(
    member: string,
    seq: number,
    now: Instant,
  ): { readonly permits: number; readonly lost: LostPermits } | undefined {
    const allocation = this.#allocations.get(member);
    if (allocation === undefined) return undefined;
    const lost = this.#lostPermits(now);
    const capacity = this.#capacity(lost.permits);
    // ⚑ lent-permits-are-gone
    const free = capacity - (this.#held - allocation.held);
    const permits = Math.max(0, Math.min(this.#shareOf(member, capacity, now), free));
    allocation.sent.push({ seq, permits, lost: lost.permits });
    const [oldest, next] = allocation.sent;
    if (allocation.sent.length > sentMax && oldest !== undefined && next !== undefined) {
      const max = Math.max(oldest.permits, next.permits);
      const min = Math.min(oldest.lost, next.lost);
      allocation.sent.splice(0, 2, { seq: next.seq, permits: max, lost: min });
    }
    this.#updateHeld(allocation);
    return { permits, lost };
  }

  #addMember(member: string, { report, lost, wasDown }: ReceivedReport): Allocation {
    const returned = this.#dead.get(member)?.allocation;
    const allocation = returned ?? { report, sent: [], held: 0, knownLost: 0, rotation: 0 };
    this.#dead.delete(member);
    this.#allocations.set(member, allocation);
    if (returned === undefined) {
      this.#initialPermits += report.held;
      if (!wasDown) this.#keptPermits += report.held;
      // Every process echoes the same count, as of different times.
      const permits = Math.max(lost.permits, this.#inherited.permits);
      this.#inherited = { permits, until: later(lost.until, this.#inherited.until) };
    } else this.#held += allocation.held;
    return allocation;
  }

  /**
   * The permits available to live processes. Together with the lost ones they are at most twice the
   * budget. A lost permit is replaced only once a majority has recorded it; otherwise a later
   * leader could replace it again.
   */
  #capacity(lost: number): number {
    const { total } = this;
    this.#lostRecorded = Math.min(this.#lostRecorded, lost);
    // ⚑ lost-loads-are-known
    const unreported = lost - this.#lostRecorded;
    // Kept permits replace none. If this leader revoked them, its successor would count them as
    // lost, and two elections could stop all loads until the timeout.
    let kept = Math.min(total, this.#keptPermits);
    for (const { allocation } of this.#dead.values()) kept -= allocation.held;
    return Math.max(0, kept, Math.min(total - unreported, 2 * total - lost));
  }

  #lostPermits(now: Instant): LostPermits {
    const lost: LostPermits[] = [this.#inherited];
    for (const [member, { allocation, until }] of this.#dead) {
      if (until <= now) this.#dead.delete(member);
      else lost.push({ permits: allocation.held, until });
    }
    // All permits are always granted to some process. So those not reported to a new leader belong
    // to dead processes.
    // ⚑ unreported-loads-count
    lost.push({
      permits: Math.max(0, this.total - this.#initialPermits),
      until: this.#unknownUntil,
    });
    let permits = 0;
    let until = distantPast;
    for (const one of lost) {
      if (one.until <= now || one.permits === 0) continue;
      permits += one.permits;
      until = later(until, one.until);
    }
    return { permits, until };
  }

  #updateHeld(allocation: Allocation): void {
    const held = Math.max(allocation.report.held, ...allocation.sent.map(({ permits }) => permits));
    this.#held += held - allocation.held;
    allocation.held = held;
  }

  #shareOf(member: string, capacity: number, now: Instant): number {
    // Many heartbeats are confirmed at the same time.
    if (now !== this.#sharesComputedAt || !this.#shares.has(member))
      this.#computeShares(capacity, now);
    return this.#shares.get(member) ?? 0;
  }

  #computeShares(capacity: number, now: Instant): void {
    const rotation = Math.floor(now / rotationMs);
    const entries = [...this.#allocations].sort(([a], [b]) => (a < b ? -1 : 1));
    // A process keeps its permit for the current rotation. The rest are ranked by longest wait.
    const ranks = entries.map(([, allocation]) =>
      allocation.rotation === rotation ? distantPast : allocation.rotation,
    );
    const order = [...ranks.keys()].sort((a, b) => {
      const [one = 0, other = 0] = [ranks[a], ranks[b]];
      return one === other ? a - b : one - other;
    });
    const wanted = entries.map(([, { report }]) => report.wanted);
    const { shares, prioritized } = fairShares(capacity, wanted, order);
    // ⚑ permits-take-turns
    for (const at of prioritized) this.#prioritize(entries[at]?.[1], rotation);
    this.#sharesComputedAt = now;
    this.#shares = new Map(entries.map(([member], at) => [member, shares[at] ?? 0]));
  }

  #prioritize(allocation: Allocation | undefined, rotation: number): void {
    if (allocation !== undefined) allocation.rotation = rotation;
  }
}
