// Rebalances primaries by handover after a node returns from a short absence (PROTOCOL §7).
// Primaries that were placed explicitly are not moved.

import { after, type Duration, type Instant, later } from "../../../base/time.js";
import type { NodeId } from "../../../model/ids.js";
import { expectationOf } from "../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { Pace } from "./move-pace.js";
import { type PlannedMove, planRoles } from "./rebalance.js";

/** The first cluster version that records whether a shard's primary was chosen explicitly. */
const versionNeeded = 3;
/**
 * How long a node must have been up before it gets more primaries. Doubled for each outage within
 * the window, since a flapping node would interrupt its clients each time.
 */
const backoffMs: { readonly first: Duration; readonly most: Duration } = {
  first: 5000,
  most: 80_000,
};
const windowMs: Duration = 600_000;

const topic = "leveling";

/** Balances primaries for one leader term. */
export class PrimaryBalance {
  readonly #returns = new Map<NodeId, readonly Instant[]>();
  readonly #pace = new Pace();
  /** No node is given more primaries before this time. */
  readonly #quietUntil: Instant;
  /** The inputs of the last pass that found nothing to do. */
  #balancedInputs: readonly unknown[] = [];
  /** Whether handovers have begun, which then continue until all nodes have their exact share. */
  #isBalancing = false;

  constructor(electedAt: Instant) {
    this.#quietUntil = after(electedAt, backoffMs.first);
  }

  /** Records when nodes restart or are unfenced. */
  applied(before: ControlState, state: ControlState, now: Instant): void {
    for (const { id, incarnation, state: status } of state.nodes.values()) {
      const was = before.nodes.get(id);
      if (was === undefined) continue;
      const isUnfenced = was.state === "FENCED" && status !== "FENCED";
      if (!isUnfenced && was.incarnation === incarnation) continue;
      const recent = (this.#returns.get(id) ?? []).filter((at) => now < after(at, windowMs));
      this.#returns.set(id, [...recent, now]);
    }
  }

  /** @param isAwaited whether a node is about to return, which would change the balance again */
  plan(cluster: LeaderView, proposals: ProposalTracker, isAwaited: boolean): void {
    const { state, roster } = cluster;
    if (state.clusterVersion < versionNeeded) return;
    const handOvers = [...state.inProgress.values()].filter(({ kind }) => kind === "hand-over");
    // Wait for moves, since they also transfer primaries.
    const isBusy =
      isAwaited ||
      handOvers.length < state.inProgress.size ||
      !state.shards.every((shard) => roster.isServed(shard));
    const quota = this.#pace.capacity(
      handOvers.map(({ id }) => id),
      cluster,
    );
    if (isBusy || quota <= 0 || proposals.isTopicBusy(topic)) return;
    const items = this.#planMoves(cluster).flatMap(({ shard: id, to }) => {
      const shard = state.shards[id];
      const isFree = shard?.pendingOp === undefined && !proposals.isShardBusy(id);
      return isFree && shard !== undefined ? [{ expect: expectationOf(shard), to }] : [];
    });
    if (items.length === 0) return;
    const begun = items.slice(0, quota);
    const shards = begun.map(({ expect }) => expect.shard);
    const reason = "balancing primaries";
    proposals.propose(
      { kind: "begin-hand-over", items: begun, reason },
      { shards, nodes: [], topic },
    );
  }

  #planMoves({ state, roster, time }: LeaderView): readonly PlannedMove[] {
    const eligible = roster.active
      .map(({ record }) => record.id)
      .filter((node) => time.hasPassed(this.#backoffUntil(node)));
    const seen = [state.shards, state.nodes, eligible.join()];
    if (seen.every((one, at) => one === this.#balancedInputs[at])) return [];
    const mayLead = (node: NodeId): boolean => eligible.includes(node);
    const moves = planRoles(state, { mayLead, isExact: this.#isBalancing });
    this.#isBalancing = moves.length > 0;
    this.#balancedInputs = this.#isBalancing ? [] : seen;
    return moves;
  }

  #backoffUntil(node: NodeId): Instant {
    const returns = this.#returns.get(node) ?? [];
    const last = returns.at(-1);
    if (last === undefined) return this.#quietUntil;
    const delayMs = Math.min(backoffMs.first * 2 ** (returns.length - 1), backoffMs.most);
    return later(this.#quietUntil, after(last, delayMs));
  }
}
