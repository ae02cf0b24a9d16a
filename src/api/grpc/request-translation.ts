// Validates CacheService requests and converts them to data plane requests. An unsupported field is
// rejected by name, never ignored.

import { cache } from "../../gen/messages.js";
import {
  type DataRequest,
  type DeleteRequest,
  type GetRequest,
  type IncrementRequest,
  type LoadRequest,
  numericOptionsOf,
  type SetCondition,
  type SetRequest,
  type TouchRequest,
} from "../../model/data-request.js";
import type { Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ReadMode } from "../../model/namespace-config.js";
import { slotOf } from "../../model/slot.js";
import { keepsMetadata, keptTtl } from "../../model/ttl-protection.js";
import { limitRequest, lockRequest } from "./coordination-translation.js";
import { fillRequest, isLoad, loadRequest } from "./load-translation.js";
import {
  checkRange,
  deleteOf,
  fieldName,
  identityOf,
  keyField,
  mapDefined,
  namespaceName,
  requestError,
  tagsField,
  ttlChoice,
  valueField,
  writeConcernOf,
} from "./request-fields.js";
import { parseToken } from "./session-tokens.js";

const { v1 } = cache;

/** Indexed by GetRequest.Loader value. */
const loaders = [undefined, "needs-fresh", "takes-stale"] as const;

/** @throws {CacheError} when a field is out of range */
export function getRequest(message: cache.v1.GetRequest): GetRequest | LoadRequest {
  if (isLoad(message)) return withReplicaTerms(loadRequest(message), message);
  const mode = readMode(message.readMode);
  const maxStalenessMs = maxStalenessOf(message);
  if (maxStalenessMs !== undefined && mode !== "bounded") {
    throw requestError("max_staleness_ms requires read_mode BOUNDED");
  }
  if (message.sessionToken.length > 0 && mode !== "session") {
    throw requestError("session_token requires read_mode SESSION");
  }
  const namespace = namespaceName(message.namespace);
  const key = keyField(message.key);
  const seen =
    mode === "session" ? parseToken(message.sessionToken).sequencesFor(slotOf(key)) : undefined;
  const { near } = message;
  const atLeast = message.atLeast as Sequence;
  const loader = loaders[message.loader];
  return {
    kind: "get",
    namespace,
    key,
    readMode: mode,
    maxStalenessMs,
    seen,
    atLeast,
    loader,
    near,
  };
}

function withReplicaTerms(load: LoadRequest, message: cache.v1.GetRequest): LoadRequest {
  const mode = readMode(message.readMode);
  const onlyIfDefault = mode === undefined && message.boundedIfDefault;
  if (mode !== "bounded" && !onlyIfDefault) return load;
  const atLeast = message.atLeast as Sequence;
  return { bounded: { onlyIfDefault, maxStalenessMs: maxStalenessOf(message), atLeast }, ...load };
}

function maxStalenessOf({ maxStalenessMs }: cache.v1.GetRequest): number | undefined {
  return mapDefined(maxStalenessMs, (ms) => checkRange("max_staleness_ms", ms, 1, limits.ttlMsMax));
}

/** @throws {CacheError} when a field is out of range or not supported */
export function setRequest(message: cache.v1.SetRequest): SetRequest {
  const condition = parseCondition(message.condition);
  return {
    kind: "set",
    namespace: namespaceName(message.namespace),
    key: keyField(message.key),
    value: valueField(message.value),
    ttl: keepsMetadata(message.ttlMs ?? 0, condition) ? keptTtl : ttlChoice(message),
    ...numericOptionsOf(message, fieldName),
    tags: tagsField(message.tags),
    condition,
    writeConcern: writeConcernOf(message.writeConcern),
    loadStamp: message.loadStamp === 0 ? undefined : message.loadStamp,
    identity: identityOf(message),
    ignoreDeletes: message.ignoreDeletes || undefined,
  };
}

/** @throws {CacheError} when a field is out of range */
export function deleteRequest(message: cache.v1.DeleteRequest): DeleteRequest {
  return deleteOf(namespaceName(message.namespace), keyField(message.key), identityOf(message));
}

/** @throws {CacheError} when a field is out of range */
export function touchRequest(message: cache.v1.TouchRequest): TouchRequest {
  return {
    kind: "touch",
    namespace: namespaceName(message.namespace),
    key: keyField(message.key),
    ttl: ttlChoice(message),
    writeConcern: writeConcernOf(message.writeConcern),
    identity: identityOf(message),
  };
}

/** @throws {CacheError} when a field is out of range */
export function incrementRequest(message: cache.v1.IncrementRequest): IncrementRequest {
  return {
    kind: "increment",
    namespace: namespaceName(message.namespace),
    key: keyField(message.key),
    delta: mapDefined(message.delta, (delta) => delta) ?? 1,
    initial: message.initial,
    ttl: ttlChoice(message),
    writeConcern: writeConcernOf(message.writeConcern),
    identity: identityOf(message),
  };
}

/** A batch's item, with the epoch that it was routed by. */
export type RoutedRequest = { readonly request: DataRequest; readonly epoch: number };

/** The fields that batch items and session operations share. */
type AnyOperation = Omit<cache.v1.BatchItem, "operation">;

/** @throws {CacheError} when a field is out of range or not supported, or there is no operation */
export function batchItem(item: AnyOperation): RoutedRequest {
  if (item.get) return { request: getRequest(item.get), epoch: item.get.epoch };
  if (item.set) return { request: setRequest(item.set), epoch: item.set.epoch };
  if (item.delete) return { request: deleteRequest(item.delete), epoch: item.delete.epoch };
  if (item.touch) return { request: touchRequest(item.touch), epoch: item.touch.epoch };
  if (item.increment) {
    return { request: incrementRequest(item.increment), epoch: item.increment.epoch };
  }
  if (item.fill) return { request: fillRequest(item.fill), epoch: item.fill.epoch };
  if (item.limit) return { request: limitRequest(item.limit), epoch: item.limit.epoch };
  if (item.lock) return { request: lockRequest(item.lock), epoch: item.lock.epoch };
  throw requestError(
    "the batch item has no operation; set one such as get, set, delete, touch, increment or fill",
  );
}

function readMode(mode: cache.v1.ReadMode): ReadMode | undefined {
  switch (mode) {
    case v1.ReadMode.READ_MODE_UNSPECIFIED:
      return undefined;
    case v1.ReadMode.LINEARIZABLE:
      return "linearizable";
    case v1.ReadMode.ANY:
      return "any";
    case v1.ReadMode.SESSION:
      return "session";
    case v1.ReadMode.BOUNDED:
      return "bounded";
    default:
      throw requestError(`unknown read_mode ${mode}; use LINEARIZABLE, SESSION, BOUNDED or ANY`);
  }
}

function parseCondition(message: cache.v1.Condition | null | undefined): SetCondition {
  if (!message) return { kind: "none" };
  if (message.ifAbsent) return { kind: "if-absent" };
  if (message.ifPresent) return { kind: "if-present" };
  const ifVersion = mapDefined(message.ifVersion, (version) => version);
  if (ifVersion !== undefined) return { kind: "if-version", version: ifVersion };
  const sourceVersion = mapDefined(message.sourceVersion, (version) => version);
  if (sourceVersion !== undefined) return { kind: "source-version", version: sourceVersion };
  return { kind: "none" };
}
