// The cache layer for namespaces that are being imported. While the source Redis is authoritative,
// it relays item requests, scans and invalidations to the importer. The Redis listener relays its
// own commands.

import { concatBytes, emptyBytes } from "../../base/bytes.js";
import type { Respond } from "../../driver/shard/shard-call.js";
import { payloadBytes } from "../../model/atomic-operation.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { cappedTag } from "../../model/capped-tag.js";
import { isCoordination } from "../../model/coordination/coordinate.js";
import { type DataReply, type DataRequest, isRead, waitMsOf } from "../../model/data-request.js";
import { errorFor } from "../../model/error-reason.js";
import { matchesGlob } from "../../model/glob.js";
import type { LinkMode } from "../../model/namespace-config.js";
import type { RelayRequest } from "../../model/relay.js";
import { unconditionalStamp } from "../../model/sequence.js";
import type { ShardMap } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";
import type { ClientCache } from "../client-cache.js";
import type { InvalidationService } from "../invalidation/invalidation.js";
import { cursorEnd, type KeyScan, type KeyScanRequest, type ScannedKeys } from "../key-scan.js";
import type { ExecuteOptions } from "../request-context.js";
import { type Intent, intentOf, type Route, routes } from "../request-routes.js";
import { shardOf } from "../request-shard.js";
import type { ImportGate, RelayedReply } from "./import-gate.js";

type Invalidations = Pick<
  InvalidationService,
  "invalidate" | "subscriptions" | "polls" | "receipts"
>;

export type ImportedDeps = {
  readonly gate: ImportGate;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly map: () => ShardMap;
};

/** The longest that a step blocks at a time after the cutover, since a rollback waits for it. */
const blockMsMax = 500;
/** The polling interval while waiting for another caller's load. */
const loadPauseMs = 15;

export class ImportedCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #deps: ImportedDeps;

  constructor(cache: ClientCache, deps: ImportedDeps) {
    this.#cache = cache;
    this.#deps = deps;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const { gate } = this.#deps;
    const { namespace } = request;
    if (gate.phaseOf(namespace) === undefined) {
      this.#cache.execute(request, options, respond);
    } else if (routeOf(gate, namespace, intentOf(request)) === "source") {
      this.#relay(request, options, respond);
    } else if (
      gate.relays(namespace) &&
      request.kind === "step" &&
      isCoordination(payloadBytes(request.call))
    ) {
      const text = `namespace ${namespace} rejects locks and rate limits until its import cutover`;
      respond({ ok: false, error: invalid(text) });
    } else this.#runLocally(request, options, respond);
  }

  #runLocally(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    if (isRead(request)) {
      this.#cache.execute(request, options, respond);
      return;
    }
    const endWrite = this.#deps.gate.beginWrite(request.namespace);
    const isLong = request.kind === "step" && waitMsOf(request) > blockMsMax;
    this.#cache.execute(
      isLong ? { ...request, waitMs: blockMsMax } : request,
      options,
      (executed) => {
        endWrite();
        respond(executed);
      },
    );
  }

  #relay(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const { gate, clock, timers } = this.#deps;
    const { deadline, isAwaited } = options;
    const callOptions = {
      namespace: request.namespace,
      deadline,
      isAwaited,
      isRead: isRead(request),
    };
    const waitUntil = Math.min(clock.now() + waitMsOf(request), deadline - 2 * loadPauseMs);
    const relayed = relayedForm(request);
    const attempt = (): void =>
      gate.relay({ kind: "item", request: relayed }, callOptions, (response) => {
        if (response === undefined) return this.#runLocally(request, options, respond);
        if (response instanceof CacheError)
          return respond({ ok: false, error: relayError(request, response) });
        if (response.kind !== "item")
          return respond({ ok: false, error: unexpectedResponseError() });
        const { reply } = response;
        const isLoading = reply.kind === "get" && reply.status === "LOADING";
        if (!isLoading || clock.now() >= waitUntil || options.isAwaited?.() === false) {
          const keys = linkedKeys(gate.linkOf(request.namespace), request, reply);
          return gate.invalidateLinked(keys, callOptions, (error) =>
            respond(
              error ? { ok: false, error } : { ok: true, reply: this.#withShard(request, reply) },
            ),
          );
        }
        timers.after(loadPauseMs, attempt);
      });
    attempt();
  }

  /** The importer is unaware of shards, so its replies reveal no shard records. */
  #withShard(request: DataRequest, reply: DataReply): DataReply {
    const map = this.#deps.map();
    const shard = shardOf(map, request);
    if (shard === undefined) return reply;
    const fence = { shard: shard.id, epoch: shard.epoch, mapVersion: map.mapVersion, sequence: 0 };
    return { ...reply, fence };
  }
}

/**
 * Only the importer's current term remembers an increment, and any failure may end that term. With
 * this reason, the SDK does not send it again.
 */
function relayError({ kind }: DataRequest, error: CacheError): CacheError {
  return kind === "increment" && error.code === "INDETERMINATE" ? errorFor("worker-lost") : error;
}

/** The key of a relayed request, if it has made a change that links forward. */
function linkedKeys(link: LinkMode, request: DataRequest, reply: DataReply): Uint8Array[] {
  if (link === "none" || !("key" in request) || request.key === undefined) return [];
  if (request.kind === "delete") return request.local ? [] : [request.key];
  const isSet = intentOf(request) === "set" && reply.kind === "set" && reply.status === "STORED";
  return link === "writes" && (isSet || request.kind === "increment") ? [request.key] : [];
}

function routeOf(gate: ImportGate, namespace: string, intent: Intent): Route {
  return routes[intent][gate.relays(namespace) ? "importing" : "mirrored"];
}

/** Invalidations of keys and of whole namespaces reach the source server, too. */
export function importedInvalidations(service: Invalidations, gate: ImportGate): Invalidations {
  const invalidate: Invalidations["invalidate"] = (invalidation, respond) => {
    const { namespace, keys, tags, deadline } = invalidation;
    // Only tags are invalidated in several namespaces, and the source server has none.
    const ends = invalidation.namespaces?.map((name) => gate.beginWrite(name));
    if (ends !== undefined) {
      return service.invalidate(invalidation, (result) => {
        for (const end of ends) end();
        respond(result);
      });
    }
    // A link must not flush the source server: the other region may only have emptied its cache.
    const { fromLink, wholeNamespace, local } = invalidation;
    const isLinkFlush = local === "gap" || (fromLink && wholeNamespace);
    const isLocalOnly = gate.phaseOf(namespace) === undefined || isLinkFlush;
    if (isLocalOnly) return service.invalidate(invalidation, respond);
    // ⚑ cleanup-spares-source
    const route = routeOf(gate, namespace, invalidation.copyOnly ? "drop-copy" : "invalidate");
    if (route === "reject") {
      const text = "the item was kept, since the source server of an import may have the only copy";
      return respond({ ok: false, error: invalid(text) });
    }
    const isRelayed = route === "source";
    const endWrite = gate.beginWrite(namespace);
    service.invalidate(invalidation, (result) => {
      endWrite();
      // Change tracking reports a flush like a loss of data, which must not reach the source.
      if (!isRelayed && result.ok && invalidation.wholeNamespace) {
        return gate.storeMarker("flush", "", invalidation, () => respond(result));
      }
      // No item of the source server has tags.
      if (!isRelayed || !result.ok || tags.length > 0) return respond(result);
      const options = { namespace, deadline, isRead: false, isAwaited: invalidation.isAwaited };
      gate.relay({ kind: "delete", keys }, options, (response) => {
        // The importer may have copied the items again before the switch.
        if (response === undefined) invalidate(invalidation, respond);
        else if (response instanceof CacheError) respond({ ok: false, error: response });
        // The source server may have had keys that are not copied yet.
        else respond({ ok: true, receipt: { ...result.receipt, existed: undefined } });
      });
    });
  };
  const { subscriptions, polls, receipts } = service;
  return { invalidate, subscriptions, polls, receipts };
}

/**
 * Lists the source server's keys while it is authoritative. Its cursors are above the cluster's
 * own. A scan that spans the cutover restarts, so keys may repeat but none is missed.
 */
export function importedKeys(keys: Pick<KeyScan, "scan">, deps: ImportedDeps): typeof keys {
  const local: KeyScan["scan"] = (request, deadline, respond) => {
    const cursor = request.cursor < cursorEnd ? request.cursor : 0;
    keys.scan({ ...request, cursor }, deadline, respond);
  };
  return {
    scan: (request, deadline, respond) => {
      if (request.isImporter === true || !deps.gate.relays(request.namespace)) {
        return local(request, deadline, respond);
      }
      const options = { namespace: request.namespace, deadline, isRead: true };
      deps.gate.relay(scanRequest(request), options, (response) => {
        if (response === undefined) local(request, deadline, respond);
        else if (response instanceof CacheError) respond(response);
        else
          respond(
            response.kind === "keys"
              ? toScannedKeys(request, response, deps.map())
              : unexpectedResponseError(),
          );
      });
    },
  };
}

function scanRequest(request: KeyScanRequest): RelayRequest {
  const { count, prefix, type = "" } = request;
  const cursor = Math.max(0, request.cursor - cursorEnd);
  const pattern = request.pattern.length > 0 ? request.pattern : globOf(prefix);
  return { kind: "scan", cursor, count, pattern, type };
}

function toScannedKeys(
  { prefix, includes }: KeyScanRequest,
  response: Extract<RelayedReply, { kind: "keys" }>,
  { shards, slotTable }: ShardMap,
): ScannedKeys {
  const matching = response.keys.filter((key) => {
    const shard = shards[slotTable[slotOf(key)] ?? -1];
    const isIncluded = includes === undefined || (shard !== undefined && includes(shard.id));
    return isIncluded && (prefix.length === 0 || matchesGlob(globOf(prefix), key));
  });
  return {
    entries: matching.map((key) => ({ key, head: emptyBytes })),
    cursor: response.cursor === 0 ? 0 : cursorEnd + response.cursor,
    isOfType: true,
  };
}

/** Matches the keys that begin with these bytes. */
function globOf(prefix: Uint8Array): Uint8Array {
  const [backslash, star] = [0x5c, 0x2a];
  const escaped = Uint8Array.from([...prefix].flatMap((byte) => [backslash, byte]));
  return concatBytes([escaped, Uint8Array.of(star)]);
}

function unexpectedResponseError(): CacheError {
  return new CacheError("INTERNAL", "unexpected response from the importer");
}

/** Removes what the SDK adds by itself, and an importer would reject. */
function relayedForm(request: DataRequest): DataRequest {
  if (request.kind !== "set" && request.kind !== "fill") return request;
  // The source server has no tags. The value keeps its capped TTL.
  const tags = request.tags.filter((tag) => tag !== cappedTag);
  // An importer accepts only the load stamps that it has issued.
  const isUnconditional = request.kind === "set" && request.loadStamp === unconditionalStamp;
  return isUnconditional ? { ...request, tags, loadStamp: undefined } : { ...request, tags };
}
