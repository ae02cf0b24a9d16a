// Applies, as background work, the chunks in which a new or outdated replica receives all items of
// its shard. A chunk has a fixed place in its shard's stream, so later records wait behind it,
// which the replica cannot tell from a network delay. Only incomplete replicas have a queue, and no
// write waits for their acknowledgements.

import { cloneMessage } from "../../core/replication/codec.js";
import type { Append, Changes, Chunk, ReplicationMessage } from "../../core/replication/message.js";
import { estimatedSize } from "../../core/replication/stream-record.js";
import { ItemRun } from "../../model/item-run.js";
import { limits } from "../../model/limits.js";
import type { Member } from "../../model/shard-map.js";
import type { Background, Job } from "../background.js";

/**
 * The limit of a replica's queue, which is twice the sender's window for chunks. The excess is
 * applied at once, so that a replica under heavy writes does not fall out of its primary's log.
 */
const queuedBytesMax = 4 * limits.catchUpChunkBytes;
/** The size charged for a message without its contents. */
const messageBytes = 256;
/** A replica acknowledges after this many bytes, a quarter of that window. */
const bytesPerAck = limits.catchUpChunkBytes / 2;

type Entry = {
  readonly from: Member;
  readonly message: Append | Changes | Chunk;
  readonly bytes: number;
};

/** The first entry is always a chunk. */
type Queue = { readonly entries: Entry[]; bytes: number; unackedBytes: number };

type IncomingSnapshotsDeps<Target> = {
  readonly background: Background;
  readonly isComplete: (target: Target) => boolean;
  readonly deliver: (target: Target, from: Member, message: ReplicationMessage) => void;
  readonly acknowledge: (target: Target) => void;
};

export class IncomingSnapshots<Target> implements Job {
  readonly priority = "normal";
  readonly #deps: IncomingSnapshotsDeps<Target>;
  readonly #queues = new Map<Target, Queue>();

  constructor(deps: IncomingSnapshotsDeps<Target>) {
    this.#deps = deps;
  }

  /**
   * Queues a copy of a message that must wait. Returns false if the caller must deliver it, in
   * which case all earlier ones have been delivered.
   */
  hold(target: Target, from: Member, message: ReplicationMessage): boolean {
    const isChunk = message.kind === "chunk" || message.kind === "changes";
    if (!isChunk && (this.#queues.size === 0 || !this.#queues.has(target))) return false;
    const queue = this.#queues.get(target) ?? { entries: [], bytes: 0, unackedBytes: 0 };
    if ((!isChunk && message.kind !== "append") || this.#deps.isComplete(target)) {
      while (queue.entries.length > 0) this.#applyChunk(target, queue);
      return false;
    }
    const entry = entryOf(from, message);
    queue.entries.push(entry);
    queue.bytes += entry.bytes;
    this.#queues.set(target, queue);
    while (queue.bytes > queuedBytesMax) this.#applyChunk(target, queue);
    this.#deps.background.add(this);
    return true;
  }

  step(): boolean {
    const [first] = this.#queues;
    if (first !== undefined) this.#applyChunk(...first);
    return this.#queues.size > 0;
  }

  /** Delivers a chunk and the records behind it. */
  #applyChunk(target: Target, queue: Queue): void {
    const { entries } = queue;
    for (let entry = entries.shift(); entry !== undefined; entry = entries.shift()) {
      queue.bytes -= entry.bytes;
      queue.unackedBytes += entry.bytes;
      this.#deps.deliver(target, entry.from, entry.message);
      if (entries[0]?.message.kind !== "append") break;
    }
    if (entries.length > 0 && queue.unackedBytes < bytesPerAck) return;
    // It is now the next replica's turn.
    queue.unackedBytes = 0;
    this.#queues.delete(target);
    if (entries.length > 0) this.#queues.set(target, queue);
    this.#deps.acknowledge(target);
  }
}

function entryOf(from: Member, message: Entry["message"]): Entry {
  let bytes = messageBytes;
  if (message.kind === "append") {
    for (const record of message.records) bytes += estimatedSize(record);
    return { from, message: cloneMessage(message), bytes };
  }
  // Cloning the whole message would validate every item again.
  const items = new ItemRun(message.items.length, new Uint8Array(message.items.bytes));
  return { from, message: { ...message, items }, bytes: bytes + items.weight };
}
