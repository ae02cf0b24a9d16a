// Chooses the node whose write-ahead log (journal) restores a shard's durable namespaces, or the
// nodes to wait for (PROTOCOL §21). The choice depends only on the control state, so all nodes
// agree.

import type { Duration } from "../../../base/time.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeId } from "../../../model/ids.js";
import type { RecoveryOffer as PlainOffer, Shard } from "../../../model/shard-map.js";
import type { ControlState } from "./control-state.js";
import { durableNamespaces, hasItemsIn } from "./durable-namespaces.js";
import { isEligible, memberOf } from "./registry.js";

type Offer = PlainOffer & { readonly problem: string | undefined };

export type RecoverySource =
  | { readonly kind: "restore"; readonly offer: Offer }
  /** No node has any data to restore. */
  | { readonly kind: "empty" }
  | { readonly kind: "wait"; readonly nodes: readonly NodeId[] };

type Cluster = Pick<ControlState, "nodes" | "settings" | "clusterVersion" | "namespaces">;

/** Replaces an unlimited `recovery_timeout` once the loss is accepted. */
const acceptedLossWaitMs: Duration = 120_000;

/**
 * How long a closed shard waits for journals; 0 means no limit. Even an accepted loss leaves the
 * nodes time to start and to read their journals, which may avoid it.
 */
export function recoveryTimeoutOf(cluster: Cluster, shard: Shard): Duration {
  const isAccepted = shard.recovery?.isForced === true || prefersEmpty(cluster, shard);
  // ⚑ only-accepted-loss-times-out
  const defaultMs = isAccepted ? acceptedLossWaitMs : 0;
  return cluster.settings.recoveryTimeoutMs || defaultMs;
}

/** Whether all closed namespaces of the shard have `on_loss=empty`. */
function prefersEmpty(cluster: Cluster, { recovery }: Shard): boolean {
  if (cluster.clusterVersion < introducedIn.durableDefaults) return false;
  return durableNamespaces(cluster).every(
    ({ id, config }) => config.onLoss === "empty" || !recovery?.namespaces.includes(id),
  );
}

export function recoverySourceOf(cluster: Cluster, shard: Shard): RecoverySource {
  const { nodes, clusterVersion } = cluster;
  const { recovery } = shard;
  if (recovery === undefined) return { kind: "wait", nodes: [] };
  const responses = responsesOf(cluster, shard);
  const offers = responses.filter(({ last, isFailed }) => last > 0 && !isFailed);
  // ⚑ newest-offer-wins
  const ranked = offers.toSorted((a, b) => +b.isWhole - +a.isWhole || b.last - a.last);
  const awaited = recovery.isForced ? [] : awaitedNodes(cluster, shard, responses);
  const compares = clusterVersion >= introducedIn.checkedRecovery;
  // ⚑ exact-offer-first
  const exact = (compares ? ranked : offers).find(({ isExact }) => isExact);
  if (exact !== undefined) {
    // A journal restored from a backup looks exact. Only another journal can disprove that.
    // ⚑ exact-offers-are-compared
    const waits = compares && !recoveryNotesOf(shard)?.isComparisonOver && !recovery.isOverdue;
    const members = waits ? awaited.filter((node) => isMember(shard, node)) : [];
    if (members.length > 0) return { kind: "wait", nodes: members };
    return { kind: "restore", offer: exact };
  }

  const unanswered = [...nodes.values()]
    .filter((node) => isEligible(nodes, memberOf(node)) && !hasResponded(responses, node.id))
    .map(({ id }) => id);
  // ⚑ live-nodes-are-awaited
  if (unanswered.length > 0 && !recovery.isOverdue) return { kind: "wait", nodes: unanswered };

  const [best] = ranked;
  // Without any offer, the timeout alone does not accept the loss of everything.
  const hasGivenUp = recovery.isOverdue && (best !== undefined || prefersEmpty(cluster, shard));
  // ⚑ members-are-awaited
  if (awaited.length > 0 && !hasGivenUp) return { kind: "wait", nodes: awaited };
  const damaged = unrepairableNodes(shard, responses, best);
  // ⚑ damage-awaits-the-operator
  if (damaged.length > 0 && !recovery.isForced) return { kind: "wait", nodes: damaged };
  return best === undefined ? { kind: "empty" } : { kind: "restore", offer: best };
}

/** Whether every member of the recovery set has an intact journal that is not ahead of this one. */
export function isConfirmed(shard: Shard, chosen: PlainOffer): boolean {
  return (shard.recoverySet ?? []).every(({ node }) => {
    const offer = offersOf(shard).find(({ by }) => by.node === node);
    return offer !== undefined && isIntact(offer) && offer.last <= chosen.last;
  });
}

export function recoveryNotesOf({ recovery, recoveryNotes }: Shard): Shard["recoveryNotes"] {
  return recoveryNotes?.since === recovery?.since ? recoveryNotes : undefined;
}

export function offersOf(shard: Shard): Offer[] {
  const problems = recoveryNotesOf(shard)?.problems;
  return (shard.recovery?.offers ?? []).map((offer) => {
    return { problem: problems?.find(({ node }) => node === offer.by.node)?.problem, ...offer };
  });
}

function responsesOf({ nodes }: Cluster, shard: Shard): Offer[] {
  return offersOf(shard).filter(({ by }) => isEligible(nodes, by));
}

/** Members that may yet return, and nodes that cannot read or replay their journals at present. */
function awaitedNodes(
  { nodes, settings }: Cluster,
  { recoverySet = [] }: Shard,
  responses: readonly Offer[],
): NodeId[] {
  const absent = recoverySet.filter(({ node, storeId }) => {
    const record = nodes.get(node);
    const mayReturn = record?.storeId === storeId && record.state !== "GONE";
    return mayReturn && !hasResponded(responses, node) && settings.journal !== "off";
  });
  const failed = responses.filter(({ isFailed }) => isFailed).map(({ by }) => by);
  return [...absent, ...failed].map(({ node }) => node);
}

/** The nodes whose damaged journals no other member's journal can replace. */
function unrepairableNodes(
  shard: Shard,
  responses: readonly Offer[],
  best: Offer | undefined,
): NodeId[] {
  const memberOffers = responses.filter(({ by }) => isMember(shard, by.node));
  if (memberOffers.some((offer) => offer.isWhole && isIntact(offer))) return [];
  return responses
    .filter((offer) => best === undefined || offer === best || memberOffers.includes(offer))
    .flatMap(({ by, problem, isFailed }) => (problem === undefined || isFailed ? [] : by.node));
}

function isIntact({ last, isFailed, problem }: Offer): boolean {
  return last > 0 && !isFailed && problem === undefined;
}

function isMember({ recoverySet = [] }: Shard, node: NodeId): boolean {
  return recoverySet.some((member) => member.node === node);
}

function hasResponded(responses: readonly Offer[], node: NodeId): boolean {
  return responses.some(({ by }) => by.node === node);
}

/** A namespace that some shards do not fully serve, because they lost all in-sync replicas. */
export type RecoveringNamespace = {
  readonly name: string;
  readonly shards: number[];
  /** The nodes whose journals are awaited; empty while the restore is running. */
  readonly awaited: string[];
  /** Where journals are damaged, and why others cannot be read or replayed. */
  readonly damage: string[];
  readonly failures: string[];
  /** Whether only locks are unavailable, until the lost ones have expired. */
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
    const sources = closed.map((shard) => recoverySourceOf(state, shard));
    const awaited = [...new Set(sources.flatMap((one) => (one.kind === "wait" ? one.nodes : [])))];
    const responses = closed.flatMap((shard) => responsesOf(state, shard));
    const damage = problemsOf(responses.filter(({ isFailed }) => !isFailed));
    const failures = problemsOf(responses.filter(({ isFailed }) => isFailed));
    const ids = shards.map(({ id }) => id);
    return { name: namespace.name, shards: ids, awaited, damage, failures, locksOnly };
  });
}

function problemsOf(offers: readonly Offer[]): string[] {
  const texts = offers.flatMap(({ by, problem }) => (problem ? `on ${by.node}, ${problem}` : []));
  return [...new Set(texts)];
}
