// Stampede protection on a shard's primary (PROTOCOL §C4): grants one caller the right to load a
// missing key (the load lease) and queues the others. When the key is written or the lease ends,
// queued requests run again from the start, so they see the loaded value exactly when other readers
// do.

import { bytesEqual } from "../../base/bytes.js";
import { after, distantPast, earlier, type Instant, later } from "../../base/time.js";
import { type KeyAddress, keyAddress } from "../../core/control/origin/key-address.js";
import type { LoadStatus, Origin } from "../../core/control/origin/origin.js";
import type { Origins } from "../../core/control/origin/origins.js";
import { loadMsMax } from "../../core/control/origin/permit-grantor.js";
import type { Replica } from "../../core/replication/replica.js";
import type { CacheError } from "../../model/cache-error.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import type { FillRequest, GetReply, LoadRequest, LoadResult } from "../../model/data-request.js";
import { errorFor } from "../../model/error-reason.js";
import type { NamespaceId, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { columnStateOf } from "../../model/pending-changes.js";
import type { ReadResult } from "../../model/read-result.js";
import type { Settings } from "../../model/settings.js";
import type {
  StoreDirtyItems,
  StoreLoads,
  StoreNamespaces,
  StoreReads,
  StoreWrites,
} from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import type { DerivedFills } from "./derived-fills.js";
import { LeaseRenewals, leaseRenewalVersion } from "./lease-renewals.js";
import type { LoadWaiters } from "./load-waiters.js";
import { nearTerms } from "./near-cache-leases.js";
import type { PermitRelease } from "./permit-release.js";
import { type PermitOutcome, type PermitWait, PermitWaits } from "./permit-waits.js";
import { primaryChangedError, unknownNamespace } from "./refusals.js";
import type { ShardCall } from "./shard-call.js";

export type ShardLoadsOptions = {
  readonly shard: ShardId;
  readonly settings: Settings;
  /** The budgets of the namespaces' origins, shared by all shards of the process. */
  readonly origins: Origins;
  readonly permitRelease: Pick<PermitRelease, "report">;
  readonly derived: Pick<DerivedFills, "onLease" | "closedAt">;
  readonly store: StoreNamespaces & StoreReads & StoreWrites & StoreLoads & StoreDirtyItems;
  readonly replica: Replica;
  /** Shared by all shards of the process. */
  readonly waiters: LoadWaiters;
  /** The result of the last read, for {@link reply}. */
  readonly read: ReadResult;
  readonly mayServe: () => boolean;
  readonly state: () => { readonly clusterVersion: number };
  readonly log: (records: readonly DataRecord[], now: Instant) => Sequence;
  /** The reply to the last read. */
  readonly reply: (request: LoadRequest, hit: boolean, now: Instant) => GetReply;
  /**
   * Responds once `requiredSequence` is acknowledged. Returns false when this replica may not serve
   * now.
   */
  readonly respond: (call: ShardCall, reply: GetReply, requiredSequence: number) => boolean;
};

type LoadWaiter = {
  readonly request: LoadRequest;
  readonly call: ShardCall;
  /** When to respond that the load is still running. */
  readonly until: Instant;
};

/** A granted load lease, with a permit if the origin has a limit. */
type GrantedLease = {
  readonly request: LoadRequest;
  readonly lease: Sequence;
  readonly origin: Origin | undefined;
};

type Decision =
  /** Wait for another caller's load, or for an origin permit. */
  | { readonly kind: "wait"; readonly origin?: Origin | undefined }
  | { readonly kind: "refuse"; readonly error: CacheError }
  | {
      readonly kind: "answer";
      readonly reply: GetReply;
      readonly requiredSequence: number;
      readonly granted?: GrantedLease | undefined;
    };

type PermitChange = NonNullable<LoadRequest["permit"]>;

type LookupResult = "hit" | "stale" | "negative" | "miss";

const taken = { kind: "taken" } as const;

/** The maximum age of a turn's cached clock reading. */
const tickMs = 25;

/** The part of a caller's timeout reserved for sending the LOADING response. */
const responseMarginMs = 50;

/** The number of consecutive leases that must end without a value to indicate a problem. */
const unfilledMin = 2;
/** The count assumed for a value that can never be stored: sixteen callers then load at once. */
const unfilledIfUnstorable = unfilledMin + 2;

/** The longest time for which waiters are held back because their loads could not be stored. */
const pauseMsMax = 1000;

/** The tags of a rejected derived fill, and when its key's waiters load regardless. */
type Pause = Pick<FillRequest, "namespace" | "tags"> & { until: Instant };

export class ShardLoads {
  readonly #options: ShardLoadsOptions;
  /** Waiters by key hash, in arrival order. */
  readonly #queues = new Map<number, LoadWaiter[]>();
  /** For hashes with a queue: the number of leases in a row that ended without a value. */
  readonly #unfilled = new Map<number, number>();
  /** For hashes with a queue, which is paused at most once. */
  readonly #pauses = new Map<number, Pause>();
  /** The key hashes whose waiters must be retried. */
  readonly #woken = new Set<number>();
  /** Leases that could not be delivered to their callers. */
  #undelivered: GrantedLease[] = [];
  readonly #permitWaits = new PermitWaits((wait, outcome) => this.#endPermitWait(wait, outcome));
  readonly #renewals = new LeaseRenewals();
  #now: Instant = distantPast;

  constructor(options: ShardLoadsOptions) {
    this.#options = options;
  }

  /**
   * Responds to a load request, now or later. Returns false when this replica may not serve now.
   */
  request(request: LoadRequest, call: ShardCall): boolean {
    const { permit } = request;
    if (permit?.action === "renew") return this.#renew(request, permit.lease, call);
    if (permit !== undefined) return this.#changePermit(request, permit, call);
    const decision = this.#decide(request, call.now);
    if (decision.kind !== "wait") return this.#finish(decision, call);
    if (this.#wait(request, call))
      decision.origin?.enqueue(this.#addressOf(request), call.now, request.depth);
    return true;
  }

  #changePermit(request: LoadRequest, { action, lease }: PermitChange, call: ShardCall): boolean {
    const { store, origins, permitRelease, waiters, settings } = this.#options;
    const namespace = store.resolve(request.namespace)?.id;
    const origin = namespace && origins.get(namespace);
    if (!namespace || !origin) return this.#respondWithout(request, call, "MISS");
    const load = this.#loadIdOf(request, lease);
    const leaseMs = Math.min(request.leaseMs, origin.timeoutMs);
    const endsAt = after(call.now, Math.max(request.waitMs, loadMsMax(leaseMs, settings)) + tickMs);
    // A former primary may still count the load.
    if (!origin.knows(load))
      permitRelease.report({ namespace, load, how: "unused" }, slotOf(request.key));
    if (action === "pause") {
      origin.pause(load);
      return this.#respondWithout(request, call, "MISS");
    }
    if (!waiters.tryAcquire()) return this.#respondWithout(request, call, "LOADING");
    origin.resume(load, this.#addressOf(request), endsAt, call.now);
    this.#permitWaits.add({ request, call, origin, load, until: waitEndOf(request, call) });
    return true;
  }

  #renew(request: LoadRequest, stamp: number, call: ShardCall): boolean {
    const { store, replica, permitRelease, settings, mayServe } = this.#options;
    const { key, leaseMs } = request;
    const { now } = call;
    const namespace = store.resolve(request.namespace)?.id;
    if (!namespace || !mayServe()) return this.#respondWithout(request, call, "MISS");
    const lease = store.leaseOf({ namespace, key });
    const isHeld = lease?.stamp === stamp;
    if (isHeld) this.#renewals.renew(this.#hashOf(request), lease, leaseMs, replica.shardTime(now));
    const origin = this.#originOf(request);
    const load = this.#loadIdOf(request, stamp);
    const until = after(now, loadMsMax(leaseMs, settings) + tickMs);
    // After a handover, the permit would expire at the former primary while the load runs.
    if (isHeld && origin?.knows(load) === false) {
      permitRelease.report({ namespace, load, how: "unused" }, slotOf(key));
      origin.begin(load, this.#addressOf(request), until, now);
    }
    // ⚑ renewal-keeps-permit
    origin?.extend(load, until);
    return this.#respondWithout(request, call, "MISS");
  }

  #endPermitWait({ request, call }: PermitWait, outcome: PermitOutcome): void {
    this.#options.waiters.release();
    const current = { ...call, now: later(call.now, this.#now) };
    const status = outcome === "granted" ? "MISS" : "LOADING";
    if (outcome === "demoted" || !this.#respondWithout(request, current, status))
      call.respond({ ok: false, error: primaryChangedError() });
  }

  /** Handles the completion of a load, whether or not its value can be stored. */
  onLoadDone(fill: FillRequest, now: Instant): void {
    const { store, origins, permitRelease } = this.#options;
    const namespace = store.resolve(fill.namespace)?.id;
    if (namespace === undefined || origins.get(namespace) === undefined) {
      // ⚑ open-round-pauses-waiters
      if (fill.derived && fill.tags.length > 0) this.#pause(fill, now);
      return;
    }
    const ended = {
      namespace,
      load: this.#loadIdOf(fill, fill.lease),
      how: outcomeOf(fill.loaded),
    };
    // ⚑ permit-returns-with-load
    permitRelease.report(ended, slotOf(fill.key));
  }

  /**
   * Handles a loaded value that can never be stored. Every waiter will have to load it, so many may
   * start as soon as the lease ends.
   */
  onUnstorable({ namespace, key }: FillRequest): void {
    const id = this.#options.store.resolve(namespace)?.id;
    const hash = id && this.#options.store.hashOf({ namespace: id, key });
    if (hash !== undefined && this.#queues.has(hash))
      this.#unfilled.set(hash, unfilledIfUnstorable);
  }

  /** While derived fills are rejected, every waiter would load in vain, and ever more at once. */
  #pause(fill: FillRequest, now: Instant): void {
    const hash = this.#hashOf(fill);
    const queue = this.#queues.get(hash);
    if (queue === undefined || this.#pauses.has(hash)) return;
    if (this.#options.derived.closedAt(fill) < now) return;
    const { namespace, tags } = fill;
    this.#pauses.set(hash, { namespace, tags, until: after(now, pauseMsMax) });
    for (const { until } of queue) this.#limitPause(hash, until, now);
  }

  /** Leaves a waiter half of its time, so that the pause does not make it time out. */
  #limitPause(hash: number, waitsUntil: Instant, now: Instant): void {
    const pause = this.#pauses.get(hash);
    if (pause !== undefined) pause.until = earlier(pause.until, after(now, (waitsUntil - now) / 2));
  }

  #isPaused(hash: number, now: Instant): boolean {
    const pause = this.#pauses.get(hash);
    return pause !== undefined && now < pause.until && now <= this.#options.derived.closedAt(pause);
  }

  admit(hash: number): void {
    this.#wake(hash);
  }

  /** Wakes callers whose key was written, or whose awaited lease has ended. */
  onRecords(records: readonly DataRecord[], now: Instant): void {
    if (this.#queues.size === 0) return;
    this.#now = now;
    for (const record of records.flatMap(flattenRecord)) {
      switch (record.kind) {
        case "set":
          this.#unfilled.delete(this.#options.store.hashOf(record));
          this.#pauses.delete(this.#options.store.hashOf(record));
          this.#wake(this.#options.store.hashOf(record));
          break;
        case "delete":
        case "soften-key":
          this.#wake(this.#options.store.hashOf(record));
          break;
        case "lease-end":
          this.#recordUnfilled(record.hash);
          this.#wake(record.hash);
          break;
        case "invalidate-namespace":
        case "soften":
        case "distrust":
        case "config":
        case "drop":
          for (const hash of this.#queues.keys()) this.#wake(hash);
          break;
        default:
      }
    }
  }

  /**
   * Lets woken callers try again. Call this after records were logged, or the lease was renewed.
   */
  settle(): void {
    if (!this.#permitWaits.isEmpty) this.#permitWaits.settle(this.#now);
    if (this.#woken.size === 0 || !this.#options.mayServe()) return;
    const woken = [...this.#woken];
    this.#woken.clear();
    for (const hash of woken) this.#serve(hash, this.#now);
  }

  get hasWaiters(): boolean {
    return this.#queues.size > 0 || !this.#permitWaits.isEmpty;
  }

  /** Handles deadlines and expired leases. */
  tick(now: Instant): void {
    this.#now = now;
    this.#endUndelivered(now);
    if (!this.hasWaiters) return;
    for (const [hash, queue] of this.#queues) {
      const late = queue.filter(({ until }) => until <= now);
      this.#remove(hash, queue, late);
      for (const { request, call } of late) this.#respondLoading(request, { ...call, now });
      const [first] = queue;
      if (first === undefined) continue;
      const isAwaited = this.#originOf(first.request)?.hasWaiters(this.#addressAt(hash));
      if (isAwaited !== true && !this.#isLeased(first.request, now)) this.#wake(hash);
    }
  }

  /**
   * Starts a new epoch. After a failover, lost writes may have ended some of the leases. A value
   * loaded before such a write would be served for a long time, so all leases end ⚑.
   */
  beginEpoch(takeover: "clean" | "fenced", now: Instant): void {
    // ⚑ failover-ends-loads
    if (takeover === "clean" || !this.#options.store.hasLeases()) return;
    this.#options.log([{ kind: "leases-end" }], now);
  }

  /** Fails all waiting calls, because the shard has moved. */
  demote(): void {
    this.#permitWaits.demote();
    const queues = [...this.#queues.values()];
    this.#queues.clear();
    this.#unfilled.clear();
    this.#pauses.clear();
    this.#woken.clear();
    for (const { call } of queues.flat()) {
      this.#options.waiters.release();
      call.respond({ ok: false, error: primaryChangedError() });
    }
  }

  /**
   * Looks up the key, and grants the lease if it is requested and free.
   * @param mayWait whether the caller may wait for the lease holder instead of loading too
   */
  #decide(request: LoadRequest, now: Instant, mayWait = true): Decision {
    const { store, replica, log, read } = this.#options;
    const id = store.resolve(request.namespace)?.id;
    if (id === undefined) return { kind: "refuse", error: unknownNamespace(request.namespace) };
    const time = replica.shardTime(now);
    const found = this.#lookUp(request, id, time);
    // ⚑ fill-waits-for-replicas
    const requiredSequence = read.dependsOn;
    const { expiresAt } = read;
    const name = { namespace: id, key: request.key };
    const outcome = request.needsBase && store.isClientLoaded(name) ? "miss" : found;
    const reply = this.#replyTo(request, outcome, now);
    const wantsLease =
      request.lease !== "none" &&
      (outcome === "miss" ||
        (outcome === "stale" && request.lease === "if-miss-or-stale") ||
        (outcome === "hit" && store.isRefreshDue(name, time, expiresAt)));
    const pending = store.hasDirty() ? store.dirtyItem(name)?.pending : undefined;
    if (pending?.needsReload) {
      const { partialId } = read;
      const columnState = columnStateOf(pending);
      // No invalidation would tell a near cache that the rest of the row has become available.
      const near = reply.near && { ...reply.near, ttlMs: 0 };
      return {
        kind: "answer",
        reply: { ...reply, partialId, columnState, near },
        requiredSequence,
      };
    }
    if (!wantsLease) return { kind: "answer", reply, requiredSequence };
    const origin = this.#options.origins.get(id);
    const leaseMs = Math.min(request.leaseMs, origin?.timeoutMs ?? request.leaseMs);
    // ⚑ renewal-holds-back-only-refreshes
    const isRefresh = outcome !== "miss";
    const isRenewed =
      isRefresh && this.#renewals.covers(this.#hashOf(request), store.leaseOf(name), time);
    const leaseState = isRenewed ? taken : store.leaseAvailability(name, time, leaseMs);
    const isPermitted =
      origin === undefined || origin.mayLoad(this.#addressOf(request), now, request.depth);
    if (leaseState.kind === "free" && isPermitted) {
      const stamp = log([leaseState.record], now);
      this.#options.derived.onLease(stamp, now);
      // The lease's time starts when the caller receives it.
      const until = after(now, 2 * limits.loadLeaseMsMax);
      const load = this.#loadIdOf(request, stamp);
      origin?.begin(load, this.#addressOf(request), until, now, request.depth);
      const isPausable = origin?.limitsConcurrency || undefined;
      const renewableMs = isRefresh ? this.#renewableMs(origin, leaseMs) : undefined;
      const lease = { stamp, leaseMs, isPausable, renewableMs };
      const leased = { lease, ...reply, loadStamp: stamp };
      return {
        kind: "answer",
        reply: leased,
        requiredSequence,
        granted: { request, lease: stamp, origin },
      };
    }
    const isMissing = outcome === "miss" || (outcome === "stale" && !request.acceptStale);
    if (leaseState.kind === "taken" && isMissing && mayWait) return { kind: "wait" };
    // No load may bypass the budget, even if loads keep failing.
    if (origin !== undefined && isMissing) {
      // Outer loads that waited for a failing key would keep all other keys from loading.
      if (request.depth !== undefined && origin.keepsFailing(this.#addressOf(request), now))
        return { kind: "refuse", error: errorFor("load-backoff") };
      return { kind: "wait", origin: leaseState.kind === "taken" ? undefined : origin };
    }
    return { kind: "answer", reply, requiredSequence };
  }

  /** No load may outlast the origin's timeout, after which a failed node's permits are reused. */
  #renewableMs(origin: Origin | undefined, leaseMs: number): number | undefined {
    const maxMs = origin?.timeoutMs ?? limits.loadLeaseMsMax;
    const isSupported = this.#options.state().clusterVersion >= leaseRenewalVersion;
    return isSupported && maxMs > leaseMs ? maxMs : undefined;
  }

  #lookUp(
    { key, lease, acceptStale }: LoadRequest,
    id: NamespaceId,
    time: ShardTime,
  ): LookupResult {
    const { store, read } = this.#options;
    if (store.read(id, key, time, read)) return "hit";
    const dependency = read.dependsOn;
    const acceptsStale = acceptStale || lease === "if-miss-or-stale";
    const outcome = store.readStale(id, key, time, read, acceptsStale);
    if (read.dependsOn < dependency) read.dependsOn = dependency;
    return outcome;
  }

  #replyTo(request: LoadRequest, outcome: LookupResult, now: Instant): GetReply {
    const reply = this.#options.reply(request, outcome === "hit" || outcome === "stale", now);
    if (outcome === "stale")
      return { ...reply, status: "STALE", ttlMs: this.#options.read.isOnlyExpired ? 0 : undefined };
    if (outcome !== "negative") return reply;
    const near = request.near ? nearTerms(this.#options.store, request) : undefined;
    return { ...reply, status: "NEGATIVE", near };
  }

  #finish(decision: Exclude<Decision, { kind: "wait" }>, call: ShardCall): boolean {
    if (decision.kind === "answer") {
      const { reply, requiredSequence, granted } = decision;
      if (granted === undefined) return this.#options.respond(call, reply, requiredSequence);
      const hasResponded = this.#options.respond(
        this.#startOnDelivery(call, granted, reply),
        reply,
        requiredSequence,
      );
      if (!hasResponded) this.#revoke(granted, call.now);
      return hasResponded;
    }
    call.respond({ ok: false, error: decision.error });
    return true;
  }

  /** Starts the load's timer when the lease is delivered, which may have to wait for replicas. */
  #startOnDelivery(call: ShardCall, granted: GrantedLease, { lease }: GetReply): ShardCall {
    const { settings } = this.#options;
    return {
      ...call,
      respond: (response) => {
        const now = later(call.now, this.#now);
        const until = after(now, loadMsMax(lease?.leaseMs ?? 0, settings) + tickMs);
        if (response.ok)
          granted.origin?.onDelivered(this.#loadIdOf(granted.request, granted.lease), until, now);
        else this.#revoke(granted, now);
        call.respond(response);
      },
    };
  }

  /**
   * Revokes an undeliverable lease, so that other callers do not wait for a load that never runs.
   */
  #revoke(granted: GrantedLease, now: Instant): void {
    granted.origin?.end(this.#loadIdOf(granted.request, granted.lease), "unused", now);
    this.#undelivered.push(granted);
  }

  /** Revokes undelivered leases once this replica serves again. */
  #endUndelivered(now: Instant): void {
    const { store, replica, log, mayServe } = this.#options;
    if (this.#undelivered.length === 0) return;
    if (!replica.isPrimary()) this.#undelivered = [];
    if (!mayServe()) return;
    const undelivered = this.#undelivered;
    this.#undelivered = [];
    for (const { request, lease } of undelivered) {
      const context = { now: replica.shardTime(now), last: replica.last() };
      const ended = store.evaluate(unusedLoad({ ...request, lease }), context);
      if (ended.kind === "apply") log(ended.records, now);
    }
  }

  /** Returns false if the caller needed an immediate response. */
  #wait(request: LoadRequest, call: ShardCall): boolean {
    const until = waitEndOf(request, call);
    const hash = this.#hashOf(request);
    const queue = this.#queues.get(hash) ?? [];
    const hasRoom = queue.length < limits.loadWaitersPerKeyMax;
    if (until <= call.now || !hasRoom || !this.#options.waiters.tryAcquire()) {
      this.#respondLoading(request, call);
      return false;
    }
    queue.push({ request, call, until });
    this.#queues.set(hash, queue);
    this.#limitPause(hash, until, call.now);
    return true;
  }

  #recordUnfilled(hash: number): void {
    if (!this.#queues.has(hash) || this.#isPaused(hash, this.#now)) return;
    this.#unfilled.set(hash, (this.#unfilled.get(hash) ?? 0) + 1);
  }

  /**
   * How many callers may load without the lease. If loads fail, or their values cannot be stored,
   * the number doubles each time. Otherwise the last caller would wait forever.
   */
  #extraLoadersMax(hash: number): number {
    const unfilled = this.#unfilled.get(hash) ?? 0;
    return unfilled < unfilledMin
      ? 0
      : Math.min(2 ** (unfilled - unfilledMin + 1) - 1, limits.loadWaitersPerKeyMax);
  }

  #wake(hash: number): void {
    if (this.#queues.has(hash)) this.#woken.add(hash);
  }

  /** Retries waiters in order, until one has to keep waiting. */
  #serve(hash: number, now: Instant): void {
    const queue = this.#queues.get(hash);
    if (queue !== undefined) this.#remove(hash, queue, queue.filter(isDisconnected));
    // Every tick wakes a queue whose key has no lease.
    if (this.#isPaused(hash, now)) return;
    let extraLoaders = this.#extraLoadersMax(hash);
    for (let first = queue?.[0]; queue && first !== undefined; first = queue[0]) {
      const { request } = first;
      const mayWait = extraLoaders === 0;
      const decision = this.#decide(request, now, mayWait);
      if (decision.kind === "wait") {
        const depth = queue.reduce((max, one) => Math.max(max, one.request.depth ?? 0), 0);
        decision.origin?.enqueue(this.#addressAt(hash), now, depth);
        return;
      }
      if (!mayWait && decision.kind === "answer" && loadsWithoutLease(decision.reply))
        extraLoaders--;
      // All callers that wait for the same value share one copy of it.
      const isShared = decision.kind === "answer" && isFresh(decision.reply);
      const served = isShared ? queue.filter((one) => isSameRead(one.request, request)) : [first];
      this.#remove(hash, queue, served);
      this.#respondToAll(decision, served, now);
    }
  }

  #respondToAll(
    decision: Exclude<Decision, { kind: "wait" }>,
    served: readonly LoadWaiter[],
    now: Instant,
  ): void {
    let deadline = distantPast;
    for (const { call } of served) if (call.deadline > deadline) deadline = call.deadline;
    const respond: ShardCall["respond"] = (response) => {
      for (const { call } of served) call.respond(response);
    };
    const answered = this.#finish(decision, { deadline, now, respond });
    if (!answered) respond({ ok: false, error: primaryChangedError() });
  }

  #respondLoading(request: LoadRequest, call: ShardCall): void {
    if (!this.#respondWithout(request, call, "LOADING"))
      call.respond({ ok: false, error: primaryChangedError() });
  }

  /** Responds without a value or a lease. Returns false when this replica may not serve now. */
  #respondWithout(request: LoadRequest, call: ShardCall, status: "MISS" | "LOADING"): boolean {
    const { read, reply, respond } = this.#options;
    read.dependsOn = 0 as Sequence;
    const originBusy =
      status === "LOADING" &&
      this.#originOf(request) !== undefined &&
      (request.permit !== undefined || !this.#isLeased(request, call.now));
    return respond(call, { ...reply(request, false, call.now), status, originBusy }, 0);
  }

  #remove(hash: number, queue: LoadWaiter[], gone: readonly LoadWaiter[]): void {
    if (gone.length === 0) return;
    const removed = new Set(gone);
    const rest = queue.filter((one) => !removed.has(one));
    queue.splice(0, queue.length, ...rest);
    if (rest.length === 0) {
      this.#queues.delete(hash);
      this.#unfilled.delete(hash);
      this.#pauses.delete(hash);
    }
    for (const _ of gone) this.#options.waiters.release();
  }

  #isLeased({ namespace, key }: LoadRequest, now: Instant): boolean {
    const { store, replica } = this.#options;
    const id = store.resolve(namespace)?.id;
    if (id === undefined) return false;
    return (
      store.leaseAvailability({ namespace: id, key }, replica.shardTime(now), 1).kind === "taken"
    );
  }

  #originOf({ namespace }: LoadRequest): Origin | undefined {
    const id = this.#options.store.resolve(namespace)?.id;
    return id && this.#options.origins.get(id);
  }

  #addressOf(request: LoadRequest): KeyAddress {
    return this.#addressAt(this.#hashOf(request));
  }

  #addressAt(hash: number): KeyAddress {
    return keyAddress(this.#options.shard, hash);
  }

  /** A cluster-wide name for a load. It excludes the shard, which may be split or merged. */
  #loadIdOf(request: LoadRequest | FillRequest, stamp: number): string {
    return `${this.#hashOf(request)} ${stamp}`;
  }

  #hashOf({ namespace, key }: LoadRequest | FillRequest): number {
    const { store } = this.#options;
    const id = store.resolve(namespace)?.id ?? (0 as NamespaceId);
    return store.hashOf({ namespace: id, key });
  }
}

function waitEndOf({ waitMs }: LoadRequest, { now, deadline }: ShardCall): Instant {
  return earlier(after(now, waitMs), after(deadline, -responseMarginMs));
}

function outcomeOf(loaded: LoadResult): LoadStatus {
  if (loaded.kind !== "failed") return "worked";
  return loaded.isUnused ? "unused" : "failed";
}

/** Whether the caller has disconnected. */
function isDisconnected({ call }: LoadWaiter): boolean {
  return call.isAwaited?.() === false;
}

/** Whether the caller loads without a lease. */
function loadsWithoutLease({ status, lease }: GetReply): boolean {
  return lease === undefined && status === "MISS";
}

/** Whether the reply is valid for all callers that request the key. */
function isFresh({ status, lease }: GetReply): boolean {
  return lease === undefined && (status === "HIT" || status === "NEGATIVE");
}

/** Only some callers need the item's tags. */
function isSameRead(one: LoadRequest, other: LoadRequest): boolean {
  return Boolean(one.near) === Boolean(other.near) && isSameKey(one, other);
}

function isSameKey(one: LoadRequest, other: LoadRequest): boolean {
  return one.namespace === other.namespace && bytesEqual(one.key, other.key);
}

/** Releases a lease that will not be used. */
export function unusedLoad({
  namespace,
  key,
  lease,
}: Pick<FillRequest, "key" | "lease" | "namespace">): FillRequest {
  return {
    namespace,
    key,
    lease,
    kind: "fill",
    loaded: { kind: "failed", isUnused: true },
    ttl: "default",
    ttlJitterPct: undefined,
    tags: [],
    graceMs: undefined,
    writeConcern: undefined,
    identity: undefined,
  };
}
