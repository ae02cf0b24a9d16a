// The node's side of `cachectl export rdb`. The caller pulls a shard's scan, interleaved with the
// records that were applied meanwhile, and replays both as a new replica would. So it ends up with
// the shard as of the last chunk, while the node only buffers the records between two requests.

import { Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { awaitedImportText } from "../../core/control/state/awaited-imports.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { StreamRecord } from "../../core/replication/message.js";
import { encodeStreamRecord, estimatedSize } from "../../core/replication/stream-record.js";
import { frameKinds, type Position } from "../../driver/journal/segment-format.js";
import { affects } from "../../driver/journal/shard-journal.js";
import type { NodeDriver } from "../../driver/node.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { type ClusterVersion, supportedVersions } from "../../model/cluster-version.js";
import type { NamespaceId } from "../../model/ids.js";
import { itemRun } from "../../model/item-run.js";
import { limits } from "../../model/limits.js";
import type { Shard } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";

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
    const { clock } = this.#node.options.ports;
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
    // Otherwise the export could contain writes that a failover rolls back.
    const done = session.end !== undefined && replica.acked() >= position.last;
    if (done) this.#close(session);
    const progress = session.cursor / scanEnd;
    return { session: session.id, frames, lastSlot: shard.slots.hi, progress, done, ...position };
  }

  #open({ namespaces, slot, clusterVersion }: ExportRequest): Session {
    const { state, options } = this.#node;
    if (clusterVersion < supportedVersions.oldest) {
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
    const session: Session = {
      id: options.ports.identity.unique(),
      names: namespaces.join(),
      version: clusterVersion,
      ids,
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
    if (namespace.awaitsImport)
      throw new CacheError("NOT_ENOUGH_REPLICAS", awaitedImportText(name));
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
    let bytes = estimatedSize(entry);
    let slowest = session;
    for (const other of this.#sessions.values()) {
      bytes += other.records.length;
      if (other.records.length > slowest.records.length) slowest = other;
    }
    if (bytes > bufferedBytesMax) this.#close(slowest);
    if (this.#sessions.has(session.id)) encodeStreamRecord(session.records, entry);
  }

  #close({ id, stopObserving }: Session): void {
    stopObserving();
    this.#sessions.delete(id);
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
