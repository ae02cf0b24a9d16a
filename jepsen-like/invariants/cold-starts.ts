// Checks that no shard restarts empty while its data is still obtainable (invariant I31): on a
// replica that only other nodes can reach, in a region that is recovering from a partition, or on a
// node that shut down gracefully and is expected back.

import type { ControlState } from "../../src/core/control/state/control-state.js";
import { isCurrent, isEligible } from "../../src/core/control/state/registry.js";
import { countCheck, Violation } from "../../src/drill/checkers/violation.js";
import type { NodeId, ShardId } from "../../src/model/ids.js";
import type { Member, Shard } from "../../src/model/shard-map.js";
import type { SimNetwork } from "../world/sim/sim-network.js";
import type { SimNode } from "../world/sim/sim-node.js";

/** The parts of the simulated cluster that the checkers of cold starts read. */
export type ObservedCluster = {
  readonly now: number;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly network: SimNetwork;
  leader(): SimNode | undefined;
};

/** A period in which a shard has no serving primary. */
type Outage = { readonly since: number; isRegionLost: boolean };

/** Watches the control state and checks each cold start. */
export class ColdStartChecker {
  readonly #cluster: ObservedCluster;
  readonly #outages = new Map<ShardId, Outage>();

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster;
  }

  moved(state: ControlState, before: ControlState): void {
    const isSame = state.shards === before.shards && state.nodes === before.nodes;
    if (isSame) return;
    for (const shard of state.shards) {
      const last = before.shards[shard.id];
      const isNew = last !== undefined && last.epoch > 0 && last.epoch !== shard.epoch;
      if (isNew && shard.coldEpoch === shard.epoch && shard.restored?.epoch !== shard.epoch) {
        countCheck("I31");
        this.#checkTimeout(last, before);
        // A scenario may drop individual messages on a connected link.
        if (this.#cluster.network.intercept === undefined) checkShard(this.#cluster, last, before);
      }
      this.#trackOutage(shard, state);
    }
  }

  #trackOutage(shard: Shard, state: ControlState): void {
    if (shard.primary !== undefined && isEligible(state.nodes, shard.primary)) {
      this.#outages.delete(shard.id);
      return;
    }
    const outage = this.#outages.get(shard.id) ?? { since: this.#cluster.now, isRegionLost: false };
    // The region is no longer lost once one of its replicas can serve again.
    if (shard.inSync.some((member) => isEligible(state.nodes, member))) outage.isRegionLost = false;
    outage.isRegionLost ||= isRegionLost(this.#cluster, shard, state);
    this.#outages.set(shard.id, outage);
  }

  #checkTimeout(shard: Shard, { settings, nodes }: ControlState): void {
    const outage = this.#outages.get(shard.id);
    if (outage?.isRegionLost !== true || settings.home === "" || settings.givenUp !== "") return;
    if (!shard.inSync.some((member) => isCurrent(nodes, member))) return;
    const waitedMs = this.#cluster.now - outage.since;
    // The leader's clock may be fast, and it may have applied the fence before this checker saw it.
    if (waitedMs >= 0.9 * settings.regionPatienceMs - 500) return;
    const when = `${waitedMs.toFixed(0)} ms after its region was lost`;
    throw new Violation("I31", `shard ${shard.id} begins empty ${when}`);
  }
}

/**
 * Whether all nodes in the regions of a shard's in-sync replicas are fenced, and down or
 * partitioned.
 */
function isRegionLost(
  cluster: ObservedCluster,
  { inSync }: Shard,
  { nodes }: ControlState,
): boolean {
  const leader = cluster.leader();
  const regions = new Set(inSync.map(({ node }) => nodes.get(node)?.region));
  if (leader === undefined) return false;
  return [...nodes.values()].every(({ id, region, state }) => {
    if (!regions.has(region) || state === "GONE") return true;
    const isDown = cluster.nodes.get(id)?.running === undefined;
    return state === "FENCED" && (isDown || cluster.network.isCut(id, leader.id));
  });
}

/** The maximum wall clock skew between machines. */
const wallSkewMsMax = 60_000;

function checkShard(cluster: ObservedCluster, shard: Shard, before: ControlState): void {
  const { settings } = before;
  const leader = cluster.leader();
  if (leader === undefined || settings.givenUp !== "") return;
  const wall = leader.running?.clock.wall() ?? Number.POSITIVE_INFINITY;
  const awaited = shard.inSync.find(({ node, incarnation }) => {
    const record = before.nodes.get(node);
    if (record?.incarnation !== incarnation || record.state === "GONE" || record.drained)
      return false;
    return (
      wall - (record.leftAt ?? Number.NEGATIVE_INFINITY) < settings.returnWaitMs - wallSkewMsMax
    );
  });
  if (awaited !== undefined) {
    const text = `shard ${shard.id} begins empty although ${awaited.node} is about to come back`;
    throw new Violation("I31", text);
  }
  // Allow time for the messages, their responses and the log entry.
  const minUptimeMs = 3 * settings.leaseWaitMs + 1500;
  const nodes = [...cluster.nodes.values()];
  const reached = nodes.filter(
    (node) => node === leader || reaches(cluster, leader, node, minUptimeMs),
  );
  for (const member of shard.inSync) {
    const holder = nodes.find((node) => isProcess(node, member));
    if (holder === undefined) continue;
    const witness = reached.find((node) => {
      return node === holder || reaches(cluster, node, holder, minUptimeMs);
    });
    if (witness === undefined) continue;
    const how = witness === leader ? "hears" : `reaches ${witness.id}, which hears`;
    const text = `shard ${shard.id} begins empty although ${leader.id} ${how} ${holder.id}`;
    throw new Violation("I31", text);
  }
}

function isProcess({ running }: SimNode, { incarnation }: Member): boolean {
  return running?.driver.member?.incarnation === incarnation && !running.driver.leaving;
}

/** Whether messages have passed both ways for the given time, and both processes were awake. */
export function reaches(
  cluster: ObservedCluster,
  one: SimNode,
  other: SimNode,
  minUptimeMs: number,
): boolean {
  const since = Math.max(
    cluster.network.openSince(one.id, other.id),
    cluster.network.openSince(other.id, one.id),
    one.running?.process.awakeSince ?? Number.POSITIVE_INFINITY,
    other.running?.process.awakeSince ?? Number.POSITIVE_INFINITY,
  );
  return cluster.now - since >= minUptimeMs;
}
