// Describes the data that the removal of a node would abandon. Health reports, `cachectl node
// remove`, the admin API and the Kubernetes controller all use these words.

import type {
  ControlState,
  LossRecord,
  NamespaceRecord,
} from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import { isEligible } from "../../core/control/state/registry.js";
import { rangesText } from "../../model/id-ranges.js";
import type { NodeId } from "../../model/ids.js";
import { lossRefusal, mayHaveUnflushed, waivesLoss } from "../../model/item-loss.js";
import { isUnevictable } from "../../model/namespace-config.js";
import type { Shard } from "../../model/shard-map.js";

const listedMax = 5;

/** The data that cannot be loaded again. Decided by configuration, since its nodes may be down. */
const irreplaceable: Readonly<Record<string, (namespace: NamespaceRecord) => boolean>> = {
  "durable items": ({ config }) => config.durable,
  "unflushed database writes": mayHaveUnflushed,
  "unevictable items": ({ config }) => isUnevictable(config) && !config.durable,
};

export function isColdStart({ clean, keptThrough, staleIn }: LossRecord): boolean {
  return !clean && keptThrough === 0 && staleIn === undefined;
}

/** A clause such as ", including the durable items of orders"; empty for a pure cache. */
export function irreplaceableText(state: ControlState, shards: readonly Shard[]): string {
  const present = [...state.namespaces.values()].filter((namespace) =>
    shards.some(({ slots }) => hasItemsIn(namespace, slots)),
  );
  const parts = Object.entries(irreplaceable).flatMap(([what, applies]) => {
    const names = present.filter(applies).map(({ name }) => name);
    return names.length === 0 ? [] : `the ${what} of ${listText(names)}`;
  });
  const hasJournals = present.some(({ config }) => config.durable);
  const caveat = hasJournals ? " (an older journal may restore old or deleted durable items)" : "";
  return parts.length === 0 ? "" : `, including ${parts.join(" and ")}${caveat}`;
}

/** A warning for each node that may have the last replica or journal of a shard. */
export function removalWarnings(state: ControlState): ReadonlyMap<string, string> {
  const endangered = new Map<NodeId, Shard[]>();
  for (const shard of state.shards) {
    for (const node of lastHolders(state, shard)) {
      endangered.set(node, [...(endangered.get(node) ?? []), shard]);
    }
  }
  return new Map(Array.from(endangered, ([id, shards]) => [id, warningText(state, id, shards)]));
}

/**
 * The warning about a node's removal; empty if there is none.
 * @throws {CacheError} LOSS_NOT_ACCEPTED if it may lose more than a pure cache
 */
export function acceptedRemoval(
  state: ControlState,
  node: NodeId,
  options: { readonly acceptLoss?: boolean | undefined },
): string {
  const endangered = state.shards.filter((shard) => lastHolders(state, shard).has(node));
  if (endangered.length === 0) return "";
  const warning = warningText(state, node, endangered);
  if (irreplaceableText(state, endangered) === "" || waivesLoss(options, state)) return warning;
  throw lossRefusal(warning, options.acceptLoss);
}

function lastHolders(state: ControlState, shard: Shard): ReadonlySet<NodeId> {
  return new Set([...lastReplicas(state, shard), ...awaitedJournals(state, shard)]);
}

function lastReplicas({ nodes }: ControlState, { primary, inSync }: Shard): NodeId[] {
  // A live primary cannot be removed before it has handed over.
  if (primary !== undefined && isEligible(nodes, primary)) return [];
  const live = inSync.filter((member) => isEligible(nodes, member));
  if (live.length > 1) return [];
  return (live.length === 1 ? live : inSync).map(({ node }) => node);
}

function awaitedJournals({ nodes }: ControlState, { recovery, recoverySet = [] }: Shard): NodeId[] {
  if (recovery === undefined) return [];
  return recoverySet.flatMap(({ node, storeId }) => {
    const record = nodes.get(node);
    return record?.storeId === storeId && record.state !== "GONE" ? node : [];
  });
}

function warningText(state: ControlState, node: NodeId, shards: readonly Shard[]): string {
  const ids = `shard${shards.length === 1 ? "" : "s"} ${rangesText(shards.map(({ id }) => id))}`;
  return (
    `${node} may have the last replica of ${ids}. ` +
    `Removing it can lose all items there${irreplaceableText(state, shards)}. ` +
    `The alternative is to run ${node} with its data directory until the cluster is healthy. ` +
    "After a removal, keep that directory: `cachectl export rdb FILE --from-data DIR` reads it"
  );
}

export function listText(names: readonly string[]): string {
  const more = names.length > listedMax ? ` and ${names.length - listedMax} more` : "";
  return `${names.slice(0, listedMax).join(", ")}${more}`;
}
