// Checks for split brain: at most one node may serve a slot as primary at any instant (invariant
// I7). Each node is evaluated on its own clock, including paused ones, which may be in the middle
// of a reply.

import { demand } from "../../src/drill/checkers/violation.js";
import type { ShardDriver } from "../../src/driver/shard/shard-driver.js";
import type { NodeId, ShardId } from "../../src/model/ids.js";
import type { RunningNode, SimNode } from "../world/sim/sim-node.js";

/** The shards that a process served when it was last checked, with their epochs. */
type ServedEpochs = Map<ShardId, number>;

export class ServingChecker {
  readonly #nodes: ReadonlyMap<NodeId, SimNode>;
  readonly #served = new WeakMap<RunningNode, ServedEpochs>();
  #lapses = 0;
  onBegin: (shard: ShardId, epoch: number) => void = () => undefined;

  constructor(nodes: ReadonlyMap<NodeId, SimNode>) {
    this.#nodes = nodes;
  }

  /** How often a primary no longer served although its map still named it. */
  get lapses(): number {
    return this.#lapses;
  }

  /**
   * Checks a process after each step. A process can begin to serve only in its own step, so new
   * entries are compared with all others; `thorough` also rechecks known ones.
   */
  check(running: RunningNode, thorough: boolean): void {
    const epochs = this.#of(running);
    const { process, driver } = running;
    for (const replica of driver.shardDrivers()) {
      const epoch = replica.record?.epoch ?? 0;
      const before = epochs.get(replica.shard);
      if (before === epoch && !thorough) continue;
      const isPrimary = replica.record?.primary?.node === driver.self;
      if (before === undefined && !isPrimary) continue;
      const serving = process.observe(() => replica.mayServe());
      if (!serving) {
        if (before !== undefined) this.#lapsed(epochs, replica.shard, isPrimary);
        continue;
      }
      if (before === epoch) continue;
      epochs.set(replica.shard, epoch);
      this.#checkExclusive(running, replica);
      this.onBegin(replica.shard, epoch);
    }
  }

  #lapsed(epochs: ServedEpochs, shard: ShardId, stillPrimary: boolean): void {
    epochs.delete(shard);
    if (stillPrimary) this.#lapses++;
  }

  #checkExclusive(running: RunningNode, { record }: ShardDriver): void {
    if (record === undefined) return;
    const { lo, hi } = record.slots;
    const others = [...this.#nodes.values()].flatMap((node) => node.processes());
    for (const { process, driver } of others) {
      if (driver === running.driver) continue;
      for (const replica of driver.shardDrivers()) {
        const slots = replica.record?.slots;
        if (slots === undefined || slots.hi < lo || hi < slots.lo) continue;
        const both = process.observe(() => replica.mayServe());
        demand(!both, "I7", () => {
          const one = `${running.driver.self} (epoch ${record.epoch})`;
          const other = `${driver.self} (epoch ${replica.record?.epoch})`;
          return `${one} and ${other} serve shard ${record.id}`;
        });
      }
    }
  }

  #of(running: RunningNode): ServedEpochs {
    let epochs = this.#served.get(running);
    if (epochs === undefined) {
      epochs = new Map();
      this.#served.set(running, epochs);
    }
    return epochs;
  }
}
