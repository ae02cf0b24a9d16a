// Linearizable reads with ReadIndex (Ongaro's dissertation §6.4; PROTOCOL R4). A read is safe at
// the commit index of a round that began after the read arrived, and that a quorum acknowledged
// with the round's own token.

import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import type { ReadToken } from "./message.js";
import type { ReadState } from "./ready.js";

type Round = {
  readonly token: ReadToken;
  readonly index: LogIndex;
  readonly requests: readonly number[];
  readonly acks: Set<NodeId>;
};

/** The pending reads of one leader term. */
export class ReadRounds {
  readonly #term: Term;
  #counter = 0;
  /** Requests that arrived after the current round began. They belong to the next one. */
  #waiting: number[] = [];
  #round: Round | undefined;

  constructor(term: Term) {
    this.#term = term;
  }

  get pending(): number {
    return this.#waiting.length + (this.#round?.requests.length ?? 0);
  }

  /** The token of the current round, which goes with every heartbeat. */
  get token(): ReadToken | undefined {
    return this.#round?.token;
  }

  request(token: number): void {
    this.#waiting.push(token);
  }

  /** Starts a round for all waiting requests, unless one is running or none wait. */
  begin(commitIndex: LogIndex): ReadToken | undefined {
    if (this.#round !== undefined || this.#waiting.length === 0) return undefined;
    this.#counter++;
    const token = { term: this.#term, counter: this.#counter };
    this.#round = { token, index: commitIndex, requests: this.#waiting, acks: new Set() };
    this.#waiting = [];
    return token;
  }

  /** Counts a response. Only responses to the current round count. */
  acknowledge(from: NodeId, token: ReadToken): void {
    const round = this.#round;
    // ⚑ read-token-once
    if (round?.token.term !== token.term || round.token.counter !== token.counter) return;
    round.acks.add(from);
  }

  /** Ends the current round if a quorum has responded. */
  confirm(isQuorum: (acks: ReadonlySet<NodeId>) => boolean): ReadState[] {
    const round = this.#round;
    // ⚑ read-needs-quorum
    if (round === undefined || !isQuorum(round.acks)) return [];
    this.#round = undefined;
    const { index } = round;
    return round.requests.map((token) => ({ token, outcome: "confirmed", index }));
  }

  /** Fails every request, because the node is no longer the leader. */
  abort(): ReadState[] {
    const requests = [...(this.#round?.requests ?? []), ...this.#waiting];
    this.#round = undefined;
    this.#waiting = [];
    return requests.map((token) => ({ token, outcome: "aborted" }));
  }
}
