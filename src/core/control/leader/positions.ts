// Queries failover candidates for their replication positions (PROTOCOL §6.2), one round at a time.
// Responses to older rounds are dropped. An unresponsive candidate may still be alive.

import { appendTo } from "../../../base/maps.js";
import { after, type Duration, type Instant } from "../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../model/ids.js";
import type { Member, Shard } from "../../../model/shard-map.js";
import type { PositionQuery, PositionReport, PositionResponse } from "../lease/message.js";
import type { PlanTime } from "./plan-time.js";

/**
 * How long a round waits for unresponsive candidates. In a cluster of several regions they may be
 * on another continent, so the time is doubled while none responds.
 */
const positionWaitMs: { readonly first: Duration; readonly max: Duration } = {
  first: 50,
  max: 800,
};

export type CandidatePosition = PositionReport & { readonly member: Member };

export type PositionRequest = { readonly shard: Shard; readonly candidates: readonly Member[] };

type Round = {
  readonly number: number;
  readonly startedAt: Instant;
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly awaited: Map<NodeId, Member>;
  readonly reports: Map<ShardId, CandidatePosition[]>;
};

/** Runs position query rounds for one leader term. */
export class PositionRounds {
  readonly #term: Term;
  #lastNumber: number;
  #round: Round | undefined;
  #waitMs = positionWaitMs.first;
  /** The minimum wait of the current round and of the previous round. */
  #timeouts = { now: positionWaitMs.first, before: positionWaitMs.first };

  /** @param roundOffset distinguishes these rounds from others of the same leader */
  constructor(term: Term, roundOffset = 0) {
    this.#term = term;
    this.#lastNumber = roundOffset;
  }

  /** The shards of the current round, as they were when it began; undefined without one. */
  get shards(): ReadonlyMap<ShardId, Shard> | undefined {
    return this.#round?.shards;
  }

  /** Starts a round, discarding the previous one. */
  begin(
    requests: readonly PositionRequest[],
    now: Instant,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    const requested = new Map<NodeId, { member: Member; shards: Shard[] }>();
    for (const { shard, candidates } of requests) {
      for (const member of candidates) {
        const entry = requested.get(member.node) ?? { member, shards: [] };
        entry.shards.push(shard);
        requested.set(member.node, entry);
      }
    }
    this.#lastNumber++;
    this.#round = {
      number: this.#lastNumber,
      startedAt: now,
      shards: new Map(requests.map(({ shard }) => [shard.id, shard])),
      awaited: new Map([...requested].map(([node, { member }]) => [node, member])),
      reports: new Map(),
    };
    return [...requested].map(([to, { shards }]) => ({ to, message: this.#query(shards) }));
  }

  /** Returns false if the current round does not await this response ⚑. */
  onResponse(from: NodeId, response: PositionResponse): boolean {
    const round = this.#round;
    if (round === undefined || response.term !== this.#term || response.round !== round.number) {
      return false;
    }
    const member = round.awaited.get(from);
    if (member === undefined || member.incarnation !== response.incarnation) return false;
    round.awaited.delete(from);
    for (const report of response.answers) {
      if (round.shards.get(report.shard)?.epoch !== report.epoch) continue;
      appendTo(round.reports, report.shard, { ...report, member });
    }
    return true;
  }

  /**
   * Whether all candidates have responded or the timeout has passed.
   * @param isMultiRegion the cluster spans regions
   */
  isRoundOver(time: PlanTime, isMultiRegion: boolean): boolean {
    const waitMs = isMultiRegion ? this.#waitMs : positionWaitMs.first;
    return this.isRoundOverAfter(Math.max(this.#timeouts.now, waitMs), time);
  }

  /** Like {@link isRoundOver}, with a fixed timeout. */
  isRoundOverAfter(waitMs: Duration, time: PlanTime): boolean {
    const round = this.#round;
    if (round === undefined) return false;
    return round.awaited.size === 0 || time.hasPassed(after(round.startedAt, waitMs));
  }

  /** Ends the round and returns its responses. */
  finish(): ReadonlyMap<ShardId, readonly CandidatePosition[]> {
    const reports = this.#round?.reports ?? new Map<ShardId, CandidatePosition[]>();
    this.#waitMs =
      reports.size > 0 ? positionWaitMs.first : Math.min(2 * this.#waitMs, positionWaitMs.max);
    this.#timeouts = { now: positionWaitMs.first, before: this.#timeouts.now };
    this.#round = undefined;
    return reports;
  }

  /**
   * The last round was inconclusive, since only an unresponsive candidate can have the missing
   * records. The next one waits longer for it; otherwise its response would always be too late.
   */
  waitLonger(): void {
    this.#timeouts.now = Math.min(2 * this.#timeouts.before, positionWaitMs.max);
  }

  #query(shards: readonly Shard[]): PositionQuery {
    return {
      kind: "position-query",
      term: this.#term,
      round: this.#lastNumber,
      shards: shards.map(({ id, epoch }) => ({ shard: id, epoch })),
    };
  }
}
