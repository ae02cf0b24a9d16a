// Holds invalidations until the target region's database replicas have replayed the underlying
// changes. Before that, a loader there could cache the old row again.

import type { LogPosition } from "../log-position.js";
import { type Arrival, type Batch, earlierArrival, NameSet } from "./name-set.js";

type HeldSet = { position: LogPosition; readonly names: NameSet };

/** With this many sets waiting for a replica, later ones are merged into the last. */
const heldMax = 32;

export class ReplicaGate {
  readonly #bytesMax: number;
  /** Invalidations that have no WAL position yet. */
  #open: NameSet;
  /** Invalidations whose WAL position is being read. */
  #closed: NameSet | undefined;
  /** For each replica, in order of position. A stuck replica delays no other. */
  readonly #held: readonly HeldSet[][];

  constructor(options: { readonly replicas: number; readonly bytesMax: number }) {
    this.#bytesMax = options.bytesMax;
    this.#open = new NameSet(options.bytesMax);
    this.#held = Array.from({ length: options.replicas }, () => []);
  }

  add(batch: Batch): void {
    this.#open.add(batch);
  }

  /** Whether any invalidations are waiting for {@link close}. */
  get needsPosition(): boolean {
    return this.#closed === undefined && !this.#open.isEmpty;
  }

  /** Call this before reading the primary's position. Later invalidations need a later position. */
  close(): void {
    this.#closed = this.#open;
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
  release(replica: number, replayed: LogPosition): Batch[] {
    const held = this.#held[replica] ?? [];
    // ⚑ link-waits-for-replay
    const waiting = held.findIndex(({ position }) => position > replayed);
    const released = held.splice(0, waiting < 0 ? held.length : waiting);
    return released.flatMap(({ names }) => names.batches());
  }

  /** All held invalidations. One may be in several sets. */
  sets(): NameSet[] {
    const held = this.#held.flat().map(({ names }) => names);
    return [this.#open, ...(this.#closed ? [this.#closed] : []), ...held];
  }

  get oldest(): Arrival | undefined {
    return this.sets().reduce<Arrival | undefined>(
      (all, one) => earlierArrival(all, one.oldest),
      undefined,
    );
  }

  #hold(held: HeldSet[], position: LogPosition, batches: readonly Batch[]): void {
    let last = held.at(-1);
    if (last === undefined || held.length < heldMax) {
      last = { position, names: new NameSet(this.#bytesMax) };
      held.push(last);
    }
    last.position = position;
    for (const batch of batches) last.names.add(batch);
  }
}
