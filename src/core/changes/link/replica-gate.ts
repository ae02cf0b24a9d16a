// Holds invalidations until the target region's database replicas have replayed the underlying
// changes. Before that, a loader there could cache the old row again.

import { distantPast, type Instant } from "../../../base/time.js";
import type { LogPosition } from "../log-position.js";
import { type Arrival, type Batch, earlierArrival, NameSet } from "./name-set.js";

type HeldSet = { position: LogPosition; readonly names: NameSet; newestAt: Instant };

/** The invalidations that a replica has caught up with, and the time over which they arrived. */
export type Released = { readonly batches: readonly Batch[]; readonly spanMs: number };

/** With this many sets waiting for a replica, each further one covers `mergedMs` of arrivals. */
const separateMax = 32;
const mergedMs = 50;
/** With this many, all later ones are merged into the last. */
const heldMax = 256;

export class ReplicaGate {
  readonly #bytesMax: number;
  /** Invalidations that have no WAL position yet. */
  #open: NameSet;
  /** Invalidations whose WAL position is being read. */
  #closed: NameSet | undefined;
  /** The latest arrival so far, and the latest one in `#closed`. */
  #newestAt: Instant = distantPast;
  #closedNewestAt: Instant = distantPast;
  /** For each replica, in order of position. A stuck replica delays no other. */
  readonly #held: readonly HeldSet[][];

  constructor(options: { readonly replicas: number; readonly bytesMax: number }) {
    this.#bytesMax = options.bytesMax;
    this.#open = new NameSet(options.bytesMax);
    this.#held = Array.from({ length: options.replicas }, () => []);
  }

  add(batch: Batch): void {
    this.#open.add(batch);
    this.#newestAt = batch.oldest.at;
  }

  /** Whether any invalidations are waiting for {@link close}. */
  get needsPosition(): boolean {
    return this.#closed === undefined && !this.#open.isEmpty;
  }

  /** Call this before reading the primary's position. Later invalidations need a later position. */
  close(): void {
    this.#closed = this.#open;
    this.#closedNewestAt = this.#newestAt;
    this.#open = new NameSet(this.#bytesMax);
  }

  /** The result of the read after {@link close}; undefined if it failed. */
  onPosition(position: LogPosition | undefined): void {
    // ⚑ link-position-after-batch
    const batches = this.#closed?.batches() ?? [];
    this.#closed = undefined;
    if (position === undefined) {
      for (const batch of batches) this.#open.add(batch);
      return;
    }
    // ⚑ link-every-replica
    for (const held of this.#held) this.#hold(held, position, batches);
  }

  waitsFor(replica: number): boolean {
    return (this.#held[replica]?.length ?? 0) > 0;
  }

  /**
   * Removes and returns the invalidations whose changes a replica at this position has replayed.
   */
  release(replica: number, replayed: LogPosition): Released {
    const held = this.#held[replica] ?? [];
    // ⚑ link-waits-for-replay
    const waiting = held.findIndex(({ position }) => position > replayed);
    const released = held.splice(0, waiting < 0 ? held.length : waiting);
    const spanMs = (released.at(-1)?.newestAt ?? 0) - (released[0]?.names.oldest?.at ?? 0);
    return { batches: released.flatMap(({ names }) => names.batches()), spanMs };
  }

  /** All held invalidations. One may be in several sets. */
  sets(): NameSet[] {
    const held = this.#held.flat().map(({ names }) => names);
    return [this.#open, ...(this.#closed ? [this.#closed] : []), ...held];
  }

  get oldest(): Arrival | undefined {
    let oldest = earlierArrival(this.#open.oldest, this.#closed?.oldest);
    for (const [first] of this.#held) oldest = earlierArrival(oldest, first?.names.oldest);
    return oldest;
  }

  #hold(held: HeldSet[], position: LogPosition, batches: readonly Batch[]): void {
    let last = held.at(-1);
    const newestAt = this.#closedNewestAt;
    const isFull = newestAt - (last?.names.oldest?.at ?? distantPast) > mergedMs;
    if (last === undefined || held.length < (isFull ? heldMax : separateMax)) {
      last = { position, names: new NameSet(this.#bytesMax), newestAt };
      held.push(last);
    }
    last.position = position;
    last.newestAt = newestAt;
    for (const batch of batches) last.names.add(batch);
  }
}
