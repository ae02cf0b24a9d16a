// Sends CDC invalidations to the cache with retries and backpressure, so that a transaction of a
// million rows cannot cost a node its lease. Keys are queued per namespace and node, so an
// unresponsive node delays only its own. Failed requests are merged with later ones, so retries add
// no load.

import { setTimeout as delay } from "node:timers/promises";
import { Backoff } from "../../../base/backoff.js";
import { appendTo } from "../../../base/maps.js";
import type { Targets } from "../../../core/changes/targets.js";
import { CacheError } from "../../../model/cache-error.js";
import { slotOfText } from "../../../model/slot.js";
import type { Cache, CacheClient } from "../../../sdk/cache-client.js";
import { linkFields } from "../../../sdk/invalidator.js";
import { queriesNamespace } from "../../../sdk/query-contract.js";
import { reloadableClient } from "../../../sdk/reloadable-client.js";
import { type FlushGuard, FlushRefused } from "./flush-guard.js";

/** Milliseconds before a failed invalidation is retried. */
const pauseMs = { first: 50, max: 500 };
/**
 * Request timeouts for the first attempt and for retries. A retry gets longer: the node may be
 * waiting for a failover, or be too busy to finish within the first timeout.
 */
const requestMs = 2000;
const requestMsMax = 4000;
/**
 * Bounds on the keys or tags per request. A node processes a request without yielding, so the batch
 * size adapts to its response time.
 */
const batchSizeMin = 64;
const batchSizeMax = 256;
const slowMs = 500;
/** Requests in flight in each lane. */
const concurrency = 2;

export type SendOptions = {
  readonly signal: AbortSignal;
  /** Called with the reason for a delay. */
  readonly onFailure: (error: unknown) => void;
};

/** The state of one call of {@link Invalidations.send}. */
type Job = {
  readonly options: SendOptions;
  /** The number of unacknowledged parts. */
  pendingParts: number;
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
};

/** Keys or tags of one namespace with the same destination; empty for kind `whole`. */
type Part = {
  readonly job: Job;
  readonly namespace: string;
  readonly kind: "keys" | "tags" | "whole";
  readonly names: readonly string[];
};

/** A queue of parts that differ only in their keys or tags. */
type Lane = {
  waiting: Part[];
  running: number;
  /** The current batch size. */
  names: number;
  /** Milliseconds to wait after the next failure. */
  readonly backoff: Backoff;
};

type Request = {
  readonly first: Part;
  readonly parts: readonly Part[];
  readonly names: ReadonlySet<string>;
};

/** The placeholder node for invalidations that go to all nodes. */
const allNodes = "";

export type InvalidationsCache = Pick<Cache, "namespace"> & {
  readonly map: Pick<CacheClient["map"], "shards" | "slotTable">;
};

export class Invalidations {
  readonly #cache: InvalidationsCache;
  readonly #guard: Pick<FlushGuard, "requireFlushable">;
  /** By kind, namespace and node. */
  readonly #lanes = new Map<string, Lane>();
  /**
   * Mapped namespaces that do not exist. Each is reported once, except the query cache's namespace,
   * which the first worker creates.
   */
  readonly #missingNamespaces = new Set<string>([queriesNamespace]);

  constructor(cache: InvalidationsCache, guard: Pick<FlushGuard, "requireFlushable">) {
    this.#cache = cache;
    this.#guard = guard;
  }

  /**
   * Resolves with the receipts of all in-sync replicas for all targets.
   * @throws {FlushRefused} when a whole namespace would have to be invalidated, but must not be
   * @throws the signal's reason when it is aborted
   */
  send(targets: Targets, options: SendOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const job = { options, pendingParts: 1, resolve, reject };
      for (const [namespace, { isWhole, keys, tags }] of targets.entries()) {
        if (isWhole) this.#add({ job, namespace, kind: "whole", names: [] });
        if (tags.size > 0) this.#add({ job, namespace, kind: "tags", names: [...tags] });
        if (keys.size > 0) this.#add({ job, namespace, kind: "keys", names: [...keys] });
      }
      finishPart(job);
    });
  }

  /** Puts the names into the lanes of the nodes that serve them now. */
  #add({ job, namespace, kind, names }: Part): void {
    const byNode = new Map<string, string[]>(kind === "keys" ? [] : [[allNodes, [...names]]]);
    for (const name of kind === "keys" ? names : []) {
      const node = this.#nodeOf(name);
      appendTo(byNode, node, name);
    }
    for (const [node, all] of byNode) {
      const laneKey = `${kind} ${namespace} ${node}`;
      const lane = this.#lanes.get(laneKey) ?? newLane();
      this.#lanes.set(laneKey, lane);
      for (let at = 0; at === 0 || at < all.length; at += batchSizeMin) {
        job.pendingParts++;
        lane.waiting.push({ job, namespace, kind, names: all.slice(at, at + batchSizeMin) });
      }
      this.#dispatch(lane);
    }
  }

  #nodeOf(key: string): string {
    const { shards, slotTable } = this.#cache.map;
    return shards[slotTable[slotOfText(key)] ?? -1]?.primary?.node ?? allNodes;
  }

  #dispatch(lane: Lane): void {
    while (lane.running < concurrency) {
      const [first] = lane.waiting;
      if (first === undefined) return;
      lane.running++;
      void this.#request(lane, dequeueBatch(lane, first)).then(() => {
        lane.running--;
        this.#dispatch(lane);
      });
    }
  }

  /** Never rejects. */
  async #request(lane: Lane, { first, parts, names }: Request): Promise<void> {
    const { job, namespace } = first;
    const { signal, onFailure } = job.options;
    const timeoutMs = lane.backoff.failures === 0 ? requestMs : requestMsMax;
    const startedAt = performance.now();
    let isRefused = false;
    try {
      await this.#invalidate(first, [...names], { signal, timeoutMs });
      const isSlow = performance.now() - startedAt > slowMs;
      lane.names = isSlow
        ? Math.max(batchSizeMin, lane.names / 2)
        : Math.min(batchSizeMax, lane.names * 2);
      lane.backoff.reset();
      for (const part of parts) finishPart(part.job);
      return;
    } catch (error) {
      if (error instanceof FlushRefused) {
        for (const part of parts) part.job.reject(error);
        return;
      }
      isRefused = error instanceof CacheError && !error.retryable;
      const isAbsent = error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE";
      if (!signal.aborted && !(isAbsent && this.#missingNamespaces.has(namespace)))
        onFailure(error);
      if (isAbsent) {
        this.#missingNamespaces.add(namespace);
        for (const part of parts) finishPart(part.job);
        return;
      }
    }
    lane.names = batchSizeMin;
    await delay(lane.backoff.next(), undefined, { signal }).catch(() => undefined);
    for (const part of parts) {
      if (signal.aborted) part.job.reject(signal.reason);
      // Other nodes may serve the keys by now. If the cache rejects a name, invalidate the whole
      // namespace.
      else this.#add(isRefused ? { ...part, kind: "whole", names: [] } : part);
      finishPart(part.job);
    }
  }

  async #invalidate(
    { namespace: name, kind }: Part,
    names: readonly string[],
    callOptions: { readonly signal: AbortSignal; readonly timeoutMs: number },
  ): Promise<void> {
    // Only a region without an origin worker needs them: its own knows when its replicas are ready.
    const options = { ...callOptions, local: true, [linkFields]: { cdc: true } };
    const namespace = reloadableClient(this.#cache.namespace(name));
    if (kind === "keys") await namespace.invalidateKeys(names, options);
    else if (kind === "tags") await namespace.invalidateTags(names, options);
    else {
      await this.#guard.requireFlushable(name, callOptions);
      await namespace.invalidateAll(options);
    }
  }
}

function newLane(): Lane {
  return { waiting: [], running: 0, names: batchSizeMax, backoff: new Backoff(pauseMs) };
}

function finishPart(job: Job): void {
  job.pendingParts--;
  if (job.pendingParts === 0) job.resolve();
}

/** Dequeues as many parts as fit into one request, counting duplicate names once. */
function dequeueBatch(lane: Lane, first: Part): Request {
  const { waiting } = lane;
  const names = new Set(first.names);
  let count = 1;
  for (const part of waiting.slice(1)) {
    const more = part.names.filter((name) => !names.has(name));
    const isFull = names.size + more.length > lane.names;
    if (isFull || part.job.options.signal !== first.job.options.signal) break;
    for (const name of more) names.add(name);
    count++;
  }
  lane.waiting = waiting.slice(count);
  return { first, parts: waiting.slice(0, count), names };
}
