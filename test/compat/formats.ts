// Every storage format by name, with its current codec. Values are plain data, which the current
// code must encode to the same bytes as each release did.

import { Reader, Writer } from "../../src/base/binary.js";
import { createCacheEngine } from "../../src/core/cache/cache-engine.js";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
  resultFormat,
} from "../../src/core/control/codec.js";
import type { CommandResult } from "../../src/core/control/commands/command.js";
import { decodeMembership, encodeMembership } from "../../src/core/raft/membership.js";
import {
  decodeEntry,
  decodeHardState,
  decodeSnapshot,
  encodeEntry,
  encodeHardState,
  encodeSnapshot,
} from "../../src/core/raft/record-codec.js";
import type { ClusterVersion } from "../../src/model/cluster-version.js";
import { decodeDataRecord, encodeDataRecord } from "../../src/model/data-record-codec.js";
import { shardId } from "../../src/model/ids.js";
import { namespaceConfig } from "../../src/model/namespace-config.js";
import { SessionToken } from "../../src/model/session-token.js";
import type { Format } from "./format.js";
import { peerFormats } from "./peer-formats.js";

/** The format of a value that is embedded in other formats. */
function embeddedFormat<T>(
  write: (writer: Writer, value: T) => void,
  read: (reader: Reader) => T,
): Format {
  return {
    encode: (value, version) => {
      const writer = new Writer();
      // The first release had only one format version.
      if (version > 1) writer.withVersion(version);
      write(writer, value);
      return writer.finish();
    },
    decode: (bytes, version = 1) => {
      const reader = new Reader(bytes).withVersion(version);
      const value = read(reader);
      reader.end();
      return value;
    },
  };
}

/** A shard's tables. `encode` builds them by applying records, or re-exports decoded bytes. */
const tables: Format = {
  encode: (
    { records, read }: { records?: readonly [number, number, never][]; read?: Uint8Array },
    version,
  ) => {
    const engine = createCacheEngine();
    engine.setClusterVersion(version);
    const store = engine.open(shardId(0));
    if (read !== undefined) store.importTables(read);
    for (const [sequence, time, record] of records ?? []) {
      store.apply(sequence as never, record, time as never);
    }
    return store.exportTables();
  },
  decode: (read) => ({ read }),
};

const sessionToken: Format = {
  encode: ({ seen }: { seen: readonly [lo: number, hi: number, sequence: number][] }) => {
    const token = new SessionToken();
    for (const [lo, hi, sequence] of seen) {
      token.observe({ lo: lo as never, hi: hi as never }, sequence as never);
    }
    return token.bytes();
  },
  decode: (bytes) => {
    SessionToken.read(bytes);
    const reader = new Reader(bytes);
    const seen: number[][] = [];
    while (reader.remaining > 0) seen.push([reader.varint(), reader.varint(), reader.varint()]);
    return { seen };
  },
};

/** What outlives a process, by its name in the fixture files. Applications keep session tokens. */
export const storedFormats: Readonly<Record<string, Format>> = {
  command: { encode: encodeLoggedCommand, decode: decodeLoggedCommand },
  result: {
    encode: (result: CommandResult, version = 1) => resultFormat.encode(result, version),
    decode: (bytes: Uint8Array) => resultFormat.decode(bytes),
  },
  "control-state": { encode: encodeControlState, decode: decodeControlState },
  "raft-entry": { encode: encodeEntry, decode: decodeEntry },
  "raft-hard-state": { encode: encodeHardState, decode: decodeHardState },
  "raft-snapshot": { encode: encodeSnapshot, decode: decodeSnapshot },
  "raft-membership": { encode: encodeMembership, decode: decodeMembership },
  record: embeddedFormat(encodeDataRecord, decodeDataRecord),
  "namespace-config": embeddedFormat(namespaceConfig.write, namespaceConfig.read),
  tables,
  "session-token": sessionToken,
};

export const formats: Readonly<Record<string, Format>> = { ...storedFormats, ...peerFormats };

export function formatOf(name: string): Format {
  const format = formats[name];
  if (format === undefined) throw new Error(`no format ${name}`);
  return format;
}

/** An older sample with the newer fields added, as when a node reads it from an older file. */
export function upgradeSample(
  name: string,
  value: unknown,
  { from, to }: { readonly from: ClusterVersion; readonly to: ClusterVersion },
): unknown {
  const reread = (format: Format, one: unknown): unknown =>
    format.decode(format.encode(one as never, from), from);
  if (from === to || name in peerFormats) return value;
  if (name !== "tables") return reread(formatOf(name), value);
  const { records } = value as { records: readonly (readonly [number, number, unknown])[] };
  const format = formatOf("record");
  return { records: records.map(([at, time, record]) => [at, time, reread(format, record)]) };
}
