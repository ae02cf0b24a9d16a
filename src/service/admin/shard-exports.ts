// The node's side of `cachectl export rdb`. The caller pulls a shard's scan, interleaved with the
// records that were applied meanwhile, and replays both as a new replica would. So it ends up with
// the shard as of the last chunk, while the node only buffers the records between two requests.

import { Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { storedOutcome } from "../../core/cache/write/write-context.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { StreamRecord } from "../../core/replication/message.js";
import { encodeStreamRecord, estimatedSize } from "../../core/replication/stream-record.js";
import { frameKinds, type Position } from "../../driver/journal/segment-format.js";
import { affects } from "../../driver/journal/shard-journal.js";
import type { NodeDriver } from "../../driver/node.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { NamespaceId } from "../../model/ids.js";
import { itemRun } from "../../model/item-run.js";
import { limits } from "../../model/limits.js";
import { isUnevictableItem, type NamespaceConfig } from "../../model/namespace-config.js";
import type { Shard } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import { fewTagsMax } from "../../model/tag-limit.js";

/** See ExportShardRequest. */
export type ExportRequest = {
  readonly namespaces: readonly string[];
  readonly slot: number;
  readonly session: string;
  readonly part: number;
  readonly clusterVersion: number;
};

type ExportFrame = { readonly kind: number; readonly body: Uint8Array };

/** See ExportShardResponse. */
export type ExportPart = Position & {
  readonly session: string;
  readonly frames: ExportFrame[];
  readonly lastSlot: number;
  readonly progress: number;
  readonly done: boolean;
};

type Session = {
  readonly id: string;
  readonly names: string;
  /** The newest format that the caller reads. */
  readonly version: ClusterVersion;
  readonly ids: readonly NamespaceId[];
  /** The eviction policies of the namespaces, if the caller drops items with many tags. */
  readonly atRisk: ReadonlyMap<NamespaceId, NamespaceConfig["eviction"]>;
  /** How many such items it drops that eviction could drop too. */
  omitted: number;
  /** Whether it would drop an unevictable one. */
  isLossy: boolean;
  readonly shard: Shard;
  readonly driver: ShardDriver;
  readonly stopObserving: () => void;
  records: Writer;
  part: number;
  cursor: number;
  /** Where the scan ended. */
  end: Position | undefined;
  expiresAt: Instant;
};

const sessionsMax = 16;
const idleMs = 30_000;
/** For all sessions together. The largest record must fit. */
const bufferedBytesMax = limits.longStepBytesMax + limits.messageBytesMax;
/** These limits keep each request to a few milliseconds. */
const chunksPerPart = 8;
const partBytes = 1024 * 1024;

export class ShardExports {
  readonly #node: NodeDriver;
  readonly #sessions = new Map<string, Session>();

  constructor(node: NodeDriver) {
    this.#node = node;
    node.onTick((now) => {
      for (const session of this.#sessions.values())
        if (now >= session.expiresAt) this.#close(session);
    });
  }

  /** @throws {CacheError} if the caller must restart the shard's export */
  next(request: ExportRequest): ExportPart {
    const session = request.session === "" ? this.#open(request) : this.#resume(request);
    const { driver, shard, ids } = session;
    const { clock, logger } = this.#node.options.ports;
    const now = clock.now();
    session.expiresAt = after(now, idleMs);
    const frames: ExportFrame[] = [];
    if (session.part++ === 0)
      frames.push({
        kind: frameKinds.tables,
        body: driver.store.exportTables(ids, session.version),
      });
    const { replica } = driver;
    const position = session.end ?? {
      last: replica.last(),
      time: replica.shardTime(now),
      wall: clock.wall(),
    };
    if (session.end === undefined) frames.push(...scan(session, position));
    if (session.isLossy) {
      this.#close(session);
      const text = `this cachectl cannot export items with more than ${fewTagsMax} tags; update it`;
      throw invalid(text);
    }
    // Otherwise the export could contain writes that a failover rolls back.
    const done = session.end !== undefined && replica.acked() >= position.last;
    if (done) this.#close(session);
    if (done && session.omitted > 0) {
      const text = `an export omitted cached items with more than ${fewTagsMax} tags`;
      logger.warn(`${text}; update its cachectl`, { shard: shard.id, items: session.omitted });
    }
    const progress = session.cursor / scanEnd;
    return { session: session.id, frames, lastSlot: shard.slots.hi, progress, done, ...position };
  }

  #open({ namespaces, slot, clusterVersion }: ExportRequest): Session {
    const { state, options } = this.#node;
    if (clusterVersion < introducedIn.shardExports) {
      throw invalid("this cachectl is older than the cluster; update it");
    }
    const shard = state.shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
    if (shard === undefined) throw invalid(`no shard has slot ${slot}`);
    const driver = this.#node.shard(shard.id);
    if (driver === undefined || !driver.mayServe()) throw noPrimaryError(shard);
    const ids = namespaces.flatMap((name) => this.#namespaceIdIn(shard, name) ?? []);
    if (this.#sessions.size >= sessionsMax) {
      throw new CacheError("OVERLOADED", `a node exports at most ${sessionsMax} shards at a time`);
    }
    const populated = new Set(driver.store.populatedNamespaces());
    const atRisk = clusterVersion < introducedIn.manyTags ? [...state.namespaces.values()] : [];
    const session: Session = {
      id: options.ports.identity.unique(),
      names: namespaces.join(),
      version: clusterVersion,
      ids,
      atRisk: new Map(atRisk.map(({ id, config }) => [id, config.eviction])),
      omitted: 0,
      isLossy: false,
      shard,
      driver,
      stopObserving: driver.replica.observe((entry) => this.#buffer(session, entry)),
      records: new Writer(),
      part: 0,
      cursor: ids.some((id) => populated.has(id)) ? 0 : scanEnd,
      end: undefined,
      expiresAt: options.ports.clock.now(),
    };
    this.#sessions.set(session.id, session);
    return session;
  }

  /** Returns undefined if the namespace has no items in the shard. */
  #namespaceIdIn({ slots, recovery }: Shard, name: string): NamespaceId | undefined {
    const namespace = this.#node.state.namespaces.get(name);
    if (namespace === undefined) {
      throw unknownNamespace(name);
    }
    if (!hasItemsIn(namespace, slots)) return undefined;
    if (recovery === undefined || !namespace.config.durable) return namespace.id;
    const text = `namespace ${name} is recovering its durable data; see cachectl status`;
    throw new CacheError("NOT_ENOUGH_REPLICAS", text);
  }

  #resume({ session: id, part, namespaces }: ExportRequest): Session {
    const session = this.#sessions.get(id);
    // The caller's permissions were checked for the names in the request.
    if (session?.part !== part || session.names !== namespaces.join()) {
      throw new CacheError("OVERLOADED", "the export has fallen too far behind the shard's writes");
    }
    const { shard, driver } = session;
    const isSame = this.#node.shard(shard.id) === driver && driver.record?.epoch === shard.epoch;
    if (isSame && driver.mayServe()) return session;
    this.#close(session);
    throw noPrimaryError(shard);
  }

  #buffer(session: Session, entry: StreamRecord): void {
    if (entry.record.kind !== "time" && !affects(entry.record, session.ids)) return;
    // An earlier `cachectl` cannot decode this record, which affects only locks.
    const isUnknown = session.version < introducedIn.settledFlushes;
    if (isUnknown && entry.record.kind === "settle-flushes") return;
    let bytes = estimatedSize(entry);
    let slowest = session;
    for (const other of this.#sessions.values()) {
      bytes += other.records.length;
      if (other.records.length > slowest.records.length) slowest = other;
    }
    if (bytes > bufferedBytesMax) this.#close(slowest);
    if (!this.#sessions.has(session.id)) return;
    const { sequence, time, record } = entry;
    checkTagCounts(
      session,
      flattenRecord(record).filter((one) => one.kind === "set"),
    );
    const readable = inVersion(record, session.version);
    encodeStreamRecord(
      session.records,
      readable === record ? entry : { sequence, time, record: readable },
    );
  }

  #close({ id, stopObserving }: Session): void {
    stopObserving();
    this.#sessions.delete(id);
  }
}

/**
 * Backup jobs with the `cachectl` of an earlier release must keep working, so they get records
 * without the later fields and outcomes. None of these affects an item's value.
 */
function inVersion(record: DataRecord, version: number): DataRecord {
  if (record.kind === "dirty" && record.pending && version < introducedIn.pendingChanges) {
    return inVersion({ ...record, pending: undefined }, version);
  }
  if ("result" in record && record.result && version < introducedIn.largeResults) {
    return inVersion({ ...record, result: undefined }, version);
  }
  if (!("dedupe" in record) || !record.dedupe) return record;
  const isReloadableDelete = record.dedupe.outcome.status === "COPY_DELETED";
  if (version >= introducedIn[isReloadableDelete ? "reloadableDeletes" : "writeClaims"])
    return record;
  return { ...record, dedupe: { ...record.dedupe, outcome: storedOutcome } };
}

function checkTagCounts(
  session: Session,
  items: Iterable<{
    readonly namespace: NamespaceId;
    readonly tags: readonly string[];
    readonly expiresAt: number;
  }>,
): void {
  if (session.atRisk.size === 0) return;
  for (const { namespace, tags, expiresAt } of items) {
    if (tags.length <= fewTagsMax) continue;
    const eviction = session.atRisk.get(namespace) ?? "none";
    if (isUnevictableItem(eviction, expiresAt !== 0)) session.isLossy = true;
    else session.omitted++;
  }
}

/** The buffered records, then the next chunks, which already show their effects. */
function* scan(session: Session, position: Position): Iterable<ExportFrame> {
  yield { kind: frameKinds.records, body: session.records.finish() };
  session.records = new Writer();
  const { driver, ids } = session;
  let remainingBytes = partBytes;
  for (
    let chunks = 0;
    chunks < chunksPerPart && remainingBytes > 0 && session.cursor < scanEnd;
    chunks++
  ) {
    const { items, to } = driver.store.walkAll(session.cursor, remainingBytes, undefined, ids);
    checkTagCounts(session, items);
    const writer = new Writer(items.bytes.length + 8);
    itemRun.write(writer, items);
    yield { kind: frameKinds.items, body: writer.finish() };
    remainingBytes -= items.bytes.length;
    session.cursor = Math.min(to, scanEnd);
  }
  if (session.cursor < scanEnd) return;
  session.end = position;
  session.stopObserving();
  yield { kind: frameKinds.baseEnd, body: emptyBytes };
}

function noPrimaryError({ id }: Shard): CacheError {
  return new CacheError("NO_PRIMARY", `shard ${id} has no primary, or its primary changed`);
}
