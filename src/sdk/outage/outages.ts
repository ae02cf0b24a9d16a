// A client's view of outages: whether it has connected, which shards are unavailable, and which of
// its invalidations are undelivered. It decides from these whether a call is sent, held or failed.

import { CacheError, type ErrorCode } from "../../model/cache-error.js";
import { allSlots, includes, type Range } from "../../model/slot-ranges.js";
import { abortedBeforeStartError, failureOf, outageError } from "../call/call-failure.js";
import type { InFlightWrites } from "../call/in-flight-writes.js";
import { isPatient, outageWaitMs, type Reachability } from "../call/reachability.js";
import type { CallGate, GatedRun } from "../call/run-parts.js";
import {
  type CallOptions,
  checksTags,
  invalidatesOnFailure,
  neverReplayed,
  whenAborted,
} from "../call-options.js";
import type { ClientEvents, ClientStatus } from "../events.js";
import {
  asQueued,
  checkInvalidateOptions,
  confirmedKeys,
  copyOnly,
  type InvalidateOptions,
  type InvalidateTargets,
  type SharedOptions,
  sharedRound,
  unconfirmedSlots,
} from "../invalidator.js";
import { byteName, copyKey, type Key } from "../item-fields.js";
import type { Fallback } from "../load/fallback.js";
import type { Receipt } from "../receipt.js";
import { hasCondition, type SetOptions } from "../set-fields.js";
import { type HeldCall, HeldCalls, type Obstacle } from "./held-calls.js";
import type { Terms } from "./replay-queue.js";
import { Replayer, type ReplayerDeps, refusesReplay } from "./replayer.js";
import { ShardOutages, type ShardOutagesDeps } from "./shard-outages.js";

export type OutagesDeps = Pick<ReplayerDeps, "router" | "now" | "send" | "fence" | "onDropped"> &
  Pick<ShardOutagesDeps, "probe"> & {
    readonly reachability: Pick<Reachability, "isDown" | "entry">;
    readonly fallback: Pick<Fallback, "recordRecovery">;
    /** Keeps near caches and replicas from serving what a failed invalidation may have removed. */
    readonly dropLocal: (namespace: string, tags: readonly string[], confirmed?: Receipt) => void;
    readonly inFlight: Pick<InFlightWrites, "onStart" | "onEnd">;
    readonly settings: { readonly timeoutMs: number; readonly replayInvalidations: boolean };
    readonly onStatus: (event: ClientEvents["status"]) => void;
  };

type Timing = Pick<GatedRun, "startedAt" | "deadline">;

/** Retryable errors of a cache that is available, but asks the caller to slow down. */
const busyCodes: ReadonlySet<ErrorCode> = new Set(["OVERLOADED", "ORIGIN_BUSY", "CONFLICT"]);

export class Outages implements CallGate {
  isQuiet = true;
  readonly replayer: Replayer;
  readonly #deps: OutagesDeps;
  readonly #shards: ShardOutages;
  readonly #held: HeldCalls;
  /** Set until a lazy client has connected. */
  #connecting: { readonly error: CacheError | undefined } | undefined;
  #status: ClientStatus = "connecting";
  #hasBacklog = false;
  #isClosed = false;

  constructor(deps: OutagesDeps) {
    this.#deps = deps;
    this.#held = new HeldCalls(deps.now);
    this.#shards = new ShardOutages({ ...deps, onRecovery: () => this.#onRecovery() });
    const isFutile = (slots: readonly Range[]): boolean =>
      this.#connecting !== undefined || deps.reachability.isDown || this.#shards.hasAll(slots);
    this.replayer = new Replayer({ ...deps, isFutile, onChange: () => this.#update() });
  }

  get status(): ClientStatus {
    const { reachability, router } = this.#deps;
    if (this.#isClosed) return "closed";
    if (this.#connecting?.error || reachability.isDown || this.#shards.isTotal)
      return "unavailable";
    if (router.map.clusterId === "") return "connecting";
    return this.#shards.isEmpty && reachability.entry === undefined ? "ready" : "degraded";
  }

  /** Holds calls until there is a shard map. After a failed attempt, they fail with its error. */
  awaitMap(error?: CacheError): void {
    if (this.#deps.router.map.clusterId === "") this.#connecting = { error };
    this.#update();
  }

  /** Call this when the shard map or the cluster's reachability has changed. */
  refresh(): void {
    if (this.#connecting !== undefined && this.#deps.router.map.clusterId !== "") {
      if (this.#connecting.error !== undefined) this.#deps.fallback.recordRecovery();
      this.#connecting = undefined;
    }
    this.replayer.flush();
    this.#update();
  }

  /** Resolves once the namespaces' rules are known. @throws {CacheError} while they are not */
  async connected(): Promise<void> {
    if (this.#connecting === undefined) return;
    await this.#pass({}, ({ deadline }) => this.#connectionObstacle(0, deadline));
  }

  /** Whether this client has yet to deliver an invalidation of the key. */
  hasQueued(namespace: string, key: Key): boolean {
    // The call that follows reports an invalid key.
    if (!this.#hasBacklog || !(typeof key === "string" || key instanceof Uint8Array)) return false;
    return this.replayer.queue.groupsWithKey(namespace, byteName(key)).length > 0;
  }

  isBypassed(namespace: string, key: Key): boolean {
    if (this.isQuiet) return false;
    if (this.#connecting !== undefined) return this.#connecting.error?.retryable === true;
    const slot = this.#deps.router.storedSlot(namespace, key);
    if (this.#shards.has(slot) || this.hasQueued(namespace, key)) return true;
    return this.replayer.queue.tagGroups(namespace, slot).length > 0;
  }

  admit(run: GatedRun, given: Key): void {
    const key = copyKey(given);
    this.#held.admit({
      obstacle: () => (run.isDone || this.#isClosed ? undefined : this.#obstacleOf(run, key)),
      proceed: () => run.start(this.#successHandlerOf(run, key)),
      fail: (error) => run.fail(error),
    });
  }

  onFailure({ namespace, operation, options }: GatedRun, key: Key, error: CacheError): CacheError {
    const { kind, requestSeq } = operation;
    if (error.outcome === "indeterminate" && kind !== "delete" && !(neverReplayed in options))
      this.replayer.recordAbandoned(this.#deps.router.storedSlot(namespace, key), requestSeq);
    this.#recordReport(namespace, [key], error);
    const isInvalidation = kind === "delete" || invalidatesOnFailure in options;
    if (!isInvalidation || !this.#mayQueue(error, options)) return error;
    const terms = { namespace, soft: false, local: false, slots: allSlots };
    return this.#queue(
      { kind: kind === "set" ? "sets" : "keys", ...terms },
      [byteName(key)],
      error,
    );
  }

  /** Runs an invalidation, and queues its keys or tags if the cache is unavailable. */
  async invalidate<Result>(
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
    send: () => Promise<Result>,
  ): Promise<Result> {
    checkInvalidateOptions(options);
    const { keys, tags } = targets;
    const [soft, local] = [options.soft === true, options.local === true];
    try {
      if (this.isQuiet) return await send();
      await this.#pass(options, (timing) => this.#invalidationObstacle(namespace, keys, timing));
      const replaced = soft || neverReplayed in options ? [] : keys.map(byteName);
      const onSuccess = this.replayer.supersede(namespace, replaced, !local);
      const result = await send();
      onSuccess();
      return result;
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
      this.#recordReport(namespace, keys, error);
      const confirmed = confirmedKeys.get(error);
      if ((tags.length > 0 || confirmed) && !(copyOnly in options))
        this.#deps.dropLocal(namespace, tags, confirmed?.receipt);
      const names = [...keys.filter((key) => !confirmed?.keys.has(key)).map(byteName), ...tags];
      const slots = unconfirmedSlots(targets, error);
      if (names.length === 0 || slots.length === 0 || !this.#mayQueue(error, options)) throw error;
      const kind = keys.length > 0 ? "keys" : "tags";
      const namespaces = (options as SharedOptions)[sharedRound]?.namespaces;
      throw this.#queue({ namespace, kind, soft, local, slots, namespaces }, names, error);
    }
  }

  /** Returns whether it has emitted a warning. */
  close(): boolean {
    this.#isClosed = true;
    this.#connecting = undefined;
    this.#shards.close();
    const count = this.replayer.close();
    const text = `the client was closed with undelivered invalidations (keys and tags: ${count})`;
    if (count > 0) process.emitWarning(`${text}; old values may be served`, "HoldfastWarning");
    this.#update();
    return count > 0;
  }

  #obstacleOf(run: GatedRun, key: Key): Obstacle | undefined {
    const { namespace, operation, startedAt, deadline } = run;
    const { reachability, router } = this.#deps;
    const pauseEnd = pauseEndOf(run);
    if (this.#connecting !== undefined) return this.#connectionObstacle(pauseEnd, deadline);
    if (reachability.isDown) return { until: pauseEnd, error: outageError };
    const { kind, anyReplica, waitMs = 0 } = operation;
    if (kind === "lock") return undefined;
    const slot = router.storedSlot(namespace, key);
    const failsFast = this.#shards.has(slot) && !isPatient(deadline - startedAt - waitMs);
    if (failsFast && !anyReplica) return { until: pauseEnd, error: unavailableError };
    const hasKey = this.hasQueued(namespace, key);
    const hasTags =
      !(checksTags in run.options && run.options[checksTags]) &&
      this.replayer.queue.tagGroups(namespace, slot).length > 0;
    // ⚑ read-awaits-replay
    if (kind === "get" ? hasKey || hasTags : kind === "increment" && hasKey) {
      const isHopeless = failsFast || reachability.entry !== undefined;
      return { until: isHopeless ? pauseEnd : deadline, error: undeliveredError };
    }
    // Later changes would overtake a held write. A replay that overtakes it only causes a miss.
    return undefined;
  }

  #invalidationObstacle(
    namespace: string,
    keys: readonly Key[],
    timing: Timing,
  ): Obstacle | undefined {
    const { startedAt, deadline } = timing;
    const until = pauseEndOf(timing);
    if (this.#connecting !== undefined) return this.#connectionObstacle(until, deadline);
    if (isPatient(deadline - startedAt)) return undefined;
    const isFutile =
      keys.length === 0
        ? this.#shards.isTotal
        : keys.every((key) => this.#shards.has(this.#deps.router.storedSlot(namespace, key)));
    return isFutile ? { until, error: unavailableError } : undefined;
  }

  #connectionObstacle(pauseEnd: number, deadline: number): Obstacle | undefined {
    if (this.#connecting === undefined) return undefined;
    const { error } = this.#connecting;
    if (error === undefined)
      return { until: deadline, error: () => heldError("the client is still connecting") };
    const text = `the client has not connected yet: ${error.message}`;
    const create = (): CacheError =>
      error.retryable ? heldError(text) : new CacheError(error.code, text, { cause: error });
    return { until: pauseEnd, error: create };
  }

  /** Resolves when there is no obstacle. */
  #pass(options: CallOptions, obstacleOf: (timing: Timing) => Obstacle | undefined): Promise<void> {
    const { now, settings } = this.#deps;
    const { timeoutMs = settings.timeoutMs, signal } = options;
    const startedAt = now();
    const obstacle: HeldCall["obstacle"] = () =>
      signal?.aborted
        ? { until: startedAt, error: () => abortedBeforeStartError(signal) }
        : obstacleOf({ startedAt, deadline: startedAt + timeoutMs });
    const stopListening = signal && whenAborted(signal, () => this.#held.wake());
    return new Promise<void>((proceed, fail) =>
      this.#held.admit({ obstacle, proceed, fail }),
    ).finally(stopListening);
  }

  #successHandlerOf({ namespace, operation, options }: GatedRun, key: Key): () => void {
    const { kind, anyReplica } = operation;
    const replaces = kind === "delete" || (kind === "set" && isUnconditional(options));
    const names = replaces && this.#hasBacklog ? [byteName(key)] : [];
    const reachesLinks = kind === "delete" || this.replayer.setsReachLinks(namespace);
    const cancel = this.replayer.supersede(namespace, names, reachesLinks);
    return () => {
      // ⚑ write-cancels-replay
      cancel();
      if (!anyReplica) this.#shards.recordResponse(this.#deps.router.storedSlot(namespace, key));
    };
  }

  /** Remembers the outage that an error reports for the shard of one of these keys. */
  #recordReport(namespace: string, keys: readonly Key[], error: CacheError): void {
    const { isUnavailable, shard, unreached = [] } = failureOf(error) ?? {};
    if (!isUnavailable || this.#isClosed) return;
    const slots = shard === undefined ? unreached.map((part) => part.slots) : [shard.slots];
    const isAffected = (key: Key): boolean =>
      slots.length === 0 || includes(slots, this.#deps.router.storedSlot(namespace, key));
    const key = keys.find(isAffected);
    if (key !== undefined) this.#shards.add({ namespace, key: copyKey(key) });
    this.#publish();
  }

  #mayQueue({ code, retryable }: CacheError, options: CallOptions): boolean {
    if (!this.#deps.settings.replayInvalidations || this.#isClosed) return false;
    if (neverReplayed in options || options.signal?.aborted) return false;
    return retryable && !busyCodes.has(code);
  }

  #queue(terms: Terms, names: readonly string[], error: CacheError): CacheError {
    this.replayer.add(terms, names);
    this.#publish();
    return asQueued(error, !refusesReplay(this.#deps.router.map.rules.get(terms.namespace), terms));
  }

  #onRecovery(): void {
    this.#deps.fallback.recordRecovery();
    this.refresh();
  }

  /** Call this after a change that may release held calls. */
  #update(): void {
    this.#held.wake();
    this.#publish();
  }

  #publish(): void {
    const { inFlight, onStatus } = this.#deps;
    const hasBacklog = !this.replayer.queue.isEmpty;
    // `close` waits for the backlog as it does for a write.
    if (hasBacklog && !this.#hasBacklog) inFlight.onStart();
    if (!hasBacklog && this.#hasBacklog) inFlight.onEnd();
    this.#hasBacklog = hasBacklog;
    this.isQuiet = this.#connecting === undefined && this.#shards.isEmpty && !hasBacklog;
    const [status, previous] = [this.status, this.#status];
    this.#status = status;
    if (status !== previous) onStatus({ status, previous, error: this.#connecting?.error });
  }
}

/** A call that is bound to fail pauses first, so that a retry loop does not spin. */
function pauseEndOf({ startedAt, deadline }: Timing): number {
  return Math.min(deadline, startedAt + outageWaitMs);
}

function isUnconditional(options: SetOptions): boolean {
  return !hasCondition(options) && options.loadStamp === undefined;
}

function heldError(message: string): CacheError {
  return new CacheError("NO_PRIMARY", message);
}

function unavailableError(): CacheError {
  return heldError("the shard is unavailable; its requests fail fast until a primary serves it");
}

function undeliveredError(): CacheError {
  return heldError("the cached value may be old: an invalidation of it is yet to be delivered");
}
