// Faults that only change the workload: a hot key, memory pressure, and namespace policy changes
// during both.

import type { FaultContext, Injected } from "./fault.js";

/** Most operations of all clients go to one key. */
export function hotKey({ load, random }: FaultContext): Injected {
  const { whom, end } = load.workload.heat(random);
  return { whom, undo: end };
}

/** Most operations are large writes into namespaces with little free memory. */
export function memoryPressure({ load }: FaultContext): Injected {
  return { whom: "small and full", undo: load.workload.press() };
}

/** Pauses between two flips, in true milliseconds. */
const flipEveryMs = [40, 150, 400];

/** The eviction policies and other limits of the workload's namespaces change repeatedly. */
export function flipPolicies({ load, random, cluster, duration }: FaultContext): Injected {
  const every = random.pick(flipEveryMs);
  let over = false;
  const flip = (): void => {
    if (over) return;
    load.flipPolicy(random);
    cluster.scheduler.after(every, flip);
  };
  flip();
  return {
    whom: `every ${every} ms for ${Math.round(duration)} ms`,
    undo: () => {
      over = true;
    },
  };
}
