// Divides a node's free memory among the primaries of the shards that it hosts, or decides which of
// them must evict. A pure function of the memory usage that they have reported (PROTOCOL §C2).

import type { NodeId, ShardId } from "../../../model/ids.js";
import {
  evictionScore,
  type MemoryGrant,
  pinnedFraction,
  type ShardUsage,
  unevictableBytesOf,
} from "../../../model/memory/room.js";

/** A node is full when less than this fraction is free. */
const fullFraction = 0.05;
/**
 * Past this threshold, the node is full for writes that are large relative to a primary's share of
 * the free space.
 */
const nearFullRatio = 0.2;
/**
 * The limits on advance grants, per primary and in total. Unreachable primaries cannot return their
 * grants, which must not make an empty node look full.
 */
const advanceFraction = { one: 1 / 3, all: 1 / 2 };
/** The pool's guaranteed size, regardless of fixed namespaces: at most this fraction of memory. */
const poolFloor = { part: 1 / 32, bytes: 1024 * 1024 };
/** Memory moves to an evicting primary from one whose score per slot is this many times higher. */
const imbalanceRatio = 1.25;
/**
 * From this ratio on, a primary with little cold data waits for that memory instead of evicting.
 */
const deferral = { from: 2, belowPart: 1 / 12 };
/** The fraction of the memory that moves between primaries in one round. */
const moveFraction = 1 / 64;
/** The fraction of the memory that new writes may take in replicas that cannot fit. */
const rejectedFraction = 1 / 64;
/** The bytes to evict are assigned in this many increments. */
const increments = 16;

export type PlannedReplica = {
  readonly shard: ShardId;
  /** Undefined if no primary uses a grant for this replica. */
  readonly primary: NodeId | undefined;
  /** The shard's usage, which a lagging or resynchronizing replica will soon reach. */
  readonly usage: ShardUsage;
  readonly localBytes: number;
  readonly isComplete: boolean;
  /** A read replica in another region. It only uses memory that the others leave free. */
  readonly isFollower?: boolean;
  readonly slots: number;
  /** The replica's share of the fixed-size namespaces. */
  readonly reserved: number;
};

export type Claimant = {
  readonly node: NodeId;
  readonly wanted: number;
  /** Whether its writes have recently evicted to stay within this node's grant. */
  readonly isEvicting: boolean;
  /** The memory that the primary may still use under all outstanding grants. */
  readonly held: number;
  /** Whether the primary is unresponsive, so that its grant cannot be reclaimed soon. */
  readonly isSilent: boolean;
};

export type GrantPlanInput = {
  readonly capacity: number;
  readonly poolFraction: number;
  /** The size of all local items, including those of replicas that are being dropped or loaded. */
  readonly localBytes: number;
  readonly replicas: readonly PlannedReplica[];
  readonly claimants: readonly Claimant[];
};

export type RoomPlan = {
  /** One share per claimant. Negative room is the amount to evict. */
  readonly shares: readonly ({ readonly room: number } & Pick<
    MemoryGrant,
    "hasColderPeer" | "defersToPeer"
  >)[];
  /** The memory available to additional replicas without eviction. */
  readonly freeBytes: number;
  readonly pinnedRoom: number;
  readonly largestWrite: number;
  readonly evictsFrom: number;
  readonly isFull: boolean;
  readonly evictsFixed: boolean;
  /** Whether writes or catch-ups are short of memory, even if evictions are not the remedy. */
  readonly isShort: boolean;
  /** Replicas whose catch-up is paused until memory is free. */
  readonly paused: readonly ShardId[];
  /** The joining shards that cannot fit, and therefore limit no writes. */
  readonly rejected: readonly ShardId[];
  /** Replicas that must discard their items. */
  readonly shed: readonly ShardId[];
  /** The fraction of the reservations and missing replicas that fits; 1 if all do. */
  readonly allowance: number;
  /** How full the node is for the pool's unevictable items, from 0 to 1. */
  readonly pinnedFill: number;
};

export function planRoom(input: GrantPlanInput): RoomPlan {
  // ⚑ followers-displace-nothing
  const followers = input.replicas.filter(({ isFollower }) => isFollower);
  const basis = excludeReplicas(followers, input);
  const { capacity, claimants } = basis;
  const { counted, paused, rejected, pinnedNeeded, taken } = admitReplicas(basis);
  // A node with only read replicas keeps them until an item cannot be allocated.
  const shed = counted.length === 0 ? [] : replicasOverLimit(capacity - taken, followers);
  shed.push(...replicasOverLimit(capacity * rejectedFraction, rejected));
  const used = sum(counted, ({ usage }) => usage.bytes);
  const pool = sum(counted, ({ usage }) => usage.pool.bytes);
  const fixed = sum(counted, ({ usage }) => usage.fixed.bytes);
  const free = targetOf(basis, used - pool) - used;
  const floor = Math.min(poolFloor.bytes, capacity * poolFloor.part);
  const evictsFixed = pool <= floor && fixed > 0;
  const donors = claimants.map(({ node, isSilent }) => {
    const donor = donorOf(node, counted, evictsFixed);
    return isSilent ? { ...donor, bytes: 0 } : donor;
  });
  const largestWrite = Math.max(0, free + pool + fixed);
  // A grant would not reach an unresponsive primary, so nothing is evicted for its last request.
  const needs = claimants.map(({ wanted, isSilent }) =>
    wanted <= largestWrite && !isSilent ? wanted : 0,
  );
  const unreclaimable = sum(claimants, ({ held, isSilent }) => (isSilent ? held : 0));
  const margin = capacity * fullFraction;
  const fullBelow = margin + unreclaimable + sum(needs, (bytes) => bytes);
  // Memory granted to unresponsive primaries cannot be regranted, but is no reason to evict.
  const isFull = free < fullBelow - unreclaimable;
  const grantable = free - unexplainedBytes(basis, counted);
  const spare = Math.max(0, grantable - margin) / Math.max(1, 2 * claimants.length);
  const evictsFrom =
    free < fullBelow ? 0 : free < capacity * nearFullRatio ? Math.ceil(spare) : capacity;
  const top = Math.max(0, ...donors.map(scorePerSlot));
  const demands = claimants.map(({ isEvicting }, at) => {
    const donor = donors[at]!;
    const gap = top - scorePerSlot(donor) * imbalanceRatio;
    const moved = isFull && isEvicting && gap > 0 ? (gap * donor.slots) / 4 : 0;
    return Math.max(needs[at]!, Math.min(moved, capacity * moveFraction));
  });
  // Fixed-size namespaces keep their reservations while the pool has items to evict.
  const debtMax = evictsFixed || fixed === 0 ? used : Math.max(0, pool - floor / 2);
  const debts = assignEvictions(Math.min(debtMax, sum(demands, (bytes) => bytes) - free), donors);
  const rooms = divideFreeMemory(grantable, demands, basis);
  const reserved = sum(counted, (replica) => replica.reserved);
  const poolPinned = sum(counted, ({ usage }) => usage.poolPinned);
  const pinnedMax = Math.max(capacity * pinnedFraction - reserved, capacity * poolFloor.part);
  const needed = Math.max(pinnedNeeded, isFull && evictsFixed ? reserved + poolPinned : 0);
  return {
    shares: donors.map((donor, at) => ({
      room: Math.floor(debts[at]! > 0 ? -debts[at]! : rooms[at]!),
      hasColderPeer: scorePerSlot(donor) < top,
      defersToPeer:
        donor.score < capacity * deferral.belowPart &&
        (top - scorePerSlot(donor) * deferral.from) * donor.slots > capacity * moveFraction,
    })),
    freeBytes: Math.max(0, Math.floor(free)),
    pinnedRoom: Math.floor(pinnedMax - poolPinned),
    largestWrite: Math.floor(largestWrite),
    evictsFrom,
    isFull,
    evictsFixed,
    isShort: grantable < fullBelow || paused.length > 0,
    paused,
    rejected: rejected.map(({ shard }) => shard),
    shed,
    allowance: needed > capacity ? capacity / needed : 1,
    pinnedFill: poolPinned === 0 ? 0 : Math.min(1, poolPinned / pinnedMax),
  };
}

function excludeReplicas(
  excluded: readonly PlannedReplica[],
  basis: GrantPlanInput,
): GrantPlanInput {
  if (excluded.length === 0) return basis;
  const absent = new Set(excluded);
  const replicas = basis.replicas.filter((replica) => !absent.has(replica));
  return {
    ...basis,
    replicas,
    localBytes: basis.localBytes - sum(excluded, (one) => one.localBytes),
  };
}

/** The replicas that do not fit into this many bytes. Complete ones are kept first. */
function replicasOverLimit(bytes: number, replicas: readonly PlannedReplica[]): ShardId[] {
  const shards: ShardId[] = [];
  let left = Math.max(0, bytes);
  for (const one of replicas.toSorted((a, b) => Number(b.isComplete) - Number(a.isComplete))) {
    if (one.localBytes <= left) left -= one.localBytes;
    else shards.push(one.shard);
  }
  return shards;
}

/**
 * Memory is freed for an incomplete replica unless its unevictable items would not fit. Its
 * catch-up starts once that memory is free, so that no transfer is wasted.
 */
function admitReplicas({ capacity, replicas, localBytes }: GrantPlanInput) {
  const counted = replicas.filter(({ isComplete }) => isComplete);
  const paused: ShardId[] = [];
  const rejected: PlannedReplica[] = [];
  let pinned = sum(counted, ({ usage }) => unevictableBytesOf(usage));
  let pinnedNeeded = pinned;
  let taken = localBytes;
  for (const replica of replicas) {
    if (replica.isComplete) continue;
    const pinnedBytes = unevictableBytesOf(replica.usage);
    const missing = Math.max(0, replica.usage.bytes - replica.localBytes);
    pinnedNeeded += pinnedBytes;
    // ⚑ no-eviction-if-write-cannot-fit
    const canFit = pinned + pinnedBytes <= capacity;
    // ⚑ room-before-filling
    const fitsNow = canFit && taken + missing <= capacity;
    if (fitsNow) taken += missing;
    else paused.push(replica.shard);
    if (canFit) pinned += pinnedBytes;
    (canFit ? counted : rejected).push(replica);
  }
  return { counted, paused, rejected, pinnedNeeded, taken };
}

/** Local usage that reports and grants do not explain, such as evictions still in transit. */
function unexplainedBytes(basis: GrantPlanInput, counted: readonly PlannedReplica[]): number {
  const excess = new Map<NodeId | undefined, number>();
  for (const { primary, usage, localBytes } of counted) {
    excess.set(primary, (excess.get(primary) ?? 0) + Math.max(0, localBytes - usage.bytes));
  }
  const uncounted = basis.localBytes - sum(counted, ({ localBytes }) => localBytes);
  const ungranted = sum(basis.claimants, ({ node, held }) =>
    Math.max(0, (excess.get(node) ?? 0) - held),
  );
  return Math.max(0, uncounted) + ungranted;
}

/** The amount that a primary could evict here from the namespace class chosen for eviction. */
type Donor = { bytes: number; score: number; readonly slots: number };

function donorOf(node: NodeId, replicas: readonly PlannedReplica[], evictsFixed: boolean): Donor {
  const own = replicas.filter(({ primary }) => primary === node);
  const donating = own.map(({ usage }) => (evictsFixed ? usage.fixed : usage.pool));
  return {
    bytes: sum(donating, ({ bytes }) => bytes),
    // ⚑ cold-primary-pays
    score: sum(donating, evictionScore),
    slots: Math.max(
      1,
      sum(own, ({ slots }) => slots),
    ),
  };
}

function scorePerSlot({ bytes, score, slots }: Donor): number {
  return bytes > 0 ? Math.max(1, score) / slots : 0;
}

/** Incrementally assigns the bytes to evict to the primary with the most cold data per slot. */
function assignEvictions(debt: number, before: readonly Donor[]): number[] {
  const donors = before.map((donor) => ({ ...donor }));
  const piece = Math.ceil(debt / increments);
  for (let left = debt; left > 0 && donors.length > 0; ) {
    const donor = donors.reduce((a, b) => (scorePerSlot(b) > scorePerSlot(a) ? b : a));
    const bytes = Math.min(piece, left, donor.bytes);
    if (bytes <= 0) break;
    donor.bytes -= bytes;
    donor.score -= bytes;
    left -= bytes;
  }
  return donors.map(({ bytes }, at) => before[at]!.bytes - bytes);
}

/** Requests are granted in order, and the remainder is divided equally. */
function divideFreeMemory(
  free: number,
  demands: readonly number[],
  { claimants, capacity }: GrantPlanInput,
): number[] {
  let left = Math.max(0, free);
  const granted = demands.map((demand) => {
    const bytes = Math.min(left, demand);
    left -= bytes;
    return bytes;
  });
  const equalShare = Math.min(left, capacity * advanceFraction.all) / claimants.length;
  const advance = Math.min(equalShare, capacity * advanceFraction.one);
  // ⚑ room-is-granted-once
  let unclaimed = Math.max(0, free - sum(claimants, ({ held }) => held));
  return claimants.map(({ held }, at) => {
    const room = Math.min(granted[at]! + advance, held + unclaimed);
    unclaimed -= Math.max(0, room - held);
    return room;
  });
}

/** The bytes to fill. The pool gets only a fraction of what the other namespaces leave. */
function targetOf({ capacity, poolFraction }: GrantPlanInput, unpooled: number): number {
  return Math.min(capacity, capacity * poolFraction + unpooled * (1 - poolFraction));
}

function sum<T>(all: readonly T[], select: (one: T) => number): number {
  let total = 0;
  for (const one of all) total += select(one);
  return total;
}
