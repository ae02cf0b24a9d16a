// Derives invalidation events for near caches from the primary's replication log, so subscribers
// need no separate buffer.

import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { AllowedNamespaces } from "../../model/access.js";
import type { DataRecord } from "../../model/data-record.js";
import { flattenRecord } from "../../model/data-record.js";
import type { Epoch, NamespaceId, Sequence, ShardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { StreamEntry } from "../../replication/replication-log.js";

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
};

/** An update for one shard. Immutable, since subscribers at the same position share it. */
export type ShardUpdate = {
  readonly shard: ShardId;
  readonly epoch: Epoch;
  /** The subscriber is up to date through this sequence. */
  readonly sequence: Sequence;
  readonly events: readonly InvalidationEvent[];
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
  readonly filter: NamespaceFilter;
  readonly sequence: Sequence;
  /** Undefined when nothing was invalidated. */
  readonly update: ShardUpdate | undefined;
};

/** The maximum records per read, and key bytes per message. */
const recordsPerPartMax = 4096;
const bytesPerPartMax = 64 * 1024;

type NamespaceInfo = { readonly name: string; readonly isCached: boolean };

/** Reads one shard's records for all its subscribers. */
export class ShardReader {
  readonly #shard: ShardId;
  readonly #reportsAll: boolean;
  readonly #namespaces = new Map<NamespaceId, NamespaceInfo>();
  /** When the names of the namespaces were last read. */
  #namesReadAt: { driver: ShardDriver; epoch: Epoch; configsLoggedTo: number } | undefined;
  /** The last part that was read. Most subscribers are at the same position. */
  #last: LogBatch | undefined;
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
    } else this.#last = undefined;
    this.#namesReadAt = { driver, epoch, configsLoggedTo };
    for (const { id, name, config } of driver.store.namespaces()) {
      this.#namespaces.set(id, { name, isCached: this.#reportsAll || config.nearAllowed });
    }
  }

  /** Reads from an index of the log. Returns undefined when the window no longer has it. */
  read(driver: ShardDriver, from: number, filter: NamespaceFilter): LogBatch | undefined {
    const last = this.#last;
    const { records } = driver.replica;
    if (last?.from === from && last.filter === filter && last.next === records.end) return last;
    const end = Math.min(records.end, from + recordsPerPartMax);
    const events: InvalidationEvent[] = [];
    let next = from;
    let sequence = 0 as Sequence;
    for (let bytes = 0; next < end && bytes < bytesPerPartMax; next++) {
      const entry = records.at(next);
      if (entry === undefined) return undefined;
      sequence = entry.sequence;
      const previous = () => records.at(next - 1)?.sequence ?? records.floor;
      const { record, unnamed } = entry;
      // All changes of a step are in one message.
      // ⚑ near-cache-gets-whole-step
      const changes = flattenRecord(evictionAsDelete(record));
      for (const change of changes) {
        const event = this.#eventOf({ record: change, sequence, unnamed }, previous);
        if (event === undefined) continue;
        if (event.kind !== "lost" && filter?.has(event.namespace) === false) continue;
        events.push(event);
        if (event.kind === "key") bytes += event.key.length;
      }
    }
    const position = { shard: this.#shard, epoch: driver.replica.epoch(), sequence };
    const updateDefaults = { gap: false, slots: undefined, ended: false };
    const update = events.length === 0 ? undefined : { events, ...position, ...updateDefaults };
    const part = { from, next, filter, sequence, update };
    this.#last = part;
    return part;
  }

  /** The invalidation in a record. Expirations produce none: near caches know the TTL. */
  #eventOf(
    { record, sequence, unnamed }: Pick<StreamEntry, "record" | "sequence" | "unnamed">,
    previous: () => Sequence,
  ): InvalidationEvent | undefined {
    if (record.kind === "epoch") return { kind: "lost", after: previous(), sequence };
    // All values read earlier are now invalid.
    if (record.kind === "distrust") return { kind: "lost", after: 0 as Sequence, sequence };
    if (!("namespace" in record)) return undefined;
    if (record.kind === "config") {
      const { name, config } = record;
      const isCached = this.#reportsAll || config.nearAllowed;
      this.#namespaces.set(record.namespace, { name, isCached });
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
        return info.isCached ? { kind: "key", ...fields, key: record.key } : undefined;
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
