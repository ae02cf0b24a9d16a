// The peer messages that carry an invalidation to a node's primaries, and their results back.
// Hot path: `npm run bench -- mix`.

import { Reader, Writer } from "../../base/binary.js";
import {
  bits8,
  counter,
  encodedAs,
  enumOf,
  list,
  message,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import {
  type InvalidateShardRequest,
  invalidationRound,
  slotRange,
} from "../../model/data-request.js";
import type { Epoch, MapVersion } from "../../model/ids.js";
import type { Shard } from "../../model/shard-map.js";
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
  /** From bit 0: soft, local, gap, skip, barrier, reloadable only, repeat, CDC. */
  flags: bits8,
  wait: enumOf(["PRIMARY", "IN_SYNC"]),
  parts: list(struct({ epoch: counter<Epoch>(), slots: slotRange })),
  round: optional(invalidationRound),
  closed: roundIds,
});

const localityBits: Readonly<Record<string, number>> = { gap: 4, repeat: 64, cdc: 128 };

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
    const scope = local ? 2 | (localityBits[String(local)] ?? 0) : 0;
    const flags = mode | scope | skips;
    return { namespace, tags, flags, wait, parts, round, closed };
  },
  from({ parts, flags, namespace, tags, wait, round, closed }) {
    const plain = { kind: "invalidate", namespace, tags, wait, soft: (flags & 1) !== 0 } as const;
    const local = flags & 4 ? "gap" : flags & 64 ? "repeat" : flags & 128 ? "cdc" : true;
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

const status = { refused: 0, indeterminate: 1, confirmed: 2, delivered: 3 } as const;

/** @param isUrgent whether this node needs to know without delay when the round ends */
export function encodeResults(
  parts: readonly ReceiptPart[],
  at: MapVersion,
  isUrgent: boolean,
): Uint8Array {
  const writer = new Writer(16 + 10 * parts.length).bool(isUrgent).varint(at);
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

/**
 * Results are in request order, and confirm a shard only at the requested epoch. If the map
 * versions differ, the primary may have counted other replicas, so no part counts as delivered.
 */
export function decodeResults(
  payload: Uint8Array,
  requested: readonly Shard[],
  at: MapVersion,
): { readonly isUrgent: boolean; readonly results: PartResult[] } {
  const reader = new Reader(payload);
  const isUrgent = reader.bool();
  const isSameMap = reader.varint() === at;
  const results = requested.map((shard): PartResult => {
    const code = reader.u8();
    if (code < status.confirmed) return code === status.refused ? "refused" : "indeterminate";
    const isDelivered = isSameMap && code === status.delivered;
    return confirmedPart(shard, reader.varint(), reader.varint(), isDelivered);
  });
  reader.end();
  return { isUrgent, results };
}
