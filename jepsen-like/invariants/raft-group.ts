// Checks the invariants of a whole Raft group. It uses only a node's public view, and shares no
// code with what it checks.

import { assert } from "../../src/base/assert.js";
import { bytesEqual } from "../../src/base/bytes.js";
import type { LogEntry } from "../../src/core/raft/log-entry.js";
import type { RaftStatus } from "../../src/core/raft/status.js";
import { countCheck } from "../../src/drill/checkers/violation.js";
import { type LogIndex, logIndex, type NodeId, type Term } from "../../src/model/ids.js";

/** The part of a node that the group checker needs. `Raft` has this shape. */
export type ObservedNode = {
  status(): RaftStatus;
  entryAt(index: LogIndex): LogEntry | undefined;
};

/** Checks I1–I3 and I5 over a group, step by step. Throws an AssertionError. */
export class GroupChecker {
  readonly #leaders = new Map<Term, NodeId>();
  readonly #base: number;
  /** Index i holds entry base + i + 1 of the committed log. */
  readonly #committed: LogEntry[] = [];
  /** For each entry, the term of the first node seen to commit it (at least the commit's term). */
  readonly #committedIn: Term[] = [];
  readonly #seen = new Map<NodeId, { term: Term; commitIndex: LogIndex; leaderOf: Term | 0 }>();

  /** @param base the index of the snapshot that the whole group began with, or 0 */
  constructor(base = 0) {
    this.#base = base;
  }

  /** All committed entries after the base index. */
  get committed(): readonly LogEntry[] {
    return this.#committed;
  }

  /** The node was restarted, so state that was not durable may be gone. */
  restarted(id: NodeId): void {
    this.#seen.delete(id);
  }

  /** Checks one node after a step. */
  check(id: NodeId, node: ObservedNode): void {
    const status = node.status();
    const before = this.#seen.get(id);
    const { term, commitIndex } = status;
    if (before !== undefined) {
      countCheck("I5");
      assert(term >= before.term, () => `I5: ${id} in term ${term} after ${before.term}`);
      assert(commitIndex >= before.commitIndex, () => `I5: ${id} commit ${commitIndex} fell`);
    }
    const from = Math.max(before?.commitIndex ?? 0, status.purgedIndex, this.#base) + 1;
    for (let i = from; i <= commitIndex; i++) this.#checkCommitted(id, node, logIndex(i), term);
    if (status.role === "leader") this.#checkLeader(id, node, status, before?.leaderOf !== term);
    const leaderOf = status.role === "leader" ? term : (before?.leaderOf ?? 0);
    this.#seen.set(id, { term, commitIndex, leaderOf });
  }

  /** Checks I2 over the full logs of two nodes. Intended for the end of a run. */
  checkLogs(a: ObservedNode, b: ObservedNode): void {
    const from = Math.max(a.status().purgedIndex, b.status().purgedIndex) + 1;
    let common = false;
    for (let i = Math.min(a.status().lastIndex, b.status().lastIndex); i >= from; i--) {
      const entryA = a.entryAt(logIndex(i));
      const entryB = b.entryAt(logIndex(i));
      if (entryA === undefined || entryB === undefined) continue;
      // If logs are equal at an index, they are equal below it.
      if (entryA.term === entryB.term) common = true;
      if (common) assert(sameEntry(entryA, entryB), () => `I2: logs agree at and below ${i}`);
    }
  }

  #checkLeader(id: NodeId, node: ObservedNode, status: RaftStatus, isNew: boolean): void {
    countCheck("I1");
    const other = this.#leaders.get(status.term);
    assert(other === undefined || other === id, () => `I1: ${other} and ${id} lead ${status.term}`);
    this.#leaders.set(status.term, id);
    if (!isNew) return;
    // A leader of an old term, elected late, need not have what later terms committed.
    const required = this.#committedIn.findIndex((term) => term >= status.term);
    const last = this.#base + (required < 0 ? this.#committed.length : required);
    countCheck("I3");
    assert(status.lastIndex >= last, () => `I3: ${id} leads with a short log`);
    for (let i = status.purgedIndex + 1; i <= last; i++) {
      const entry = node.entryAt(logIndex(i));
      const committed = this.#committed[i - this.#base - 1];
      const same = entry !== undefined && committed !== undefined && sameEntry(entry, committed);
      assert(same, () => `I3: ${id}, leader of ${status.term}, lacks committed ${i}`);
    }
  }

  #checkCommitted(id: NodeId, node: ObservedNode, index: LogIndex, term: Term): void {
    const entry = node.entryAt(index);
    assert(entry !== undefined, () => `I5: ${id} holds its committed entry ${index}`);
    const earlier = this.#committed[index - this.#base - 1];
    if (earlier === undefined) {
      // The entries in a snapshot were committed by others, and checked there.
      const next = this.#base + this.#committed.length + 1;
      assert(index === next, () => `committed ${index} of ${id} is next`);
      this.#committed.push(entry);
      this.#committedIn.push(term);
    } else {
      countCheck("I2");
      assert(sameEntry(earlier, entry), () => `I2, I3: ${id} committed another entry at ${index}`);
    }
  }
}

function sameEntry(a: LogEntry, b: LogEntry): boolean {
  return (
    a.index === b.index && a.term === b.term && a.kind === b.kind && bytesEqual(a.data, b.data)
  );
}
