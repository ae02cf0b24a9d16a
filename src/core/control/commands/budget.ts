// Checks that the namespaces' memory limits fit the memory of the ACTIVE nodes (PROTOCOL §8, §C2).

import { type MapPart, memoizeByPart, SortedMap } from "../../../base/sorted-map.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeId } from "../../../model/ids.js";
import { poolFraction as largerPoolFraction } from "../../../model/memory/room.js";
import {
  defaultNamespaceName,
  initialNamespaceConfig,
  type NamespaceConfig,
} from "../../../model/namespace-config.js";
import type { Settings } from "../../../model/settings.js";
import type { ControlState, NamespaceRecord, NodeRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { holdsItems } from "../state/registry.js";
import { isAtSite, type Site, sitesOf } from "../state/sites.js";
import { recordResize } from "./history-details.js";
import type { Refusal } from "./outcome.js";

/** The fragmentation reserve, as a percentage of the budgets. */
const fragmentationPct = 12;

const mib = 1024 * 1024;

/** The minimum size of an automatically sized namespace, regardless of other reservations. */
export const automaticBytesMin = 16 * mib;

/** The parts of the state that the budget depends on. */
export type BudgetState = Pick<
  ControlState,
  "nodes" | "namespaces" | "settings" | "clusterVersion"
>;

/** Needed and available bytes at one replica site; see state/sites.ts. */
type BudgetBalance = {
  readonly site: Site;
  readonly needed: number;
  readonly available: number;
  /** Further memory of large nodes, which the others are too small to match with replicas. */
  readonly unmatched: number;
};

/** Σ max_bytes · copies · (1 + 12 %), against the usable memory of the ACTIVE nodes, by site. */
function budgetBalances(basis: BudgetState, total = totalBytes(basis)): readonly BudgetBalance[] {
  return budgetSites(basis).map((site) => {
    const needed = withReserve(total, site.replicaCount);
    const sizes = siteMemories(site, basis.nodes);
    const memory = sizes.reduce((sum, size) => sum + size, 0);
    const isByNode = basis.clusterVersion >= introducedIn.unevenMemory;
    const available = isByNode ? replicableMemory(sizes, memory, site.replicaCount) : memory;
    return { site, needed, available, unmatched: memory - available };
  });
}

/**
 * The memory that complete sets of replicas can fill. A node holds at most one replica of an item,
 * so without the k largest nodes, the others must still hold all but k replicas of everything.
 * With fewer nodes than replicas, each node holds one.
 */
function replicableMemory(sizes: readonly number[], total: number, replicaCount: number): number {
  const largestFirst = sizes.filter((size) => size > 0).sort((a, b) => b - a);
  const replicas = Math.min(replicaCount, largestFirst.length);
  let [usable, others] = [total, total];
  for (let k = 1; k < replicas; k++) {
    others -= largestFirst[k - 1] ?? 0;
    usable = Math.min(usable, Math.floor((others * replicas) / (replicas - k)));
  }
  return usable;
}

/** The sites of the replicas. Nothing is reserved for replicas that cannot be placed. */
export function budgetSites(basis: BudgetState): readonly Site[] {
  const sites = sitesOf(basis);
  if (basis.clusterVersion < introducedIn.grants) return sites;
  const nodes = [...basis.nodes.values()].filter(
    (node) => node.state !== "GONE" && holdsItems(node),
  );
  return sites.map((site) => ({
    ...site,
    replicaCount: Math.min(site.replicaCount, Math.max(1, nodes.length)),
  }));
}

function findShortfall(balances: readonly BudgetBalance[]): BudgetBalance | undefined {
  return balances.find(({ needed, available }) => needed > available);
}

function describeSupply({ site: { region }, available, unmatched }: BudgetBalance): string {
  const nodes = region === undefined ? "the active nodes" : `the active nodes in ${region}`;
  const limit = unmatched > 0 ? ` that they can use, since ${unevenMemoryText}` : "";
  return `${nodes} have ${available}${limit}`;
}

export const unevenMemoryText = "the smaller nodes must hold the other replicas";

/** Whether the memory of the smaller nodes limits the budget. */
export function hasUnevenMemory(basis: BudgetState): boolean {
  return budgetBalances(basis).some(({ unmatched }) => unmatched > 0);
}

// Above 2^53 the product is rounded identically on every node, and exceeds any memory.
export function withReserve(bytes: number, replicaCount: number): number {
  return Math.ceil((bytes * replicaCount * (100 + fragmentationPct)) / 100);
}

type Reserved = { readonly fixed: number; readonly automatic: number };

const reservedInPart = memoizeByPart(({ values }: MapPart<string, NamespaceRecord>) => ({
  fixed: sumOfBytes(values.filter(({ config }) => config.maxBytesPct === 0)),
  automatic: sumOfBytes(values.filter(({ config }) => config.maxBytesPct > 0)),
}));

/** The total reserved by all namespaces if one had a different config, or none (undefined). */
function totalBytes(
  { namespaces, clusterVersion }: Pick<BudgetState, "namespaces" | "clusterVersion">,
  change?: { readonly namespace: string; readonly config: NamespaceConfig | undefined },
): number {
  const sum = { fixed: 0, automatic: 0 };
  for (const part of SortedMap.of(namespaces).parts) {
    const { fixed, automatic }: Reserved = reservedInPart(part);
    sum.fixed += fixed;
    sum.automatic += automatic;
  }
  // Nodes may divide the map differently. Above 2^53 that changes the sum, so add in key order.
  if (!Number.isSafeInteger(sum.fixed + sum.automatic)) {
    sum.fixed = sumOfBytes(namespaces.values()) - sum.automatic;
  }
  const count = (config: NamespaceConfig | undefined, sign: 1 | -1): void => {
    if (config) sum[config.maxBytesPct > 0 ? "automatic" : "fixed"] += sign * reservedBy(config);
  };
  count(change && namespaces.get(change.namespace)?.config, -1);
  count(change?.config, 1);
  // The pool has one reservation, however many namespaces share it.
  const isPool = clusterVersion >= introducedIn.grants;
  return sum.fixed + (isPool ? Math.min(sum.automatic, automaticBytesMin) : sum.automatic);
}

function sumOfBytes(namespaces: Iterable<NamespaceRecord>): number {
  let sum = 0;
  for (const { config } of namespaces) sum += reservedBy(config);
  return sum;
}

/** The bytes that are unavailable to other namespaces. */
function reservedBy({ maxBytes, maxBytesPct }: NamespaceConfig): number {
  return maxBytesPct > 0 ? Math.min(maxBytes, automaticBytesMin) : maxBytes;
}

function siteMemories(site: Site, nodes: ReadonlyMap<NodeId, NodeRecord>): number[] {
  return [...nodes.values()]
    .filter((node) => node.state === "ACTIVE" && isAtSite(site, node))
    .map(({ memoryBytes }) => memoryBytes);
}

/**
 * Explains why a change does not fit: a namespace's new size, or a node's removal. A change that
 * does not raise the requirement always fits, so budgets can shrink after a node died.
 */
export function budgetRefusal(
  basis: BudgetState,
  change: { namespace: string; config: NamespaceConfig } | { without: NodeId },
): Refusal | undefined {
  if ("without" in change) {
    const leaving = basis.nodes.get(change.without);
    const { namespaces, settings, clusterVersion } = basis;
    const nodes = new Map([...basis.nodes].filter(([id]) => id !== change.without));
    const shortfall = findShortfall(
      budgetBalances({ nodes, namespaces, settings, clusterVersion }),
    );
    const isAffected = shortfall !== undefined && isAtSite(shortfall.site, leaving);
    return isAffected ? shortfallRefusal(`without ${change.without}`, shortfall) : undefined;
  }
  const total = totalBytes(basis, change);
  if (total <= totalBytes(basis)) return undefined;
  const shortfall = findShortfall(budgetBalances(basis, total));
  return shortfall && shortfallRefusal(`with ${change.namespace}`, shortfall);
}

/**
 * The largest `max_bytes` that fits alongside the other namespaces, in whole MiB, or 0. For display
 * only: a command's result must not depend on the release.
 */
export function largestFittingSize(namespace: string, basis: BudgetState): number {
  const others = totalBytes(basis, { namespace, config: undefined });
  const capacities = budgetBalances(basis).map(
    ({ site, available }) => (available * 100) / (site.replicaCount * (100 + fragmentationPct)),
  );
  return Math.max(0, Math.floor((Math.min(...capacities) - others) / mib)) * mib;
}

/** Like {@link budgetRefusal}, after any number of namespaces have changed. */
export function growthRefusal(
  basis: BudgetState,
  before: BudgetState["namespaces"],
): Refusal | undefined {
  const { clusterVersion } = basis;
  if (totalBytes(basis) <= totalBytes({ namespaces: before, clusterVersion })) return undefined;
  const shortfall = findShortfall(budgetBalances(basis));
  return shortfall && shortfallRefusal("with this policy", shortfall);
}

function shortfallRefusal(what: string, shortfall: BudgetBalance): Refusal {
  const { site, needed } = shortfall;
  const message =
    `${what} the namespaces' budgets need ${needed} bytes ` +
    `(max_bytes × ${site.replicaCount} copies + ${fragmentationPct} %), ` +
    describeSupply(shortfall);
  return { code: "BUDGET_EXCEEDED", message };
}

/**
 * Explains why the namespaces' budgets do not fit with more replicas, or with replicas elsewhere.
 */
export function settingsRefusal(
  basis: BudgetState,
  settings: Settings,
  what: string,
): Refusal | undefined {
  const { nodes, namespaces, clusterVersion } = basis;
  const shortfall = findShortfall(budgetBalances({ nodes, namespaces, settings, clusterVersion }));
  if (shortfall === undefined) return undefined;
  const message =
    `with ${what} the namespaces' budgets need ${shortfall.needed} bytes, ` +
    describeSupply(shortfall);
  return { code: "BUDGET_EXCEEDED", message };
}

/**
 * Sizes the namespaces with `max_bytes_pct` from the memory that fixed sizes do not reserve. From
 * cluster version 4 on their shares overlap, and the nodes divide the memory by usage. A node
 * counts until it is drained or removed, since most failed nodes return.
 */
export function resizeAutoNamespaces(draft: Draft): void {
  const autoSized = [...draft.namespaces.values()].filter(({ config }) => config.maxBytesPct > 0);
  if (autoSized.length === 0) return;
  // A new cluster has no memory to divide until its first node registers.
  if (draft.nodes.size === 0 && draft.clusterVersion >= introducedIn.directVersions) return;
  const countedNodes = [...draft.nodes.values()].filter(
    (node) => node.state !== "GONE" && !node.drained,
  );
  const reserved = sumOfBytes(
    [...draft.namespaces.values()].filter((one) => !autoSized.includes(one)),
  );
  const poolFraction = draft.clusterVersion >= introducedIn.largerPool ? largerPoolFraction : 0.9;
  const capacities = budgetSites(draft).map((site) => {
    const nodes = countedNodes.filter((node) => isAtSite(site, node));
    const memory = nodes.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
    return (memory * poolFraction * 100) / (site.replicaCount * (100 + fragmentationPct));
  });
  const max = Math.min(...capacities);
  if (!Number.isFinite(max)) return;
  const isPool = draft.clusterVersion >= introducedIn.grants;
  // Automatically sized namespaces get the memory that others cannot reserve, even from the pool's
  // margin.
  const retained = Math.min(
    (isPool ? 1 : autoSized.length) * automaticBytesMin,
    max / poolFraction - reserved,
  );
  const freeBytes = Math.max(max - reserved, retained);
  const parts = autoSized.reduce((sum, { config }) => sum + config.maxBytesPct, 0);
  for (const namespace of autoSized) {
    const part = namespace.config.maxBytesPct / (isPool ? 100 : Math.max(100, parts));
    const maxBytes = Math.max(mib, Math.floor((freeBytes * part) / mib) * mib);
    if (namespace.config.maxBytes === maxBytes) continue;
    const config = { ...namespace.config, maxBytes };
    draft.putNamespace({ ...namespace, version: draft.index, config });
    const reason = `max_bytes is ${maxBytes}: that fits beside the other namespaces`;
    recordResize(draft, namespace, maxBytes, reason);
  }
}

/**
 * Moves implicitly created Redis databases, which had a quarter of the memory each, to the pool.
 */
export function moveDatabasesToPool(draft: Draft): void {
  for (const namespace of [...draft.namespaces.values()]) {
    const { name, config } = namespace;
    if (name !== `db${config.redisDb}` || config.maxBytesPct !== 25) continue;
    draft.putNamespace({
      ...namespace,
      version: draft.index,
      config: { ...config, maxBytesPct: 100 },
    });
  }
  resizeAutoNamespaces(draft);
}

/** Makes a new cluster's `default` namespace scale with the nodes' memory. */
export function autoSizeDefaultNamespace(draft: Draft): void {
  const first = draft.namespaces.get(defaultNamespaceName);
  if (first === undefined) return;
  const automatic = defaultBudget(draft, initialNamespaceConfig.maxBytes);
  if (first.version !== first.id && first.config.maxBytes !== automatic) return;
  const config = { ...first.config, maxBytesPct: 100 };
  draft.putNamespace({ ...first, version: draft.index, config });
}

/** The budget that namespace `default` can have, at most `wanted`; undefined if nothing fits. */
export function defaultBudget(basis: BudgetState, wanted: number): number | undefined {
  const current = basis.namespaces.get(defaultNamespaceName)?.config.maxBytes ?? 0;
  const others = totalBytes(basis) - current;
  const balances = budgetBalances(basis, others + wanted);
  if (findShortfall(balances) === undefined) return wanted;
  const fitting = balances.map(({ site, available }) =>
    Math.floor((available * 100) / (site.replicaCount * (100 + fragmentationPct))),
  );
  const freeBytes = Math.min(...fitting) - others;
  if (freeBytes <= 0) return undefined;
  return freeBytes >= mib ? freeBytes - (freeBytes % mib) : freeBytes;
}

/**
 * Resizes namespace `default` again when replica placement changes, unless its budget was set
 * explicitly.
 * @param before the previous settings
 */
export function resizeDefaultNamespace(draft: Draft, before: Settings): void {
  const first = draft.namespaces.get(defaultNamespaceName);
  if (first === undefined) return;
  const { maxBytes: max } = initialNamespaceConfig;
  const { nodes, namespaces, clusterVersion } = draft;
  const automatic = defaultBudget({ nodes, namespaces, clusterVersion, settings: before }, max);
  const maxBytes = defaultBudget(draft, max);
  if (first.config.maxBytes !== automatic || maxBytes === undefined) return;
  if (maxBytes === automatic) return;
  const config = { ...first.config, maxBytes };
  draft.putNamespace({ ...first, version: draft.index, config });
  const reason = `max_bytes is ${maxBytes}: that fits where the copies belong`;
  recordResize(draft, first, maxBytes, reason);
}

/**
 * Shrinks namespace `default` to what fits when the first shards are installed, unless it was set
 * explicitly: a cluster of small nodes must start, and nothing is stored yet. Rounded down to whole
 * MiB if that leaves at least one.
 */
export function clampDefaultNamespace(draft: Draft): void {
  const first = draft.namespaces.get(defaultNamespaceName);
  if (first === undefined || first.version !== first.id) return;
  const available = budgetBalances(draft).reduce((sum, site) => sum + site.available, 0);
  const maxBytes = defaultBudget(draft, first.config.maxBytes);
  if (maxBytes === undefined || maxBytes === first.config.maxBytes) return;
  draft.putNamespace({
    ...first,
    version: draft.index,
    config: { ...first.config, maxBytes },
  });
  const reason = `max_bytes cut to ${maxBytes}: the nodes have ${available} bytes of memory`;
  recordResize(draft, first, maxBytes, reason);
}
