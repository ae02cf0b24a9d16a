// Sends invalidations by key, tag or namespace, and retries them. Any node accepts one and fans it
// out to the shards. Repeating one at worst removes extra items, so they are not deduplicated.

import { appendTo } from "../base/maps.js";
import { cache } from "../gen/messages.js";
import { cacheServiceDefinition } from "../gen/services.js";
import { CacheError, invalid } from "../model/cache-error.js";
import type { Slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { slotCount, slotOf } from "../model/slot.js";
import { allSlots, type Range } from "../model/slot-ranges.js";
import { tagLogSlotOf } from "../model/tag-skips.js";
import type { TraceContext } from "../model/trace-context.js";
import { failureOf } from "./call/call-failure.js";
import { type GuardParts, isPatient, runUnlessDown } from "./call/reachability.js";
import type { RelayRoutes } from "./call/relay-routes.js";
import { type BackoffOptions, nextDelay } from "./call/retry-policy.js";
import { type InvalidationStreams, invalidateOnStream } from "./call/stream-invalidation.js";
import { type CallPool, type CallTarget, callUnary } from "./call/unary-call.js";
import { type CallOptions, checkCallOptions, notifyRetry, timeoutOf } from "./call-options.js";
import type { Router } from "./map/router.js";
import { type Receipt, receiptOf, totalExisted, withRegions } from "./receipt.js";

/** The targets of an invalidation. If both lists are empty, it covers the whole namespace. */
export type InvalidateTargets = {
  readonly keys: readonly Uint8Array[];
  readonly tags: readonly string[];
};

export type InvalidatorParts = GuardParts & {
  readonly pool: CallPool;
  readonly router: Router;
  readonly backoff: BackoffOptions;
  readonly relays?: Pick<RelayRoutes, "relayFor" | "anyRelay" | "removeRelay">;
  readonly settings: { readonly timeoutMs: number; readonly attemptsMax: number };
};

/** The timeout per node, which may have to wait for a failover. */
const tryTimeoutMs = 2000;
const lastAttemptMs = 100;
/** The timeout for `wait: "all"`: the values of an unresponsive near cache expire by then. */
const waitForAllTimeoutMs = 4000;
/** Up to this many keys go to one node, which forwards them. More go directly to each primary. */
const forwardedKeysMax = 16;

const { Mode, Scope, Wait } = cache.v1.InvalidateRequest;
const waits: Readonly<Record<InvalidateWait, cache.v1.InvalidateRequest.Wait>> = {
  primary: Wait.PRIMARY,
  "in-sync": Wait.IN_SYNC,
  region: Wait.REGION,
  all: Wait.ALL,
};

/** @inline */
type InvalidateWait = "primary" | "in-sync" | "region" | "all";

/** Options of invalidations. */
export type InvalidateOptions = CallOptions & {
  /**
   * Marks items stale instead of removing them. `getOrLoad` may return them during their grace
   * period while one caller reloads them (stale-while-revalidate). Default: false.
   */
  readonly soft?: boolean | undefined;
  /**
   * Who must apply the invalidation before the call resolves:
   * - `primary`: the primary of each affected shard. A failover can then undo the invalidation
   * - `in-sync` (default): every in-sync replica
   * - `region`: every replica in the client's region, and a link to its database replicas
   * - `all`: every replica, near cache and linked cluster
   */
  readonly wait?: InvalidateWait | undefined;
  /** Neither sends the invalidation to linked clusters nor waits for them. Default: false. */
  readonly local?: boolean | undefined;
};

/** The key of an internal option: cleanup, which may remove only reloadable items. */
export const copyOnly: unique symbol = Symbol("copyOnly");

/** The key of an internal option, for tags with {@link copyOnly}: the slots that still need it. */
export const onlySlots: unique symbol = Symbol("onlySlots");

/** The key of the request fields that only workers set, and that concern links. */
export const linkFields: unique symbol = Symbol("link");

/**
 * The key of an internal option, shared by the calls that invalidate the same tags in several
 * namespaces. They send one request, since values may be derived across namespaces.
 */
export const sharedRound: unique symbol = Symbol("sharedRound");

export type SharedRound = {
  readonly namespaces: readonly string[];
  /** The namespaces that every response so far has confirmed. */
  confirmed?: ReadonlySet<string>;
  receipt?: Promise<Receipt | undefined>;
};
export type SharedOptions = InvalidateOptions & {
  readonly [sharedRound]?: SharedRound | undefined;
};

export type LinkInvalidateOptions = InvalidateOptions & {
  readonly [linkFields]?: Pick<
    cache.v1.InvalidateRequest.$Properties,
    "fromLink" | "gap" | "repeat" | "ofWrite" | "cdc"
  >;
};

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid option */
export function checkInvalidateOptions(options: InvalidateOptions): void {
  checkCallOptions(options);
  const { wait = "in-sync" } = options;
  if (Object.hasOwn(waits, wait)) return;
  const text = `wait must be one of ${Object.keys(waits).join(", ")}, not ${JSON.stringify(wait)}`;
  throw invalid(text);
}

/** For the error of a long list of keys: those whose requests have succeeded. */
export const confirmedKeys = new WeakMap<
  CacheError,
  { readonly keys: ReadonlySet<Uint8Array>; readonly receipt: Receipt }
>();

type Request = { namespace: string; keys: Uint8Array[]; tags: string[] };
type Parts = InvalidatorParts & {
  readonly streams: InvalidationStreams;
  /** The caller's trace, if it is sampled. */
  readonly trace?: (() => TraceContext | undefined) | undefined;
};

export class Invalidator {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Retries until every affected shard has applied the invalidation.
   * @throws {CacheError} the last error; INDETERMINATE when some shards may have applied it
   */
  async run(
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
  ): Promise<Receipt> {
    checkInvalidateOptions(options);
    const shared = (options as SharedOptions)[sharedRound];
    return runUnlessDown(this.#parts, options.signal, () =>
      shared
        ? this.#join(shared, namespace, targets, options)
        : this.#sendAll(namespace, targets, options),
    );
  }

  async #join(
    shared: SharedRound,
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
  ): Promise<Receipt> {
    const { now, settings } = this.#parts;
    const deadline = now() + (timeoutOf(options) ?? settings.timeoutMs);
    shared.receipt ??= this.#sendAll(namespace, targets, options).catch((error: unknown) => {
      // These errors concern single namespaces. The others must still be invalidated.
      const code = error instanceof CacheError ? error.code : undefined;
      if (code === "PERMISSION_DENIED" || code === "UNKNOWN_NAMESPACE") return undefined;
      throw error;
    });
    const receipt = await shared.receipt;
    if (receipt !== undefined && shared.confirmed?.has(namespace)) return receipt;
    const timeoutMs = Math.max(1, deadline - now());
    const alone: SharedOptions = { ...options, timeoutMs, [sharedRound]: undefined };
    return this.#sendAll(namespace, targets, alone);
  }

  async #sendAll(
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
  ): Promise<Receipt> {
    const { now, sleep, settings } = this.#parts;
    const timeoutMs = timeoutOf(options) ?? settings.timeoutMs;
    const receipts: Receipt[] = [];
    const errors: unknown[] = [];
    const keys = new Set<Uint8Array>();
    const send = async (subset: InvalidateTargets): Promise<void> => {
      try {
        for (const part of splitTargets(subset)) {
          // As in `setMany`, each part has the full timeout, since a list may have any length.
          const deadline = now() + timeoutMs;
          receipts.push(await this.#sendPart({ namespace, ...part }, options, deadline, sleep));
          for (const key of part.keys) keys.add(key);
        }
      } catch (error) {
        errors.push(error);
      }
    };
    await Promise.all(this.#groupByPrimary(targets).map(send));
    if (errors.length > 0) {
      const failure = partialFailureError(errors, receipts.length > 0);
      const receipt = mergeReceipts(receipts);
      if (keys.size > 0 && failure instanceof CacheError)
        confirmedKeys.set(failure, { keys, receipt });
      throw failure;
    }
    return withRegions(mergeReceipts(receipts), this.#parts.router.map.nodes);
  }

  /** Groups the keys of a large invalidation by primary. */
  #groupByPrimary(targets: InvalidateTargets): readonly InvalidateTargets[] {
    if (targets.keys.length <= forwardedKeysMax) return [targets];
    const { router } = this.#parts;
    const byNode = new Map<string | undefined, Uint8Array[]>();
    for (const key of targets.keys) {
      const address = router.primaryAddress(router.shardOf(slotOf(key)));
      appendTo(byNode, address, key);
    }
    return [...byNode.values()].map((keys) => ({ keys, tags: [] }));
  }

  /**
   * The node for the next attempt, initially the primary of the first key. Tags are sent to their
   * home shard, where they are batched. While the client's region is partitioned, the entry node is
   * used.
   */
  #addressFor({ namespace, keys: [key], tags }: Request, tried: ReadonlySet<string>): string {
    const { router, now, reachability, relays } = this.#parts;
    if (tried.size === 0 && reachability.entry !== undefined) return reachability.entry;
    const primary = key && router.primaryAddress(router.shardOf(slotOf(key)));
    const isPrimary = (address: string): boolean =>
      router.map.shards.some((shard) => router.primaryAddress(shard) === address);
    const relay = key === undefined ? relays?.anyRelay(isPrimary) : relays?.relayFor(primary);
    if (relay !== undefined && !tried.has(relay)) return relay;
    if (tried.size > 0 || (!key && tags.length === 0)) return router.pickAny(tried, now());
    if (key) return router.route(slotOf(key), [], now()).address;
    return router.coordinatorOf(tagLogSlotOf(namespace), now());
  }

  #send(
    message: cache.v1.InvalidateRequest.$Properties,
    target: CallTarget,
  ): Promise<cache.v1.InvalidateResponse> {
    const { streams, now, trace } = this.#parts;
    return fitsStream(message)
      ? invalidateOnStream(streams, message, target, now(), trace?.())
      : callUnary(cacheServiceDefinition.invalidate, message, target);
  }

  #messageOf(request: Request, options: InvalidateOptions) {
    const [soft, hard] =
      copyOnly in options ? [Mode.SOFTEN_COPY, Mode.DROP_COPY] : [Mode.SOFT, Mode.HARD];
    return {
      namespaces: [...((options as SharedOptions)[sharedRound]?.namespaces ?? [])],
      wait: waits[options.wait ?? "in-sync"],
      mode: options.soft ? soft : hard,
      ...(request.keys.length + request.tags.length === 0 && { scope: Scope.NAMESPACE }),
      // The receiving node may be in another region.
      region: options.wait === "region" ? this.#parts.router.region : "",
      local: options.local === true,
      ...(onlySlots in options && { slots: options[onlySlots] as Range[] }),
      ...request,
      ...(options as LinkInvalidateOptions)[linkFields],
    };
  }

  async #sendPart(
    request: Request,
    options: InvalidateOptions,
    deadline: number,
    sleep: InvalidatorParts["sleep"],
  ): Promise<Receipt> {
    const { pool, now, settings, backoff, reachability, relays } = this.#parts;
    const shared = (options as SharedOptions)[sharedRound];
    const message = this.#messageOf(request, options);
    const batches = Math.max(
      1,
      Math.ceil(message.namespaces.length / limits.invalidateConcurrency),
    );
    const timeout =
      batches * (message.wait > waits["in-sync"] ? waitForAllTimeoutMs : tryTimeoutMs);
    const failsFast = !isPatient(timeoutOf(options) ?? settings.timeoutMs);
    const asked = new Set<string>();
    let witness: string | undefined;
    /** The last error that listed the shards which it did not reach. */
    let partial: CacheError | undefined;
    const tried = new Set<string>();
    let isUncertain = false;
    for (let attempt = 1; ; attempt++) {
      const address = witness ?? this.#addressFor(request, tried);
      const timeoutMs = Math.min(timeout * attempt, deadline - now());
      try {
        const target = { pool, address, timeoutMs, signal: options.signal };
        const response = await this.#send(message, target);
        if (shared !== undefined) {
          const names = response.namespaces.filter((name) => shared.confirmed?.has(name) ?? true);
          shared.confirmed = new Set(names);
        }
        return receiptOf(response);
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        if (error.retryable) relays?.removeRelay(address);
        if (error.outcome === "indeterminate") isUncertain = true;
        const { isCutOff, isUnavailable, shard, unreached = [] } = failureOf(error) ?? {};
        if (unreached.length > 0) partial = error;
        const failure = finalError(error.retryable ? (partial ?? error) : error, isUncertain);
        if (isCutOff && reachability.recordPartition(address)) throw failure;
        asked.add(address);
        witness = undefined;
        if (isUnavailable && failsFast) {
          const slot = ((shard ?? unreached[0])?.slots.lo ?? 0) as Slot;
          witness = this.#parts.router.nextWitness(slot, asked, now());
          if (witness === undefined) throw failure;
        }
        const input = { attempt, attemptsMax: settings.attemptsMax, now: now(), deadline };
        const shouldRetry = error.retryable && failureOf(error) !== undefined;
        const delay =
          shouldRetry && !options.signal?.aborted ? nextDelay(input, backoff) : undefined;
        // Another attempt could not finish in time, and its timeout would be less informative than
        // this error.
        const isLate = now() + (delay ?? 0) > deadline - lastAttemptMs;
        if (delay === undefined || isLate) throw failure;
        tried.clear();
        tried.add(address);
        notifyRetry(options, error);
        await sleep(delay, options.signal);
      }
    }
  }
}

/** Long lists of keys and the batches of links may be large enough to stall a stream. */
function fitsStream({ keys, tags, fromLink }: cache.v1.InvalidateRequest.$Properties): boolean {
  if (fromLink) return false;
  return keys?.length ? keys.length <= forwardedKeysMax : Boolean(tags?.length);
}

/**
 * Invalidates in several namespaces at once and merges the receipts. A namespace that was deleted
 * has nothing to invalidate.
 * @throws {CacheError} the first error; INDETERMINATE when other namespaces are invalidated already
 */
export async function invalidateEach<Namespace>(
  namespaces: readonly Namespace[],
  invalidate: (namespace: Namespace) => Promise<Receipt | undefined>,
): Promise<Receipt> {
  const remaining = namespaces.values();
  const receipts: Receipt[] = [];
  const errors: CacheError[] = [];
  const work = async (): Promise<void> => {
    for (const name of remaining) {
      try {
        const receipt = await invalidate(name);
        if (receipt !== undefined) receipts.push(receipt);
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        if (error.code !== "UNKNOWN_NAMESPACE") errors.push(error);
      }
      // During an outage, the remaining namespaces have to be queued too.
      if (!errors.every(isInQueue)) return;
    }
  };
  await Promise.all(Array.from({ length: limits.invalidateConcurrency }, work));
  if (errors.length === 0) return mergeReceipts(receipts);
  const failure = partialFailureError(errors, receipts.length > 0) as CacheError;
  // The namespaces that refuse the replay are reported when they do.
  const isPromised = errors.some(({ queued }) => queued);
  throw errors.every(isInQueue) ? asQueued(failure, isPromised) : failure;
}

/** The errors of queued calls, including those whose replay will be refused. */
const queuedErrors = new WeakSet<CacheError>();

function isInQueue(error: CacheError): boolean {
  return error.queued === true || queuedErrors.has(error);
}

/**
 * A copy of the error for a queued call. Calls that fail together share the original.
 * @param queued whether to promise the application that the replay takes effect
 */
export function asQueued(original: CacheError, queued: boolean): CacheError {
  const { code, message, outcome, details, cause, stack } = original;
  const error = new CacheError(code, message, { outcome, details, cause, queued });
  queuedErrors.add(error);
  return Object.assign(error, { stack });
}

/** The slots whose primaries may not have applied an invalidation that failed with this error. */
export function unconfirmedSlots(
  { keys, tags }: InvalidateTargets,
  error: unknown,
): readonly Range[] {
  const unreached = failureOf(error)?.unreached ?? [];
  const last = unreached.at(-1);
  const wasOneRequest =
    keys.length <= forwardedKeysMax && tags.length <= limits.invalidateTargetsMax;
  if (last === undefined || !wasOneRequest) return allSlots;
  // A part that names missing replicas or near caches was applied by its primary.
  const listed = unreached.filter(({ missing }) => missing.length === 0).map(({ slots }) => slots);
  const isComplete =
    unreached.length < limits.unreachedShardsMax || last.slots.hi === slotCount - 1;
  return isComplete ? listed : [...listed, { lo: last.slots.hi + 1, hi: slotCount - 1 }];
}

/** The error to report for a partial failure. @param isPartial whether other parts succeeded */
function partialFailureError(errors: readonly unknown[], isPartial: boolean): unknown {
  const cacheErrors = errors.filter((error) => error instanceof CacheError);
  const [first] = cacheErrors;
  if (first === undefined || cacheErrors.length < errors.length) {
    return errors.find((error) => !(error instanceof CacheError));
  }
  const isUncertain = isPartial || cacheErrors.some(({ outcome }) => outcome === "indeterminate");
  return finalError(
    cacheErrors.length === 1 ? first : combineErrors(first, cacheErrors),
    isUncertain,
  );
}

/** Combines the errors of all parts, since each may name different unconfirmed targets. */
function combineErrors(first: CacheError, all: readonly CacheError[]): CacheError {
  const texts = [...new Set(all.map(({ message }) => message))];
  if (texts.length === 1) return first;
  const unreached = all.flatMap((error) => failureOf(error)?.unreached ?? []);
  const details = { ...failureOf(first), unreached };
  const { code, outcome } = first;
  return new CacheError(code, texts.join("; "), { cause: first, outcome, details });
}

function finalError(error: CacheError, isUncertain: boolean): CacheError {
  if (!isUncertain || error.outcome === "indeterminate") return error;
  const text = `the invalidation may have reached only some shards: ${error.message}`;
  return new CacheError("INDETERMINATE", text, { cause: error, details: error.details });
}

/** Splits the targets into parts that fit into one request. */
function splitTargets(targets: InvalidateTargets): { keys: Uint8Array[]; tags: string[] }[] {
  const max = limits.invalidateTargetsMax;
  const batches: { keys: Uint8Array[]; tags: string[] }[] = [];
  for (let at = 0; at < targets.keys.length; at += max) {
    batches.push({ keys: targets.keys.slice(at, at + max), tags: [] });
  }
  for (let at = 0; at < targets.tags.length; at += max) {
    batches.push({ keys: [], tags: targets.tags.slice(at, at + max) });
  }
  return batches.length === 0 ? [{ keys: [], tags: [] }] : batches;
}

function mergeReceipts(receipts: readonly Receipt[]): Receipt {
  const appliedMs: Record<string, number> = {};
  for (const receipt of receipts) {
    for (const [node, ms] of Object.entries(receipt.appliedMs)) {
      appliedMs[node] = Math.max(appliedMs[node] ?? 0, ms);
    }
  }
  const kept = receipts.flatMap((receipt) => receipt.kept ?? []);
  return {
    ...(kept.length > 0 && { kept }),
    ...totalExisted(receipts),
    ...(receipts.some(({ isSkipped }) => isSkipped) && { isSkipped: true }),
    id: receipts.at(-1)?.id ?? "",
    shards: receipts.flatMap((receipt) => receipt.shards),
    appliedMs,
    mapVersion: Math.max(0, ...receipts.map((receipt) => receipt.mapVersion)),
  };
}
