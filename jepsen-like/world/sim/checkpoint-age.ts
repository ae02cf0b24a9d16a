// Determines whether a restarted node's wall clock lets it know the age of its shutdown checkpoint.
// The simulator decides this itself, so that no checker depends on the node's own conclusion.

import type { NodeDriver } from "../../../src/driver/node.js";
import type { Checkpoints } from "../../../src/ports/checkpoints.js";
import type { TappedDriver } from "./record-tap.js";
import type { SimClock } from "./sim-clock.js";

/**
 * The wall clock of one machine, at the moments when its processes write and read their
 * checkpoints.
 */
export class CheckpointAge {
  #writtenAt = Number.NEGATIVE_INFINITY;
  #isUnknown = false;

  /** Whether a checkpoint was read at an earlier wall time than it was written. */
  get isUnknown(): boolean {
    return this.#isUnknown;
  }

  /** Wraps the port to observe its calls. */
  watch(port: Checkpoints, clock: SimClock, getDriver: TappedDriver): Checkpoints {
    return {
      ...port,
      read: (onPart, done) => {
        this.#isUnknown ||= clock.wall() < this.#writtenAt;
        port.read(onPart, done);
      },
      write: (parts, done) => {
        this.#writtenAt = clock.wall();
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
