// Translates gRPC invalidation requests, receipts and traces. An incomplete receipt becomes an
// error that lists the shards that did not confirm.

import { cache } from "../../gen/messages.js";
import { assertValid, countProblem } from "../../model/argument-check.js";
import type { Locality } from "../../model/data-request.js";
import { slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import type { Invalidation, InvalidationReceipt } from "../../service/invalidation/invalidation.js";
import type { ReceiptPart } from "../../service/invalidation/receipt-part.js";
import type { Receipts, Trace } from "../../service/invalidation/receipts.js";
import { checkRange, keyField, namespaceName, requestError, tagsField } from "./request-fields.js";
import { type CallContext, unary } from "./unary.js";

const { Mode, Scope, Wait } = cache.v1.InvalidateRequest;
const { Outcome } = cache.v1.InvalidatedShard;

/** @throws {CacheError} when a field is out of range or not supported */
export function parseInvalidation(
  message: cache.v1.InvalidateRequest,
  call: Pick<Invalidation, "deadline" | "trace" | "waitsForFailover" | "isAwaited">,
): Invalidation {
  const { keys, tags } = message;
  const soft = message.mode === Mode.SOFT || message.mode === Mode.SOFTEN_COPY;
  const copyOnly =
    message.mode === Mode.DROP_COPY || message.mode === Mode.SOFTEN_COPY || undefined;
  if (!soft && !copyOnly && message.mode !== Mode.HARD)
    throw requestError(`unknown mode ${message.mode}; use HARD, SOFT, DROP_COPY or SOFTEN_COPY`);
  if (copyOnly && isWholeNamespace(message))
    throw requestError(`mode ${Mode[message.mode]} requires keys or tags`);
  if (message.slots.length > 0 && !(copyOnly && tags.length > 0))
    throw requestError("slots require tags, and mode DROP_COPY or SOFTEN_COPY");
  assertValid(countProblem("keys", keys.length, limits.invalidateTargetsMax));
  if (message.gap && !(message.local && isWholeNamespace(message))) {
    throw requestError("gap requires local and scope NAMESPACE");
  }
  return {
    namespace: namespaceName(message.namespace),
    namespaces: message.namespaces.length === 0 ? undefined : namespacesOf(message),
    keys: keys.map(keyField),
    tags: tagsField(tags, limits.invalidateTargetsMax),
    wholeNamespace: isWholeNamespace(message),
    soft,
    copyOnly,
    slots: message.slots.length === 0 ? undefined : slotsOf(message),
    wait: parseWait(message.wait),
    region: message.region,
    local: localityOf(message),
    fromLink: message.fromLink,
    deadline: call.deadline,
    trace: call.trace,
    waitsForFailover: call.waitsForFailover,
    isAwaited: call.isAwaited,
  };
}

function localityOf(message: cache.v1.InvalidateRequest): Locality {
  const { local, gap, cdc, repeat, ofWrite, keys } = message;
  if (gap) return "gap";
  if (local && cdc) return "cdc";
  return local && repeat && ofWrite && keys.length > 0 ? "write-repeat" : local;
}

function slotsOf({ slots }: cache.v1.InvalidateRequest): SlotRange[] {
  assertValid(countProblem("slots", slots.length, limits.invalidateTargetsMax));
  return slots.map((range) => {
    const lo = checkRange("slots.lo", range.lo ?? 0, 0, slotCount - 1);
    return { lo: slot(lo), hi: slot(checkRange("slots.hi", range.hi ?? 0, lo, slotCount - 1)) };
  });
}

function namespacesOf(message: cache.v1.InvalidateRequest): string[] {
  const { namespace, namespaces, keys } = message;
  if (keys.length > 0 || isWholeNamespace(message))
    throw requestError("namespaces require scope TAGS");
  assertValid(countProblem("namespaces", namespaces.length, limits.namespacesMax));
  return [...new Set([namespace, ...namespaces])].map((name) => namespaceName(name));
}

function isWholeNamespace({ scope, keys, tags, fromLink }: cache.v1.InvalidateRequest): boolean {
  if (scope === Scope.SCOPE_UNSPECIFIED) {
    if (keys.length > 0 || tags.length > 0) return false;
    if (fromLink) return true;
    // Neither guess is safe: the caller's list may be empty, or it may mean the whole namespace.
    throw requestError(
      "the request has no keys, tags or scope; set scope to KEYS or TAGS for a list that may be " +
        "empty, or to NAMESPACE to invalidate every item",
    );
  }
  if (![Scope.KEYS, Scope.TAGS, Scope.NAMESPACE].includes(scope)) {
    throw requestError(`unknown scope ${scope}; use KEYS, TAGS or NAMESPACE`);
  }
  if (keys.length > 0 && scope !== Scope.KEYS) throw requestError("keys require scope KEYS");
  if (tags.length > 0 && scope !== Scope.TAGS) throw requestError("tags require scope TAGS");
  return scope === Scope.NAMESPACE;
}

function parseWait(level: cache.v1.InvalidateRequest.Wait): Invalidation["wait"] {
  switch (level) {
    case Wait.PRIMARY:
      return "PRIMARY";
    case Wait.IN_SYNC:
    case Wait.WAIT_UNSPECIFIED:
      return "IN_SYNC";
    case Wait.REGION:
      return "REGION";
    case Wait.ALL:
      return "ALL";
    default:
      throw requestError(`unknown wait ${level}; use PRIMARY, IN_SYNC, REGION or ALL`);
  }
}

/** The receipt of a complete invalidation. */
export function invalidateResponse(
  receipt: InvalidationReceipt,
  mapVersion: number,
): cache.v1.InvalidateResponse.$Properties {
  const { id, parts, appliedMs, namespaces = [] } = receipt;
  return {
    id,
    namespaces: [...namespaces],
    shards: parts.map(partMessage),
    kept: [...(receipt.kept ?? [])],
    ...(receipt.isSkipped && { skipped: true }),
    existed: receipt.existed ?? null,
    appliedMs: Object.fromEntries(appliedMs),
    mapVersion,
  };
}

/** The shards that did not confirm, in slot order. */
export function unreachedParts(
  receipt: InvalidationReceipt,
): cache.v1.InvalidatedShard.$Properties[] {
  const failed = receipt.parts.filter((part) => part.error !== undefined);
  return failed.slice(0, limits.unreachedShardsMax).map(partMessage);
}

function partMessage(part: ReceiptPart): cache.v1.InvalidatedShard.$Properties {
  const { shard, slots, epoch, sequence, achieved, error, missing } = part;
  const failed = error?.outcome === "refused" ? Outcome.REFUSED : Outcome.INDETERMINATE;
  const outcome = error === undefined ? Outcome.DONE : failed;
  return { shard, slots, epoch, sequence, achieved, outcome, missing: [...missing] };
}

export function traceHandler(context: CallContext, receipts: Pick<Receipts, "trace">) {
  return unary<cache.v1.TraceRequest, cache.v1.TraceResponse.$Properties>(
    context,
    ({ id }, deadline, reply) => {
      receipts.trace(id, deadline, (trace) => {
        if (trace === "silent") {
          const text = `the node with invalidation receipt ${JSON.stringify(id)} did not respond`;
          reply.fail(requestError(text, "DEADLINE_EXCEEDED"));
        } else if (trace !== undefined) reply.ok(traceResponse(trace));
        else
          reply.fail(
            requestError(`invalidation receipt ${JSON.stringify(id)} not found`, "NOT_FOUND"),
          );
      });
    },
  );
}

function traceResponse(trace: Trace): cache.v1.TraceResponse.$Properties {
  const { namespace, ageMs, parts, nearCaches } = trace;
  const shards = parts.map(({ shard, epoch, sequence, copies }) => {
    return { shard, epoch, sequence, copies: [...copies] };
  });
  return { namespace, ageMs, shards, nearCaches: [...nearCaches] };
}
