// Warns of flags that the cluster's state overrides or contradicts.

import type { ControlState } from "../../core/control/state/control-state.js";
import type { GroupMember } from "../../core/raft/membership.js";
import type { NodeDriver } from "../../driver/node.js";
import type { NodeConfig } from "../config/node-config.js";

/**
 * Checks each state until the node is registered. It cannot wait for that, because a node that has
 * dropped TLS never reaches its peers.
 */
export function warnOfIgnoredFlags(
  node: NodeDriver,
  config: NodeConfig,
  warn: (line: string) => void,
): void {
  const reported = new Set<string>();
  let isDone = false;
  node.onTick(() => {
    if (isDone || node.state.clusterId === undefined) return;
    isDone = node.member !== undefined;
    for (const [flag, warning] of flagWarnings(config, node.state)) {
      if (!reported.has(flag)) warn(warning);
      reported.add(flag);
    }
    if (isDone) for (const line of formerIdWarnings(node.options.self, node.state)) warn(line);
  });
}

/** Earlier releases let `--id` rename a node. Shards can wait indefinitely for its former ID. */
export function formerIdWarnings(self: GroupMember, { nodes }: ControlState): string[] {
  return [...nodes.values()]
    .filter(
      ({ id, storeId, state }) => storeId === self.storeId && id !== self.id && state !== "GONE",
    )
    .map(
      ({ id }) =>
        `the data directory of ${self.id} is also registered as ${id}, which the cluster still ` +
        `expects; if no node uses that ID any more, run \`cachectl node remove ${id}\``,
    );
}

function flagWarnings(config: NodeConfig, state: ControlState): Map<string, string> {
  const { settings, shards, users } = state;
  const warnings = new Map<string, string>();
  const ignored = (flag: string, actual: string): void => {
    warnings.set(flag, `${flag} is ignored: it applies to a new cluster, and this one ${actual}`);
  };
  if (config.tls === undefined && users.size > 0) {
    const effect = "anyone who can reach this node has full access";
    warnings.set("tls", `the cluster has users, but without --tls-cert ${effect}`);
  }
  if (config.givenFields.has("shards") && config.shards !== shards.length) {
    ignored(`--shards ${config.shards}`, `has ${shards.length} shards`);
  }
  if (config.givenFields.has("leaseMs") && config.leaseMs !== settings.leaseMs) {
    const remedy = `\`cachectl cluster set lease=${config.leaseMs}ms\` changes it`;
    ignored(`--lease-ms ${config.leaseMs}`, `has a lease of ${settings.leaseMs} ms; ${remedy}`);
  }
  if (config.oneSlot && settings.oneSlotDatabases !== true) {
    ignored("--one-slot", "was created without it");
  }
  return warnings;
}
