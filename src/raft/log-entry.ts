// One entry of the replicated log. Raft does not interpret commands.

import { DecodeError } from "../base/binary.js";
import { crc32c } from "../base/checksum.js";
import { bytes, message, type Shape, struct, type ValueOf, within, word } from "../base/shape.js";
import type { LogIndex, Term } from "../model/ids.js";

/** No valid index or term is higher. This leaves room for arithmetic (R8). */
const counterMax = 2 ** 52;
export const index = within<LogIndex>(0, counterMax);
export const term = within<Term>(0, counterMax);

/** Immutable. */
const entry = struct({
  index,
  /** The term of the leader that created it. */
  term,
  /** A leader's first entry, a command of the state machine, or a membership. */
  kind: word(["noop", "command", "membership"]),
  /** The command, the encoded membership, or nothing for a no-op. */
  data: bytes,
});
export type LogEntry = ValueOf<typeof entry>;

/** A value after its CRC-32C (R7). */
export function checksummed<T>(shape: Shape<T>, what: string): Shape<T> {
  const { encode, decode } = message(shape);
  return {
    write(writer, value) {
      const body = encode(value);
      writer.u32(crc32c(body)).bytes(body);
    },
    read(reader) {
      const checksum = reader.u32();
      const body = reader.bytes();
      // ⚑ entry-checksum
      if (crc32c(body) !== checksum) throw new DecodeError(`checksum mismatch in ${what}`);
      return decode(body);
    },
  };
}

/** An entry on disk and in messages. */
export const storedEntry = checksummed(entry, "entry");

/** The bytes that an entry counts for in the limits, besides its data. */
export const entryOverheadBytes = 32;

/** The bytes that an entry counts for in the limits. */
export function entryBytes(entry: LogEntry): number {
  return entry.data.length + entryOverheadBytes;
}
