// Checks the control plane state of all nodes: every transition must be legal, and equal Raft
// indexes must have equal states (invariants I4, I5, I6, I12, I15). Also gives the other checkers
// the newest state.

import {
  type ControlState,
  initialControlState,
} from "../../src/core/control/state/control-state.js";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import {
  countCheck,
  demand,
  type InvariantName,
  Violation,
} from "../../src/drill/checkers/violation.js";
import type { NodeId } from "../../src/model/ids.js";
import { lastRenumbering } from "../../src/model/shard-map.js";
import type { RunningNode, SimNode } from "../world/sim/sim-node.js";
import { findStateViolation, findViolation } from "./control-state.js";

export class ControlChecker {
  /** The last state that each node's current process applied. */
  readonly #seen = new Map<NodeId, { readonly boots: number; readonly state: ControlState }>();
  readonly #hashes = new Map<number, number>();
  #newest: ControlState = initialControlState;
  readonly #onNewest: (state: ControlState, before: ControlState) => void;

  /** @param onNewest called when a state is applied for the first time on any node */
  constructor(onNewest: (state: ControlState, before: ControlState) => void) {
    this.#onNewest = onNewest;
  }

  /** The state with the highest applied index that any node ever reached. */
  get newest(): ControlState {
    return this.#newest;
  }

  /** Checks a node after each of its steps. */
  check(node: SimNode): void {
    const state = node.running?.driver.state;
    if (state === undefined) {
      this.#seen.delete(node.id);
      return;
    }
    const seen = this.#seen.get(node.id);
    const before = seen?.boots === node.boots ? seen.state : undefined;
    if (state === before) return;
    this.#seen.set(node.id, { boots: node.boots, state });
    this.#requireSupportedVersion(node);
    if (before !== undefined) this.#requireStep(node.id, before, state);
    this.#checkHash(node.id, state);
    this.#updateNewest(state);
  }

  /**
   * Follows a process whose steps are not checked, such as a replaced one. Its applied entries are
   * committed too, and may not have reached any other node.
   */
  observe({ driver }: RunningNode): void {
    const { state } = driver;
    if (state.appliedIndex <= this.#newest.appliedIndex) return;
    this.#checkHash(driver.self, state);
    this.#updateNewest(state);
  }

  /** A release that cannot read an entry would skip it and compute a different state. */
  #requireSupportedVersion({ id, running }: SimNode): void {
    const supported = running?.driver.options.ports.transport.peerInfo(id)?.versions;
    const version = running?.driver.state.clusterVersion ?? 0;
    if (supported === undefined || version <= supported.newest) return;
    throw new Violation("I4", `${id} speaks version ${supported.newest} and got one of ${version}`);
  }

  #updateNewest(state: ControlState): void {
    if (state.appliedIndex <= this.#newest.appliedIndex) return;
    const last = this.#newest;
    // Nodes share no objects, but equal hashes make it enough to check each node's own steps.
    this.#newest = state;
    this.#onNewest(state, last);
  }

  #requireStep(node: NodeId, before: ControlState, after: ControlState): void {
    // A state from a snapshot shares no object with the one before it.
    const restored = before.nodes !== after.nodes && before.namespaces !== after.namespaces;
    const broken = restored
      ? (findStateViolation(after) ?? regression(before, after))
      : findViolation(before, after);
    countCheck("I6");
    countCheck("I12");
    countCheck("I15");
    if (broken === undefined) return;
    const named = /\bI\d+/.exec(broken)?.[0] ?? "I6";
    const where = `${node}, ${before.appliedIndex} → ${after.appliedIndex}`;
    throw new Violation(named as InvariantName, `${broken} (${where})`);
  }

  #checkHash(node: NodeId, state: ControlState): void {
    const hash = stateHash(state);
    const earlier = this.#hashes.get(state.appliedIndex);
    if (earlier === undefined) this.#hashes.set(state.appliedIndex, hash);
    else
      demand(
        earlier === hash,
        "I4",
        () => `${node} has another state at index ${state.appliedIndex}`,
      );
  }
}

function regression(before: ControlState, after: ControlState): string | undefined {
  for (const old of before.shards) {
    const shard = after.shards[old.id];
    if (shard === undefined && lastRenumbering(after.shards) > old.epoch) continue;
    const isLater =
      shard !== undefined && shard.epoch >= old.epoch && shard.configVersion >= old.configVersion;
    if (!isLater) return `I6: shard ${old.id} fell behind epoch ${old.epoch}`;
  }
  return undefined;
}
