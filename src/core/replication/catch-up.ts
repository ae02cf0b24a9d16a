// Sends and receives a full resynchronization (PROTOCOL §7): the shard's metadata, the hottest
// items, then a scan of all items. Each chunk is ordered in the stream at the sequence at which it
// was read.

import type { Instant } from "../../base/time.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { type HeldRange, type ScanChunk, scanEnd } from "../../model/shard-store.js";
import type { CatchUpPacer } from "./catch-up-pacer.js";
import type { MessageHead, Tables } from "./message.js";
import type { Outbox } from "./outbox.js";
import type { ReplicaProgress } from "./progress.js";
import type { ReplicaData } from "./replica-data.js";

/** The window of a scan, in chunks of the maximum size: one arrives while the other is applied. */
const chunksInFlightMax = 2;
/** A chunk is one step of background work on both sides, so it has about this many items. */
const itemsPerChunk = 56;
const chunkBytesMin = 4096;
/** The number of hot items that are sent to a new replica before the scan. */
const hottestMax = 4096;

/** A scratch buffer for all chunks, which is safe because `send` encodes synchronously (ADR 37). */
const buffer = new Uint8Array(2 * limits.catchUpChunkBytes);

/** The size limit for received tables, far above that of any valid export. */
const tablesBytesMax = 1024 * 1024 * 1024;

export type CatchUpContext = {
  readonly data: ReplicaData;
  readonly outbox: Outbox;
  readonly head: MessageHead;
  readonly time: ShardTime;
  readonly now: Instant;
  /** Bytes of one part or chunk. */
  readonly chunkBytes: number;
  readonly pacer: CatchUpPacer;
};

/**
 * Sends all tables as they are now, in parts.
 * @param full true at the start of a full catch-up, false at the end of a rewind's responses
 */
export function sendTables(
  progress: ReplicaProgress,
  context: CatchUpContext,
  full: boolean,
): void {
  const { data, outbox, head, time, chunkBytes } = context;
  const tables = data.store.exportTables();
  context.pacer.spend(tables.length);
  let offset = 0;
  do {
    const bytes = tables.subarray(offset, offset + chunkBytes);
    outbox.send(progress.member, {
      kind: "tables",
      ...head,
      full,
      at: data.last,
      time,
      lineage: data.lineage,
      offset,
      total: tables.length,
      bytes,
    });
    offset += bytes.length;
  } while (offset < tables.length);
}

/**
 * Sends chunks of the scan while few are in flight and the pacer allows. Call this only after the
 * replica was sent every record: a chunk belongs at the current end of the stream.
 */
export function sendChunks(progress: ReplicaProgress, context: CatchUpContext): void {
  const { data, outbox, head, time, now, chunkBytes, pacer } = context;
  const windowBytes = chunksInFlightMax * chunkBytes;
  while (progress.scanSent < scanEnd && progress.chunkBytesInFlight < windowBytes) {
    if (!pacer.hasAllowance || pacer.isPaused(progress.member.node, head.shard)) return;
    const from = progress.scanSent;
    const retained = progress.retained?.rangeAt(from, now);
    if (retained === "awaited" || !pacer.takeTurn(progress.member.node, head.shard)) return;
    const itemBytes = Math.ceil(progress.bytesScanned / Math.max(1, progress.itemsScanned));
    const bytes = Math.min(chunkBytes, Math.max(chunkBytesMin, itemsPerChunk * itemBytes));
    // Listing needs a turn: it takes milliseconds, and many shards start at once.
    progress.hottest ??= data.store.hottest(hottestMax);
    const chunk =
      progress.hottest.length > 0
        ? takeHottest(progress, data, bytes)
        : data.store.walk(from, bytes, retained ?? sentAhead(progress), buffer);
    const { items, skipped: kept, to } = chunk;
    const part = { ...head, at: data.last, from, to, time, items };
    if (retained === undefined) outbox.send(progress.member, { kind: "chunk", ...part });
    else outbox.send(progress.member, { kind: "changes", ...part, kept });
    // An empty chunk takes time too, and a huge item must not close the window by itself.
    progress.recordChunkSent(to, Math.min(chunkBytes, Math.max(bytes, items.weight)));
    pacer.spend(items.weight);
    progress.itemsScanned += items.length + (retained === undefined ? 0 : kept.length);
    progress.bytesScanned += items.weight;
  }
}

/** Items that the scan need not resend, because records have since kept them up to date. */
function sentAhead({ sentAhead: hashes }: ReplicaProgress): HeldRange | undefined {
  if (hashes.size === 0) return undefined;
  return { to: scanEnd, isHeld: (hash) => hashes.has(hash | 0) };
}

/**
 * Takes about `chunkBytes` of the hottest remaining items. The chunk also advances the scan by one
 * hash, so that its loss is detected.
 */
function takeHottest(
  progress: ReplicaProgress,
  data: ReplicaData,
  chunkBytes: number,
): Pick<ScanChunk, "items" | "skipped" | "to"> {
  const { scanSent: from, sentAhead, hottest = [] } = progress;
  const hashes = [from].concat(hottest);
  const { items, taken } = data.store.itemsAtHashes(hashes, chunkBytes, buffer);
  for (const hash of hashes.slice(0, taken)) sentAhead.add(hash | 0);
  progress.hottest = hashes.slice(taken);
  // ⚑ ahead-of-one-position
  return { items, skipped: [], to: from + 1 };
}

/** Reassembles the parts of a table export at a replica; parts of one export arrive in order. */
export class TablesAssembler {
  #at: Sequence | undefined;
  #bytes = new Uint8Array(0);
  #filled = 0;

  /** Returns the last part's message, with all bytes, once the export is complete. */
  add(part: Tables): Tables | undefined {
    if (part.offset === 0 && part.bytes.length <= part.total && part.total <= tablesBytesMax) {
      this.#at = part.at;
      this.#bytes = new Uint8Array(part.total);
      this.#filled = 0;
    }
    // ⚑ tables-of-one-export
    const isNext =
      part.at === this.#at &&
      part.total === this.#bytes.length &&
      part.offset === this.#filled &&
      part.offset + part.bytes.length <= part.total;
    if (!isNext) return undefined;
    this.#bytes.set(part.bytes, part.offset);
    this.#filled += part.bytes.length;
    if (this.#filled < part.total) return undefined;
    return { ...part, offset: 0, bytes: this.#bytes };
  }

  get hasStarted(): boolean {
    return this.#at !== undefined;
  }
}
