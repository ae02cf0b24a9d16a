// Decides which of a primary's namespaces give up memory when a node is full (PROTOCOL §C2).
// Hot path: `npm run bench -- mix`.

import type { MemoryAccount } from "../../../model/memory/room.js";
import type { ItemHolder, ShardState } from "../shard-state.js";
import {
  emptyTotals,
  IdleClock,
  type IdleTotals,
  junkSizeOf,
  readFractionOf,
} from "./idle-sample.js";
import type { Budget } from "./shared-budget.js";

/** The fraction of a node's memory for which one ranking stays valid. */
export const rerankFraction = 1 / 256;
/** The fraction of a namespace for which its score stays valid, so that no small one is emptied. */
const rescoreFraction = 1 / 32;
/** The fractions of the pool that one namespace in use keeps, and that all of them keep. */
const floorFraction = { one: 1 / 16, all: 1 / 4 };
/** A burst of writes can turn a cache over between two reads, so hot data counts as younger. */
const hotDiscount = 7 / 8;
/** How many times longer small items may stay idle. Unbounded, abandoned ones would never go. */
const densityMax = 16;

/** The evictable items that a namespace's primary shards have on the full node. */
export type Donor = {
  /** One of those shards. */
  readonly holder: ItemHolder;
  readonly budget: Budget;
  readonly bytes: number;
  readonly meanItemBytes: number;
  readonly idle: IdleTotals;
  readonly isInUse: boolean;
  /** The highest score is evicted first, once those of the pool are weighted by size. */
  readonly score: number;
  /** The bytes that it keeps while other namespaces can be evicted. */
  floor: number;
  /** The bytes selected for eviction since it was measured. */
  given: number;
};

export class NamespaceRanking {
  /** In eviction order. */
  donors: readonly Donor[] = [];
  readonly #account: MemoryAccount;
  #evictsFixed = false;
  #bytesLeft = 0;
  #hasStaleScores = false;

  constructor(account: MemoryAccount) {
    this.#account = account;
  }

  /** Recomputes whatever is outdated. */
  update(state: ShardState): void {
    const isValid =
      this.#bytesLeft > 0 &&
      this.#evictsFixed === this.#account.grant.evictsFixed &&
      this.donors.every(
        ({ holder: { namespace } }) => namespace.budget.isShared && namespace.evicts,
      );
    if (!isValid) this.rebuild(state);
    else if (this.#hasStaleScores) this.#rescore(state);
  }

  rebuild(state: ShardState): void {
    const { evictsFixed, capacity } = this.#account.grant;
    const { budgets } = state.memory;
    const donors: Donor[] = [];
    for (const budget of budgets.all()) {
      // ⚑ pool-pays-first
      const mayDonate = evictsFixed || budget.weight > 0;
      const donor = mayDonate ? measure(budget, this.#account, state) : undefined;
      if (donor !== undefined) donors.push(donor);
    }
    const pool = donors.filter(({ budget }) => budget.weight > 0);
    assignFloors(pool);
    budgets.clock.neutralAge = medianAge(pool, budgets.clock.now);
    this.donors = inEvictionOrder(donors, capacity);
    this.#evictsFixed = evictsFixed;
    this.#bytesLeft = capacity * rerankFraction;
    this.#hasStaleScores = false;
  }

  recordEviction(donor: Donor, bytes: number): void {
    donor.given += bytes;
    this.#bytesLeft -= bytes;
    this.#hasStaleScores ||= isStale(donor);
  }

  #rescore(state: ShardState): void {
    const donors: Donor[] = [];
    for (const old of this.donors) {
      const donor = isStale(old) ? measure(old.budget, this.#account, state) : old;
      if (donor === undefined) continue;
      donor.floor = old.floor;
      donors.push(donor);
    }
    this.donors = inEvictionOrder(donors, this.#account.grant.capacity);
    this.#hasStaleScores = false;
  }
}

/**
 * The most that one selection should take. A namespace in use gives at most half, since its score
 * is a mean, and the rest may be hot.
 */
export function spareBytesOf({ bytes, floor, given, isInUse }: Donor): number {
  return isInUse ? Math.min(bytes / 2, bytes - floor) - given : Number.POSITIVE_INFINITY;
}

function isStale({ given, bytes, floor }: Donor): boolean {
  return given > 0 && given >= Math.min(bytes * rescoreFraction, bytes - floor);
}

/**
 * Freeing a byte of small items causes more misses, so those that were read may stay idle longer
 * than the items of the pool's largest namespace. This ends when theirs becomes the largest.
 */
function inEvictionOrder(donors: Donor[], capacity: number): Donor[] {
  const [largest] = donors.filter(({ isInUse }) => isInUse).sort((a, b) => b.bytes - a.bytes);
  const largestSize = (largest?.bytes ?? 0) / capacity;
  const scoreOf = ({ budget, score, bytes, meanItemBytes, idle, isInUse }: Donor): number => {
    if (budget.weight === 0) return score;
    // ⚑ large-namespace-pays
    const size = Math.max(bytes / capacity, junkSizeOf(idle, largestSize));
    if (!isInUse || largest === undefined) return score * size;
    // The bound includes the advantage that its smaller size already gives it.
    const max = (densityMax * bytes) / largest.bytes;
    const density = Math.min(max, largest.meanItemBytes / meanItemBytes);
    return (score * size) / Math.max(1, density * readFractionOf(idle));
  };
  return donors.sort((a, b) => tierOf(a) - tierOf(b) || scoreOf(b) - scoreOf(a));
}

/** Fixed-size namespaces are donors only once the pool has shrunk to its minimum. */
function tierOf({ budget, bytes, floor }: Donor): number {
  if (budget.weight === 0) return 0;
  return bytes > floor ? 1 : 2;
}

/** The pool's namespaces rank by idle time per weight, the others by utilization. */
function measure(budget: Budget, account: MemoryAccount, state: ShardState): Donor | undefined {
  const idle = emptyTotals();
  let bytes = 0;
  let items = 0;
  let hot = 0;
  let share = 1;
  let holder: ItemHolder | undefined;
  for (const { owner } of budget.members) {
    const member = state.holders[owner]?.namespace;
    if (member === undefined || !member.host.accounts.includes(account)) continue;
    if (!member.order.suppliesVictims || member.evictableBytes() === 0) continue;
    holder = state.holders[owner];
    bytes += member.evictableBytes();
    items += (member.heldItems() * member.evictableBytes()) / member.heldBytes();
    hot += member.hotBytes;
    share += member.settings.shareBytes;
    member.idle?.addTo(idle, member.isVolatile);
  }
  if (holder === undefined) return undefined;
  const { budgets, heat } = state.memory;
  const { weight, usedAt, hitAt } = budget;
  const unusedFor = budgets.clock.now - usedAt;
  // ⚑ idle-namespace-pays
  const isInUse = weight > 0 && (unusedFor < IdleClock.turnover || heat.isRecent(hitAt));
  // The last use counts as one more sample, so it decides where there are few. The extra tick
  // ranks unread items first even if no time has passed.
  const age = (totalAge(idle, budgets.clock.now + 1) + unusedFor) / (idle.weight + 1);
  const discount = hotDiscount * Math.min(1, hot / bytes);
  // ⚑ cold-namespace-pays
  const score = weight === 0 ? bytes / share : (age * (1 - discount)) / weight;
  const meanItemBytes = bytes / Math.max(1, items);
  return { holder, budget, bytes, meanItemBytes, idle, isInUse, score, floor: 0, given: 0 };
}

/** Small namespaces often hold sessions or counters, which are rarely read but costly to lose. */
function assignFloors(pool: readonly Donor[]): void {
  const poolBytes = totalBytes(pool);
  // ⚑ small-namespace-stays
  let left = poolBytes * floorFraction.all;
  for (const donor of pool.filter(({ isInUse }) => isInUse).sort((a, b) => a.bytes - b.bytes)) {
    const max = (poolBytes * floorFraction.one * donor.budget.weight) / 100;
    donor.floor = Math.min(max, left);
    left -= Math.min(donor.floor, donor.bytes);
  }
}

function totalAge({ rate, usedAt }: IdleTotals, now: number): number {
  return rate * now - usedAt;
}

/** A mean would be dominated by the very old items that a floor protects. */
function medianAge(pool: readonly Donor[], now: number): number {
  const ageOf = ({ idle }: Donor): number => totalAge(idle, now) / Math.max(1, idle.rate);
  let left = totalBytes(pool) / 2;
  for (const donor of pool.toSorted((a, b) => ageOf(a) - ageOf(b))) {
    left -= donor.bytes;
    if (left <= 0) return Math.round(ageOf(donor));
  }
  return 0;
}

function totalBytes(donors: readonly Donor[]): number {
  return donors.reduce((sum, { bytes }) => sum + bytes, 0);
}
