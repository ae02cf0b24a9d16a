// Estimates the working set of each namespace and shard: how many of its bytes were read recently.
// Items store no access time, so it is tracked for a sample of them, weighted by size.
// Hot path: `npm run bench -- mix`.

/** The number of items in the sample of a full node. */
const sampleSize = 1024;
/** How long an item stays hot after a read. */
const hotMs = 30_000;

/** The working set estimate of one namespace in one replica. */
export type WorkingSet = { hotBytes: number };

type Entry = { readonly owner: WorkingSet; readonly bytes: number; readAt: number };

export class Heat {
  readonly #entries = new Map<number, Entry>();
  /** The minimum bytes that each sampled item represents. */
  #quantum = Number.POSITIVE_INFINITY;
  /** 2³¹ divided by `#quantum`. */
  #scale = 0;
  #now = 0;

  /** Sets the node's memory for items. Nothing is sampled before the first call. */
  setCapacity(capacity: number): void {
    if (this.#scale > 0) return;
    this.#quantum = Math.ceil(capacity / sampleSize);
    this.#scale = 2 ** 31 / this.#quantum;
  }

  read(owner: WorkingSet, hash: number, bytes: number): void {
    if (this.#isSampled(hash, bytes)) this.#record(owner, hash, bytes, this.#now);
  }

  /** Records a change in an item's footprint. 0 means that the item is absent. */
  onResized(owner: WorkingSet, hash: number, before: number, after: number): void {
    if (owner.hotBytes === 0 || !this.#isSampled(hash, before)) return;
    const entry = this.#entries.get(hash | 0);
    if (entry?.owner !== owner) return;
    if (this.#isSampled(hash, after)) this.#record(owner, hash, after, entry.readAt);
    else this.#remove(hash | 0, entry);
  }

  /** Accurate for every item larger than a thousandth of the node's memory. */
  isHot(hash: number): boolean {
    return this.#entries.has(hash | 0);
  }

  /** Milliseconds since the node started. */
  get now(): number {
    return this.#now;
  }

  /** Whether an item that was read at this time is still hot. */
  isRecent(readAt: number): boolean {
    return this.#now - readAt <= hotMs;
  }

  /** Advances time by `ms`. */
  advance(ms: number): void {
    this.#now += ms;
    for (const [hash, entry] of this.#entries) {
      if (!this.isRecent(entry.readAt)) this.#remove(hash, entry);
    }
  }

  #isSampled(hash: number, bytes: number): boolean {
    return Math.imul(hash, 0x9e3779b1) >>> 1 < bytes * this.#scale;
  }

  #record(owner: WorkingSet, hash: number, size: number, readAt: number): void {
    const bytes = Math.max(size, this.#quantum);
    const entry = this.#entries.get(hash | 0);
    if (entry?.owner === owner && entry.bytes === bytes) {
      entry.readAt = readAt;
      return;
    }
    if (entry !== undefined) entry.owner.hotBytes -= entry.bytes;
    owner.hotBytes += bytes;
    this.#entries.set(hash | 0, { owner, bytes, readAt });
  }

  #remove(hash: number, { owner, bytes }: Entry): void {
    owner.hotBytes -= bytes;
    this.#entries.delete(hash);
  }
}
