// Runs every kind of background operation while the nodes that it needs cannot reach each other.

import { boot, retryCachectl, untilSettled } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import type { LinkShape } from "../../world/live/link-proxy.js";
import { LiveCluster } from "../../world/live/live-cluster.js";
import type { Observer } from "./observer.js";
import { leaseMs } from "./site.js";

/** The nodes of shard 0, and those without a replica of it. */
type Roles = { readonly primary: string; readonly backup: string; readonly spare: string };

/** Rebalances and merges consist of such moves. */
const operations: Readonly<Record<string, (roles: Roles) => readonly string[]>> = {
  move: ({ spare }) => ["shard", "move", "0", "--to", spare, "--detach"],
  drain: ({ backup }) => ["node", "drain", backup, "--detach"],
};

const states: Readonly<Record<string, LinkShape>> = {
  failing: { kind: "cut" },
  stalled: { kind: "blackhole" },
};

export async function runOperationMatrix(observer: Observer): Promise<void> {
  await using cluster = await LiveCluster.start({ nodes: 3, shards: 1, leaseMs });
  await boot(cluster);
  await cluster.operator.setCluster({ auto_balance: "off", auto_split: "off" });
  for (const [name, commandOf] of Object.entries(operations)) {
    for (const [state, shape] of Object.entries(states)) {
      const roles = await rolesOf(cluster);
      // The leader reaches both ends, so it sees no reason to cancel the operation.
      await retryCachectl(cluster, "raft", "transfer", roles.backup);
      cluster.network.setPair(roles.primary, roles.spare, shape);
      await retryCachectl(cluster, ...commandOf(roles));
      const warning = /makes no progress.*`cachectl operation cancel \d+`/;
      await observer.expectWarnings(cluster, state, [{ name, warning }]);
      cluster.network.heal();
      await observer.expectNoWarning(cluster, `${name}, recovered from ${state}`);
      await untilSettled(cluster);
      if (name === "drain") await retryCachectl(cluster, "node", "add", roles.backup);
      await boot(cluster);
    }
  }
}

async function rolesOf({ operator, nodes }: LiveCluster): Promise<Roles> {
  const [shard] = (await operator.shards()) ?? [];
  const [primary, backup] = [shard?.primary?.node, shard?.backups[0]?.node];
  const spare = [...nodes.keys()].find((id) => id !== primary && id !== backup);
  if (!primary || !backup || !spare) throw new HarnessFailure("shard 0 lacks a replica");
  return { primary, backup, spare };
}
