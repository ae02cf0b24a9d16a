// Rebalances onto new nodes while `auto_balance` is on (PROTOCOL §7), as an ordinary operation that
// can be monitored and cancelled. If there are too few shards they are split first;
// primary-balance.ts evens out the primaries afterwards.

import { after, type Duration, type Instant } from "../../../../base/time.js";
import { defaultShardCount } from "../../../../model/first-shards.js";
import { type Incarnation, slot } from "../../../../model/ids.js";
import type { Shard } from "../../../../model/shard-map.js";
import { slotCount } from "../../../../model/slot.js";
import { holdsItems } from "../../state/registry.js";
import { slotRanges } from "../../state/shard-map-view.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView, RosterEntry } from "../roster.js";
import { planMovesOnto } from "./rebalance.js";
import { isClusterStable } from "./returned-nodes.js";

/**
 * How long a process must have been up continuously, and the cluster idle, before shards move. A
 * node that crashes at once gets nothing, and nodes that start together share one plan.
 */
export const cooldownMs: Duration = 5000;

/** Each split pauses a shard and changes every client's map, so many are spread over rounds. */
const splitsPerRoundMax = 32;

const topic = "newcomers";

/** Rebalances onto new nodes for one leader term. */
export class NewNodeBalancer {
  #liveSince: ReadonlyMap<Incarnation, Instant> = new Map();

  plan(cluster: LeaderView, proposals: ProposalTracker): void {
    const { state, roster, time } = cluster;
    // ⚑ balance-only-if-wanted
    if (!state.settings.autoBalance) return;
    const waiting = roster.active.filter(
      ({ record, heartbeat }) => record.isNewcomer === true && heartbeat?.hasBadDisk !== true,
    );
    const isBusy = waiting.length === 0 || state.inProgress.size > 0;
    const since = ({ member }: RosterEntry) => this.#liveSince.get(member.incarnation) ?? time.now;
    this.#liveSince = new Map(
      isBusy ? [] : waiting.map((one) => [one.member.incarnation, since(one)]),
    );
    if (isBusy || proposals.isTopicBusy(topic)) return;
    const isDue = waiting.every((one) => time.hasPassed(after(since(one), cooldownMs)));
    if (!isDue || !isClusterStable(cluster, proposals)) return;
    // ⚑ few-shards-are-split-first
    if (maySplitFor(waiting, cluster) && splitToDefaultCount(cluster, proposals)) return;
    rebalanceOnto(waiting, cluster, proposals);
  }
}

/** Witnesses need no shards. A split that was cancelled or failed since the join is not retried. */
function maySplitFor(newcomers: readonly RosterEntry[], { state }: LeaderView): boolean {
  if (!newcomers.some(({ record }) => holdsItems(record))) return false;
  const joinedAt = Math.min(...newcomers.map(({ member }) => member.incarnation));
  return ![...state.operations.values()].some(({ kind, phase, endedAt }) => {
    return kind === "split" && phase === "aborted" && (endedAt ?? 0) > joinedAt;
  });
}

/**
 * Splits the shards of a cluster that started small, until it has the default count for its size.
 * Returns false if it has enough, or if the count was set explicitly.
 */
function splitToDefaultCount(cluster: LeaderView, proposals: ProposalTracker): boolean {
  const { shards, settings } = cluster.state;
  const nodes = nodesSharingShards(cluster);
  const wanted = defaultShardCount(nodes);
  if (!settings.autoSplit || shards.length >= wanted) return false;
  // ⚑ chosen-shards-stay
  if (!mayHaveDefaultLayout(shards)) return false;
  // A split would wait for a joining replica, which may in turn wait for the newcomers' memory.
  const splittable = shards
    .filter((shard) => shard.joining.length === 0 && widthOf(shard) >= (2 * slotCount) / wanted)
    .sort((a, b) => widthOf(b) - widthOf(a))
    .slice(0, splitsPerRoundMax);
  const reason = `${shards.length} shards cannot fill ${nodes} nodes evenly`;
  for (const { id, slots } of splittable) {
    const at = slot(Math.ceil((slots.lo + slots.hi + 1) / 2));
    proposals.propose({ kind: "begin-split", shard: id, at, reason }, { shards: [id], nodes: [] });
  }
  return splittable.length > 0;
}

function widthOf({ slots }: Shard): number {
  return slots.hi - slots.lo + 1;
}

/** With a home region, every region holds all shards, so only the largest one counts. */
function nodesSharingShards({ state, roster }: LeaderView): number {
  const counts = new Map<string, number>();
  for (const { record } of roster.active) {
    const group = state.settings.home === "" ? "" : record.region;
    if (holdsItems(record)) counts.set(group, (counts.get(group) ?? 0) + 1);
  }
  return Math.max(0, ...counts.values());
}

/**
 * Whether the shards may derive from a small cluster's default layout; splits preserve every
 * boundary. The state does not record whether the count was explicit, so an explicit multiple of
 * 16 also matches.
 */
function mayHaveDefaultLayout(shards: readonly Shard[]): boolean {
  const boundaries = new Set(shards.map(({ slots }) => slots.lo));
  return slotRanges(defaultShardCount(1)).every(({ lo }) => boundaries.has(lo));
}

/**
 * Plans one round, which moves at most one replica per shard. A cluster that more than doubles
 * needs several.
 */
function rebalanceOnto(
  newcomers: readonly RosterEntry[],
  { state }: LeaderView,
  proposals: ProposalTracker,
): void {
  const names = newcomers.map(({ record }) => record.id);
  const items = planMovesOnto(state, names);
  if (items.length === 0) {
    const nodes = newcomers.map(({ member }) => member);
    // ⚑ share-is-given-once
    proposals.propose({ kind: "settle-newcomers", nodes }, { shards: [], nodes: [], topic });
    return;
  }
  const reason = `${names.join(", ")} joined`;
  const shards = items.map(({ shard }) => shard);
  proposals.propose(
    { kind: "begin-moves", items, together: true, parent: 0, reason },
    { shards, nodes: [], topic },
  );
}
