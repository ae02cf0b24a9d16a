// How long a shard without a reachable replica waits before it restarts empty, if it holds items
// that are never evicted and so may exist nowhere else (PROTOCOL §6.7).

import type { Duration } from "../../../base/time.js";
import { isUnevictable } from "../../../model/namespace-config.js";
import type { Shard } from "../../../model/shard-map.js";
import type { ControlState } from "./control-state.js";
import { hasItemsIn } from "./durable-namespaces.js";

/**
 * All namespaces of the shard are unavailable meanwhile. A longer `recovery_timeout` is meant for
 * durable ones, which a cold start only closes until their data is recovered (PROTOCOL §21).
 */
const waitMsMax: Duration = 120_000;

/** Decided by configuration, since the first such item may be newer than any report. */
export function unevictableNamespacesIn({ namespaces }: ControlState, { slots }: Shard): string[] {
  return [...namespaces].flatMap(([name, namespace]) => {
    const { config } = namespace;
    return isUnevictable(config) && !config.durable && hasItemsIn(namespace, slots) ? name : [];
  });
}

export function unevictableWaitMs(state: ControlState, shard: Shard): Duration {
  if (unevictableNamespacesIn(state, shard).length === 0) return 0;
  return Math.min(state.settings.recoveryTimeoutMs || waitMsMax, waitMsMax);
}
