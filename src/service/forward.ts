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
} from "../base/schema.js";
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

/** A peer method and the version of its encoding, which the messages themselves do not carry. */
export type CallFormat = { readonly method: CallMethod; readonly version: ClusterVersion };

/** Returns the newest of `formats`, which are in ascending order, that a cluster may use. */
export function formatAt<Format extends CallFormat>(
  formats: readonly [Format, ...Format[]],
  version: ClusterVersion,
): Format {
  return formats.findLast((format) => format.version <= version) ?? formats[0];
}

export type ForwardFormat = CallFormat & {
  readonly requestCodec: typeof forwardRequest;
  readonly responseCodec: typeof forwardResponse;
};

function forwardFormat(method: CallMethod, version: ClusterVersion): ForwardFormat {
  const requestCodec = message(forward, undefined, version);
  const responseCodec = message(forwardResponseShape, undefined, version);
  return { method, version, requestCodec, responseCodec };
}

/**
 * A version that adds a field to requests or replies needs an entry here, and in the tables of
 * forward-batches.ts, ordered-requests.ts and nearby-reads.ts.
 */
export const forwardFormats = [
  forwardFormat("data", 1),
  forwardFormat("data-2", 2),
  forwardFormat("data-3", 3),
  forwardFormat("data-4", 4),
  forwardFormat("data-6", 6),
  forwardFormat("data-7", 7),
  forwardFormat("data-8", 8),
  forwardFormat("data-10", 10),
] as const;

export function forwardFormatOf(version: ClusterVersion): ForwardFormat {
  return formatAt(forwardFormats, version);
}
