// The peer messages that carry an invalidation to a node's primaries, and their results back.
// Hot path: bench:mix.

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
  struct,
  text,
  type ValueOf,
} from "../../base/shape.js";
import type { CallMethod } from "../../driver/peer-calls.js";
import { type InvalidateShardRequest, slotRange } from "../../model/data-request.js";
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
};

const wireRequest = struct({
  namespace: text(),
  tags: list(text()),
  /** Bit 0 = soft. From cluster version 4, 1 = local. From 5, 2 = gap, 3 = skip, 4 = barrier. */
  flags: bits8,
  wait: enumOf(["PRIMARY", "IN_SYNC"]),
  parts: list(struct({ epoch: counter<Epoch>(), slots: slotRange })),
});

export const invalidateRequest = message(
  encodedAs<FanOutRequest, ValueOf<typeof wireRequest>>(wireRequest, {
    to({ request: { namespace, tags, soft, wait, local }, maySkip, isBarrier, parts }) {
      const skips = maySkip ? 8 | (isBarrier ? 16 : 0) : 0;
      const flags = (soft ? 1 : 0) | (local ? 2 : 0) | (local === "gap" ? 4 : 0) | skips;
      return { namespace, tags, flags, wait, parts };
    },
    from({ parts, flags, namespace, tags, wait }) {
      const plain = { kind: "invalidate", namespace, tags, wait, soft: (flags & 1) !== 0 } as const;
      const local = flags & 4 ? "gap" : true;
      const request: SharedRequest = flags & 2 ? { local, ...plain } : plain;
      return { request, maySkip: (flags & 8) !== 0, isBarrier: (flags & 16) !== 0, parts };
    },
  }),
);

/** The caller retries a failed part, so it needs only the outcome. */
export type PartResult = ReceiptPart | "refused" | "indeterminate";

/**
 * Results are in request order, and confirm a shard only at the requested epoch. If the map
 * versions differ, the primary may have counted other replicas, so no part counts as delivered.
 */
type ResponseFormat = {
  readonly method: CallMethod;
  encode(parts: readonly ReceiptPart[], mapVersion: MapVersion): Uint8Array;
  decode(payload: Uint8Array, requested: readonly Shard[], mapVersion: MapVersion): PartResult[];
};

const status = { refused: 0, indeterminate: 1, confirmed: 2, delivered: 3 } as const;

const currentFormat: ResponseFormat = {
  method: "invalidate-5",
  encode(parts, mapVersion) {
    const writer = new Writer(16 + 10 * parts.length).varint(mapVersion);
    for (const { error, isDelivered, sequence, achieved } of parts) {
      if (error !== undefined) writer.u8(status[error.outcome]);
      else
        writer
          .u8(isDelivered ? status.delivered : status.confirmed)
          .varint(sequence)
          .varint(achieved);
    }
    return writer.finishPooled();
  },
  decode(payload, requested, mapVersion) {
    const reader = new Reader(payload);
    const isSameMap = reader.varint() === mapVersion;
    const results = requested.map((shard): PartResult => {
      const code = reader.u8();
      if (code < status.confirmed) return code === status.refused ? "refused" : "indeterminate";
      const isDelivered = isSameMap && code === status.delivered;
      return confirmedPart(shard, reader.varint(), reader.varint(), isDelivered);
    });
    reader.end();
    return results;
  },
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
  encode: (parts, at) =>
    v4Response.encode(
      parts.map((one) => ({ answer: fullReply(one, at), isDelivered: one.isDelivered })),
    ),
  decode: (payload, _requested, at) =>
    v4Response.decode(payload).map((one) => resultOf(one.answer, one.isDelivered ? at : undefined)),
};

const firstFormat: ResponseFormat = {
  method: "invalidate",
  encode: (parts, at) => invalidateResponse.encode(parts.map((part) => fullReply(part, at))),
  decode: (payload) => invalidateResponse.decode(payload).map((response) => resultOf(response)),
};

export const responseFormats: readonly ResponseFormat[] = [firstFormat, v4Format, currentFormat];

export function responseFormatOf(clusterVersion: number): ResponseFormat {
  if (clusterVersion >= introducedIn.tagSkips) return currentFormat;
  return clusterVersion === introducedIn.fourthFanOutFormat ? v4Format : firstFormat;
}
