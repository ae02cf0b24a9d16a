// Grants this node's memory to the primaries of its replicas (PROTOCOL §C2). It keeps their last
// usage reports and grants, and computes new grants with core/cache/budget/room-plan.ts.

import { distantPast, type Instant } from "../../base/time.js";
import { type PlannedReplica, planRoom, type RoomPlan } from "../../core/cache/budget/room-plan.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import type { ShardUsage } from "../../model/memory/room.js";
import type { Member } from "../../model/shard-map.js";
import { type Grant, type Report, resendMs, unresponsiveMs } from "./messages.js";

/** Milliseconds for which a primary counts as evicting. */
const evictingMs = 1000;
/**
 * A limit that moves by less than this fraction of the memory, or a quarter of the remaining grant,
 * is not sent.
 */
const reportThreshold = 1 / 1024;

/** The node's contents according to local information. */
export type NodeContents = {
  readonly capacity: number;
  readonly poolFraction: number;
  readonly localBytes: number;
  readonly replicas: readonly Omit<PlannedReplica, "localBytes">[];
};

type GrantFields = Pick<Grant, "terms" | "paused" | "rejected">;

type PrimaryState = {
  report: Report;
  usage: ReadonlyMap<ShardId, ShardUsage>;
  isResponseDue: boolean;
  evictedAt: Instant;
  sent: Grant | undefined;
  sentAt: Instant;
  /** The send time of the oldest grant still awaiting a response. */
  requestedAt: Instant | undefined;
  pendingNumber: number;
  /** The grants that may be in effect at the primary, oldest first. */
  outstanding: { readonly number: number; readonly limit: number }[];
};

export class RoomGrants {
  readonly #self: Member;
  readonly #send: (to: NodeId, grant: Grant) => void;
  readonly #claims = new Map<NodeId, PrimaryState>();
  #grants = 0;
  /** Whether a report has arrived since the last plan. */
  isStale = false;

  constructor(self: Member, send: (to: NodeId, grant: Grant) => void) {
    this.#self = self;
    this.#send = send;
  }

  receive(from: NodeId, report: Report, now: Instant): void {
    const known = this.#claims.get(from);
    const order = known && (report.from - known.report.from || report.number - known.report.number);
    if (order !== undefined && order <= 0) return;
    // Without a grant, the report's counters may belong to a new account.
    const before = report.grant === 0 ? undefined : known;
    const sent = before?.sent;
    const { pendingNumber = 0, outstanding = [] } = before ?? {};
    this.#claims.set(from, {
      report,
      usage: new Map(report.shards.map(({ shard, usage }) => [shard, usage])),
      isResponseDue: report.wantsAnswer || known?.isResponseDue === true,
      evictedAt: report.isEvicting ? now : (before?.evictedAt ?? distantPast),
      sent,
      sentAt: before?.sentAt ?? distantPast,
      requestedAt: report.grant >= pendingNumber ? undefined : before?.requestedAt,
      pendingNumber,
      // ⚑ lower-limit-is-confirmed
      outstanding: outstanding.filter(({ number }) => number >= report.grant),
    });
    this.isStale = true;
  }

  /** Recomputes the grants, and sends those that were requested or have changed. */
  settle(contents: NodeContents, now: Instant): RoomPlan {
    this.isStale = false;
    const { capacity, poolFraction, localBytes } = contents;
    const primaries = new Set(contents.replicas.map(({ primary }) => primary));
    // A primary that is ahead of this node's shard map gets its grant once the map has caught up.
    const claims = [...this.#claims].filter(([node]) => primaries.has(node));
    const replicas = contents.replicas.map((replica) => {
      const claim = replica.primary && this.#claims.get(replica.primary);
      const usage = (claim ? claim.usage.get(replica.shard) : undefined) ?? replica.usage;
      return { ...replica, usage, localBytes: replica.usage.bytes };
    });
    const claimants = claims.map(
      ([node, { report, outstanding, evictedAt, requestedAt = now }]) => ({
        node,
        wanted: report.wanted,
        isEvicting: now - evictedAt < evictingMs,
        held: Math.max(0, ...outstanding.map(({ limit }) => limit - report.grown)),
        isSilent: now - requestedAt >= unresponsiveMs,
      }),
    );
    const plan = planRoom({ capacity, poolFraction, localBytes, replicas, claimants });
    const { largestWrite, evictsFrom, isFull, evictsFixed } = plan;
    const hasWaiters = plan.paused.length > 0 || claimants.some(({ wanted }) => wanted > 0);
    for (const [at, [node, claim]] of claims.entries()) {
      const { room = 0, hasColderPeer = false, defersToPeer = false } = plan.shares[at] ?? {};
      const limit = claim.report.grown + room;
      const pinnedLimit = claim.report.pinned + plan.pinnedRoom;
      const terms = {
        capacity,
        limit,
        pinnedLimit,
        largestWrite,
        evictsFrom,
        isFull,
        evictsFixed,
        hasColderPeer,
        defersToPeer,
      };
      const paused = plan.paused.filter((shard) => claim.usage.has(shard));
      const rejected = plan.rejected.filter((shard) => claim.usage.has(shard));
      const granted = { terms, paused, rejected };
      if (isDue(claim, granted, hasWaiters, now)) this.#grant(node, claim, granted, now);
    }
    return plan;
  }

  #grant(node: NodeId, claim: PrimaryState, granted: GrantFields, now: Instant): void {
    const { report } = claim;
    const { limit } = granted.terms;
    const number = ++this.#grants;
    // A later grant supersedes earlier ones that are not higher.
    const higher = claim.outstanding.filter((earlier) => earlier.limit > limit);
    claim.outstanding = [...higher, { number, limit }];
    claim.sent = {
      kind: "grant",
      from: this.#self.incarnation,
      to: report.from,
      number,
      report: report.number,
      // The primary retries after a lost response, but nothing else would resend a lost push.
      wantsAnswer: !claim.isResponseDue || higher.length > 0,
      ...granted,
    };
    claim.sentAt = now;
    if (claim.sent.wantsAnswer && claim.requestedAt === undefined) {
      claim.requestedAt = now;
      claim.pendingNumber = number;
    }
    claim.isResponseDue = false;
    this.#send(node, claim.sent);
  }
}

function isDue(
  claim: PrimaryState,
  { terms, paused, rejected }: GrantFields,
  hasWaiters: boolean,
  now: Instant,
): boolean {
  const { sent, report } = claim;
  if (claim.isResponseDue || sent === undefined) return true;
  if (paused.join() !== sent.paused.join() || rejected.join() !== sent.rejected.join()) return true;
  // Keep one unsolicited grant in flight at a time, so that confirmations can catch up.
  if (claim.requestedAt !== undefined) return now - claim.sentAt >= resendMs;
  const reported = sent.terms;
  if (reported.isFull !== terms.isFull || reported.evictsFixed !== terms.evictsFixed) return true;
  if (terms.isFull && reported.defersToPeer !== terms.defersToPeer) return true;
  const [room, sentRoom] = [terms.limit - report.grown, reported.limit - report.grown];
  if (report.wanted > 0 && room >= report.wanted && sentRoom < report.wanted) return true;
  // Another primary may be waiting for this memory, so send even a small reduction.
  if (terms.isFull && room < sentRoom && hasWaiters) return true;
  const min = terms.capacity * reportThreshold;
  const pinnedRoom = Math.abs(terms.pinnedLimit - report.pinned);
  if (Math.abs(terms.pinnedLimit - reported.pinnedLimit) > Math.max(min, pinnedRoom / 4))
    return true;
  return Math.abs(room - sentRoom) > Math.max(min, Math.abs(room) / 4);
}
