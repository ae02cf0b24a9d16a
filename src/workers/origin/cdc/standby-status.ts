// Encodes the standby status updates by which a replication client reports its WAL position to
// PostgreSQL.

import type { LogPosition } from "../../../core/changes/log-position.js";

export type StandbyStatus = {
  /**
   * The received WAL position. At shutdown, the server waits until clients have received all WAL.
   */
  readonly received: LogPosition;
  /** The position up to which the database may discard WAL; undefined means unchanged. */
  readonly confirmed: LogPosition | undefined;
  /** Whether to request an immediate reply. */
  readonly wantsResponse: boolean;
};

/** The PostgreSQL epoch (2000-01-01) in Unix milliseconds. */
const epochMs = 946_684_800_000;

/** Encodes a status update as CopyData messages. */
export function statusMessages({ received, confirmed, wantsResponse }: StandbyStatus): Buffer[] {
  // PostgreSQL counts clients with a position as standbys. With synchronous_standby_names = '*',
  // commits could wait for the worker, which waits until readers see them. So the last message
  // always reports no position ⚑.
  // ⚑ no-synchronous-standby
  const messages = [messageOf(received, 0n, wantsResponse)];
  if (confirmed !== undefined) messages.unshift(messageOf(received, confirmed, false));
  return messages;
}

function messageOf(received: LogPosition, flushed: LogPosition, wantsResponse: boolean): Buffer {
  const bytes = Buffer.alloc(34);
  bytes.write("r");
  bytes.writeBigUInt64BE(received, 1);
  // The flush and apply positions; 0 means none.
  bytes.writeBigUInt64BE(flushed, 9);
  bytes.writeBigUInt64BE(flushed, 17);
  bytes.writeBigInt64BE(BigInt(Date.now() - epochMs) * 1000n, 25);
  bytes.writeUInt8(wantsResponse ? 1 : 0, 33);
  return bytes;
}
