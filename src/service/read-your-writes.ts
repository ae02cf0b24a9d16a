// Read-your-writes consistency for one connection. A read without a mode follows its namespace's
// `read_mode` on every listener, and a replica serves it only once it has the connection's writes.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { type NamespaceRecord, readModeOf } from "../core/control/state/control-state.js";
import {
  type DataReply,
  type DataRequest,
  isRead,
  isReplicaRead,
  type ReplicaRead,
} from "../model/data-request.js";
import { type Sequence, slot } from "../model/ids.js";
import type { SlotRange } from "../model/shard-map.js";
import { slotCount, slotOf } from "../model/slot.js";
import { SlotSequences } from "../model/slot-sequences.js";

/** Groups of 64 slots take 2 KiB per connection. Tokens that clients hold depend on this size. */
const groupBits = 6;

export class ReadYourWrites extends SlotSequences {
  constructor() {
    super(groupBits);
  }

  /** Records a reply's sequence. Reads are recorded only in session mode. */
  recordReply(request: DataRequest, reply: DataReply): void {
    if (!("key" in request) || request.key === undefined || !("fence" in reply)) return;
    const isTracked =
      !isRead(request) || (isReplicaRead(request) && request.readMode === "session");
    if (!isTracked) return;
    this.note(slotOf(request.key), reply.fence.sequence);
  }

  /**
   * Applies the namespace's read mode to a read that specifies none.
   * @param shard the slots of the request's shard
   */
  withReadMode(
    namespace: NamespaceRecord | undefined,
    request: DataRequest,
    shard?: SlotRange,
  ): DataRequest {
    if (!isReplicaRead(request)) return request;
    const readMode = request.readMode ?? (namespace && readModeOf(namespace)) ?? "linearizable";
    if (readMode === "linearizable") return request;
    // ⚑ connection-reads-its-writes
    const atLeast = Math.max(request.atLeast ?? 0, this.#minSequence(request, shard)) as Sequence;
    if (request.readMode !== undefined || namespace === undefined) return { ...request, atLeast };
    const { maxStalenessMs } = namespace.config;
    return { ...request, readMode, atLeast, ...(readMode === "bounded" ? { maxStalenessMs } : {}) };
  }

  /** Serializes the history, for a client whose next request uses another connection. */
  token(): Uint8Array {
    const writer = new Writer(64);
    for (const [group, sequence] of this.groups()) writer.varint(group).varint(sequence);
    return writer.finish();
  }

  /** Adds the sequences of a token. A malformed token is ignored. */
  mergeToken(token: Uint8Array): void {
    const reader = new Reader(token);
    try {
      while (reader.remaining > 0) {
        const lo = reader.varint() * 2 ** groupBits;
        const sequence = reader.varint();
        if (lo >= slotCount) return;
        this.note(slot(lo), sequence);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }

  #minSequence(request: ReplicaRead, shard: SlotRange | undefined): Sequence {
    if (request.kind !== "scan") return this.requiredFor(slotOf(request.key));
    return this.requiredFor(shard?.lo ?? request.slot, shard?.hi);
  }
}
