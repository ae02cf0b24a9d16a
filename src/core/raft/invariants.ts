// Checks the invariants of one Raft node after every step.

import { assert } from "../../base/assert.js";
import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import type { RaftState } from "./raft-state.js";

/** I5 within one node, O(1): purged ≤ snapshot ≤ applied ≤ commit ≤ durable. */
function checkNode(state: RaftState): void {
  const { log, appliedIndex, commitIndex, pendingSnapshot } = state;
  assert(appliedIndex <= commitIndex, () => `I5: applied ${appliedIndex} ≤ commit ${commitIndex}`);
  assert(commitIndex <= log.durableIndex, () => `I5: commit ${commitIndex} ≤ durable`);
  const snapshotIndex = state.snapshot?.meta.lastIndex ?? 0;
  assert(log.purgedIndex <= snapshotIndex, () => `I5: purged ${log.purgedIndex} ≤ snapshot`);
  if (pendingSnapshot === undefined) {
    assert(snapshotIndex <= appliedIndex, () => `I5: snapshot ${snapshotIndex} ≤ applied`);
    assert(log.durableIndex <= log.lastIndex, "I5: durable ≤ last");
  }
  const isLeader = state.role === "leader";
  assert(isLeader === (state.leadership !== undefined), "a leader, and only it, holds leadership");
  const isCandidate = state.role === "candidate" || state.role === "preCandidate";
  assert(isCandidate === (state.candidacy !== undefined), "a candidate, and only it, counts votes");
}

/** I5 over one step, O(1): term, vote, commit and applied never regress. */
export class StepGuard {
  #term: Term;
  #votedFor: NodeId | undefined;
  #commitIndex: LogIndex;
  #appliedIndex: LogIndex;

  constructor(state: RaftState) {
    this.#term = state.term;
    this.#votedFor = state.votedFor;
    this.#commitIndex = state.commitIndex;
    this.#appliedIndex = state.appliedIndex;
  }

  check(state: RaftState): void {
    assert(state.term >= this.#term, () => `I5: term ${state.term} after ${this.#term}`);
    const changedVote = this.#votedFor !== undefined && state.votedFor !== this.#votedFor;
    assert(!(changedVote && state.term === this.#term), () => `I5: one vote in term ${state.term}`);
    assert(
      state.commitIndex >= this.#commitIndex,
      () => `I5: commit ${state.commitIndex} never falls`,
    );
    assert(state.appliedIndex >= this.#appliedIndex, "I5: applied never falls");
    checkNode(state);
    this.#term = state.term;
    this.#votedFor = state.votedFor;
    this.#commitIndex = state.commitIndex;
    this.#appliedIndex = state.appliedIndex;
  }
}
