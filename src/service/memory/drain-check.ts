// Checks before a drain that the remaining nodes can hold the data that cannot be evicted. Only the
// primaries know how much that is, so the control plane cannot decide it.

import { list, message } from "../../base/schema.js";
import { after } from "../../base/time.js";
import { budgetSites, withReserve } from "../../core/control/commands/budget.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { holdsItems } from "../../core/control/state/registry.js";
import { isAtSite } from "../../core/control/state/sites.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError } from "../../model/cache-error.js";
import type { NodeId } from "../../model/ids.js";
import {
  pinnedFraction,
  type ShardUsage,
  shardUsage,
  unevictableBytesOf,
} from "../../model/memory/room.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { queryNodes } from "../admin/query-nodes.js";

/** The response timeout for other nodes. */
const responseTimeoutMs = 1000;
const usages = message(list(shardUsage));

export class DrainCheck {
  readonly #node: NodeDriver;

  constructor(node: NodeDriver) {
    this.#node = node;
    node.calls.serve("shard-usage", ({ reply }) => reply(usages.encode(this.#localReport())));
  }

  /**
   * Responds within about a second, with undefined if the drain fits according to the nodes'
   * reports.
   */
  query(
    state: ControlState,
    leaving: NodeId,
    respond: (refusal: CacheError | undefined) => void,
  ): void {
    const mayPin = [...state.namespaces.values()].some(({ config }) => isUnevictable(config));
    if (!mayPin || state.nodes.get(leaving)?.drained) {
      respond(undefined);
      return;
    }
    const { self, calls, options } = this.#node;
    const all = this.#localReport();
    const others = new Set(state.shards.flatMap(({ primary }) => primary?.node ?? []));
    others.delete(self);
    const deadline = after(options.ports.clock.now(), responseTimeoutMs);
    const request = { payload: new Uint8Array(0), deadline, decode: usages.decode };
    queryNodes(
      calls,
      [...others],
      { method: "shard-usage", ...request },
      {
        onResponse: (_from, response) => all.push(...response),
        done: () => respond(capacityError(state, leaving, all)),
      },
    );
  }

  #localReport(): ShardUsage[] {
    const primaries = [...this.#node.shardDrivers()].filter(
      ({ replica }) => replica.role() === "primary",
    );
    return primaries.map(({ store }) => store.usage());
  }
}

function capacityError(
  state: ControlState,
  leaving: NodeId,
  shards: readonly ShardUsage[],
): CacheError | undefined {
  const sizes = shards.map(
    (one) => unevictableBytesOf(one) + one.poolPinned * (1 / pinnedFraction - 1),
  );
  const total = sizes.reduce((sum, bytes) => sum + bytes, 0);
  for (const site of budgetSites(state)) {
    if (!isAtSite(site, state.nodes.get(leaving))) continue;
    const memory = [...state.nodes.values()]
      .filter((node) => node.id !== leaving && node.state === "ACTIVE")
      .filter((node) => holdsItems(node) && isAtSite(site, node))
      .map(({ memoryBytes }) => memoryBytes);
    // The control plane rejects a drain that leaves too few nodes.
    if (memory.length < site.replicaCount) continue;
    // A node holds at most one replica per shard, so memory beyond the total size is unusable.
    const usable = memory.reduce((sum, bytes) => sum + Math.min(bytes, withReserve(total, 1)), 0);
    const largest = withReserve(Math.max(0, ...sizes), 1);
    const hosts = memory.filter((bytes) => bytes >= largest).length;
    if (usable >= withReserve(total, site.replicaCount) && hosts >= site.replicaCount) continue;
    const size = `${Math.round(total / 2 ** 20)}mb`;
    const need = `${site.replicaCount} replicas of the ${size} of unevictable data`;
    const advice = "add a node first, or delete data";
    return new CacheError(
      "BUDGET_EXCEEDED",
      `without ${leaving} the active nodes cannot hold ${need}; ${advice}`,
    );
  }
  return undefined;
}
