// Checks that a shard starts empty only after a fault that can explain it (invariant I57). Graceful
// stops and resharding are no such faults, unless a node stays away for `return_wait`.

import { demand } from "../../src/drill/checkers/violation.js";
import type { ShardId } from "../../src/model/ids.js";
import type { SlotRange } from "../../src/model/shard-map.js";
import type { FaultSpan } from "../scenarios/availability.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import type { SimNode } from "../world/sim/sim-node.js";

/** These explain a loss only through the kills and damaged checkpoints that come with them. */
const harmlessFaults = new Set([
  ...["terminate", "rolling-restart", "stop-and-restart-all"],
  ...["stop-and-return", "stop-two-and-return", "stop-all-and-return"],
  ...["hand-over", "move-shard", "split-shard", "merge-shards", "drain-node"],
  ...["merge-storm", "reshard-storm", "flip-policies", "hot-key", "memory-pressure"],
  ...["cut-clients", "old-maps", "jump-wall-clock"],
]);

const sampleMs = 250;

export class ExplainedLosses {
  readonly #cluster: SimCluster;
  readonly #faults: readonly FaultSpan[];
  /** When each range of slots was last served, which proves that its data still existed. */
  readonly #served = new Map<string, { readonly slots: SlotRange; readonly at: number }>();
  /** The nodes whose last process ended without saving its data. */
  readonly #crashed = new Set<SimNode>();
  #lastCrashAt = Number.NEGATIVE_INFINITY;

  /** @param faults the injected faults, to which the run keeps adding */
  constructor(cluster: SimCluster, faults: readonly FaultSpan[]) {
    this.#cluster = cluster;
    this.#faults = faults;
  }

  start(): void {
    for (const node of this.#cluster.nodes.values()) {
      node.onEnd(() => {
        if (node.stopResult !== undefined) return;
        this.#crashed.add(node);
        this.#lastCrashAt = this.#cluster.now;
      });
    }
    this.#cluster.onColdStart = (shard, slots) => this.#check(shard, slots);
    this.#sample();
  }

  #sample(): void {
    const cluster = this.#cluster;
    const { shards } = cluster.control.newest;
    for (const node of this.#crashed) {
      this.#lastCrashAt = cluster.now;
      if (node.running?.driver.member !== undefined) this.#crashed.delete(node);
    }
    for (const { id, slots } of shards) {
      const running = cluster.primaryOf(id)?.running;
      if (running?.process.observe(() => running.driver.shard(id)?.mayServe()) !== true) continue;
      this.#served.set(`${slots.lo}-${slots.hi}`, { slots, at: cluster.now });
    }
    cluster.scheduler.after(sampleMs, () => this.#sample());
  }

  #check(shard: ShardId, { lo, hi }: SlotRange): void {
    const { now, nodes, control } = this.#cluster;
    const { returnWaitMs, leaseWaitMs } = control.newest.settings;
    const own = [...this.#served.values()].filter(({ slots }) => slots.lo <= hi && lo <= slots.hi);
    // A primary keeps serving for a lease after the fault that deposes it.
    const since = Math.max(...own.map(({ at }) => at)) - leaseWaitMs;
    const isExplained =
      now - since >= returnWaitMs ||
      this.#lastCrashAt >= since ||
      [...nodes.values()].some(({ disk }) => disk.checkpointTamperedAt >= since) ||
      this.#faults.some(({ name, until }) => until >= since && !harmlessFaults.has(name));
    demand(isExplained, "I57", () => `shard ${shard} starts empty, and no fault explains that`);
  }
}
