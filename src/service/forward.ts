// Encodes the requests that a node forwards to a shard's primary, and their responses.

import {
  bytes,
  counter,
  encodedAs,
  flag,
  message,
  omittable,
  optional,
  outcome,
  since,
  struct,
  text,
  type ValueOf,
} from "../base/shape.js";
import type { CallMethod } from "../driver/peer-calls.js";
import { CacheError, errorCode } from "../model/cache-error.js";
import type { ClusterVersion } from "../model/cluster-version.js";
import { type DataReply, dataReply, dataRequest } from "../model/data-request.js";
import type { Epoch } from "../model/ids.js";
import { type ShardRecordView, shardRecord } from "./shard-record.js";

/** A request for the primary, with the epoch from the sender's map. */
const forward = struct({
  epoch: counter<Epoch>(),
  request: dataRequest,
  /** The caller's trace context, for the primary's log. */
  trace: omittable(since(2, optional(bytes), undefined), undefined),
});

export type ForwardResponse =
  | { readonly ok: true; readonly reply: DataReply }
  | { readonly ok: false; readonly error: CacheError; readonly shard: ShardRecordView | undefined };

const wireResponse = outcome(
  struct({ reply: dataReply }),
  struct({
    code: errorCode,
    message: text(),
    isIndeterminate: flag,
    shard: optional(shardRecord),
  }),
);

export const forwardResponseShape = encodedAs<ForwardResponse, ValueOf<typeof wireResponse>>(
  wireResponse,
  {
    to(response) {
      if (response.ok) return response;
      const { code, message: reason, outcome: outcomeKind } = response.error;
      const isIndeterminate = outcomeKind === "indeterminate";
      return { ok: false, code, message: reason, isIndeterminate, shard: response.shard };
    },
    from(response) {
      if (response.ok) return response;
      const { code, message: reason, isIndeterminate, shard } = response;
      const outcomeKind = isIndeterminate ? "indeterminate" : "refused";
      const details = shard === undefined ? {} : { details: shard };
      return {
        ok: false,
        error: new CacheError(code, reason, { outcome: outcomeKind, ...details }),
        shard,
      };
    },
  },
);

export const forwardRequest = message(forward);
export const forwardResponse = message(forwardResponseShape);

/** The forwarding method and codecs of one cluster version. */
export type ForwardFormat = {
  readonly method: Extract<CallMethod, `data${string}`>;
  readonly requestCodec: typeof forwardRequest;
  readonly responseCodec: typeof forwardResponse;
};

/**
 * The method identifies the version, since the messages carry none. One entry per version, in
 * order, up to the last that added a field.
 */
export const forwardFormats = [
  { method: "data", requestCodec: forwardRequest, responseCodec: forwardResponse },
  {
    method: "data-2",
    requestCodec: message(forward, undefined, 2),
    responseCodec: message(forwardResponseShape, undefined, 2),
  },
  {
    method: "data-3",
    requestCodec: message(forward, undefined, 3),
    responseCodec: message(forwardResponseShape, undefined, 3),
  },
  {
    method: "data-4",
    requestCodec: message(forward, undefined, 4),
    responseCodec: message(forwardResponseShape, undefined, 4),
  },
] as const satisfies readonly ForwardFormat[];

export function forwardFormatOf(version: ClusterVersion): ForwardFormat {
  return forwardFormats[Math.min(version, forwardFormats.length) - 1] ?? forwardFormats[0];
}
