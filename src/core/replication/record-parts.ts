// Transfers a replication record in parts if it exceeds the message size limit (PROTOCOL §16). It
// remains one record with one sequence: a replica applies it only once it has all parts, so a
// failover never sees half of it. The parts obey the replica's flow control window, and their
// acknowledgements count as progress.

import { Reader } from "../../base/binary.js";
import type { Sequence } from "../../model/ids.js";
import type { RecordPart, StreamRecord } from "./message.js";
import { decodeStreamRecord } from "./stream-record.js";

/** The primary's side. It retains the record's bytes, even if the log drops them meanwhile. */
export class OutgoingRecord {
  readonly sequence: Sequence;
  readonly #encoded: Uint8Array;
  #sent = 0;
  #received = 0;

  constructor({
    sequence,
    encoded,
  }: { readonly sequence: Sequence; readonly encoded: Uint8Array }) {
    this.sequence = sequence;
    this.#encoded = encoded;
  }

  get isSent(): boolean {
    return this.#sent === this.#encoded.length;
  }

  get inFlightBytes(): number {
    return this.#sent - this.#received;
  }

  /** The next part. An empty one lets the replica notice that earlier ones were lost. */
  take(bytesMax: number): Pick<RecordPart, "sequence" | "offset" | "total" | "bytes"> {
    const offset = this.#sent;
    const bytes = this.#encoded.subarray(offset, offset + bytesMax);
    this.#sent += bytes.length;
    return { sequence: this.sequence, offset, total: this.#encoded.length, bytes };
  }

  /** Records the bytes that the replica has acknowledged. Returns whether the count advanced. */
  recordReceived(bytes: number): boolean {
    if (bytes <= this.#received || bytes > this.#sent) return false;
    this.#received = bytes;
    return true;
  }
}

/** The replica's side. */
export class IncomingRecord {
  readonly sequence: Sequence;
  received = 0;
  readonly #encoded: Uint8Array;

  constructor({ sequence, total }: RecordPart) {
    this.sequence = sequence;
    this.#encoded = new Uint8Array(total);
  }

  /** Returns false if an earlier part is missing. Duplicates are harmless. */
  add({ offset, total, bytes }: RecordPart): boolean {
    const end = offset + bytes.length;
    if (offset > this.received || total !== this.#encoded.length || end > total) return false;
    this.#encoded.set(bytes, offset);
    this.received = Math.max(this.received, end);
    return true;
  }

  /**
   * Returns undefined while parts are missing. @throws {DecodeError} when the record is malformed
   */
  decode(): StreamRecord | undefined {
    const encoded = this.#encoded;
    return this.received < encoded.length ? undefined : decodeStreamRecord(new Reader(encoded));
  }
}
