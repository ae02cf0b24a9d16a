// Reduces the load on a node that has a hot key whose reads are linearizable, and so cannot be
// spread over replicas. The leader hands the node's other shards to less busy replicas, one at a
// time, and returns them once the key is no longer hot.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { NodeDriver } from "../../driver/node.js";
import type { Epoch, NodeId, ShardId } from "../../model/ids.js";
import type { AdminService } from "./admin-service.js";
import type { ClusterHotKeys, HotKeyReports } from "./hot-key-reports.js";
import type { Resharding } from "./resharding.js";

/** The load of a node. */
export type NodeUtilization = {
  /** The node's utilization over the last second. */
  readonly busy: number;
  /** The fraction of the node's capacity used by hot keys, and their shards. */
  readonly hot: number;
  readonly hotShards: ReadonlySet<ShardId>;
};

/** A planned handover. */
export type Offload = { readonly shard: ShardId; readonly from: NodeId; readonly to: NodeId };

export type HotNodeOffloadOptions = {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "failoverShard">;
  readonly resharding: Pick<Resharding, "reports">;
  readonly hotKeys: Pick<HotKeyReports, "query">;
};

const intervalMs = 2000;
/** The interval after a check that found all nodes below the idle threshold. */
const idleMs = 6000;
const idleUtilization = 0.03;
/** A node is offloaded after needing it in this many consecutive checks. */
const checksNeeded = 4;
/** A node is offloaded at this utilization, if hot keys use this fraction of its capacity. */
const utilizationMin = 0.6;
const hotShareMin = 0.25;
/** The maximum utilization of a receiving node, relative to the offloaded node. */
const targetShare = 0.5;
/** A node gets its shards back once hot keys use less than this fraction of its capacity. */
const restoreThreshold = 0.05;

export function needsOffload({ busy, hot }: NodeUtilization): boolean {
  return busy >= utilizationMin && hot >= hotShareMin;
}

/**
 * The best handover that relieves a node, if any.
 * @param requests the request count of each shard
 */
export function planOffload(
  from: NodeId,
  state: Pick<ControlState, "shards" | "nodes">,
  loads: ReadonlyMap<NodeId, NodeUtilization>,
  requests: ReadonlyMap<ShardId, number>,
): Offload | undefined {
  const own = loads.get(from);
  if (own === undefined) return undefined;
  let best: (Offload & { readonly requests: number }) | undefined;
  for (const { id: shard, primary, inSync } of state.shards) {
    if (primary?.node !== from || own.hotShards.has(shard)) continue;
    const targets = inSync
      .filter(({ node }) => node !== from && state.nodes.get(node)?.state === "ACTIVE")
      .map(({ node }) => ({ node, busy: loads.get(node)?.busy ?? 1 }))
      .filter(({ busy }) => busy <= own.busy * targetShare)
      .sort((a, b) => a.busy - b.busy);
    const [target] = targets;
    const count = requests.get(shard) ?? 0;
    if (target === undefined || count <= (best?.requests ?? 0)) continue;
    best = { shard, from, to: target.node, requests: count };
  }
  return best && { shard: best.shard, from, to: best.to };
}

/** Runs on every node, but acts only on the leader. */
export class HotNodeOffload {
  readonly #options: HotNodeOffloadOptions;
  #nextAt: Instant = distantPast;
  /** The number of consecutive checks at which each node was overloaded. */
  readonly #overloadedChecks = new Map<NodeId, number>();
  /** Offloaded shards, with their epoch after the handover and their original node. */
  readonly #offloaded = new Map<ShardId, { readonly home: NodeId; readonly epoch: Epoch }>();

  constructor(options: HotNodeOffloadOptions) {
    this.#options = options;
    options.node.onTick((now) => this.#tick(now));
  }

  #tick(now: Instant): void {
    const { node, hotKeys } = this.#options;
    if (now < this.#nextAt) return;
    this.#nextAt = after(now, intervalMs);
    if (node.leader !== node.self) {
      this.#overloadedChecks.clear();
      this.#offloaded.clear();
      return;
    }
    hotKeys.query(after(now, intervalMs), (response) => {
      if (node.leader !== node.self) return;
      const isIdle = [...response.busy.values()].every((busy) => busy < idleUtilization);
      if (isIdle && response.keys.length + this.#offloaded.size === 0)
        this.#nextAt = after(now, idleMs);
      this.#evaluate(response, now);
    });
  }

  #evaluate(response: ClusterHotKeys, now: Instant): void {
    const loads = utilizationByNode(response);
    let overloaded: NodeId | undefined;
    for (const [id, one] of loads) {
      const checks = needsOffload(one) ? (this.#overloadedChecks.get(id) ?? 0) + 1 : 0;
      this.#overloadedChecks.set(id, checks);
      if (checks >= checksNeeded) overloaded ??= id;
    }
    const { state, asLeader } = this.#options.node;
    const { hasFailedVerification } = asLeader;
    if (state.inProgress.size > 0 || hasFailedVerification) return;
    this.#adopt(state);
    const restore = this.#planRestore(state, loads);
    if (restore !== undefined) this.#handOver(restore, true, now);
    else if (overloaded !== undefined) this.#offloadFrom(overloaded, loads, now);
  }

  #offloadFrom(from: NodeId, loads: ReadonlyMap<NodeId, NodeUtilization>, now: Instant): void {
    this.#options.resharding.reports(after(now, intervalMs), (state, reports) => {
      const requests = new Map([...reports].map(([shard, one]) => [shard, one.requests]));
      const offload = planOffload(from, state, loads, requests);
      if (offload !== undefined) this.#handOver(offload, false, now);
    });
  }

  /** Adopts the shards that an earlier leader offloaded. */
  #adopt({ shards }: ControlState): void {
    for (const { id, epoch, chosen } of shards) {
      if (chosen?.why === "hot key") this.#offloaded.set(id, { home: chosen.over, epoch });
    }
  }

  /**
   * An offloaded shard whose original node is no longer busy. Shards moved for other reasons are no
   * longer tracked.
   */
  #planRestore(
    state: ControlState,
    loads: ReadonlyMap<NodeId, NodeUtilization>,
  ): Offload | undefined {
    for (const [id, { home, epoch }] of this.#offloaded) {
      const shard = state.shards[id];
      const isStillOffloaded = shard?.epoch === epoch && state.nodes.get(home)?.state === "ACTIVE";
      if (!isStillOffloaded || shard.primary === undefined) {
        this.#offloaded.delete(id);
        continue;
      }
      const isReady = shard.inSync.some(({ node }) => node === home);
      const own = loads.get(home);
      if (!isReady || own === undefined || own.hot >= restoreThreshold) continue;
      this.#offloaded.delete(id);
      return { shard: id, from: shard.primary.node, to: home };
    }
    return undefined;
  }

  #handOver({ shard, from, to }: Offload, isRestore: boolean, now: Instant): void {
    const { node, admin } = this.#options;
    const reason = isRestore ? `${to} no longer has a hot key` : `${from} has a hot key`;
    const options = { requestId: "", basisIndex: 0, deadline: after(now, 2 * intervalMs) };
    admin.failoverShard({ shard, to, reason, relieves: true }, options, ({ ok }) => {
      node.options.ports.logger.info("transferred a primary to balance hot key load", {
        shard,
        from,
        to,
        reason,
        done: ok,
      });
      const record = node.state.shards[shard];
      if (!ok || isRestore || record?.primary?.node !== to) return;
      this.#offloaded.set(shard, { home: from, epoch: record.epoch });
    });
  }
}

function utilizationByNode({ keys, busy }: ClusterHotKeys): ReadonlyMap<NodeId, NodeUtilization> {
  return new Map(
    [...busy].map(([node, share]) => {
      const own = keys.filter((key) => key.node === node);
      const hot = own.reduce((sum, { loadPermille }) => sum + loadPermille / 1000, 0);
      return [node, { busy: share, hot, hotShards: new Set(own.map(({ shard }) => shard)) }];
    }),
  );
}
