// Checks a write against the memory granted by the nodes that host its shard, and selects items to
// evict when one of them is full (PROTOCOL §C2). Hot path: `npm run bench -- mix`.

import type { ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { MemoryAccount, ShardUsage } from "../../../model/memory/room.js";
import type { Eviction } from "../../../model/shard-store.js";
import type { Handle } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ItemHolder, ShardState } from "../shard-state.js";
import type { Demand, Shortage } from "./demand.js";
import { NamespaceRanking, rerankFraction, spareBytesOf } from "./namespace-ranking.js";
import { type VictimSelection, Victims } from "./victims.js";

/** The fraction of a node's memory by which writes that help drain it may exceed their grant. */
const marginFraction = 1 / 32;
/** A hot item of this fraction of the node's memory is not evicted while colder items exist. */
const hugeFraction = 1 / 8;

const rankings = new WeakMap<MemoryAccount, NamespaceRanking>();

/** Whether an item of this many bytes is certain to fit on all nodes, whatever it replaces. */
export function hasNodeRoom(
  { accounts }: ShardState,
  namespace: Namespace,
  bytes: number,
): boolean {
  for (let at = 0; at < accounts.length; at++) {
    const account = accounts[at]!;
    if (account.headroom - account.waitingBytes < bytes) return false;
    if (namespace.mayPinPool && account.pinnedHeadroom < bytes) return false;
  }
  return true;
}

/**
 * Adds victims until a write fits on all nodes. Returns undefined on success.
 * @param choice the victims already selected to meet the namespace's limits
 */
export function evictForNodes(
  writer: ItemHolder,
  demand: Demand,
  choice: VictimSelection,
): Shortage | undefined {
  const { state, namespace } = writer;
  const { bytes } = demand.growth;
  if (bytes <= 0) return undefined;
  for (const account of state.accounts) {
    const margin = demand.mayExceedLimit ? account.grant.capacity * marginFraction : 0;
    const isPinned = namespace.mayPinPool && (demand.isPersistent || !namespace.evicts);
    // ⚑ pinned-keeps-out-of-reservations
    if (isPinned && bytes > account.pinnedHeadroom + margin) return "node-full";
    const shortage = evictForNode(writer, account, demand, choice);
    if (
      shortage === undefined ||
      (shortage === "node-full" && bytes <= account.headroom + margin)
    ) {
      continue;
    }
    if (shortage === "node-later") account.waitingBytes = Math.max(account.waitingBytes, bytes);
    return shortage;
  }
  return undefined;
}

function evictForNode(
  writer: ItemHolder,
  account: MemoryAccount,
  demand: Demand,
  choice: VictimSelection,
): Shortage | undefined {
  const { bytes } = demand.growth;
  const { grant, isUnresponsive } = account;
  // Smaller writes must not use the space being freed for a waiting write.
  const room = account.headroom - (bytes < account.waitingBytes ? account.waitingBytes : 0);
  const shortfall = bytes - Math.max(0, room) - bytesFreedOn(account, writer.state, choice);
  // ⚑ write-needs-room
  if (shortfall <= 0) return undefined;
  const evicts = bytes >= grant.evictsFrom;
  if (evicts) account.evicted += shortfall;
  if (evicts && (isUnresponsive || !grant.defersToPeer)) {
    const { replaced, now } = demand;
    const request = { account, bytes: shortfall, max: limits.evictionsPerWriteMax, replaced, now };
    const { left, isTruncated } = selectVictims(writer, request, choice);
    // The skipped items will be gone by the next selection, which covers this shortfall.
    const isNearlyEnough =
      isTruncated && left - account.headroom <= grant.capacity * rerankFraction;
    if (left <= 0 || isNearlyEnough) return undefined;
  }
  // ⚑ unresponsive-node-is-not-awaited
  if (isUnresponsive) return undefined;
  return evicts && bytes > grant.largestWrite ? "node-full" : "node-later";
}

/** Returns up to `max` evictions that bring a shard back within its nodes' grants. */
export function evictForGrants(state: ShardState, max: number): readonly Eviction[] {
  const choice: VictimSelection = { evictions: [], items: [] };
  for (const account of state.accounts) {
    if (account.bytesToEvict === 0) continue;
    const due = account.bytesToEvict - bytesFreedOn(account, state, choice);
    // The ranking sees evictions only once they are applied, so the next call takes the rest.
    const bytes = Math.min(due, Math.ceil(account.grant.capacity * rerankFraction));
    const before = choice.items.length;
    if (bytes <= 0 || before >= max) continue;
    const request = { account, bytes, max, replaced: [], now: 0 as ShardTime };
    const { left, isTruncated } = selectVictims({ state }, request, choice);
    account.isStuck = choice.items.length === before && !isTruncated;
    account.shortBy = account.isStuck ? 0 : Math.max(0, account.shortBy - (bytes - left));
  }
  return choice.evictions;
}

function bytesFreedOn(
  account: MemoryAccount,
  state: ShardState,
  { items }: VictimSelection,
): number {
  let bytes = 0;
  for (const item of items) {
    if (state.successorOf(item)?.state.accounts.includes(account)) bytes += state.items.bytes(item);
  }
  return bytes;
}

type EvictionRequest = {
  readonly account: MemoryAccount;
  readonly bytes: number;
  /** The limit on the total number of victims. */
  readonly max: number;
  readonly replaced: readonly Handle[];
  readonly now: ShardTime;
};

/** Selects victims on one node, namespace by namespace. Returns the remaining shortfall. */
function selectVictims(
  { state, namespace }: { readonly state: ShardState; readonly namespace?: Namespace },
  request: EvictionRequest,
  choice: VictimSelection,
): { readonly left: number; readonly isTruncated: boolean } {
  const { account, max } = request;
  const ranking = rankingOf(account);
  const hugeBytes = account.grant.capacity * hugeFraction;
  let left = request.bytes;
  // The first round spares what is in use, the second only huge hot items, and the third nothing.
  for (let round = 0; round < 3; round++) {
    if (round === 2 && account.grant.hasColderPeer) break;
    if (round === 0) ranking.update(state);
    else ranking.rebuild(state);
    const scope = { account, hugeBytes: round < 2 ? hugeBytes : Number.POSITIVE_INFINITY };
    for (const donor of ranking.donors) {
      if (choice.items.length >= max) return { left, isTruncated: true };
      const wanted = round === 0 ? Math.min(left, spareBytesOf(donor)) : left;
      if (wanted <= 0) continue;
      const isOwn = donor.budget === namespace?.budget;
      const holder = isOwn ? { state, namespace } : donor.holder;
      const shortfall = { bytes: wanted, items: 0 };
      const victims = new Victims(holder, shortfall, request.replaced, max, choice, scope);
      if (isOwn) victims.takeExpired(request.now);
      victims.takeColdest(isOwn ? request.now : (0 as ShardTime));
      const freed = Math.round(wanted - shortfall.bytes);
      ranking.recordEviction(donor, freed);
      left -= freed;
      if (left <= 0 || victims.isTruncated) return { left, isTruncated: victims.isTruncated };
    }
  }
  return { left, isTruncated: false };
}

function rankingOf(account: MemoryAccount): NamespaceRanking {
  let ranking = rankings.get(account);
  if (ranking === undefined) {
    ranking = new NamespaceRanking(account);
    rankings.set(account, ranking);
  }
  return ranking;
}

/** Returns a replica's memory usage by eviction class. */
export function usageOf(states: readonly ShardState[]): ShardUsage {
  const [pool, fixed] = [
    { bytes: 0, hot: 0 },
    { bytes: 0, hot: 0 },
  ];
  let bytes = 0;
  let poolPinned = 0;
  for (const namespace of states.flatMap(({ namespaces }) => [...namespaces.values()])) {
    // Its items are about to be freed.
    if (namespace.droppedAt !== 0) continue;
    const evictable = namespace.evictableBytes();
    const isInPool = namespace.host.memory.budgets.weightOf(namespace.id) > 0;
    const sum = isInPool ? pool : fixed;
    sum.bytes += evictable;
    sum.hot += Math.min(evictable, namespace.hotBytes);
    bytes += namespace.heldBytes();
    if (isInPool) poolPinned += namespace.heldBytes() - evictable;
  }
  return { bytes, pool, fixed, poolPinned };
}
