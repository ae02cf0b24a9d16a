// Runs a gRPC invalidation, for the unary method and for request streams.

import { cache } from "../../gen/messages.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import { FrameWriter } from "../../protocol/wire/frame-writer.js";
import { resultField } from "../../protocol/wire/reply-frames.js";
import type {
  InvalidationReceipt,
  InvalidationService,
} from "../../service/invalidation/invalidation.js";
import { reportsOutage } from "../../service/request-errors.js";
import type { ConnectedClient } from "../admission/connected-clients.js";
import { invalidateResponse, parseInvalidation, unreachedParts } from "./invalidate-translation.js";

export type Invalidations = Pick<InvalidationService, "invalidate">;

const emptyReceipt: InvalidationReceipt = {
  id: "",
  complete: true,
  parts: [],
  appliedMs: new Map(),
};

/**
 * @param done gets a complete receipt or an error, and in either case the parts
 * @throws {CacheError} when a field is out of range
 */
export function runInvalidation(
  invalidations: Invalidations,
  request: cache.v1.InvalidateRequest,
  {
    client,
    writable,
    ...call
  }: Parameters<typeof parseInvalidation>[1] & {
    readonly client?: ConnectedClient | undefined;
    readonly writable: AllowedNamespaces | undefined;
  },
  done: (result: InvalidationReceipt | CacheError, parts: InvalidationReceipt["parts"]) => void,
): void {
  const requested = parseInvalidation(request, call);
  if (!requested.wholeNamespace && requested.keys.length + requested.tags.length === 0) {
    done(emptyReceipt, []);
    return;
  }
  const startedAt = performance.now();
  invalidations.invalidate({ ...requested, sender: client, writable }, (result) => {
    const ms = performance.now() - startedAt;
    if (client?.isSlow(ms)) {
      const { namespace, namespaces, tags, keys } = requested;
      client.logSlow(namespaces ? undefined : namespace, ["invalidate", ...tags, ...keys], ms);
    }
    if (!result.ok) return done(result.error, []);
    const { receipt } = result;
    // A part for each key would fill the flow control window of a distant caller.
    const trimmed = request.fromLink ? { ...receipt, parts: [] } : receipt;
    done(receipt.complete ? trimmed : incompleteError(receipt), receipt.parts);
  });
}

/** Callers that were batched together share a receipt, so it is encoded once. */
const encoded = new FrameWriter();
let encodedReceipt: InvalidationReceipt | undefined;

/** Writes a complete receipt as a SessionResult. Hot path: `npm run bench -- mix`. */
export function writeReceipt(
  to: FrameWriter,
  tag: number,
  receipt: InvalidationReceipt,
  mapVersion: number,
): void {
  if (receipt !== encodedReceipt || receipt === emptyReceipt) encode(receipt, mapVersion);
  const start = to.begin(0x0a, encoded.length);
  to.uint(0x08, tag);
  to.bytes(resultField.invalidate * 8 + 2, encoded.written);
  to.end(start, encoded.length);
}

function encode(receipt: InvalidationReceipt, mapVersion: number): void {
  encodedReceipt = receipt;
  encoded.reset();
  for (const { shard, slots, epoch, sequence, achieved } of receipt.parts) {
    const part = encoded.begin(0x0a, 0);
    encoded.uint(0x08, shard);
    const range = encoded.begin(0x12, 0);
    encoded.uint(0x08, slots.lo);
    encoded.uint(0x10, slots.hi);
    encoded.end(range, 0);
    encoded.uint(0x18, epoch);
    encoded.uint(0x20, sequence);
    encoded.uint(0x28, achieved);
    encoded.uint(0x30, cache.v1.InvalidatedShard.Outcome.DONE);
    encoded.end(part, 0);
  }
  const rest = invalidateResponse({ ...receipt, parts: [] }, mapVersion);
  encoded.raw(cache.v1.InvalidateResponse.encode(rest).finish());
}

/** The maximum number of nodes and near caches that an error names. */
const listedNamesMax = 8;

/** Some shards were not reached. Their items may or may not be invalidated. */
function incompleteError(receipt: InvalidationReceipt): CacheError {
  const parts = receipt.parts.filter((part) => part.error !== undefined);
  // List every node and near cache that may still hold stale values.
  const missing = [...new Set(parts.flatMap((part) => part.missing))];
  const others = missing.length - listedNamesMax;
  const names =
    missing.slice(0, listedNamesMax).join(", ") + (others > 0 ? ` and ${others} more` : "");
  const failed = parts.find((part) => part.missing.length === 0)?.error?.message;
  const reasons = [failed ?? [], missing.length > 0 ? `${names} did not confirm` : []].flat();
  const count = `${parts.length} of ${receipt.parts.length}`;
  const text = `invalidation was not confirmed on ${count} shards: ${reasons.join("; ")}`;
  const isUnavailable = parts.every(({ error }) => reportsOutage(error));
  const details = { unreached: unreachedParts(receipt), isUnavailable };
  return new CacheError("INDETERMINATE", text, { details });
}
