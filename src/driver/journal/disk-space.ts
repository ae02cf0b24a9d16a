// Budgets the disk space of a node's journals (PROTOCOL §21). Growth stops while there is room to
// journal deletions and to rewrite the largest shard, which both compaction and a restart require.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { Clock } from "../../ports/clock.js";
import type { JournalFiles } from "../../ports/journal-files.js";

type SpaceUser = {
  /** The approximate size of a base. */
  liveBytes(): number;
};

/** A base that is being written. */
type Base = {
  readonly baseBytes: number;
  readonly segment: { readonly state: string; readonly hasSyncedBase: boolean };
};

export type DiskSpaceDeps = {
  readonly files: JournalFiles;
  readonly clock: Clock;
  readonly journals: () => readonly SpaceUser[];
  readonly onChange: () => void;
};

const reserveBytes = 56 * 1024 * 1024;
const remeasureMs = 250;
/** The time allowed for deleting the files that a base has replaced. */
const deletionMs = 2000;

export class DiskSpace {
  isLow = false;
  readonly #deps: DiskSpaceDeps;
  readonly #bases = new Map<Base, { readonly expected: number; endsAt?: Instant }>();
  #neededBytes = reserveBytes;
  #remeasureAt: Instant = distantPast;

  constructor(deps: DiskSpaceDeps) {
    this.#deps = deps;
  }

  get neededBytes(): number {
    return this.#neededBytes;
  }

  /** Whether bases are about to free their predecessors' space. */
  get isCompacting(): boolean {
    return this.#bases.size > 0;
  }

  /** Call this after writes, and regularly while space is low. */
  refresh(): void {
    const { files, clock, onChange } = this.#deps;
    const now = clock.now();
    if (now >= this.#remeasureAt) this.#remeasure(now);
    let free = files.freeBytes();
    // Bases in progress may use the reserve, so their bytes count as free.
    for (const { baseBytes } of this.#bases.keys()) free += baseBytes;
    const isLow = free < this.#neededBytes;
    if (isLow === this.isLow) return;
    this.isLow = isLow;
    onChange();
  }

  /** Reserves disk space for a base. Returns false if there is not enough. */
  reserve(base: Base, expected: number): boolean {
    this.refresh();
    let free = this.#deps.files.freeBytes();
    for (const [other, reservation] of this.#bases) {
      if (isRunning(other)) free -= Math.max(0, reservation.expected - other.baseBytes);
    }
    // ⚑ base-awaits-room
    if (free < expected) return false;
    this.#bases.set(base, { expected });
    return true;
  }

  #remeasure(now: Instant): void {
    this.#remeasureAt = after(now, remeasureMs);
    const largest = Math.max(0, ...this.#deps.journals().map((journal) => journal.liveBytes()));
    this.#neededBytes = Math.max(reserveBytes, 1.25 * largest);
    for (const [base, reservation] of this.#bases) {
      if (!isRunning(base)) reservation.endsAt ??= after(now, deletionMs);
      if (reservation.endsAt !== undefined && now >= reservation.endsAt) this.#bases.delete(base);
    }
  }
}

function isRunning({ segment }: Base): boolean {
  return segment.state === "open" && !segment.hasSyncedBase;
}
