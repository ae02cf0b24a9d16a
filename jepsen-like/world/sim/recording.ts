// Collects the data for a run's HTML report, besides its history: faults, epochs, and serving
// nodes. It only observes, so recording does not change the run.

import type { ControlState } from "../../../src/core/control/state/control-state.js";
import { History, type Timing } from "../../../src/drill/history/history.js";
import type { FaultEvent, RunEvent, ServingEvent } from "../../../src/drill/history/run-events.js";
import type { SimNode } from "./sim-node.js";

/** How often the serving nodes are sampled, in virtual milliseconds. */
export const sampleMs = 50;

export class Recording {
  readonly events: RunEvent[] = [];
  /** The run's own history once it has begun. */
  history = new History();
  /** The calls of the protocol workloads, which are not part of the history. */
  readonly calls: Timing[] = [];
  readonly #serving = new Map<string, ServingEvent>();
  readonly #openFaults = new Map<(until: number) => void, () => boolean>();

  /** Records the start of a fault. The returned function records its end. */
  fault(name: string, whom: string, at: number): (until: number) => void {
    const event: FaultEvent = { kind: "fault", name, whom, at, until: null };
    this.events.push(event);
    return (until) => {
      event.until = until;
    };
  }

  /** Records a fault that lasts until a sample finds that it is no longer active. */
  faultWhile(name: string, whom: string, at: number, isActive: () => boolean): void {
    this.#openFaults.set(this.fault(name, whom, at), isActive);
  }

  /** Records the epochs that began with a change of the control state. */
  recordEpochs(at: number, state: ControlState, before: ControlState): void {
    for (const shard of state.shards) {
      const { id, epoch, slots, primary } = shard;
      if (epoch === 0 || before.shards[id]?.epoch === epoch) continue;
      const row = state.history.findLast(({ shards, index }) => {
        return index > before.appliedIndex && shards.includes(id);
      });
      this.events.push({
        kind: "epoch",
        at,
        shard: id,
        slots: [slots.lo, slots.hi],
        epoch,
        primary: primary?.node ?? "",
        how: row?.kind ?? "",
      });
    }
  }

  /** Samples the open faults and the serving nodes. */
  sample(cluster: { readonly now: number; readonly nodes: ReadonlyMap<string, SimNode> }): void {
    const { now } = cluster;
    for (const [end, isActive] of this.#openFaults) {
      if (isActive()) continue;
      end(now);
      this.#openFaults.delete(end);
    }
    const seen = new Set<string>();
    for (const { process, driver } of [...cluster.nodes.values()].flatMap((n) => n.processes())) {
      for (const replica of driver.shardDrivers()) {
        if (!process.observe(() => replica.mayServe())) continue;
        const epoch = replica.record?.epoch ?? 0;
        const name = `${replica.shard} ${epoch} ${driver.self}`;
        seen.add(name);
        if (this.#serving.has(name)) continue;
        const span = { shard: replica.shard, epoch, node: driver.self, at: now, until: null };
        const event: ServingEvent = { kind: "serving", ...span };
        this.#serving.set(name, event);
        this.events.push(event);
      }
    }
    for (const [name, event] of this.#serving) {
      if (seen.has(name)) continue;
      event.until = now;
      this.#serving.delete(name);
    }
  }
}
