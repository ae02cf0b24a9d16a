// Transfers a shard's metadata ("tables") in parts, at the start of a full resynchronization and at
// the end of a rewind. Tables can exceed the queue to a peer, which drops what does not fit.

import type { Instant } from "../../base/time.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { CatchUpPacer } from "./catch-up-pacer.js";
import type { MessageHead, Tables } from "./message.js";
import type { Outbox } from "./outbox.js";
import { OutgoingRecord } from "./record-parts.js";
import type { ReplicaData } from "./replica-data.js";

/** The size limit for received tables, far above that of any valid export. */
const tablesBytesMax = 1024 * 1024 * 1024;
const partsInFlightMax = 2;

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

/** One export of the tables, on its way to one replica. */
export class OutgoingTables {
  readonly parts: OutgoingRecord;
  readonly #to: Member;
  readonly #isFull: boolean;

  /** @param isFull true for a full resynchronization, false for a rewind */
  constructor(to: Member, { data }: CatchUpContext, isFull: boolean) {
    this.parts = new OutgoingRecord({ sequence: data.last, encoded: data.store.exportTables() });
    this.#to = to;
    this.#isFull = isFull;
  }

  /** Sends as many parts as the pacer and the window allow. */
  send(context: CatchUpContext): void {
    const { parts } = this;
    while (!parts.isSent && context.pacer.hasAllowance) {
      if (parts.inFlightBytes >= partsInFlightMax * context.chunkBytes) return;
      this.sendPart(context);
    }
  }

  /** Sends an empty part, so that the replica notices a lost part or repeats a lost ack. */
  probe(context: CatchUpContext): void {
    this.sendPart({ ...context, chunkBytes: 0 });
  }

  sendPart({ data, outbox, head, time, chunkBytes, pacer }: CatchUpContext): void {
    const { sequence: at, ...part } = this.parts.take(chunkBytes);
    // Replicas read only the last part's lineage, which in an old cluster is larger than a part.
    const lineage = this.parts.isSent ? data.lineage : [];
    pacer.spend(part.bytes.length);
    outbox.send(this.#to, {
      kind: "tables",
      ...head,
      full: this.#isFull,
      at,
      time,
      lineage,
      ...part,
    });
  }
}

/**
 * Sends the tables to a rewinding replica at once, since writes may be waiting for it.
 * @param bytesMax beyond this the replica abandons the rewind, so the rest is not sent
 */
export function sendRewindTables(
  { member }: { readonly member: Member },
  context: CatchUpContext,
  bytesMax: number,
): void {
  const tables = new OutgoingTables(member, context, false);
  do tables.sendPart(context);
  while (!tables.parts.isSent && tables.parts.inFlightBytes <= bytesMax);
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

  /** The bytes that have arrived without a gap. */
  get received(): number {
    return this.#filled;
  }

  get hasStarted(): boolean {
    return this.#at !== undefined;
  }
}
