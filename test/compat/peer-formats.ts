// The messages between running programs, by name. A node runs only beside the latest release, so
// they are compared only with the bytes of that one.

import { encodeFrame } from "../../jepsen-like/world/encode-frame.js";
import { Reader } from "../../src/base/binary.js";
import { decodeLeaseMessage, encodeLeaseMessage } from "../../src/core/control/lease/message.js";
import { decodeMessage, encodeMessage } from "../../src/core/raft/codec.js";
import { decodeFrame, type ReplicationFrame } from "../../src/core/replication/codec.js";
import type { StreamRecord } from "../../src/core/replication/message.js";
import { bytesOfRecord, decodeStreamRecord } from "../../src/core/replication/stream-record.js";
import {
  decodeResponse as decodeSubmitAnswer,
  encodeResponse as encodeSubmitAnswer,
} from "../../src/driver/raft/submitter.js";
import { controlPlaneRequest, voterResponse } from "../../src/driver/raft/voter-changes.js";
import { cache } from "../../src/gen/messages.js";
import { ItemRun } from "../../src/model/item-run.js";
import { relayRequest, relayResponse } from "../../src/model/relay.js";
import { PreparedCall } from "../../src/redis/steps.js";
import { readIndexResponse } from "../../src/service/admin/control-reader.js";
import { statsRequest, statsResponse } from "../../src/service/admin/namespace-statistics.js";
import { nodeReport } from "../../src/service/admin/node-report.js";
import { transferResponse } from "../../src/service/admin/transfer-report.js";
import { forwardRequest, forwardResponse } from "../../src/service/forward.js";
import {
  decodeRequest,
  deliveryResponse,
  encodeRequest,
} from "../../src/service/invalidation/delivery-message.js";
import { closedRounds, invalidateRequest } from "../../src/service/invalidation/fan-out-message.js";
import { traceRequest, traceResponse } from "../../src/service/invalidation/receipts.js";
import { positionRequest, positionResponse } from "../../src/service/shard-availability.js";
import { invalidationResultsFormat, runFormat } from "./batch-formats.js";
import { callFormat, responseFormat } from "./call-formats.js";
import type { Format } from "./format.js";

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

export const peerFormats: Readonly<Record<string, Format>> = {
  lease: { encode: encodeLeaseMessage, decode: decodeLeaseMessage },
  raft: { encode: encodeMessage, decode: decodeMessage },
  replication,
  call: callFormat,
  answer: responseFormat,
  forward: forwardRequest,
  "forward-answer": forwardResponse,
  "step-call": {
    encode: (step) => new PreparedCall(step).encode(),
    decode: (bytes) => PreparedCall.decode(bytes).step,
  },
  "import-question": relayRequest,
  "import-answer": relayResponse,
  "submit-answer": { encode: encodeSubmitAnswer, decode: decodeSubmitAnswer },
  "voter-wish": controlPlaneRequest,
  "voter-answer": voterResponse,
  invalidate: invalidateRequest,
  "invalidate-answer": invalidationResultsFormat,
  "rounds-closed": closedRounds,
  "position-question": positionRequest,
  position: positionResponse,
  "read-index": readIndexResponse,
  status: nodeReport,
  run: runFormat,
  transfers: transferResponse,
  reach: { encode: encodeRequest, decode: decodeRequest },
  "reach-answer": deliveryResponse,
  "receipt-question": traceRequest,
  receipt: traceResponse,
  "namespace-stats": statsRequest,
  "namespace-stats-answer": statsResponse,
  "session-request": protobufFormat(cache.v1.SessionRequest),
  "session-response": protobufFormat(cache.v1.SessionResponse),
  "peer-frame": protobufFormat(cache.v1.PeerFrame),
};
