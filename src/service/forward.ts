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
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import { CacheError, errorCode } from "../model/cache-error.js";
import { type DataReply, dataReply, dataRequest } from "../model/data-request.js";
import type { Epoch } from "../model/ids.js";
import { type ShardRecordView, shardRecord } from "./shard-record.js";

/** A request for the primary, with the epoch from the sender's map. */
const forward = struct({
  epoch: counter<Epoch>(),
  request: dataRequest,
  /** The caller's trace context, for the primary's log. */
  trace: omittable(optional(bytes), undefined),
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

/**
 * The version in which peers encode requests and replies. Messages do not carry it, so a version
 * that adds a field needs new methods for single, batched, ordered and nearby requests.
 */
export const forwardVersion = 10;

export const forwardRequest = message(forward, undefined, forwardVersion);
export const forwardResponse = message(forwardResponseShape, undefined, forwardVersion);
