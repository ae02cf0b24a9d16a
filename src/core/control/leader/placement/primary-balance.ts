// Rebalances primaries by handover after a node returns from a short absence (PROTOCOL §7).
// Primaries that were placed explicitly are not moved.

import { pauseAfter } from "../../../../base/backoff.js";
import { after, type Duration, type Instant, later } from "../../../../base/time.js";
import type { NodeId } from "../../../../model/ids.js";
import { expectationOf } from "../../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { TransferThrottle } from "./move-pace.js";
import { type PlannedMove, planPrimaryMoves } from "./rebalance.js";

/**
 * How long a node must have been up before it gets more primaries. Doubled for each outage within
 * the window, since a flapping node would interrupt its clients each time.
 */
const backoffMs = { first: 5000, max: 80_000 };
const windowMs: Duration = 600_000;

const topic = "leveling";

/** Balances primaries for one leader term. */
export class PrimaryBalance {
  readonly #rejoinTimes = new Map<NodeId, readonly Instant[]>();
  readonly #throttle = new TransferThrottle();
  /** No node is given more primaries before this time. */
  readonly #initialDelayEnd: Instant;
  /** The inputs of the last pass that found nothing to do. */
  #balancedInputs: readonly unknown[] = [];
  /** Whether handovers have begun, which then continue until all nodes have their exact share. */
  #isBalancing = false;

  constructor(electedAt: Instant) {
    this.#initialDelayEnd = after(electedAt, backoffMs.first);
  }

  /** Records when nodes restart or are unfenced. */
  onApplied(before: ControlState, state: ControlState, now: Instant): void {
    for (const { id, incarnation, state: status } of state.nodes.values()) {
      const previous = before.nodes.get(id);
      if (previous === undefined) continue;
      const isUnfenced = previous.state === "FENCED" && status !== "FENCED";
      if (!isUnfenced && previous.incarnation === incarnation) continue;
      const recent = (this.#rejoinTimes.get(id) ?? []).filter((at) => now < after(at, windowMs));
      this.#rejoinTimes.set(id, [...recent, now]);
    }
  }

  /**
   * @param isRestartPending whether a node is about to return, which would change the balance again
   */
  plan(cluster: LeaderView, proposals: ProposalTracker, isRestartPending: boolean): void {
    const { state, roster } = cluster;
    const handOvers = [...state.inProgress.values()].filter(({ kind }) => kind === "hand-over");
    // Wait for moves, since they also transfer primaries.
    const isBusy =
      isRestartPending ||
      roster.hasFailedVerification() ||
      handOvers.length < state.inProgress.size ||
      !state.shards.every((shard) => roster.isServed(shard));
    const quota = this.#throttle.capacity(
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
    const batch = items.slice(0, quota);
    const shards = batch.map(({ expect }) => expect.shard);
    const reason = "balancing primaries";
    proposals.propose(
      { kind: "begin-hand-over", items: batch, reason },
      { shards, nodes: [], topic },
    );
  }

  #planMoves({ state, roster, time }: LeaderView): readonly PlannedMove[] {
    const eligible = roster.active
      .map(({ record }) => record.id)
      .filter((node) => time.hasPassed(this.#backoffUntil(node)));
    const inputs = [state.shards, state.nodes, eligible.join()];
    if (inputs.every((one, at) => one === this.#balancedInputs[at])) return [];
    const mayLead = (node: NodeId): boolean => eligible.includes(node);
    const moves = planPrimaryMoves(state, { mayLead, isExact: this.#isBalancing });
    this.#isBalancing = moves.length > 0;
    this.#balancedInputs = this.#isBalancing ? [] : inputs;
    return moves;
  }

  #backoffUntil(node: NodeId): Instant {
    const rejoins = this.#rejoinTimes.get(node) ?? [];
    const last = rejoins.at(-1);
    if (last === undefined) return this.#initialDelayEnd;
    const delayMs = pauseAfter(rejoins.length, backoffMs);
    return later(this.#initialDelayEnd, after(last, delayMs));
  }
}
