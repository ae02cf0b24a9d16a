// Chooses the node whose write-ahead log (journal) restores a shard's durable namespaces, or the
// nodes to wait for (PROTOCOL §21). The choice depends only on the control state, so all nodes
// agree.

import type { NodeId } from "../../model/ids.js";
import type { Offer, Shard } from "../../model/shard-map.js";
import type { ControlState } from "./control-state.js";
import { hasItemsIn } from "./durable-namespaces.js";
import { isEligible, memberOf } from "./registry.js";

export type Source =
  | { readonly kind: "restore"; readonly offer: Offer }
  /** No node has anything. */
  | { readonly kind: "empty" }
  | { readonly kind: "wait"; readonly nodes: readonly NodeId[] };

type Cluster = Pick<ControlState, "nodes" | "settings">;

export function sourceOf({ nodes, settings }: Cluster, shard: Shard): Source {
  const { recovery, recoverySet = [] } = shard;
  if (recovery === undefined) return { kind: "wait", nodes: [] };
  const answers = recovery.offers.filter(({ by }) => isEligible(nodes, by));
  const offers = answers.filter(({ last, isFailed }) => last > 0 && !isFailed);
  // ⚑ exact-offer-first
  const exact = offers.find(({ isExact }) => isExact);
  if (exact !== undefined) return { kind: "restore", offer: exact };

  const hasAnswered = (node: NodeId): boolean => answers.some(({ by }) => by.node === node);
  const unanswered = [...nodes.values()]
    .filter((node) => isEligible(nodes, memberOf(node)) && !hasAnswered(node.id))
    .map(({ id }) => id);
  // ⚑ live-nodes-are-awaited
  if (unanswered.length > 0 && !recovery.isOverdue) return { kind: "wait", nodes: unanswered };

  const absent = recoverySet.filter(({ node, storeId }) => {
    const record = nodes.get(node);
    const mayReturn = record?.storeId === storeId && record.state !== "GONE";
    return mayReturn && !hasAnswered(node) && settings.journal !== "off";
  });
  const failed = answers.filter(({ isFailed }) => isFailed).map(({ by }) => by);
  const awaited = recovery.isForced ? [] : [...absent, ...failed].map(({ node }) => node);
  // ⚑ newest-offer-wins
  const [best] = offers.toSorted((a, b) => +b.isWhole - +a.isWhole || b.last - a.last);
  // Without any offer, only an operator may give the data up.
  // ⚑ members-are-awaited
  if (awaited.length > 0 && (!recovery.isOverdue || best === undefined)) {
    return { kind: "wait", nodes: awaited };
  }
  return best === undefined ? { kind: "empty" } : { kind: "restore", offer: best };
}

/** A namespace that some shards do not fully serve, because they lost all in-sync replicas. */
export type RecoveringNamespace = {
  readonly name: string;
  readonly shards: number[];
  /** The nodes whose journals it waits for; none = it is being restored. */
  readonly awaited: string[];
  /** Whether it only grants no locks, until the lost ones have expired. */
  readonly locksOnly: boolean;
};

export function recoveringNamespaces(state: ControlState): RecoveringNamespace[] {
  const affected = state.shards.filter(({ recovery, lockWait }) => recovery ?? lockWait);
  if (affected.length === 0) return [];
  return [...state.namespaces.values()].flatMap((namespace) => {
    const own = affected.filter(({ slots }) => hasItemsIn(namespace, slots));
    const closed = own.filter(({ recovery }) => recovery && namespace.config.durable);
    const locksOnly = closed.length === 0;
    const shards = locksOnly
      ? own.filter(({ lockWait }) => lockWait?.namespaces.some(({ id }) => id === namespace.id))
      : closed;
    if (shards.length === 0) return [];
    const sources = closed.map((shard) => sourceOf(state, shard));
    const awaited = [...new Set(sources.flatMap((one) => (one.kind === "wait" ? one.nodes : [])))];
    return { name: namespace.name, shards: shards.map(({ id }) => id), awaited, locksOnly };
  });
}
