// Derives invalidation events for near caches from the primary's replication log, so subscribers
// need no buffers of their own. Recent records are decoded once for all of them.

import type { StreamEntry } from "../../core/replication/replication-log.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { AllowedNamespaces } from "../../model/access.js";
import type { DataRecord, LinkCause } from "../../model/data-record.js";
import { flattenRecord } from "../../model/data-record.js";
import type { Epoch, NamespaceId, Sequence, ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { SlotRange } from "../../model/shard-map.js";

/** One invalidation. It affects values that were read before its sequence. */
export type InvalidationEvent =
  /** The item, if its version is lower than the sequence. */
  | (EventFields & { readonly kind: "key"; readonly key: Uint8Array })
  /** Every item with the tag. */
  | (EventFields & { readonly kind: "tag"; readonly tag: string })
  | (EventFields & { readonly kind: "namespace" })
  /** Every item with a version above `after` and below the sequence: a failover lost its write. */
  | { readonly kind: "lost"; readonly after: Sequence; readonly sequence: Sequence };

type EventFields = {
  readonly namespace: string;
  readonly sequence: Sequence;
  /** Only for links: whether the items become stale instead of being removed. */
  readonly soft?: boolean;
  /** Only for links: whether it replaces unknown invalidations. */
  readonly gap?: boolean;
  /** Only for links. */
  readonly cause?: LinkCause | undefined;
};

/** Consecutive events of one namespace. Updates share runs, so that each is encoded once. */
export type EventRun = readonly InvalidationEvent[];

/** An update for one shard. Immutable, since subscribers at the same position share it. */
export type ShardUpdate = {
  readonly shard: ShardId;
  readonly epoch: Epoch;
  /** The subscriber is up to date through this sequence. */
  readonly sequence: Sequence;
  readonly events: readonly InvalidationEvent[];
  /** The same events in runs, if they come from the replication log. */
  readonly runs?: readonly EventRun[];
  /** Everything that the subscriber holds of the shard is stale. */
  readonly gap: boolean;
  /** Only in the first update of an epoch. */
  readonly slots: SlotRange | undefined;
  /** This node sends no more updates of the shard. */
  readonly ended: boolean;
};

/** The namespaces that a subscriber follows; undefined means all. */
export type NamespaceFilter = AllowedNamespaces | undefined;

/** A part of the log that was read. `next` is where the following part begins. */
export type LogBatch = {
  readonly from: number;
  readonly next: number;
  /** The namespaces with events in this part, by whether the update has those events. */
  readonly included: readonly string[];
  readonly excluded: readonly string[];
  readonly sequence: Sequence;
  /** Undefined when nothing was invalidated. */
  readonly update: ShardUpdate | undefined;
};

/** The records at the end of a log, whose events concern only subscribers of `namespaces`. */
export type AppendedRecords = Pick<LogBatch, "from" | "next" | "sequence"> & {
  readonly driver: ShardDriver;
  readonly epoch: Epoch;
  readonly namespaces: readonly string[];
};

/** The events of consecutive records, in all namespaces. */
type Segment = Pick<LogBatch, "next" | "sequence"> & {
  readonly runs: readonly EventRun[];
  readonly keyBytes: number;
  /** Whether it drops a namespace whose name is no longer known. */
  readonly gap: boolean;
};

/** The records and key bytes at which a segment or a part ends. */
const recordsPerPartMax = 4096;
const bytesPerPartMax = 64 * 1024;
/** The parts that are cached for other subscribers at the same position. */
const cachedPartsMax = 32;
/** The memory of one generation of segments, and the estimate for a record besides its keys. */
const generationBytesMax = 2 * 1024 * 1024;
const recordBytes = 256;
const namesMax = 2 * limits.namespacesMax;

type NamespaceInfo = { readonly name: string; readonly isCached: boolean; readonly asOf: Sequence };

/** Undefined if the event concerns all namespaces. */
function namespaceOf(event: InvalidationEvent | undefined): string | undefined {
  return event?.kind === "lost" ? undefined : event?.namespace;
}

/** Reads one shard's records for all its subscribers. */
export class ShardReader {
  readonly #shard: ShardId;
  readonly #reportsAll: boolean;
  readonly #namespaces = new Map<NamespaceId, NamespaceInfo>();
  /** When the names of the namespaces were last read. */
  #namesReadAt: { driver: ShardDriver; epoch: Epoch; configsLoggedTo: number } | undefined;
  /** The parts that were read while the log ended at `#partsEnd`. */
  #parts: LogBatch[] = [];
  #partsEnd = 0;
  /** Two generations of segments by their first index. They may outlive their records. */
  #segments = new Map<number, Segment>();
  #olderSegments = new Map<number, Segment>();
  #segmentBytes = 0;
  /** Where the next retained segment begins, and where {@link readAppended} continues. */
  #head: number | undefined;
  #appendedFrom: number | undefined;
  /** The replica at the last check: its driver, epoch, end of log, and whether it served. */
  #seen: ShardDriver | undefined;
  #seenEpoch: Epoch | undefined;
  #seenEnd: number | undefined;
  #seenServing = false;
  /** How much of the link log was acknowledged. */
  #seenLinks = 0;

  /** @param scope "all" is for Redis clients, which cache values regardless of `near_allowed` */
  constructor(shard: ShardId, scope: "near-allowed" | "all" = "near-allowed") {
    this.#reportsAll = scope === "all";
    this.#shard = shard;
  }

  /**
   * Whether there may be updates since the last call.
   * @param checksLease also checks whether a lease began or expired, which reads the clock
   */
  pollChanged(driver: ShardDriver | undefined, checksLease: boolean): boolean {
    const epoch = driver?.replica.epoch();
    const end = driver?.replica.records.end;
    const newestLink = driver?.store.links.newest ?? 0;
    const links = newestLink === 0 ? 0 : Math.min(newestLink, driver?.replica.acked() ?? 0);
    const isSame = driver === this.#seen && epoch === this.#seenEpoch && end === this.#seenEnd;
    const isNew = !isSame || links !== this.#seenLinks;
    if (!isNew && !checksLease) return false;
    const serving = driver?.mayServe() === true;
    if (!isNew && serving === this.#seenServing) return false;
    this.#seen = driver;
    this.#seenEpoch = epoch;
    this.#seenEnd = end;
    this.#seenLinks = links;
    this.#seenServing = serving;
    return true;
  }

  /**
   * Reads the names of the namespaces. Call it before a subscriber begins. Thousands may begin at
   * the same position, so the result is reused.
   */
  begin(driver: ShardDriver): void {
    const { configsLoggedTo } = driver;
    const epoch = driver.replica.epoch();
    if (this.#namesReadAt?.driver === driver && this.#namesReadAt.epoch === epoch) {
      if (this.#namesReadAt.configsLoggedTo === configsLoggedTo) return;
    } else this.#restartAt(undefined);
    this.#namesReadAt = { driver, epoch, configsLoggedTo };
    for (const { id, name, config } of driver.store.namespaces()) {
      const isCached = this.#reportsAll || config.nearAllowed;
      this.#namespaces.set(id, { name, isCached, asOf: driver.replica.last() });
    }
    // Delayed subscribers need the names of recently deleted namespaces, or they get a gap.
    for (const id of this.#namespaces.keys()) {
      if (this.#namespaces.size <= namesMax) break;
      if (driver.store.configOf(id) === undefined) this.#namespaces.delete(id);
    }
  }

  /**
   * Decodes and retains the records since the last call, which the log may drop before a delayed
   * subscriber reads them. Returns undefined if the change may concern every subscriber.
   */
  readAppended(driver: ShardDriver | undefined): AppendedRecords | undefined {
    if (driver === undefined || !this.#seenServing) return undefined;
    const [epoch, { end }] = [driver.replica.epoch(), driver.replica.records];
    if (this.#namesReadAt?.driver !== driver || this.#namesReadAt.epoch !== epoch) return undefined;
    const from = this.#appendedFrom ?? end;
    this.#head ??= end;
    this.#appendedFrom = end;
    const namespaces: string[] = [];
    let concernsAll = from === end;
    for (let next = from; next < end; ) {
      const segment = this.#segmentAt(driver, next);
      if (segment === undefined) {
        this.#restartAt(end);
        return undefined;
      }
      concernsAll ||= segment.gap;
      for (const run of segment.runs) {
        const namespace = namespaceOf(run[0]);
        if (namespace === undefined) concernsAll = true;
        else if (!namespaces.includes(namespace)) namespaces.push(namespace);
      }
      next = segment.next;
    }
    if (concernsAll) return undefined;
    return { driver, epoch, from, next: end, sequence: driver.replica.last(), namespaces };
  }

  /** Frees the segments from before the previous call. */
  rotate(): void {
    this.#parts = [];
    this.#olderSegments = this.#segments;
    this.#segments = new Map();
    this.#segmentBytes = 0;
  }

  #restartAt(index: number | undefined): void {
    this.#segments.clear();
    this.rotate();
    this.#head = index;
    this.#appendedFrom = index;
  }

  /** Reads from an index of the log. Returns undefined when the window no longer has it. */
  read(
    driver: ShardDriver,
    from: number,
    follows: (namespace: string) => boolean,
  ): LogBatch | undefined {
    const { end } = driver.replica.records;
    if (end !== this.#partsEnd) this.#parts = [];
    this.#partsEnd = end;
    for (const part of this.#parts) {
      if (part.from === from && part.included.every(follows) && !part.excluded.some(follows)) {
        return part;
      }
    }
    const part = this.#assemble(driver, from, follows);
    if (part !== undefined && this.#parts.push(part) > cachedPartsMax) this.#parts.shift();
    return part;
  }

  #assemble(
    driver: ShardDriver,
    from: number,
    follows: (namespace: string) => boolean,
  ): LogBatch | undefined {
    const end = Math.min(driver.replica.records.end, from + recordsPerPartMax);
    const [included, excluded] = [new Set<string>(), new Set<string>()];
    const runs: EventRun[] = [];
    const events: InvalidationEvent[] = [];
    let [next, sequence, gap] = [from, 0 as Sequence, false];
    for (let bytes = 0; next < end && bytes < bytesPerPartMax; ) {
      const segment = this.#segmentAt(driver, next);
      if (segment === undefined) return undefined;
      bytes += segment.keyBytes;
      if (next > from && bytes > bytesPerPartMax) break;
      ({ next, sequence } = segment);
      gap ||= segment.gap;
      for (const run of segment.runs) {
        const namespace = namespaceOf(run[0]);
        const isIncluded = namespace === undefined || follows(namespace);
        if (namespace !== undefined) (isIncluded ? included : excluded).add(namespace);
        if (!isIncluded) continue;
        runs.push(run);
        for (const event of run) events.push(event);
      }
    }
    const [shard, epoch] = [this.#shard, driver.replica.epoch()];
    const update =
      events.length > 0 || gap
        ? { shard, epoch, sequence, events, runs, gap, slots: undefined, ended: false }
        : undefined;
    return { from, next, included: [...included], excluded: [...excluded], sequence, update };
  }

  #retainedAt(index: number): Segment | undefined {
    return this.#segments.get(index) ?? this.#olderSegments.get(index);
  }

  #segmentAt(driver: ShardDriver, from: number): Segment | undefined {
    if (from !== this.#head) return this.#retainedAt(from) ?? this.#decode(driver, from);
    // Records that were never decoded may have created or changed a namespace.
    this.begin(driver);
    const segment = this.#decode(driver, from);
    if (segment === undefined) return undefined;
    if (this.#segmentBytes >= generationBytesMax) this.rotate();
    this.#segments.set(from, segment);
    this.#segmentBytes += segment.keyBytes + (segment.next - from) * recordBytes;
    this.#head = segment.next;
    return segment;
  }

  /** Decodes records, at most up to the next segment that can be shared. */
  #decode(driver: ShardDriver, from: number): Segment | undefined {
    const { records } = driver.replica;
    const end = Math.min(records.end, from + recordsPerPartMax);
    const runs: InvalidationEvent[][] = [];
    let [next, sequence, keyBytes, gap] = [from, 0 as Sequence, 0, false];
    for (; next < end && keyBytes < bytesPerPartMax; next++) {
      if (next > from && (next === this.#head || this.#retainedAt(next) !== undefined)) break;
      const entry = records.at(next);
      if (entry === undefined) return undefined;
      sequence = entry.sequence;
      const previous = () => records.at(next - 1)?.sequence ?? records.floor;
      const { record, unnamed } = entry;
      // ⚑ unnamed-drop-is-a-gap
      if (record.kind === "drop" && !this.#namespaces.has(record.namespace)) gap = true;
      // All changes of a step are in one message.
      // ⚑ near-cache-gets-whole-step
      const changes = flattenRecord(evictionAsDelete(record));
      for (const change of changes) {
        const event = this.#eventOf({ record: change, sequence, unnamed }, previous);
        if (event === undefined) continue;
        const run = runs.at(-1);
        if (run !== undefined && namespaceOf(run[0]) === namespaceOf(event)) run.push(event);
        else runs.push([event]);
        if (event.kind === "key") keyBytes += event.key.length;
      }
    }
    return { next, sequence, runs, keyBytes, gap };
  }

  /** The invalidation in a record. Expirations produce none: near caches know the TTL. */
  #eventOf(
    { record, sequence, unnamed }: Pick<StreamEntry, "record" | "sequence" | "unnamed">,
    previous: () => Sequence,
  ): InvalidationEvent | undefined {
    if (record.kind === "epoch") return { kind: "lost", after: previous(), sequence };
    // All values read earlier are now invalid.
    if (record.kind === "distrust") return { kind: "lost", after: 0 as Sequence, sequence };
    if (record.kind === "distrust-loaded" || record.kind === "distrust-copies") {
      // A record of several namespaces follows a `distrust`, which has covered them.
      const info = record.namespaces[0] && this.#namespaces.get(record.namespaces[0]);
      return info ? { kind: "namespace", namespace: info.name, sequence } : undefined;
    }
    if (!("namespace" in record)) return undefined;
    if (record.kind === "config") {
      const { name, config } = record;
      const isCached = this.#reportsAll || config.nearAllowed;
      // A subscriber that catches up must not restore an old setting for all others.
      if (sequence > (this.#namespaces.get(record.namespace)?.asOf ?? 0)) {
        this.#namespaces.set(record.namespace, { name, isCached, asOf: sequence });
      }
      const invalidatesAll = unnamed || !isCached;
      return invalidatesAll ? { kind: "namespace", namespace: name, sequence } : undefined;
    }
    const info = this.#namespaces.get(record.namespace);
    if (info === undefined) return undefined;
    const fields = { namespace: info.name, sequence };
    switch (record.kind) {
      case "set":
      case "delete":
      case "soften-key":
      case "touch":
        // A view of the key would retain the log's buffer, with all its values.
        return info.isCached
          ? { kind: "key", key: new Uint8Array(record.key), ...fields }
          : undefined;
      case "invalidate-tag":
        return info.isCached ? { kind: "tag", ...fields, tag: record.tag } : undefined;
      case "soften": {
        const target = record.tag === "" ? { kind: "namespace" } : { kind: "tag", tag: record.tag };
        return info.isCached ? ({ ...target, ...fields } as InvalidationEvent) : undefined;
      }
      case "invalidate-namespace":
      case "drop":
        return { kind: "namespace", ...fields };
      default:
        return undefined;
    }
  }
}

/** Tag invalidations and commands such as SREM log nothing for an absent key: no event follows. */
function evictionAsDelete(record: DataRecord): DataRecord {
  // ⚑ tracking-reports-eviction
  if (record.kind !== "evict") return record;
  return { kind: "delete", namespace: record.namespace, key: record.key };
}
