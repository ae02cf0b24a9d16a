// What one connection has written and read. Reads that name no mode follow their namespace's
// `read_mode` at every door; with this, copies near by never show a caller its own past.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { type NamespaceRecord, readModeOf } from "../control/state/control-state.js";
import {
  type CopyRead,
  type DataReply,
  type DataRequest,
  isCopyRead,
  isRead,
} from "../model/data-request.js";
import { type Sequence, type Slot, slot } from "../model/ids.js";
import { noSequence } from "../model/sequence.js";
import type { SlotRange } from "../model/shard-map.js";
import { slotCount, slotOf } from "../model/slot.js";

/** Slots that share a number. Where they are of two shards, more reads than must go home. */
const slotsPerGroup = 64;

type Part = { readonly slots: SlotRange; readonly sequence: number };

function groupOf(slot: Slot): number {
  return Math.floor(slot / slotsPerGroup);
}

export class ReadYourWrites {
  /** The greatest sequence of each group of slots. Many connections only read, and need none. */
  #greatest: Float64Array | undefined;

  /** The sequence that a copy must have to answer for the slots. */
  of(lo: Slot, hi: Slot = lo): Sequence {
    let greatest: number = noSequence;
    if (this.#greatest === undefined) return noSequence;
    for (let group = groupOf(lo); group <= groupOf(hi); group++) {
      greatest = Math.max(greatest, this.#greatest[group] ?? noSequence);
    }
    return greatest as Sequence;
  }

  /** Notes a reply. Reads count only where the namespace wants sessions. */
  answered(request: DataRequest, reply: DataReply): void {
    if (!("key" in request) || request.key === undefined || !("fence" in reply)) return;
    const isSeen = !isRead(request) || (isCopyRead(request) && request.readMode === "session");
    if (!isSeen) return;
    this.wrote(slotOf(request.key), reply.fence.sequence);
  }

  /** Notes a record of a key in this slot. */
  wrote(slot: Slot, sequence: number): void {
    this.#note({ lo: slot, hi: slot }, sequence);
  }

  /** Notes an invalidation. */
  invalidated(parts: readonly Part[]): void {
    for (const { slots, sequence } of parts) this.#note(slots, sequence);
  }

  /**
   * The request in the mode of its namespace, if it is a read that names none.
   * @param shard the slots of the request's shard
   */
  inModeOf(
    namespace: NamespaceRecord | undefined,
    request: DataRequest,
    shard?: SlotRange,
  ): DataRequest {
    if (!isCopyRead(request)) return request;
    const readMode = request.readMode ?? (namespace && readModeOf(namespace)) ?? "linearizable";
    if (readMode === "linearizable") return request;
    // ⚑ no-connection-reads-its-past
    const atLeast = request.atLeast || this.#before(request, shard);
    if (request.readMode !== undefined || namespace === undefined) return { ...request, atLeast };
    const { maxStalenessMs } = namespace.config;
    return { ...request, readMode, atLeast, ...(readMode === "bounded" ? { maxStalenessMs } : {}) };
  }

  /** Everything noted, for a client whose next request comes over another connection. */
  token(): Uint8Array {
    const writer = new Writer(64);
    for (const [group, sequence] of this.#greatest?.entries() ?? []) {
      if (sequence > noSequence) writer.varint(group).varint(sequence);
    }
    return writer.finish();
  }

  /** Notes what a token says. One that no reply gave counts for nothing. */
  remember(token: Uint8Array): void {
    const reader = new Reader(token);
    try {
      while (reader.remaining > 0) {
        const lo = reader.varint() * slotsPerGroup;
        const sequence = reader.varint();
        if (lo >= slotCount) return;
        this.#note({ lo: slot(lo), hi: slot(lo) }, sequence);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }

  #before(request: CopyRead, shard: SlotRange | undefined): Sequence {
    if (request.kind !== "scan") return this.of(slotOf(request.key));
    return this.of(shard?.lo ?? request.slot, shard?.hi);
  }

  #note({ lo, hi }: SlotRange, sequence: number): void {
    // Parts that have failed have none.
    if (sequence <= noSequence) return;
    this.#greatest ??= new Float64Array(slotCount / slotsPerGroup);
    for (let group = groupOf(lo); group <= groupOf(hi); group++) {
      this.#greatest[group] = Math.max(this.#greatest[group] ?? noSequence, sequence);
    }
  }
}
