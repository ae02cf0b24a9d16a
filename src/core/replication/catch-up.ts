// Sends all items of a shard, in chunks, to a new or outdated replica while writes continue
// (PROTOCOL §7). Each chunk takes its place in the replication stream at the sequence at which it
// was read.

import { limits } from "../../model/limits.js";
import { scanEnd } from "../../model/shard-store.js";
import type { ReplicaProgress } from "./progress.js";
import type { CatchUpContext } from "./tables-transfer.js";

/** The window of a scan, in chunks of the maximum size: one arrives while the other is applied. */
const chunksInFlightMax = 2;
/** A chunk is one step of background work on both sides, so it has about this many items. */
const itemsPerChunk = 56;
const chunkBytesMin = 4096;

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
    const { items, skipped: kept, to } = data.store.walk(from, bytes, retained, buffer);
    const part = { ...head, at: data.last, from, to, time, items };
    if (kept.length === 0) outbox.send(progress.member, { kind: "chunk", ...part });
    else outbox.send(progress.member, { kind: "changes", ...part, kept });
    // An empty chunk takes time too, and a huge item must not close the window by itself.
    progress.recordChunkSent(to, Math.min(chunkBytes, Math.max(bytes, items.weight)), now);
    pacer.spend(items.weight);
    progress.itemsScanned += items.length + kept.length;
    progress.bytesScanned += items.weight;
  }
}
