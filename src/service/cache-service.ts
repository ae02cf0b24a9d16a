// Routes data requests: runs each locally, forwards it once to the shard's primary, or queues it
// until there is one. Every request gets a response or an error by its deadline.

import type { Instant } from "../base/time.js";
import type { CallOutcome, ResendReason } from "../driver/peer-calls.js";
import { nearTerms } from "../driver/shard/near-cache-leases.js";
import { type Respond, type ShardResult, withRemainingWait } from "../driver/shard/shard-call.js";
import type { CacheError, ErrorCode } from "../model/cache-error.js";
import {
  type DataRequest,
  isRead,
  isReplicaRead,
  type NearPolicy,
  valueBytesOf,
  waitMsOf,
} from "../model/data-request.js";
import { hasReason } from "../model/error-reason.js";
import { IdentitySource } from "../model/identity-source.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { clientId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Shard, ShardMap } from "../model/shard-map.js";
import { slotOf } from "../model/slot.js";
import type { TraceContext } from "../model/trace-context.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import type { AdminService } from "./admin/admin-service.js";
import { acceptsStale, isFinal, replicaReadOf } from "./bounded-loads.js";
import type { DataNode } from "./data-node.js";
import { FastPath } from "./fast-path.js";
import { type ForwardResponse, forwardRequest, forwardResponse } from "./forward.js";
import { ForwardBatches, mayBatch } from "./forward-batches.js";
import { ForwardPacer } from "./forward-pacer.js";
import { HotReadCache } from "./hot-read-cache.js";
import { LoadRates } from "./load-rates.js";
import { NearbyReads } from "./nearby-reads.js";
import { NewNamespaces } from "./new-namespaces.js";
import { Parking } from "./parking.js";
import { cancelForwardedWait, PeerRequests } from "./peer-requests.js";
import { type HeldLease, releaseLease } from "./release-lease.js";
import { ReplicaReads } from "./replica-reads.js";
import { type Call, RequestBatch } from "./request-batch.js";
import {
  type ExecuteOptions,
  extendDeadlines,
  type Forward,
  isCancelled,
  longDeadlineOf,
  type RequestContext,
  RunningForwards,
  renewOwnerWait,
  requestContextOf,
  type Sender,
  waitsOutOutages,
} from "./request-context.js";
import { asIndeterminate, mayRetry, RefusalCache } from "./request-errors.js";
import { shardOf } from "./request-shard.js";
import { EarlierAttempts } from "./resends.js";
import { ListenerMeter } from "./traffic/request-meter.js";

/** The maximum parked requests to resume per turn. Thousands would block the event loop. */
const resumeBatchMax = 512;

/** The entry point of the data plane on one node. */
export class CacheService {
  readonly pacer: ForwardPacer;
  readonly #node: DataNode;
  readonly #identities: IdentitySource;
  readonly #parking = new Parking();
  readonly #rates = new LoadRates();
  readonly #replicaReads: ReplicaReads;
  readonly #nearby: NearbyReads;
  readonly #readCache: HotReadCache;
  /** Each shard's record at the time its primary was last unreachable. */
  readonly #unreachableShards = new Map<ShardId, Shard>();
  readonly #forwards = new RunningForwards();
  readonly #batches: ForwardBatches<Forward>;
  readonly #newNamespaces: NewNamespaces;
  /** The last map against which all forwards were checked. */
  #lastMap: ShardMap | undefined;
  #stopped = false;
  readonly #refusals: RefusalCache;
  #fastPath: FastPath | undefined;

  /** @param control reads the current control state */
  constructor(
    node: DataNode,
    control: Pick<AdminService, "read">,
    transport: Pick<PeerTransport, "callQueue"> = {},
  ) {
    this.#node = node;
    this.pacer = new ForwardPacer(node, transport, (context, error) => {
      const { sender, queue } = context.options;
      if (error !== undefined) this.#finish(context, { ok: false, error });
      else if (sender?.isAborted || queue?.isClosed)
        this.#refuse(context, "DEADLINE_EXCEEDED", "the connection was closed");
      else this.#dispatch(context, node.clock.now());
    });
    this.#newNamespaces = new NewNamespaces(node.clock, control, (context, confirmed) => {
      this.#onCaughtUp(context, confirmed);
    });
    this.#identities = new IdentitySource(clientId(`node-${node.bootId}`));
    this.#replicaReads = new ReplicaReads(node);
    this.#nearby = new NearbyReads(node, this.#replicaReads);
    this.#readCache = new HotReadCache(node.clock);
    this.#refusals = new RefusalCache(node);
    const peers = new PeerRequests(node, {
      execute: (request, options, respond) => this.execute(request, options, respond),
      abandon: (request, executed) => this.#releaseUndelivered(request, executed),
    });
    this.#batches = new ForwardBatches(node, {
      onComplete: (forward, outcome) => this.#completeForward(forward, outcome),
      resend: (forward, reason) => this.#resend(forward, reason),
      newBatch: () => this.newBatch(),
      responseOf: (request, executed) => peers.responseOf(request, executed),
    });
    node.onProgress(() => this.#resumeWaiting());
    const isWaiting = () =>
      this.#forwards.size + this.#parking.length > 0 || this.#newNamespaces.isWaiting;
    node.onTick((now) => this.#tick(now), isWaiting);
    node.onStop(() => this.#stop());
  }

  /** Runs a request. Calls `respond` exactly once, by the deadline at the latest. */
  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const now = this.#node.clock.now();
    this.#node.background.recordRequest(now);
    const { trace, readYourWrites } = options;
    const response =
      trace === undefined ? respond : this.#withTraceLog(trace, request, options, respond);
    let effective = request;
    if (readYourWrites !== undefined && isReplicaRead(request)) {
      const namespace = this.#node.state.namespaces.get(request.namespace);
      const shard = request.kind === "scan" ? shardOf(this.#node.map(), request) : undefined;
      effective = readYourWrites.withReadMode(namespace, request, shard?.slots);
    }
    this.#dispatch(requestContextOf(effective, options, response, now), now);
  }

  /** A way to run many requests, at a lower cost than {@link execute} for each. */
  newBatch(): RequestBatch {
    const { self } = this.#node;
    // Such requests are counted where they enter the cluster.
    this.#fastPath ??= new FastPath(this.#node, new ListenerMeter("", () => false), this.pacer);
    const paths = { fastPath: this.#fastPath, cache: this, recover: this.recover };
    return new RequestBatch({ self, isForClients: false, ...paths });
  }

  /** Retries or fails a write that the fast path has logged but could not acknowledge. */
  readonly recover = ({ request, options, respond }: Call, error: CacheError): void => {
    const context = requestContextOf(request, options, respond, this.#node.clock.now());
    const shard = shardOf(this.#node.map(), request);
    if (shard === undefined) this.#finish(context, { ok: false, error });
    else this.#onLocalResult(context, shard.id, { ok: false, error });
  };

  /** Sends a sender's matching writes that wait in the pacer, ahead of any later peer call. */
  sendWaitingWrites(sender: Sender, matches: (request: DataRequest) => boolean): void {
    this.pacer.startMatching(sender, matches);
    this.#batches.sendAll();
  }

  /** Wraps `respond` to log the request with its trace id. */
  #withTraceLog(
    trace: TraceContext,
    { kind, namespace }: DataRequest,
    { mayForward }: ExecuteOptions,
    respond: Respond,
  ): Respond {
    const startedAt = this.#node.clock.now();
    return (executed) => {
      const error = executed.ok ? undefined : executed.error;
      const requestFields = {
        operation: kind,
        namespace,
        ...(mayForward ? {} : { isForwarded: true }),
      };
      this.#node.traced.log({ trace, startedAt, error, requestFields });
      respond(executed);
    };
  }

  /** The terms on which a near cache may store the key's current value. */
  nearTerms(namespace: string, key: Uint8Array): NearPolicy | undefined {
    const map = this.#node.map();
    const shard = map.shards[map.slotTable[slotOf(key)] ?? -1];
    const driver = shard && this.#node.shard(shard.id);
    return driver && nearTerms(driver.store, { namespace, key });
  }

  /** Counts hits in a client's near cache. */
  recordNearReads(namespace: string, key: Uint8Array, reads: number): void {
    const map = this.#node.map();
    const shard = map.shards[map.slotTable[slotOf(key)] ?? -1];
    if (shard !== undefined) this.#node.shard(shard.id)?.uses.recordNearHits(namespace, key, reads);
  }

  /**
   * A client's loads per second while it cannot reach the cache: its share of the origin limit of
   * this node's shards. Undefined if the origin has no limit.
   * @param client any object that identifies the client
   */
  loadRate(client: object, namespace: string): number | undefined {
    const perSecond = this.#node.origin(namespace)?.perSecond;
    if (perSecond === undefined) return undefined;
    return this.#rates.shareFor(client, namespace, { perSecond, now: this.#node.clock.now() });
  }

  /** Call this when a client disconnects. */
  removeClient(client: object): void {
    this.#rates.remove(client);
  }

  /** Releases a disconnected caller's load lease, so that the next caller need not wait. */
  releaseLease(lease: HeldLease): void {
    releaseLease(this, this.#node.clock, lease);
  }

  /** The number of requests waiting for a primary. */
  get parked(): number {
    return this.#parking.length;
  }

  #dispatch(context: RequestContext, now: Instant): void {
    if (context.done) return;
    if (this.#stopped) {
      this.#refuse(context, "SHUTTING_DOWN", "this node is stopping");
      return;
    }
    context.attempt++;
    context.forwarded = undefined;
    if (now >= context.options.deadline) {
      this.#refuse(context, "DEADLINE_EXCEEDED", "the request timed out");
      return;
    }
    // ⚑ cancelled-request-is-not-forwarded
    if (isCancelled(context.options)) {
      this.#refuse(context, "DEADLINE_EXCEEDED", "the caller cancelled the request");
      return;
    }
    if (this.pacer.isPacing) this.pacer.startEarlier(context);
    const map = this.#node.map();
    const shard = shardOf(map, context.request);
    if (shard === undefined) {
      if (this.#failsFast(context, shard)) this.#failNoPrimary(context);
      else this.#park(context, undefined);
      return;
    }
    const { epoch, mayForward } = context.options;
    // ⚑ higher-epoch-waits
    if (epoch > shard.epoch) {
      this.#park(context, shard.id);
      return;
    }
    if (!mayForward && shard.primary !== undefined && shard.primary.node !== this.#node.self) {
      this.#rejectWrongOwner(context, shard);
      return;
    }
    // ⚑ lower-epoch-refused
    if (epoch !== 0 && epoch < shard.epoch) {
      this.#refuse(
        context,
        "STALE_EPOCH",
        `outdated routing: shard ${shard.id} is at epoch ${shard.epoch}`,
      );
      return;
    }
    if (this.#readLocally(context, shard, now) || this.#readNearby(context, shard)) return;
    // ⚑ outage-fails-fast
    if (this.#failsFast(context, shard)) this.#failNoPrimary(context);
    else if (shard.primary === undefined) this.#park(context, shard.id);
    else if (shard.primary.node === this.#node.self) this.#runLocally(context, shard, now);
    else if (this.#node.isCutOffFrom(shard.primary.node)) this.#failNoPrimary(context);
    // Other requests are already waiting, and one of them retries at every tick.
    else if (context.attempt === 1 && this.#isUnreachable(shard)) this.#park(context, shard.id);
    else if (this.pacer.admit(context, shard.primary.node))
      this.#forward(context, shard, shard.primary.node, now);
  }

  #failsFast(context: RequestContext, shard: Shard | undefined): boolean {
    if (!this.#node.availability.isUnavailable(shard)) return false;
    const config = this.#node.state.namespaces.get(context.request.namespace)?.config;
    // ⚑ patient-caller-waits
    return !waitsOutOutages(context, config);
  }

  /** Serves a read from local data, if the read mode allows it and the data is fresh enough. */
  #readLocally(context: RequestContext, shard: Shard, now: Instant): boolean {
    const request = replicaReadOf(context, this.#node);
    if (request === undefined) return false;
    const replicaReply = this.#replicaReads.read(request, shard, now);
    if (replicaReply !== undefined) this.#node.replicaReads++;
    const { self } = this.#node;
    const reply =
      replicaReply ?? (request.kind === "get" && this.#readCache.find(request, shard, self));
    if (!reply || !isFinal(context.request, reply)) return false;
    this.#finish(context, { ok: true, reply });
    return true;
  }

  /** Reads from a replica on another node in this region. Returns false if there is none. */
  #readNearby(context: RequestContext, shard: Shard): boolean {
    const { options, triedNearby, attempt } = context;
    const request = replicaReadOf(context, this.#node);
    if (request === undefined || triedNearby || !options.mayForward) return false;
    const to = this.#nearby.neighbourFor(request, shard);
    if (to === undefined) return false;
    context.triedNearby = true;
    this.#nearby.read(to, request, options.deadline, (reply) => {
      if (attempt !== context.attempt || context.done) return;
      // The neighbour may have a newer map than this node and the caller.
      const epochMatches = options.epoch === 0 || options.epoch === reply?.fence.epoch;
      if (reply !== undefined && epochMatches && isFinal(context.request, reply))
        this.#finish(context, { ok: true, reply });
      else this.#dispatch(context, this.#node.clock.now());
    });
    return true;
  }

  #runLocally(context: RequestContext, shard: Shard, now: Instant): void {
    const { attempt, options } = context;
    const isPending = () => attempt === context.attempt && !context.done;
    const respond = (executed: ShardResult): void => {
      if (isPending()) this.#onLocalResult(context, shard.id, executed);
      else this.#releaseUndelivered(context.request, executed);
    };
    const driver = this.#node.shard(shard.id);
    const { request } = context;
    if (request.kind === "get" && driver?.reads.isLossCertain(request)) {
      this.#refuse(context, "WRITE_LOST", `shard ${shard.id} lost a write of this session`);
      return;
    }
    const isAwaited = () =>
      isPending() && options.caller?.isDisconnected !== true && (options.isAwaited?.() ?? true);
    const call = {
      deadline: options.deadline,
      longDeadline: longDeadlineOf(context),
      onApplied: options.onApplied,
      onLong: () => void extendDeadlines(context),
      now,
      respond,
      isAwaited,
    };
    if (options.caller !== undefined && request.kind === "step") {
      const { identity } = request;
      options.caller.onDisconnect = () => identity && isPending() && driver?.endWait(identity);
    }
    const accepted = driver?.execute(withRemainingWait(request, context.startedAt, now), call);
    if (accepted !== true) this.#park(context, shard.id);
  }

  #onLocalResult(context: RequestContext, shard: ShardId, executed: ShardResult): void {
    // ⚑ absent-as-of-now
    if (this.#deferIfUnknown(context, executed)) return;
    if (executed.ok || !mayRetry(context, executed.error, this.#node.clock))
      this.#finish(context, executed);
    else this.#retry(context, executed.error, shard);
  }

  /** Defers the request if this node may not know its namespace yet. Returns true if handled. */
  #deferIfUnknown(context: RequestContext, executed: ShardResult): boolean {
    if (executed.ok || executed.error.code !== "UNKNOWN_NAMESPACE" || context.hasSyncedWithLeader)
      return false;
    if (!this.#newNamespaces.add(context)) {
      this.#refuse(context, "OVERLOADED", "too many pending requests for unknown namespaces");
    }
    return true;
  }

  /** If `confirmed`, this node now knows every namespace created before the request. */
  #onCaughtUp(context: RequestContext, confirmed: boolean): void {
    context.hasSyncedWithLeader = true;
    if (confirmed) this.#dispatch(context, this.#node.clock.now());
    else
      this.#refuse(context, "NO_LEADER", "unknown namespace; no Raft leader to check if it is new");
  }

  #forward(context: RequestContext, shard: Shard, to: NodeId, now: Instant): void {
    // Transferring a large value may by itself exceed the normal deadline.
    if (valueBytesOf(context.request) > limits.stepBytesMax) extendDeadlines(context);
    // ⚑ forward-has-identity
    if (!isRead(context.request)) this.#assignIdentity(context);
    const { caller, deadline, trace } = context.options;
    const request = withRemainingWait(context.request, context.startedAt, now);
    const isBounded = request.kind === "get" && request.readMode === "bounded";
    const sentWall = isBounded ? this.#node.clock.wall() : undefined;
    const { epoch } = shard;
    const forward = { context, shard: shard.id, epoch, to, requestedAt: now, sentWall };
    if (caller !== undefined) caller.onDisconnect = () => cancelForwardedWait(this.#node, forward);
    context.forwarded = forward;
    this.#forwards.add(context);
    if (mayBatch(context, now)) {
      this.#batches.add(to, epoch, request, deadline, forward);
      return;
    }
    this.#node.metrics.count("holdfast_forwards_total");
    const payload = forwardRequest.encodePooled({ epoch, request, trace });
    const { decode } = forwardResponse;
    const late =
      context.request.kind === "load"
        ? (lateResponse: ForwardResponse) => this.#releaseUndelivered(context.request, lateResponse)
        : undefined;
    const onResend = (reason: ResendReason): void => this.#resend(forward, reason);
    const call = { to, method: "data-10", payload, deadline, decode, late, onResend } as const;
    this.#node.calls.call(call, (outcome) => this.#completeForward(forward, outcome));
    // A blocked request gets no prompt reply, so the parked ones must not wait for that.
    const mayBlock = context.isLongRunning || waitMsOf(request) > 0;
    if (mayBlock && context.forwarded === forward) this.#unreachableShards.delete(shard.id);
  }

  /** Stops waiting for this attempt, which may have taken effect. */
  #supersede(forward: Forward): void {
    const { context } = forward;
    this.#forwards.delete(context);
    context.forwarded = undefined;
    if (isRead(context.request)) return;
    context.maybeApplied = true;
    context.earlier ??= new EarlierAttempts();
    context.earlier.add(forward.epoch, forward);
  }

  #resend(forward: Forward, reason: ResendReason): void {
    const { context, shard } = forward;
    if (context.forwarded === forward && !context.done) {
      this.#supersede(forward);
      if (reason === "lost") renewOwnerWait(context, this.#node.clock.now());
      this.#markUnreachable(shard);
      this.#park(context, shard);
    }
    if (reason === "lost") context.earlier?.end(forward.epoch, forward);
  }

  #completeForward(forward: Forward, outcome: CallOutcome<ForwardResponse>): void {
    const { context, epoch, requestedAt, sentWall } = forward;
    const { request } = context;
    const response = outcome.kind === "answered" ? outcome.answer : undefined;
    this.pacer.poll();
    if (context.forwarded !== forward || context.done) {
      context.earlier?.end(epoch, forward, response);
      if (response === undefined) return;
      const isCurrent = response.ok && this.#node.map().shards[forward.shard]?.epoch === epoch;
      if (isCurrent && isRead(request) && request.kind !== "load") this.#finish(context, response);
      else this.#releaseUndelivered(request, response);
      return;
    }
    this.#forwards.delete(context);
    context.forwarded = undefined;
    const reply = response?.ok ? response.reply : undefined;
    if (sentWall !== undefined && request.kind === "get" && reply?.kind === "get") {
      this.#readCache.store(request, reply, { requestedAt, sentWall });
    }
    this.#onForwardOutcome(context, forward.shard, outcome);
  }

  #onForwardOutcome(
    context: RequestContext,
    shard: ShardId,
    outcome: CallOutcome<ForwardResponse>,
  ): void {
    if (outcome.kind === "answered") {
      const { answer } = outcome;
      if (!answer.ok && hasReason(answer.error, "long-step-timeout") && extendDeadlines(context)) {
        this.#unreachableShards.delete(shard);
        this.#dispatch(context, this.#node.clock.now());
        return;
      }
      if (answer.ok || !mayRetry(context, answer.error, this.#node.clock)) {
        // The primary is reachable again, so the parked requests can resume.
        this.#unreachableShards.delete(shard);
        if (answer.ok) this.#node.availability.recordResponse(shard);
        this.#finish(context, answer);
        return;
      }
      this.#markUnreachable(shard);
      this.#retry(context, answer.error, shard);
      return;
    }
    // ⚑ late-forward-is-unknown
    if (outcome.kind === "timed-out" && !isRead(context.request)) context.maybeApplied = true;
    if (outcome.kind === "timed-out") {
      this.#node.availability.recordFailure(shard);
      this.#refuse(context, "NO_PRIMARY", `the primary of shard ${shard} did not respond in time`);
      return;
    }
    this.#markUnreachable(shard);
    this.#park(context, shard);
  }

  /** Marks the primary as unreachable, so that it is retried per tick instead of per turn. */
  #markUnreachable(shard: ShardId): void {
    const record = this.#node.map().shards[shard];
    if (record !== undefined) this.#unreachableShards.set(shard, record);
  }

  /** Whether the shard's primary is marked unreachable and requests are parked for it. */
  #isUnreachable(shard: Shard): boolean {
    return this.#unreachableShards.get(shard.id) === shard && this.#parking.has(shard.id);
  }

  /** Retries once the local map has caught up with the error. */
  #retry(context: RequestContext, error: CacheError, shard: ShardId): void {
    if (error.outcome === "indeterminate") {
      context.maybeApplied = true;
      context.earlier?.add(shardOf(this.#node.map(), context.request)?.epoch ?? 0);
    }
    context.lastError = error;
    this.#park(context, shard);
  }

  /** Releases the load lease, if any, in a response that cannot be delivered. */
  #releaseUndelivered(request: DataRequest, executed: ShardResult): void {
    const lease = leaseOf(executed);
    if (request.kind === "load" && lease !== undefined) this.releaseLease({ ...request, lease });
  }

  #park(context: RequestContext, shard: ShardId | undefined): void {
    context.attempt++;
    if (this.#stopped) {
      this.#refuse(context, "SHUTTING_DOWN", "this node is stopping");
      return;
    }
    const now = this.#node.clock.now();
    if (shard !== undefined) this.#node.availability.recordFailure(shard);
    // A partitioned node will not find a primary soon.
    if (now >= context.ownerDeadline || this.#node.isCutOff()) {
      this.#failNoPrimary(context);
      return;
    }
    if (this.#parking.park(context, shard, now)) return;
    this.#refuse(context, "OVERLOADED", "too many requests are waiting for a primary on this node");
  }

  #resumeWaiting(atTick = false): void {
    if (this.#forwards.size === 0 && this.#parking.length === 0 && !this.pacer.isPacing) return;
    const map = this.#node.map();
    const now = this.#node.clock.now();
    const hasMapChanged = map !== this.#lastMap;
    this.#lastMap = map;
    for (const context of hasMapChanged ? this.#forwards.list() : []) {
      const forwarded = context.forwarded;
      if (forwarded === undefined) continue;
      if ((map.shards[forwarded.shard]?.epoch ?? 0) <= forwarded.epoch) continue;
      // The shard moved while the old primary had the request. Retry at the new one.
      this.#supersede(forwarded);
      this.#dispatch(context, now);
    }
    if (hasMapChanged) this.pacer.reroute();
    const probed = new Set<ShardId>();
    const ready = this.#parking.take(
      ({ options }, shard) => {
        if (shard === undefined || shard >= map.shards.length) return true;
        // A request routed by a newer epoch waits until this node's map has caught up.
        if (options.epoch > (map.shards[shard]?.epoch ?? 0)) return false;
        // One request probes the primary. The others resume if it is reachable.
        if (this.#unreachableShards.get(shard) !== map.shards[shard]) return true;
        const isFirst = !probed.has(shard);
        probed.add(shard);
        return isFirst;
      },
      resumeBatchMax,
      (shard) => this.#mayProceed(map, shard, atTick),
    );
    for (const context of ready) this.#dispatch(context, now);
  }

  #mayProceed(map: ShardMap, id: ShardId | undefined, atTick: boolean): boolean {
    // ⚑ parked-follow-merges
    if (id === undefined || id >= map.shards.length) return map.shards.length > 0;
    const shard = map.shards[id];
    if (shard?.primary === undefined) return false;
    if (shard.primary.node !== this.#node.self) {
      return atTick || this.#unreachableShards.get(id) !== shard;
    }
    return this.#node.shard(id)?.mayServe() ?? false;
  }

  /** An outage is no failover, and a stopping node must reply before it closes its connections. */
  readonly #awaitsFailover = (id: ShardId | undefined): boolean =>
    !this.#node.isLeaving() &&
    !this.#node.availability.isUnavailable(this.#node.map().shards[id ?? -1]);

  #tick(now: Instant): void {
    for (const context of this.#parking.expired(now, this.#awaitsFailover))
      this.#failNoPrimary(context);
    if (this.#node.isCutOff()) this.#failUnreachable();
    this.#newNamespaces.tick(now);
    this.#resumeWaiting(true);
  }

  /** Fails parked requests and forwards across the partition, which would get no response. */
  #failUnreachable(): void {
    for (const context of this.#parking.take()) this.#failNoPrimary(context);
    for (const context of this.#forwards.list()) {
      if (context.forwarded === undefined) continue;
      if (!this.#node.isCutOffFrom(context.forwarded.to)) continue;
      if (context.triedNearby) {
        // A neighbour that detected the partition first has declined the read, but serves it now.
        context.triedNearby = false;
        this.#forwards.delete(context);
        this.#dispatch(context, this.#node.clock.now());
        continue;
      }
      // ⚑ cut-forward-is-unknown
      if (!isRead(context.request)) context.maybeApplied = true;
      this.#failNoPrimary(context);
    }
  }

  #stop(): void {
    this.#stopped = true;
    this.pacer.reroute(true);
    const waiting = [...this.#parking.take(), ...this.#newNamespaces.takeAll()];
    for (const context of [...this.#forwards.list(), ...waiting]) {
      this.#refuse(context, "SHUTTING_DOWN", "this node is stopping");
    }
  }

  #failNoPrimary(context: RequestContext): void {
    const { lastError } = context;
    if (lastError?.code === "WRONG_OWNER" || lastError?.code === "STALE_EPOCH") {
      // This node's map is behind. The other node's response helps the client more than a wait.
      this.#finish(context, { ok: false, error: lastError });
      return;
    }
    const shard = shardOf(this.#node.map(), context.request);
    if (!this.#node.isCutOff()) {
      const subject = shard === undefined ? "the cluster" : `shard ${shard.id}`;
      const text = `${subject} has no serving primary that this node can reach`;
      this.#refuse(context, "NO_PRIMARY", text);
      return;
    }
    const request = acceptsStale(context.request) && replicaReadOf(context, this.#node);
    const now = this.#node.clock.now();
    const stale = request && shard && this.#replicaReads.readStale(request, shard, now);
    if (stale) this.#finish(context, { ok: true, reply: stale });
    else
      this.#refuse(context, "NO_PRIMARY", "this node is partitioned from the cluster's majority");
  }

  #rejectWrongOwner(context: RequestContext, shard: Shard): void {
    const owner = shard.primary?.node ?? "nobody";
    this.#refuse(context, "WRONG_OWNER", `wrong node: shard ${shard.id} is served by ${owner}`);
  }

  #refuse(context: RequestContext, code: ErrorCode, message: string): void {
    const error = this.#refusals.errorFor(context.request, code, message);
    this.#finish(context, { ok: false, error });
  }

  #finish(context: RequestContext, executed: ShardResult): void {
    if (context.done) return;
    context.done = true;
    context.attempt++;
    this.#forwards.delete(context);
    const identity = "identity" in context.request ? context.request.identity : undefined;
    if (identity?.clientId === this.#identities.clientId) {
      this.#identities.complete(identity.requestSeq);
    }
    const result = context.maybeApplied ? asIndeterminate(executed) : executed;
    if (context.earlier === undefined) complete(context, result);
    else context.earlier.respond(result, (final) => complete(context, final));
  }

  /** Assigns a request identity to a write, so that retries are idempotent. */
  #assignIdentity(context: RequestContext): void {
    const { request } = context;
    if (!("identity" in request) || request.identity !== undefined) return;
    context.request = { ...request, identity: this.#identities.next() };
  }
}

function complete({ request, options, respond }: RequestContext, executed: ShardResult): void {
  if (executed.ok) options.readYourWrites?.recordReply(request, executed.reply);
  respond(executed);
}

/** The stamp of the load lease in a response. */
export function leaseOf(executed: ShardResult): number | undefined {
  const reply = executed.ok ? executed.reply : undefined;
  return reply?.kind === "get" ? reply.lease?.stamp : undefined;
}
