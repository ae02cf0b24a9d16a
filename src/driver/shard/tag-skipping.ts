// Skips the tags of an invalidation that no item in a primary's shard can have (PROTOCOL §C3). The
// filter is built at the first invalidation, or once many tags were written, so that workloads
// without tags pay nothing.

import type { Instant } from "../../base/time.js";
import type { Replica } from "../../core/replication/replica.js";
import type { NamespaceId, Sequence, Slot } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import type { HashedTag } from "../../model/tag-skips.js";
import type { Background, Job } from "../background.js";
import type { ShardDriver } from "./shard-driver.js";

export type TagProbe = {
  readonly id: NamespaceId;
  readonly home: Slot;
  readonly tags: readonly HashedTag[];
  /** Whether the invalidation also confirms all earlier changes. */
  readonly isBarrier: boolean;
  readonly now: Instant;
  readonly filters: TagFilterBuilder;
};

const itemsPerStep = 64;
/** With fewer tags, a scan is short enough to start at the first invalidation. */
const earlyBuildTags = 8192;
/** More new tags than this between two checks indicate a bulk load. */
const bulkTags = 1000;
const noTags: readonly string[] = [];

/** Scans the items of primaries for their tag filters, as background work. */
export class TagFilterBuilder {
  readonly #background: Background;
  readonly #scanning = new Set<ShardDriver>();
  readonly #tagsAtLastCheck = new WeakMap<ShardDriver, number>();

  constructor(background: Background) {
    this.#background = background;
  }

  /** Call this every second. Until its filter is ready, a shard has to log every invalidation. */
  prepare(driver: ShardDriver, epoch: number): void {
    const { tagsWritten, hasFilter } = driver.store.skips;
    const added = tagsWritten - (this.#tagsAtLastCheck.get(driver) ?? 0);
    this.#tagsAtLastCheck.set(driver, tagsWritten);
    // The first filter waits for the end of a bulk load, which would outgrow it again and again.
    const isWorthwhile = tagsWritten >= earlyBuildTags && (hasFilter || added <= bulkTags);
    if (isWorthwhile && driver.fastPath.servesAt(epoch)) this.update(driver);
  }

  /** Requests a filter, and activates a finished one. */
  update(driver: ShardDriver): void {
    const base = this.request(driver);
    // Before the end of the scan, a replica or a journal may have items that the scan did not see.
    if (base > 0 && isFullyReplicated(driver.replica, base)) driver.store.skips.adopt();
  }

  /** Starts a scan if a filter is needed. Returns the base of a finished one, and otherwise 0. */
  request(driver: ShardDriver): Sequence {
    if (this.#scanning.has(driver)) return noSequence;
    const { skips } = driver.store;
    // The first step is all that a nearly empty shard needs.
    const base = skips.build(driver.replica.last(), itemsPerStep);
    if (!skips.isScanning) return base;
    this.#scanning.add(driver);
    this.#background.add(this.#job);
    return noSequence;
  }

  readonly #job: Job = { priority: "low", step: () => this.#step() };

  #step(): boolean {
    const [driver] = this.#scanning;
    if (driver === undefined) return false;
    const { store, replica } = driver;
    // A new epoch or a dropped store ends the scan.
    const isWanted = store.skips.isScanning && replica.role() === "primary";
    if (isWanted) store.skips.build(replica.last(), itemsPerStep);
    else this.#scanning.delete(driver);
    return this.#scanning.size > 0;
  }
}

/** Returns the tags that must be logged; undefined means all. The caller has checked the lease. */
export function skipTags(
  driver: ShardDriver,
  epoch: number,
  { id, home, tags, isBarrier, now, filters }: TagProbe,
): readonly string[] | undefined {
  const { record, fastPath, store, replica } = driver;
  if (record === undefined || !fastPath.servesAt(epoch)) return undefined;
  const { lo, hi } = record.slots;
  // ⚑ home-shard-logs
  if (lo <= home && home <= hi) return undefined;
  const { skips } = store;
  const last = replica.last();
  filters.update(driver);
  // Near caches need no record: their marks cover the whole log.
  // ⚑ barrier-awaits-replicas
  if (isBarrier && !isFullyReplicated(replica, last)) return undefined;
  let toLog: string[] | undefined;
  for (const tag of tags) {
    if (skips.skip(id, tag, last, now)) continue;
    toLog ??= [];
    toLog.push(tag.name);
  }
  return toLog ?? noTags;
}

/** Whether all replicas and the journal have the log up to `base`. */
function isFullyReplicated(replica: Replica, base: Sequence): boolean {
  // ⚑ filter-awaits-replicas
  return replica.acked() >= base && replica.status().replicas.every(({ acked }) => acked >= base);
}
