// Applies the Raft safety checks of raft-group.ts to all simulated nodes (invariants I1, I2, I3,
// I5).

import { AssertionError } from "../../src/base/assert.js";
import { type InvariantName, Violation } from "../../src/drill/checkers/violation.js";
import type { NodeId } from "../../src/model/ids.js";
import type { SimNode } from "../world/sim/sim-node.js";
import { GroupChecker } from "./raft-group.js";

/** Watches the Raft group, and the new one that an operator starts after its loss. */
export class RaftChecker {
  #lost = new GroupChecker();
  #checker = this.#lost;
  /** The first term of the current group. */
  #firstTerm = 0;
  readonly #boots = new Map<NodeId, number>();

  /**
   * A new group began with a snapshot. Survivors of the old group are checked against the old one.
   */
  recovered(snapshot: { readonly lastIndex: number; readonly lastTerm: number }): void {
    this.#lost = this.#checker;
    this.#checker = new GroupChecker(snapshot.lastIndex);
    this.#firstTerm = snapshot.lastTerm;
  }

  /** Checks a node after each of its steps. */
  check(node: SimNode): void {
    const { running } = node;
    if (running === undefined) return;
    if (this.#boots.get(node.id) !== node.boots) {
      this.#boots.set(node.id, node.boots);
      this.#checker.restarted(node.id);
      this.#lost.restarted(node.id);
    }
    const { driver } = running;
    const inLostGroup = driver.raftStatus().term < this.#firstTerm;
    const view = {
      status: () => driver.raftStatus(),
      entryAt: (index: Parameters<typeof driver.raftEntry>[0]) => driver.raftEntry(index),
    };
    try {
      (inLostGroup ? this.#lost : this.#checker).check(node.id, view);
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      const named = /\bI\d+/.exec(error.message)?.[0] ?? "I3";
      throw new Violation(named as InvariantName, error.message);
    }
  }
}
