// One entry of the replicated log. Raft does not interpret commands.

import { DecodeError } from "../../base/binary.js";
import { crc32c } from "../../base/checksum.js";
import {
  bytes,
  enumOf,
  intRange,
  message,
  type Shape,
  struct,
  type ValueOf,
} from "../../base/schema.js";
import type { LogIndex, Term } from "../../model/ids.js";

/** No valid index or term is higher. This leaves room for arithmetic (R8). */
const counterMax = 2 ** 52;
export const index = intRange<LogIndex>(0, counterMax);
export const term = intRange<Term>(0, counterMax);

/** An immutable log entry. */
const entry = struct({
  index,
  /** The term of the leader that created it. */
  term,
  /** A leader's first entry, a command of the state machine, or a membership. */
  kind: enumOf(["noop", "command", "membership"]),
  /** The command, the encoded membership, or nothing for a no-op. */
  data: bytes,
});
export type LogEntry = ValueOf<typeof entry>;

/** Prefixes an encoded value with its CRC-32C (R7). */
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

/** The per-entry overhead that counts towards the size limits. */
export const entryOverheadBytes = 32;

/** An entry's size as counted towards the size limits. */
export function entryBytes(entry: LogEntry): number {
  return entry.data.length + entryOverheadBytes;
}
