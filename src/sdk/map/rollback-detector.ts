// Detects a cluster that is behind this client's shard map, as after a direct restore of volume
// snapshots. Its nodes would hold every request, waiting for an epoch that they may never reach.

import type { Router } from "./router.js";
import type { ClusterMap, ShardView } from "./shard-view.js";

export type RollbackDeps = {
  readonly router: Router;
  readonly fetchMap: (address: string) => Promise<ClusterMap>;
};

/** A node that merely applies an entry later than another has caught up after this time. */
const checkMs = 1000;

export class RollbackDetector {
  readonly #deps: RollbackDeps;
  /** A shard that had a lower epoch in the last reported map. */
  #suspect: ShardView | undefined;
  #timer: NodeJS.Timeout | undefined;
  #hasWarned = false;

  constructor(deps: RollbackDeps) {
    this.#deps = deps;
  }

  /** Call this with every map of the client's cluster, whether it was adopted or not. */
  observe(map: ClusterMap): void {
    const { router } = this.#deps;
    this.#suspect = router.map.shards.find((shard) => isBehind(map, shard));
    if (this.#suspect !== undefined) this.#schedule();
    else router.isAhead = this.#hasWarned = false;
  }

  close(): void {
    this.#suspect = undefined;
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => void this.#check(), checkMs).unref();
  }

  /** Asks the shard's primary, since the node that reported the map may just be partitioned. */
  async #check(): Promise<void> {
    const { router, fetchMap } = this.#deps;
    const shard = this.#suspect;
    this.#timer = undefined;
    if (shard === undefined || this.#hasWarned) return;
    const wasAhead = router.isAhead;
    // A restarted node is also behind until it has a quorum, but it serves nothing meanwhile.
    if (wasAhead && !router.hasResponse) return this.#schedule();
    const address = router.primaryAddress(shard) ?? router.endpoints[0] ?? "";
    const map = await fetchMap(address).catch(() => undefined);
    if (this.#suspect !== shard || map?.clusterId !== router.map.clusterId) return this.#schedule();
    router.isAhead = isBehind(map, shard);
    router.hasResponse = false;
    if (!router.isAhead || this.#hasWarned) return;
    if (!wasAhead) return this.#schedule();
    this.#hasWarned = true;
    process.emitWarning(
      `${address} is behind epoch ${shard.epoch} of shard ${shard.id}, so the near cache is off. ` +
        "Restore volume snapshots with `cachectl raft recover`, or fencing tokens repeat",
      "HoldfastWarning",
    );
  }
}

function isBehind({ shards, slotTable }: ClusterMap, { slots, epoch }: ShardView): boolean {
  return (shards[slotTable[slots.lo] ?? -1]?.epoch ?? 0) < epoch;
}
