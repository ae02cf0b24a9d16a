// Detects diverged Raft state machines by comparing each node's state hash with the leader's at the
// same index (invariant I4). A hash is computed only when a heartbeat names an index that the
// leader has retained.

import type { NodeId } from "../../../model/ids.js";
import type { Heartbeat } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";

/** A node whose control state differs from the leader's at the same index. */
export type Divergence = {
  readonly node: NodeId;
  readonly appliedIndex: number;
  readonly stateHash: number;
  readonly expectedHash: number;
};

/** States kept for comparison: heartbeats lag by a few batches at most. */
const retainedMax = 64;

/** The leader's own recent states. */
export class StateHashes {
  readonly #hashOf: (state: ControlState) => number;
  readonly #states = new Map<number, { readonly state: ControlState; hash: number | undefined }>();

  constructor(hashOf: (state: ControlState) => number) {
    this.#hashOf = hashOf;
  }

  onApplied(state: ControlState): void {
    this.#states.set(state.appliedIndex, { state, hash: undefined });
    if (this.#states.size <= retainedMax) return;
    for (const oldest of this.#states.keys()) {
      this.#states.delete(oldest);
      return;
    }
  }

  /** Compares the node's state hash with the leader's; undefined if equal or not comparable. */
  compare(heartbeat: Heartbeat): Divergence | undefined {
    const own = this.#states.get(heartbeat.appliedIndex);
    if (own === undefined) return undefined;
    own.hash ??= this.#hashOf(own.state);
    if (own.hash === heartbeat.stateHash) return undefined;
    const { node, appliedIndex, stateHash } = heartbeat;
    return { node, appliedIndex, stateHash, expectedHash: own.hash };
  }
}
