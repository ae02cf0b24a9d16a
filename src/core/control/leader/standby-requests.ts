// When a shard has lost its last in-sync replica, asks its standby (a former backup) to take over,
// and keeps the shard from restarting empty meanwhile (PROTOCOL §6.10). The standby proposes its
// promotion itself, once it knows which of its items are outdated.

import { appendTo } from "../../../base/maps.js";
import { after, type Duration, type Instant } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import type { Shard } from "../../../model/shard-map.js";
import type { TakeoverRequest } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import { hasItemsIn } from "../state/durable-namespaces.js";
import { awaitedReplicas } from "../state/planned-stops.js";
import { isEligible } from "../state/registry.js";
import { unevictableWaitMs } from "../state/unevictable-wait.js";
import type { LeaderView } from "./roster.js";

/** How long a standby may take if it must first scan the shard's unevictable items. */
const scanMsMax: Duration = 30_000;

export type OutgoingTakeover = { readonly to: NodeId; readonly message: TakeoverRequest };

/** A shard that has a standby, but no in-sync replica that could serve it. */
type Orphan = {
  readonly standbySince: number;
  readonly since: Instant;
  /** When its cold start was first due while the standby could be asked. */
  dueAt: Instant | undefined;
  requestedAt: Instant | undefined;
};

export class StandbyRequests {
  #orphans = new Map<ShardId, Orphan>();

  /**
   * Returns the requests to send, and the due shards that need not wait for a standby.
   * @param due the orphaned shards that would otherwise start empty now
   */
  plan(
    orphaned: readonly Shard[],
    due: readonly Shard[],
    cluster: LeaderView,
  ): { readonly requests: readonly OutgoingTakeover[]; readonly due: readonly Shard[] } {
    const { state, roster, time } = cluster;
    const remaining = new Set(due);
    const items = new Map<NodeId, TakeoverRequest["items"][number][]>();
    const before = this.#orphans;
    this.#orphans = new Map();
    for (const shard of orphaned) {
      const { id, standby } = shard;
      if (standby === undefined || shard.inSync.some((one) => isEligible(state.nodes, one)))
        continue;
      const known = before.get(id);
      const orphan =
        known?.standbySince === standby.since ? known : newOrphan(standby.since, cluster);
      this.#orphans.set(id, orphan);
      const isDue = remaining.has(shard);
      const isReachable = roster.isLive(standby.member) && roster.isLive(standby.keeper);
      if (isDue && isReachable) orphan.dueAt ??= time.now;
      // ⚑ cold-start-awaits-the-standby
      if (isDue && isAwaited(shard, orphan, cluster)) remaining.delete(shard);
      // ⚑ standby-waits-for-unevictable
      if (!isReachable || (!isDue && awaitsPrimary(state, shard))) continue;
      const { requestedAt } = orphan;
      if (requestedAt && !time.hasPassed(after(requestedAt, state.settings.heartbeatMs))) continue;
      orphan.requestedAt = time.now;
      const item = { shard: id, since: standby.since, isLastResort: isDue };
      appendTo(items, standby.member.node, item);
    }
    const requests = Array.from(items, ([to, shards]): OutgoingTakeover => {
      return {
        to,
        message: { kind: "takeover-request", index: state.appliedIndex, items: shards },
      };
    });
    return { requests, due: [...remaining] };
  }
}

function newOrphan(standbySince: number, { time }: LeaderView): Orphan {
  return { standbySince, since: time.now, dueAt: undefined, requestedAt: undefined };
}

/** An absent standby gets as long as an absent backup, and a present one gets time to respond. */
function isAwaited(shard: Shard, { since, dueAt }: Orphan, { state, time }: LeaderView): boolean {
  const { coldAfterMs, leaseMs } = state.settings;
  if (!time.hasPassed(after(since, coldAfterMs))) return true;
  const responseMs = unevictableWaitMs(state, shard) > 0 ? scanMsMax : leaseMs;
  return dueAt !== undefined && !time.hasPassed(after(dueAt, responseMs));
}

/** Whether the return of the primary would save more than cached values. */
function awaitsPrimary(state: ControlState, shard: Shard): boolean {
  const hasStopped = awaitedReplicas(state.nodes, shard).length > 0;
  if (hasStopped || unevictableWaitMs(state, shard) > 0) return true;
  return [...state.namespaces.values()].some(
    (namespace) => namespace.lockTtlMs !== undefined && hasItemsIn(namespace, shard.slots),
  );
}
