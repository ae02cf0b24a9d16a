// Estimates how long a namespace's data has been idle. Time is measured in bytes written, so the
// result is the same whether a cache turns over in seconds or in days. Items store no access time,
// so it is tracked for a sample of them, weighted by size. Hot path: `npm run bench -- mix`.

import { getOrCreate } from "../../../base/maps.js";

/** The number of items in the samples of a full node. */
const sampleSize = 4096;
/** Most items that nobody has read yet will never be read, so they age faster. */
const unreadRate = 4;
/** The ticks after a write in which a single read is no sign that the item will be used again. */
const deliveryTicks = sampleSize / 8;

/** The logical clock of a node. Ticks are whole numbers, which keeps the samples' sums exact. */
export class IdleClock {
  /** The ticks in which the node's primaries add as many bytes as its memory holds. */
  static readonly turnover = sampleSize;
  now = 0;
  /** The typical idle time of the pool's items, assumed for items whose last use is unknown. */
  neutralAge = 0;
  /** The bytes per tick, and per unit of a sampled item's weight. */
  #quantum = Number.POSITIVE_INFINITY;
  /** 2³¹ divided by `#quantum`. */
  #scale = 0;
  #written = 0;

  /** Sets the node's memory for items. Nothing is sampled before the first call. */
  setCapacity(capacity: number): void {
    if (this.#scale > 0) return;
    this.#quantum = Math.ceil(capacity / sampleSize);
    this.#scale = 2 ** 31 / this.#quantum;
  }

  advance(bytes: number): void {
    this.#written += bytes;
    this.now = Math.floor(this.#written / this.#quantum);
  }

  isSampled(hash: number, bytes: number): boolean {
    return Math.imul(hash, 0x9e3779b1) >>> 1 < bytes * this.#scale;
  }

  weightOf(bytes: number): number {
    return Math.max(1, Math.round(bytes / this.#quantum));
  }
}

/** The weighted sums of some sampled items. */
export type IdleTotals = {
  weight: number;
  /** The weight, with unread items counted at their higher rate. */
  rate: number;
  /** The sum of each item's rate times its last use. */
  usedAt: number;
  /** The weight of the items that were read only once, soon after their write, like job results. */
  readOnce: number;
};

export function emptyTotals(): IdleTotals {
  return { weight: 0, rate: 0, usedAt: 0, readOnce: 0 };
}

export function readFractionOf({ weight, rate }: IdleTotals): number {
  return (unreadRate * weight - rate) / ((unreadRate - 1) * Math.max(1, weight));
}

/**
 * A lower bound on a namespace's size, as a fraction of the memory, so that data without reuse
 * gains nothing from being spread over many small ones. That ends gradually: a little reuse must
 * not protect junk, but sessions must survive until their first read.
 * @param largestSize the fraction of the largest namespace in use
 */
export function junkSizeOf(totals: IdleTotals, largestSize: number): number {
  const unread = 1 - readFractionOf(totals);
  // ⚑ single-read-is-no-reuse
  const readOnce = totals.readOnce / Math.max(1, totals.weight);
  return (unread + readOnce) ** 3 * (unread / unreadRate + readOnce * largestSize);
}

type Entry = {
  weight: number;
  wasRead: boolean;
  isReadOnce: boolean;
  hasTtl: boolean;
  usedAt: number;
};

/** The sampled items of one namespace in one replica. */
export class IdleSample {
  readonly #clock: IdleClock;
  readonly #entries = new Map<number, Entry>();
  readonly #all = emptyTotals();
  readonly #withTtl = emptyTotals();

  constructor(clock: IdleClock) {
    this.#clock = clock;
  }

  /** Records a use of a sampled item, `age` ticks ago. */
  record(hash: number, bytes: number, hasTtl: boolean, isRead: boolean, age: number): void {
    const entry = getOrCreate(this.#entries, hash | 0, () => ({
      weight: 0,
      wasRead: false,
      isReadOnce: false,
      hasTtl,
      usedAt: 0,
    }));
    this.#count(entry, -1);
    const isRecent = entry.weight > 0 && this.#clock.now - entry.usedAt < deliveryTicks;
    if (isRead) entry.isReadOnce = isRecent && !entry.wasRead;
    entry.weight = this.#clock.weightOf(bytes);
    entry.wasRead ||= isRead;
    entry.hasTtl = hasTtl;
    entry.usedAt = this.#clock.now - age;
    this.#count(entry, 1);
  }

  /** Records a change in an item's footprint. 0 means that the item is absent. */
  onResized(hash: number, before: number, after: number): void {
    if (!this.#clock.isSampled(hash, before) || this.#clock.isSampled(hash, after)) return;
    const entry = this.#entries.get(hash | 0);
    if (entry === undefined) return;
    this.#count(entry, -1);
    this.#entries.delete(hash | 0);
  }

  /** Whether a sampled item was used within the last turnover. */
  isInUse(hash: number): boolean {
    const entry = this.#entries.get(hash | 0);
    return entry !== undefined && this.#clock.now - entry.usedAt < IdleClock.turnover;
  }

  /** A backup sees only some reads, so its items may seem older than they are. */
  onPromoted(): void {
    const { now, neutralAge } = this.#clock;
    for (const entry of this.#entries.values()) {
      this.#count(entry, -1);
      entry.usedAt = Math.max(entry.usedAt, now - neutralAge);
      this.#count(entry, 1);
    }
  }

  /** @param isVolatile whether to omit the items without a TTL, which cannot be evicted */
  addTo(sum: IdleTotals, isVolatile: boolean): void {
    const { weight, rate, usedAt, readOnce } = isVolatile ? this.#withTtl : this.#all;
    sum.weight += weight;
    sum.rate += rate;
    sum.usedAt += usedAt;
    sum.readOnce += readOnce;
  }

  #count(entry: Entry, sign: 1 | -1): void {
    addEntry(this.#all, entry, sign);
    if (entry.hasTtl) addEntry(this.#withTtl, entry, sign);
  }
}

function addEntry(sum: IdleTotals, entry: Entry, sign: 1 | -1): void {
  const { weight, wasRead, isReadOnce, usedAt } = entry;
  const rate = sign * weight * (wasRead ? 1 : unreadRate);
  sum.weight += sign * weight;
  sum.rate += rate;
  sum.usedAt += rate * usedAt;
  if (isReadOnce) sum.readOnce += sign * weight;
}
