// The peer messages that carry an invalidation to a node's primaries, and their results back.
// Hot path: `npm run bench -- mix`.

import { Reader, Writer } from "../../base/binary.js";
import {
  bits8,
  bytes,
  counter,
  encodedAs,
  enumOf,
  flag,
  list,
  message,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type { CallMethod } from "../../driver/peer-calls.js";
import {
  type InvalidateShardRequest,
  invalidationRound,
  slotRange,
} from "../../model/data-request.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { Epoch, MapVersion } from "../../model/ids.js";
import type { Shard } from "../../model/shard-map.js";
import { type ForwardResponse, forwardResponse, forwardResponseShape } from "../forward.js";
import { confirmedPart, type ReceiptPart } from "./receipt-part.js";

/** The request fields common to all shards. */
export type SharedRequest = Omit<InvalidateShardRequest, "slots">;

export type FanOutRequest = {
  readonly request: SharedRequest;
  /** Whether a shard that cannot contain the tags may confirm without logging a record. */
  readonly maySkip: boolean;
  /** Whether such a confirmation must cover all earlier changes of the shard. */
  readonly isBarrier: boolean;
  /** The shards as in the sender's map. */
  readonly parts: readonly Pick<Shard, "epoch" | "slots">[];
  /** The sender's earlier rounds that have ended. */
  readonly closed?: readonly number[];
};

/** Spelled out for the usual request, since a spread copies its fields in the runtime. */
export function inRound(
  request: SharedRequest,
  round: NonNullable<SharedRequest["round"]>,
): SharedRequest {
  const { kind, namespace, tags, wait, soft = false, local, copyOnly } = request;
  return local || copyOnly ? { round, ...request } : { kind, namespace, tags, wait, soft, round };
}

const roundIds = list(counter());
export const closedRounds = message(roundIds);

const wireRequest = struct({
  namespace: text(),
  tags: list(text()),
  /**
   * Bit 0 = soft. From cluster version 4, 1 = local. From 5, 2 = gap, 3 = skip, 4 = barrier. From
   * 7, 5 = reloadable items only. From 10, 6 = repeat.
   */
  flags: bits8,
  wait: enumOf(["PRIMARY", "IN_SYNC"]),
  parts: list(struct({ epoch: counter<Epoch>(), slots: slotRange })),
  round: since(6, optional(invalidationRound), undefined),
  closed: since(6, roundIds, []),
});

const fanOutRequest = encodedAs<FanOutRequest, ValueOf<typeof wireRequest>>(wireRequest, {
  to({
    request: { namespace, tags, soft, wait, local, round, copyOnly },
    maySkip,
    isBarrier,
    parts,
    closed = [],
  }) {
    const skips = maySkip ? 8 | (isBarrier ? 16 : 0) : 0;
    const mode = (soft ? 1 : 0) | (copyOnly ? 32 : 0);
    const scope = (local ? 2 : 0) | (local === "gap" ? 4 : 0) | (local === "repeat" ? 64 : 0);
    const flags = mode | scope | skips;
    return { namespace, tags, flags, wait, parts, round, closed };
  },
  from({ parts, flags, namespace, tags, wait, round, closed }) {
    const plain = { kind: "invalidate", namespace, tags, wait, soft: (flags & 1) !== 0 } as const;
    const local = flags & 4 ? "gap" : flags & 64 ? "repeat" : true;
    const scoped: SharedRequest = flags & 2 ? { local, ...plain } : plain;
    const request = flags & 32 ? { copyOnly: true, ...scoped } : scoped;
    const maySkip = (flags & 8) !== 0;
    const isBarrier = (flags & 16) !== 0;
    if (round === undefined) return { request, maySkip, isBarrier, parts };
    return { request: inRound(request, round), maySkip, isBarrier, parts, closed };
  },
});

export const invalidateRequest = message(fanOutRequest);

/** The caller retries a failed part, so it needs only the outcome. */
export type PartResult = ReceiptPart | "refused" | "indeterminate";

/**
 * Results are in request order, and confirm a shard only at the requested epoch. If the map
 * versions differ, the primary may have counted other replicas, so no part counts as delivered.
 */
type ResponseFormat = {
  readonly method: CallMethod;
  readonly requestCodec: typeof invalidateRequest;
  /** @param isUrgent whether this node needs to know without delay when the round ends */
  encode(parts: readonly ReceiptPart[], mapVersion: MapVersion, isUrgent?: boolean): Uint8Array;
  isUrgent?(payload: Uint8Array): boolean;
  decode(payload: Uint8Array, requested: readonly Shard[], mapVersion: MapVersion): PartResult[];
};

const status = { refused: 0, indeterminate: 1, confirmed: 2, delivered: 3 } as const;

function writeResults(writer: Writer, parts: readonly ReceiptPart[], at: MapVersion): Uint8Array {
  writer.varint(at);
  for (const { error, isDelivered, sequence, achieved } of parts) {
    if (error !== undefined) writer.u8(status[error.outcome]);
    else
      writer
        .u8(isDelivered ? status.delivered : status.confirmed)
        .varint(sequence)
        .varint(achieved);
  }
  return writer.finishPooled();
}

function readResults(reader: Reader, requested: readonly Shard[], at: MapVersion): PartResult[] {
  const isSameMap = reader.varint() === at;
  const results = requested.map((shard): PartResult => {
    const code = reader.u8();
    if (code < status.confirmed) return code === status.refused ? "refused" : "indeterminate";
    const isDelivered = isSameMap && code === status.delivered;
    return confirmedPart(shard, reader.varint(), reader.varint(), isDelivered);
  });
  reader.end();
  return results;
}

const writerFor = ({ length }: readonly ReceiptPart[]): Writer => new Writer(16 + 10 * length);

const currentFormat: ResponseFormat = {
  method: "invalidate-6",
  requestCodec: message(fanOutRequest, undefined, 6),
  encode: (parts, at, isUrgent) => writeResults(writerFor(parts).u8(isUrgent ? 1 : 0), parts, at),
  isUrgent: (payload) => payload[0] === 1,
  decode(payload, requested, at) {
    const reader = new Reader(payload);
    reader.u8();
    return readResults(reader, requested, at);
  },
};

const v5Format: ResponseFormat = {
  method: "invalidate-5",
  requestCodec: invalidateRequest,
  encode: (parts, at) => writeResults(writerFor(parts), parts, at),
  decode: (payload, requested, at) => readResults(new Reader(payload), requested, at),
};

// Up to cluster version 4, each result is a full reply.

export const invalidateResponse = message(
  list(
    encodedAs<ForwardResponse, Uint8Array>(bytes, {
      to: forwardResponse.encode,
      from: forwardResponse.decode,
    }),
  ),
);
const v4Response = message(
  list(struct({ answer: forwardResponseShape, isDelivered: flag })),
  undefined,
  4,
);

function fullReply(part: ReceiptPart, mapVersion: MapVersion): ForwardResponse {
  const { shard, slots, epoch, sequence, achieved, error } = part;
  if (error !== undefined) return { ok: false, error, shard: undefined };
  const fence = { shard, epoch: epoch as Epoch, mapVersion, sequence };
  return { ok: true, reply: { kind: "invalidate", slots, sequence, achieved, fence } };
}

function resultOf(response: ForwardResponse, deliveredAt?: MapVersion): PartResult {
  if (!response.ok) return response.error.outcome;
  if (response.reply.kind !== "invalidate") return "indeterminate";
  const { fence, slots, achieved } = response.reply;
  const shard = { id: fence.shard, epoch: fence.epoch, slots };
  return confirmedPart(shard, fence.sequence, achieved, fence.mapVersion === deliveredAt);
}

const v4Format: ResponseFormat = {
  method: "invalidate-4",
  requestCodec: invalidateRequest,
  encode: (parts, at) =>
    v4Response.encode(
      parts.map((one) => ({ answer: fullReply(one, at), isDelivered: one.isDelivered })),
    ),
  decode: (payload, _requested, at) =>
    v4Response.decode(payload).map((one) => resultOf(one.answer, one.isDelivered ? at : undefined)),
};

const firstFormat: ResponseFormat = {
  method: "invalidate",
  requestCodec: invalidateRequest,
  encode: (parts, at) => invalidateResponse.encode(parts.map((part) => fullReply(part, at))),
  decode: (payload) => invalidateResponse.decode(payload).map((response) => resultOf(response)),
};

export const responseFormats: readonly ResponseFormat[] = [
  firstFormat,
  v4Format,
  v5Format,
  currentFormat,
];

export function responseFormatOf(clusterVersion: number): ResponseFormat {
  if (clusterVersion >= introducedIn.derivedFills) return currentFormat;
  if (clusterVersion >= introducedIn.tagSkips) return v5Format;
  return clusterVersion === introducedIn.fourthFanOutFormat ? v4Format : firstFormat;
}
