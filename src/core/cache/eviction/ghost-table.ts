// Recently evicted keys, by hash: the ghost lists of ARC and S3-FIFO. The table stores each key's
// fingerprint and eviction time, and per-step counts locate the end of a list. Source: the ghost
// queue of S3-FIFO (Yang et al., SOSP 2023, §4.2). Hot path: `npm run bench -- hit-ratio`.

import { mix32 } from "../../../base/hash.js";
import { largeKeys } from "./frequency-sketch.js";

/** Each order has two ghost lists. */
export type GhostListId = 0 | 1;

const bucketSlots = 4;
/** The layout of a slot: the fingerprint, one bit for the list, and the time. */
type Layout = {
  /** The factor by which the table grows. */
  readonly growth: number;
  /** Slots per key, with slack for unevenly filled buckets. */
  readonly slotsPerKey: number;
  readonly fingerprintBits: number;
  readonly timeMask: number;
  /** Time is counted in steps. Each is one eviction in small tables, and more in others. */
  readonly stepsPerWindow: number;
  /**
   * The maximum number of steps that a list may reach back, well below the point where time wraps.
   */
  readonly stepsMax: number;
};

const exact: Layout = {
  growth: 1.25,
  slotsPerKey: 2.5,
  fingerprintBits: 16,
  timeMask: 0x7fff,
  stepsPerWindow: 2048,
  stepsMax: 16_384,
};
/** For a large cache: half the memory, and one false positive in about 250. */
const coarse: Layout = {
  growth: 1.0625,
  slotsPerKey: 1.25,
  fingerprintBits: 10,
  timeMask: 0x1f,
  stepsPerWindow: 12,
  stepsMax: 24,
};

/** The age of a key that has left its list. It exceeds every real age. */
const unlisted = 0x1_0000;

/** The bookkeeping of one ghost list, which covers the time steps from `oldest` on. */
class GhostList {
  added = 0;
  size = 0;
  oldest = 0;
  /** A ring of key counts per step. */
  counts: Uint16Array | Uint32Array = new Uint16Array(1);

  /** Clears the list, and sizes it for this many steps with this many keys each. */
  start(steps: number, keys: number): void {
    const length = 2 ** Math.ceil(Math.log2(steps));
    this.counts = keys < 0x1_0000 ? new Uint16Array(length) : new Uint32Array(length);
    this.size = 0;
    this.added = 0;
    this.oldest = 0;
  }

  dropOldest(): void {
    const at = this.oldest++ & (this.counts.length - 1);
    this.size -= this.counts[at]!;
    this.counts[at] = 0;
  }

  /** Adds `delta` to the key count of a step. */
  count(step: number, delta: number): void {
    const at = step & (this.counts.length - 1);
    this.counts[at] = this.counts[at]! + delta;
    this.size += delta;
  }
}

/** Two lists of evicted keys, with one false positive in ten thousand. */
export class GhostTable {
  #layout = exact;
  #slots: Uint32Array | Uint16Array = new Uint32Array(bucketSlots);
  #buckets = 1;
  #window = 0;
  /** The number of keys in one step of time. */
  #step = 1;
  readonly #lists = [new GhostList(), new GhostList()] as const;

  get tableBytes(): number {
    return this.#slots.byteLength + 2 * this.#lists[0].counts.byteLength;
  }

  /** Sizes the table for this many keys. Growing it clears it. */
  ensure(keys: number): void {
    if (keys <= this.#window) return;
    if (keys > largeKeys) this.#layout = coarse;
    const { growth, slotsPerKey, stepsPerWindow, stepsMax } = this.#layout;
    this.#window = Math.max(32, Math.ceil(keys * growth));
    this.#buckets = Math.ceil((this.#window * slotsPerKey) / bucketSlots);
    const slots = this.#buckets * bucketSlots;
    this.#slots = this.#layout === exact ? new Uint32Array(slots) : new Uint16Array(slots);
    this.#step = Math.max(1, this.#window / stepsPerWindow);
    const steps = Math.min(stepsMax, Math.round((4 * this.#window) / this.#step));
    for (const list of this.#lists) list.start(steps, this.#step);
  }

  /** Clears the table and frees its memory until `ensure` is called again. */
  clear(): void {
    this.#window = 0;
    this.#buckets = 1;
    this.#slots = this.#slots.slice(0, bucketSlots).fill(0);
    for (const list of this.#lists) list.start(1, 1);
  }

  /** The number of keys in a list. */
  size(listId: GhostListId): number {
    return this.#lists[listId].size;
  }

  /** Adds a key that was just evicted. */
  add(hash: number, listId: GhostListId): void {
    const list = this.#lists[listId];
    const mixed = mix32(hash);
    const at = this.#vacate(mixed);
    const now = this.#now(list);
    while (now - list.oldest >= Math.min(this.#layout.stepsMax, list.counts.length)) {
      list.dropOldest();
    }
    list.added++;
    list.count(now, 1);
    const { fingerprintBits, timeMask } = this.#layout;
    const time = now & timeMask;
    this.#slots[at] = (((time << 1) | listId) << fingerprintBits) | this.#fingerprint(mixed);
  }

  /** Removes a key that is in the cache again. Returns whether it was in this list. */
  take(hash: number, listId: GhostListId): boolean {
    const mixed = mix32(hash);
    const first = this.#bucket(mixed);
    for (let at = first; at < first + bucketSlots; at++) {
      const slot = this.#slots[at]!;
      if (!this.#isKey(slot, mixed) || this.#listIdOf(slot) !== listId) continue;
      return this.#clearSlot(at);
    }
    return false;
  }

  /** Removes the oldest keys of a list until about `max` are left. */
  limit(listId: GhostListId, max: number): void {
    const list = this.#lists[listId];
    const wanted = Math.max(0, Math.floor(max));
    for (const now = this.#now(list); list.size > wanted && list.oldest <= now; ) {
      const oldest = list.counts[list.oldest & (list.counts.length - 1)]!;
      // Within a step, the keys have no order.
      if (list.size - oldest < wanted) return;
      list.dropOldest();
    }
  }

  /** Frees a slot in the key's bucket: its own, else an unused one, else the oldest. */
  #vacate(mixed: number): number {
    const first = this.#bucket(mixed);
    let best = first;
    let age = -1;
    for (let at = first; at < first + bucketSlots; at++) {
      const slot = this.#slots[at]!;
      const slotAge = this.#isKey(slot, mixed) ? Number.POSITIVE_INFINITY : this.#ageOf(slot);
      if (slotAge <= age) continue;
      age = slotAge;
      best = at;
    }
    this.#clearSlot(best);
    return best;
  }

  /** Returns whether the slot's key was still in its list. */
  #clearSlot(at: number): boolean {
    const slot = this.#slots[at]!;
    const age = this.#ageOf(slot);
    this.#slots[at] = 0;
    if (age === unlisted) return false;
    const list = this.#lists[this.#listIdOf(slot)];
    list.count(this.#now(list) - age, -1);
    return true;
  }

  /** The steps since the eviction of the slot's key, or `unlisted`. */
  #ageOf(slot: number): number {
    if (slot === 0) return unlisted;
    const { fingerprintBits, timeMask } = this.#layout;
    const list = this.#lists[this.#listIdOf(slot)];
    const now = this.#now(list);
    const age = (now - (slot >>> (fingerprintBits + 1))) & timeMask;
    return age <= now - list.oldest ? age : unlisted;
  }

  #bucket(mixed: number): number {
    return Math.floor((mixed / 0x1_0000_0000) * this.#buckets) * bucketSlots;
  }

  #now(list: GhostList): number {
    return Math.floor(list.added / this.#step);
  }

  #listIdOf(slot: number): GhostListId {
    return ((slot >>> this.#layout.fingerprintBits) & 1) as GhostListId;
  }

  /** The low bits of the hash, since the high ones choose the bucket. Never 0. */
  #fingerprint(mixed: number): number {
    return mixed & ((1 << this.#layout.fingerprintBits) - 1) || 1;
  }

  #isKey(slot: number, mixed: number): boolean {
    return (slot & ((1 << this.#layout.fingerprintBits) - 1)) === this.#fingerprint(mixed);
  }
}
