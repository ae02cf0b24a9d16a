// Indirect probes (PROTOCOL §13). A node that the leader cannot reach may still be alive, so before
// discarding its data the leader asks the other nodes whether they can reach it.

import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { NodeId, Term } from "../../../model/ids.js";
import { type Member, memberText } from "../../../model/shard-map.js";
import type { IndirectProbeQuery, IndirectProbeResponse } from "../lease/message.js";
import type { LeaderView, RosterEntry } from "./roster.js";

/** Rounds after which a response is too old to prove anything. */
const freshRounds = 3;

export type OutgoingProbe = { readonly to: NodeId; readonly message: IndirectProbeQuery };

type Reply = { readonly round: number; readonly heard: ReadonlySet<string> };

/** Tracks reachability between nodes for one leader term. */
export class IndirectProbe {
  readonly #term: Term;
  #round = 0;
  #requestedAt: Instant = distantPast;
  /** The last response of each process, until it expires. */
  readonly #responses = new Map<string, Reply>();
  /** The last round in which any node reached a process. */
  readonly #seenInRound = new Map<string, number>();

  constructor(term: Term) {
    this.#term = term;
  }

  /** Whether the last round is complete, so that the next one can begin. */
  isRoundOver({ state, time }: LeaderView): boolean {
    return time.hasPassed(after(this.#requestedAt, intervalOf(state.settings.leaseMs)));
  }

  /** Begins a round: asks these nodes which peers they can reach. */
  beginRound(
    requested: readonly RosterEntry[],
    { state, time }: LeaderView,
  ): readonly OutgoingProbe[] {
    this.#requestedAt = time.now;
    this.#round++;
    const since = this.#round - freshRounds;
    for (const [name, round] of this.#seenInRound)
      if (round < since) this.#seenInRound.delete(name);
    for (const [name, { round }] of this.#responses)
      if (round < since) this.#responses.delete(name);
    const nodes = [...state.nodes.values()].flatMap((node) => {
      return node.state === "GONE" ? [] : [node.id];
    });
    const message: IndirectProbeQuery = {
      kind: "hearing-query",
      term: this.#term,
      round: this.#round,
      // The responses must arrive before the next round.
      withinMs: Math.floor(intervalOf(state.settings.leaseMs) / 2),
      nodes,
    };
    return requested.map(({ record }) => ({ to: record.id, message }));
  }

  /** Returns false for a response that came too late to count. */
  onResponse(from: NodeId, { term, round, incarnation, heard }: IndirectProbeResponse): boolean {
    if (term !== this.#term || round > this.#round || round <= this.#round - freshRounds) {
      return false;
    }
    const name = memberText({ node: from, incarnation });
    if ((this.#responses.get(name)?.round ?? 0) >= round) return false;
    const names = heard.map(memberText);
    this.#responses.set(name, { round, heard: new Set(names) });
    for (const one of names) {
      this.#seenInRound.set(one, Math.max(round, this.#seenInRound.get(one) ?? 0));
    }
    return true;
  }

  /** The processes that this one reached in the last round; undefined if it has not reported. */
  reachableFrom(member: Member): ReadonlySet<string> | undefined {
    const response = this.#responses.get(memberText(member));
    return response?.round === this.#round ? response.heard : undefined;
  }

  /**
   * Whether no node that the leader reaches has reached any of these processes for several rounds.
   */
  areUnreachable(members: readonly Member[], { roster }: LeaderView): boolean {
    const since = this.#round - freshRounds;
    if (since < 0) return false;
    const hasReported = ({ member }: RosterEntry): boolean =>
      (this.#responses.get(memberText(member))?.round ?? 0) > since;
    const reached = roster.all.filter(({ live, returned }) => live || returned);
    return (
      reached.every(hasReported) &&
      members.every((one) => (this.#seenInRound.get(memberText(one)) ?? 0) <= since)
    );
  }
}

/** Short enough that two rounds and a leadership transfer fit within one lease. */
function intervalOf(leaseMs: Duration): Duration {
  return leaseMs / 4;
}
