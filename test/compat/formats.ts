// Every wire and storage format by name, with its current codec. Values are plain data, which the
// current code must encode to the same bytes as each release did.

import { encodeFrame } from "../../jepsen-like/world/encode-frame.js";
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
import { decodeLeaseMessage, encodeLeaseMessage } from "../../src/core/control/lease/message.js";
import { decodeMessage, encodeMessage } from "../../src/core/raft/codec.js";
import { decodeMembership, encodeMembership } from "../../src/core/raft/membership.js";
import {
  decodeEntry,
  decodeHardState,
  decodeSnapshot,
  encodeEntry,
  encodeHardState,
  encodeSnapshot,
} from "../../src/core/raft/record-codec.js";
import { decodeFrame, type ReplicationFrame } from "../../src/core/replication/codec.js";
import type { StreamRecord } from "../../src/core/replication/message.js";
import { bytesOfRecord, decodeStreamRecord } from "../../src/core/replication/stream-record.js";
import {
  decodeResponse as decodeSubmitAnswer,
  encodeResponse as encodeSubmitAnswer,
} from "../../src/driver/raft/submitter.js";
import { controlPlaneRequest, voterResponse } from "../../src/driver/raft/voter-changes.js";
import { cache } from "../../src/gen/messages.js";
import type { ClusterVersion } from "../../src/model/cluster-version.js";
import { decodeDataRecord, encodeDataRecord } from "../../src/model/data-record-codec.js";
import { shardId } from "../../src/model/ids.js";
import { ItemRun } from "../../src/model/item-run.js";
import { namespaceConfig } from "../../src/model/namespace-config.js";
import { relayRequest, relayResponse } from "../../src/model/relay.js";
import { SessionToken } from "../../src/model/session-token.js";
import { PreparedCall } from "../../src/redis/steps.js";
import { readIndexResponse } from "../../src/service/admin/control-reader.js";
import { statsRequest, statsResponse } from "../../src/service/admin/namespace-statistics.js";
import { nodeReportFormat } from "../../src/service/admin/node-report.js";
import { transferResponse } from "../../src/service/admin/transfer-report.js";
import { forwardFormats, forwardRequest, forwardResponse } from "../../src/service/forward.js";
import {
  decodeRequest,
  deliveryRequest,
  deliveryResponse,
  encodeRequest,
} from "../../src/service/invalidation/delivery-message.js";
import {
  closedRounds,
  invalidateRequest,
  invalidateResponse,
  responseFormatOf,
} from "../../src/service/invalidation/fan-out-message.js";
import { traceRequest, traceResponse } from "../../src/service/invalidation/receipts.js";
import { positionRequest, positionResponse } from "../../src/service/shard-availability.js";
import { invalidationResultsFormat, runFormat } from "./batch-formats.js";
import { callFormat, responseFormat } from "./call-formats.js";

/** How one kind of message or record is written and read. */
export type Format = {
  /** @param version the cluster version; newer fields are omitted */
  readonly encode: (value: never, version: ClusterVersion) => Uint8Array;
  /** @param version for formats that do not encode their version. Default: the first */
  readonly decode: (bytes: Uint8Array, version?: ClusterVersion) => unknown;
};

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

/** A generated protobuf message as plain fields. */
function protobufFormat(type: {
  encode(value: never): { finish(): Uint8Array };
  decode(bytes: Uint8Array): object;
}): Format {
  return {
    encode: (value) => type.encode(value).finish(),
    decode: (bytes) => toPlainObject(type.decode(bytes)),
  };
}

/** Converts a message and its nested messages to plain objects. */
function toPlainObject(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toPlainObject);
  if (value === null || typeof value !== "object" || value instanceof Uint8Array) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [name, toPlainObject(field)]),
  );
}

/** Records retain the bytes that they were decoded from. Removing those forces re-encoding. */
function withoutBytes(frame: ReplicationFrame): ReplicationFrame {
  const stripEncoded = (entry: StreamRecord): StreamRecord => {
    const { encoded: _, ...record } = decodeStreamRecord(new Reader(bytesOfRecord(entry)));
    return record;
  };
  const messages = frame.messages.map((message) =>
    message.kind === "append"
      ? { ...message, records: [...message.records].map(stripEncoded) }
      : message,
  );
  return { ...frame, messages };
}

/** Converts a scan's items between an ItemRun and the array that samples use. */
function withItems(
  frame: ReplicationFrame,
  convert: (items: ItemRun) => unknown,
): ReplicationFrame {
  const messages = frame.messages.map((one) =>
    one.kind === "chunk" || one.kind === "changes"
      ? { ...one, items: convert(one.items) as ItemRun }
      : one,
  );
  return { ...frame, messages };
}

const replication: Format = {
  encode: (frame: ReplicationFrame) => encodeFrame(withItems(frame, (all) => ItemRun.of([...all]))),
  decode: (bytes) => withItems(withoutBytes(decodeFrame(bytes)), (items) => [...items]),
};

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

/** Every format by its name in the fixture files. */
export const formats: Readonly<Record<string, Format>> = {
  command: { encode: encodeLoggedCommand, decode: decodeLoggedCommand },
  result: {
    encode: (result: CommandResult, version = 1) => resultFormat.encode(result, version),
    decode: (bytes: Uint8Array) => resultFormat.decode(bytes),
  },
  "control-state": { encode: encodeControlState, decode: decodeControlState },
  lease: { encode: encodeLeaseMessage, decode: decodeLeaseMessage },
  raft: { encode: encodeMessage, decode: decodeMessage },
  "raft-entry": { encode: encodeEntry, decode: decodeEntry },
  "raft-hard-state": { encode: encodeHardState, decode: decodeHardState },
  "raft-snapshot": { encode: encodeSnapshot, decode: decodeSnapshot },
  "raft-membership": { encode: encodeMembership, decode: decodeMembership },
  replication,
  record: embeddedFormat(encodeDataRecord, decodeDataRecord),
  "namespace-config": embeddedFormat(namespaceConfig.write, namespaceConfig.read),
  tables,
  call: callFormat,
  answer: responseFormat,
  forward: forwardRequest,
  "forward-answer": forwardResponse,
  "forward-2": forwardFormats[1].requestCodec,
  "forward-answer-2": forwardFormats[1].responseCodec,
  "forward-3": forwardFormats[2].requestCodec,
  "forward-answer-3": forwardFormats[2].responseCodec,
  "forward-4": forwardFormats[3].requestCodec,
  "forward-answer-4": forwardFormats[3].responseCodec,
  "forward-6": forwardFormats[4].requestCodec,
  "forward-answer-6": forwardFormats[4].responseCodec,
  "forward-7": forwardFormats[5].requestCodec,
  "forward-answer-7": forwardFormats[5].responseCodec,
  "forward-8": forwardFormats[6].requestCodec,
  "forward-answer-8": forwardFormats[6].responseCodec,
  "step-call": {
    encode: (step, version) => new PreparedCall(step, version).encode(),
    decode: (bytes) => PreparedCall.decode(bytes).step,
  },
  "import-question": relayRequest,
  "import-answer": relayResponse,
  "submit-answer": { encode: encodeSubmitAnswer, decode: decodeSubmitAnswer },
  "voter-wish": controlPlaneRequest,
  "voter-answer": voterResponse,
  invalidate: invalidateRequest,
  "invalidate-answer": invalidateResponse,
  "invalidate-answer-5": invalidationResultsFormat,
  "invalidate-6": responseFormatOf(6).requestCodec,
  "rounds-closed": closedRounds,
  "position-question": positionRequest,
  position: positionResponse,
  "read-index": readIndexResponse,
  status: nodeReportFormat(new Uint8Array()),
  "status-5": nodeReportFormat(Uint8Array.of(5)),
  "status-6": nodeReportFormat(Uint8Array.of(6)),
  "status-7": nodeReportFormat(Uint8Array.of(7)),
  run: runFormat,
  transfers: transferResponse,
  reach: deliveryRequest,
  "reach-3": { encode: encodeRequest, decode: decodeRequest },
  "reach-answer": deliveryResponse,
  "receipt-question": traceRequest,
  receipt: traceResponse,
  "namespace-stats": statsRequest,
  "namespace-stats-answer": statsResponse,
  "session-token": sessionToken,
  "session-request": protobufFormat(cache.v1.SessionRequest),
  "session-response": protobufFormat(cache.v1.SessionResponse),
  "peer-frame": protobufFormat(cache.v1.PeerFrame),
};

export function formatOf(name: string): Format {
  const format = formats[name];
  if (format === undefined) throw new Error(`no format ${name}`);
  return format;
}

/** An older sample with the newer fields added, as when a node decodes it from an older peer. */
export function upgradeSample(
  name: string,
  value: unknown,
  { from, to }: { readonly from: ClusterVersion; readonly to: ClusterVersion },
): unknown {
  const reread = (format: Format, one: unknown): unknown =>
    format.decode(format.encode(one as never, from), from);
  if (from === to) return value;
  if (name !== "tables") return reread(formatOf(name), value);
  const { records } = value as { records: readonly (readonly [number, number, unknown])[] };
  const format = formatOf("record");
  return { records: records.map(([at, time, record]) => [at, time, reread(format, record)]) };
}
