// Sends the items of a full resynchronization (PROTOCOL §7): the hottest, then a scan of all. Each
// chunk is ordered in the stream at the sequence at which it was read.

import { limits } from "../../model/limits.js";
import { type HeldRange, type ScanChunk, scanEnd } from "../../model/shard-store.js";
import type { ReplicaProgress } from "./progress.js";
import type { ReplicaData } from "./replica-data.js";
import type { CatchUpContext } from "./tables-transfer.js";

/** The window of a scan, in chunks of the maximum size: one arrives while the other is applied. */
const chunksInFlightMax = 2;
/** A chunk is one step of background work on both sides, so it has about this many items. */
const itemsPerChunk = 56;
const chunkBytesMin = 4096;
/** The number of hot items that are sent to a new replica before the scan. */
const hottestMax = 4096;

/** A scratch buffer for all chunks, which is safe because `send` encodes synchronously (ADR 37). */
const buffer = new Uint8Array(2 * limits.catchUpChunkBytes);

/**
 * Sends chunks of the scan while few are in flight and the pacer allows. Call this only after the
 * replica was sent every record: a chunk belongs at the current end of the stream.
 */
export function sendChunks(progress: ReplicaProgress, context: CatchUpContext): void {
  const { data, outbox, head, time, now, chunkBytes, pacer } = context;
  const windowBytes = chunksInFlightMax * chunkBytes;
  while (progress.scanSent < scanEnd && progress.chunkBytesInFlight < windowBytes) {
    if (!pacer.hasAllowance || pacer.isPaused(progress.member.node, head.shard)) return;
    const bytesMax = Math.min(chunkBytes, progress.remoteWindow?.sendableBytes(now) ?? chunkBytes);
    if (bytesMax === 0) return;
    const from = progress.scanSent;
    const retained = progress.retained?.rangeAt(from, now);
    if (retained === "awaited" || !pacer.takeTurn(progress.member.node, head.shard)) return;
    const itemBytes = Math.ceil(progress.bytesScanned / Math.max(1, progress.itemsScanned));
    const bytes = Math.min(bytesMax, Math.max(chunkBytesMin, itemsPerChunk * itemBytes));
    // Listing needs a turn: it takes milliseconds, and many shards start at once.
    progress.hottest ??= data.store.hottest(hottestMax);
    const chunk =
      progress.hottest.length > 0
        ? takeHottest(progress, data, bytes)
        : data.store.walk(from, bytes, retained ?? sentAhead(progress), buffer);
    const { items, skipped: kept, to } = chunk;
    const part = { ...head, at: data.last, from, to, time, items };
    // The replica may have lost or dropped an earlier chunk, so it checks every skipped item.
    // ⚑ skipped-items-are-checked
    if (kept.length === 0) outbox.send(progress.member, { kind: "chunk", ...part });
    else outbox.send(progress.member, { kind: "changes", ...part, kept });
    // An empty chunk takes time too, and a huge item must not close the window by itself.
    progress.recordChunkSent(to, Math.min(chunkBytes, Math.max(bytes, items.weight)), now);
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
 * hash, so that the replica can acknowledge it.
 */
function takeHottest(
  progress: ReplicaProgress,
  data: ReplicaData,
  chunkBytes: number,
): Pick<ScanChunk, "items" | "skipped" | "to"> {
  const { scanSent: from, sentAhead, hottest = [] } = progress;
  const hashes = [from].concat(hottest);
  const { items, taken } = data.store.itemsAtHashes(hashes, chunkBytes, buffer);
  if (data.store.checksSkippedItems) {
    for (const hash of hashes.slice(0, taken)) sentAhead.add(hash | 0);
  }
  progress.hottest = hashes.slice(taken);
  return { items, skipped: [], to: from + 1 };
}
