// Asks the target of each handover whether it is still running (PROTOCOL §7). A node counts as live
// for a lease after its last heartbeat, and the primary of an idle shard releases it without asking
// any backup. Without this check, a healthy shard could go to a node that has just died.

import { after, distantPast, type Instant } from "../../../../base/time.js";
import type { NodeId, Term } from "../../../../model/ids.js";
import { type Member, sameMember } from "../../../../model/shard-map.js";
import type { PositionQuery, PositionResponse } from "../../lease/message.js";
import type { HandOverRecord } from "../../state/operation.js";
import type { LeaderView } from "../roster.js";

/** Above the rounds of the leader's other position queries, whose responses then never count. */
const roundOffset = 2 ** 34;

type Check = {
  readonly target: Member;
  /** Earlier rounds were sent before the handover began. */
  readonly firstRound: number;
  askedAt: Instant;
  hasResponded: boolean;
};

/** The checks of one leader term. */
export class TargetChecks {
  readonly #term: Term;
  /** By operation ID. */
  readonly #checks = new Map<number, Check>();
  /** The nodes to ask in the next round, each once for all its shards. */
  readonly #due = new Set<NodeId>();
  #nextRound = roundOffset;

  constructor(term: Term) {
    this.#term = term;
  }

  /** Whether the target has responded since the handover began. If not, it is asked (again). */
  confirm({ id, to }: HandOverRecord, { state, time }: LeaderView): boolean {
    const check = this.#checks.get(id) ?? newCheck(to, this.#nextRound);
    this.#checks.set(id, check);
    if (!check.hasResponded && time.hasPassed(after(check.askedAt, state.settings.heartbeatMs))) {
      check.askedAt = time.now;
      this.#due.add(to.node);
    }
    return check.hasResponded;
  }

  /** The queries to send. They name no shards, since only the response itself matters. */
  takeQueries(): { readonly to: NodeId; readonly message: PositionQuery }[] {
    if (this.#due.size === 0) return [];
    const round = this.#nextRound++;
    const message = { kind: "position-query", term: this.#term, round, shards: [] } as const;
    const queries = Array.from(this.#due, (to) => ({ to, message }));
    this.#due.clear();
    return queries;
  }

  /** Returns false if no check awaits this response. */
  onResponse(node: NodeId, { term, round, incarnation }: PositionResponse): boolean {
    if (term !== this.#term) return false;
    let isAwaited = false;
    for (const check of this.#checks.values()) {
      if (check.hasResponded || !sameMember(check.target, { node, incarnation })) continue;
      // ⚑ target-responds-anew
      if (round < check.firstRound) continue;
      check.hasResponded = true;
      isAwaited = true;
    }
    return isAwaited;
  }

  forget(operation: number): void {
    this.#checks.delete(operation);
  }
}

function newCheck(target: Member, firstRound: number): Check {
  return { target, firstRound, askedAt: distantPast, hasResponded: false };
}
