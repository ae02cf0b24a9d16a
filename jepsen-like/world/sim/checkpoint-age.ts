// Determines whether a restarted node's wall clock lets it know the age of its shutdown checkpoint.
// The simulator decides this itself, so that no checker depends on the node's own conclusion.

import type { NodeDriver } from "../../../src/driver/node.js";
import type { Checkpoints } from "../../../src/ports/checkpoints.js";
import type { TappedDriver } from "./record-tap.js";
import type { SimClock } from "./sim-clock.js";
import type { SimNetwork } from "./sim-network.js";

/** Beyond this difference between two clocks, a node cannot tell which of them is right. */
const toleranceMs = 60_000;

/**
 * The wall clock of one machine, at the moments when its processes write and read their
 * checkpoints.
 */
export class CheckpointAge {
  #writtenAt = Number.NEGATIVE_INFINITY;
  #isUnknown = false;

  /** Whether a checkpoint was read at an earlier time than written, or among wrong clocks. */
  get isUnknown(): boolean {
    return this.#isUnknown;
  }

  /** Wraps the port to observe its calls. */
  watch(
    port: Checkpoints,
    { clock, network }: { readonly clock: SimClock; readonly network: SimNetwork },
    getDriver: TappedDriver,
  ): Checkpoints {
    return {
      ...port,
      read: (onPart, done) => {
        this.#isUnknown ||= clock.wall() < this.#writtenAt || network.clockSpreadMs > toleranceMs;
        port.read(onPart, done);
      },
      write: (parts, done) => {
        const { clockSpreadMs } = network;
        this.#writtenAt = clock.wall() + (clockSpreadMs > toleranceMs ? clockSpreadMs : 0);
        // A replica that no primary has resumed carries its outage over to the next process.
        this.#isUnknown &&= hasOutage(getDriver());
        port.write(parts, done);
      },
    };
  }
}

function hasOutage(driver: NodeDriver | undefined): boolean {
  return [...(driver?.shardDrivers() ?? [])].some(({ replica }) => replica.outageMs !== undefined);
}
