// Deletes obsolete journal files. Those that may hold acknowledged writes which their shard lacks
// are first set aside for an operator (PROTOCOL §21, invariant I53).

import { after, distantPast, type Instant } from "../../base/time.js";
import type { RecoveryGap, Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { StoreError } from "../../ports/log-store.js";
import type { Logger } from "../../ports/logger.js";
import { type Catalog, type Segment, slotsOf } from "./catalog.js";
import { overlapOf } from "./slot-ranges.js";
import { Scanner } from "./survey.js";
import { awaitResult, runTask, type Task } from "./task.js";

export type DisposalDeps = {
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly logger: Logger;
};

const retryMs = 5000;

export class SegmentCleaner {
  readonly #deps: DisposalDeps;
  /** For each segment, the quarantine folders for which it has already been reviewed. */
  readonly #reviewed = new WeakMap<Segment, Set<string>>();
  #isBusy = false;
  #cancel: (() => void) | undefined;
  #notBefore: Instant = distantPast;

  constructor(deps: DisposalDeps) {
    this.#deps = deps;
  }

  /** Call this again while segments remain. @param obsolete oldest first */
  dispose(obsolete: readonly Segment[], shards: readonly Shard[]): void {
    const { catalog } = this.#deps;
    if (catalog.foreign.size > 0) this.#start(this.#setAsideForeign());
    const held: Segment[] = [];
    for (const segment of obsolete) {
      // Keep successors too: without them, an older segment would appear to be current.
      const isSuccessor = held.some((older) => overlapOf(slotsOf(older), slotsOf(segment)));
      // ⚑ only-copy-is-set-aside
      const isHeld = isSuccessor || this.#awaitsReview(segment, shards);
      if (isHeld) held.push(segment);
      else catalog.remove(segment);
    }
  }

  stop(): void {
    this.#cancel?.();
  }

  /** Whether the segment must be reviewed before deletion. Starts the review if possible. */
  #awaitsReview(segment: Segment, shards: readonly Shard[]): boolean {
    const own = shards.filter(({ slots }) => overlapOf(slots, slotsOf(segment)));
    // A replica may write its new base before this node learns how the recovery has ended.
    if (own.some(({ recovery }) => recovery !== undefined)) return true;
    const gap = own
      .flatMap(({ gaps }) => gaps ?? [])
      .findLast(
        (one) => predates(segment, one) && !this.#reviewed.get(segment)?.has(folderNameOf(one)),
      );
    if (gap !== undefined) this.#start(this.#review(gap));
    else if (segment.header === undefined) this.#start(this.#setAsideUnreadable(segment));
    return gap !== undefined || segment.header === undefined;
  }

  /** Keeps all segments from before the gap or none, since each may need the earlier ones. */
  *#review(gap: RecoveryGap): Task<void> {
    const { catalog } = this.#deps;
    const segments = catalog.newestFirst().filter((segment) => predates(segment, gap));
    const files = segments.map(({ file }) => file);
    if (yield* mayOverlapGap(gap, files, new Scanner(catalog))) {
      yield* this.#setAside(files, folderNameOf(gap));
    }
    for (const segment of segments) {
      this.#reviewed.set(segment, new Set(this.#reviewed.get(segment)).add(folderNameOf(gap)));
    }
  }

  /** Without a header, the owner of its data is unknown. */
  *#setAsideUnreadable(segment: Segment): Task<void> {
    yield* this.#setAside([segment.file], "unreadable");
    this.#deps.catalog.remove(segment);
  }

  *#setAsideForeign(): Task<void> {
    const { foreign, files: disk } = this.#deps.catalog;
    for (const [storeId, files] of foreign) {
      yield* this.#setAside(files, `store-${storeId}`);
      for (const file of files) disk.remove(file);
      foreign.delete(storeId);
    }
  }

  *#setAside(files: readonly number[], name: string): Task<void> {
    const { catalog, logger } = this.#deps;
    const error = yield* awaitResult<StoreError | undefined>((done) => {
      catalog.files.setAside(files, name, done);
    });
    if (error !== undefined) throw new Error(error.message);
    logger.warn("journal set aside: it may have writes that the cluster lacks", { name });
  }

  #start(work: Task<void>): void {
    if (this.#isBusy || this.#deps.clock.now() < this.#notBefore) return;
    this.#cancel = runTask(this.#runGuarded(work));
  }

  *#runGuarded(work: Task<void>): Task<void> {
    const { clock, logger } = this.#deps;
    this.#isBusy = true;
    try {
      yield* work;
    } catch (error) {
      this.#notBefore = after(clock.now(), retryMs);
      const reason = error instanceof Error ? error.message : String(error);
      logger.error("cannot set a journal aside; retrying", { reason });
    } finally {
      this.#isBusy = false;
    }
  }
}

function folderNameOf({ epoch, slots }: RecoveryGap): string {
  return `epoch-${epoch}-slots-${slots.lo}-${slots.hi}`;
}

function predates({ header, first, state }: Segment, { slots, before }: RecoveryGap): boolean {
  if (header === undefined || state === "open") return false;
  return first < before && overlapOf(header.slots, slots) !== undefined;
}

function* mayOverlapGap(
  gap: RecoveryGap,
  files: readonly number[],
  scanner: Scanner,
): Task<boolean> {
  try {
    for (const file of files) {
      const scan = yield* scanner.scan(file);
      if (scan?.damage !== undefined || (scan?.position?.last ?? 0) > gap.after) return true;
    }
    return false;
  } catch {
    // The read error may be transient, so keep the segment.
    return true;
  }
}
