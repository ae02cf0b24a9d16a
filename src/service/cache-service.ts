// Routes data requests: runs each locally, forwards it once to the shard's primary, or queues it
// until there is one. Every request gets a response or an error by its deadline.

import type { Instant } from "../base/time.js";
import type { CallOutcome, ResendReason } from "../driver/peer-calls.js";
import { nearTerms } from "../driver/shard/near-terms.js";
import type { Executed, Respond } from "../driver/shard/shard-call.js";
import type { CacheError, ErrorCode } from "../model/cache-error.js";
import {
  type DataRequest,
  isCopyRead,
  isRead,
  type NearTerms,
  valueBytesOf,
  waitMsOf,
} from "../model/data-request.js";
import { IdentitySource } from "../model/identity-source.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { clientId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { isNeedsTime } from "../model/long-steps/signals.js";
import type { Shard, ShardMap } from "../model/shard-map.js";
import { slotOf } from "../model/slot.js";
import type { TraceContext } from "../model/trace-context.js";
import type { AdminService } from "./admin/admin-service.js";
import { CopyReads } from "./copy-reads.js";
import type { DataNode } from "./data-node.js";
import { type ForwardAnswer, forwardFormatOf } from "./forward.js";
import { ForwardBatches, forwardBatchesSince, mayBatch } from "./forward-batches.js";
import { giveBack, type HeldLease } from "./give-back.js";
import { LoadRates } from "./load-rates.js";
import { NearbyReads } from "./nearby-reads.js";
import { NewNamespaces } from "./new-namespaces.js";
import { Parking } from "./parking.js";
import { endForwardedWait, PeerRequests } from "./peer-requests.js";
import { RememberedReads } from "./remembered-reads.js";
import {
  asOf,
  type ExecuteOptions,
  extendDeadlines,
  type Forward,
  longDeadlineOf,
  type RequestContext,
  RunningForwards,
  renewOwnerWait,
  requestContextOf,
} from "./request-context.js";
import { afterUnknownAttempt, mayRetry, Refusals } from "./request-errors.js";
import { shardOf } from "./request-shard.js";
import { EarlierAttempts, resendTimer } from "./resends.js";

/** The most parked requests that continue in one turn. Thousands would block it. */
const resumedAtOnce = 512;

/** The entry point of the data plane on one node. */
export class CacheService {
  readonly #node: DataNode;
  readonly #identities: IdentitySource;
  readonly #parking = new Parking();
  readonly #rates = new LoadRates();
  readonly #copies: CopyReads;
  readonly #nearby: NearbyReads;
  readonly #remembered: RememberedReads;
  /** The shard's record when its owner last could not be reached. */
  readonly #askedInVain = new Map<ShardId, Shard>();
  readonly #forwards = new RunningForwards();
  readonly #batches: ForwardBatches<Forward>;
  readonly #newNamespaces: NewNamespaces;
  /** The last map against which all forwards were checked. */
  #mapSeen: ShardMap | undefined;
  #stopped = false;
  readonly #refusals: Refusals;

  /** @param control reads the present control state */
  constructor(node: DataNode, control: Pick<AdminService, "read">) {
    this.#node = node;
    this.#newNamespaces = new NewNamespaces(node.clock, control, (ongoing, confirmed) => {
      this.#caughtUp(ongoing, confirmed);
    });
    this.#identities = new IdentitySource(clientId(`node-${node.bootId}`));
    this.#copies = new CopyReads(node);
    this.#nearby = new NearbyReads(node, this.#copies);
    this.#remembered = new RememberedReads(node.clock);
    this.#refusals = new Refusals(node);
    const peers = new PeerRequests(node, {
      execute: (request, options, respond) => this.execute(request, options, respond),
      abandon: (request, executed) => this.#unheard(request, executed),
      isStopped: () => this.#stopped,
    });
    this.#batches = new ForwardBatches(node, {
      conclude: (forward, outcome) => this.#conclude(forward, outcome),
      resend: (forward, reason) => this.#resend(forward, reason),
      serve: (request, terms, respond) => peers.serveBatched(request, terms, respond),
    });
    node.onProgress(() => this.#progress());
    const isWaiting = () =>
      this.#forwards.size + this.#parking.length > 0 || this.#newNamespaces.isWaiting;
    node.onTick((now) => this.#tick(now), isWaiting);
    node.onStop(() => this.#stop());
  }

  /** Runs a request. Calls `respond` exactly once, by the deadline at the latest. */
  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const now = this.#node.clock.now();
    const { trace, past } = options;
    const answer = trace === undefined ? respond : this.#telling(trace, request, options, respond);
    if (past === undefined) {
      this.#begin(requestContextOf(request, options, answer, now), now);
      return;
    }
    const namespace = this.#node.state.namespaces.get(request.namespace);
    const { slots } = (request.kind === "scan" && shardOf(this.#node.map(), request)) || {};
    const asked = past.inModeOf(namespace, request, slots);
    const noted = (executed: Executed): void => {
      if (executed.ok) past.answered(asked, executed.reply);
      answer(executed);
    };
    this.#begin(requestContextOf(asked, options, noted, now), now);
  }

  #begin(ongoing: RequestContext, now: Instant): void {
    const { started } = ongoing.options;
    const shard = started && shardOf(this.#node.map(), ongoing.request);
    if (started === undefined || shard === undefined) {
      this.#dispatch(ongoing, now);
      return;
    }
    ongoing.attempt++;
    started.listen((executed) => this.#ranHere(ongoing, shard.id, executed));
  }

  /** The same as `respond`, but the log names the request with its trace. */
  #telling(
    trace: TraceContext,
    { kind, namespace }: DataRequest,
    { mayForward }: ExecuteOptions,
    respond: Respond,
  ): Respond {
    const begun = this.#node.clock.now();
    return (executed) => {
      const error = executed.ok ? undefined : executed.error;
      const about = { operation: kind, namespace, ...(mayForward ? {} : { isForwarded: true }) };
      this.#node.traced.tell({ trace, begun, error, about });
      respond(executed);
    };
  }

  /** The terms on which a near cache may keep what a plain read finds under the key now. */
  nearTerms(namespace: string, key: Uint8Array): NearTerms | undefined {
    const map = this.#node.map();
    const shard = map.shards[map.slotTable[slotOf(key)] ?? -1];
    const driver = shard && this.#node.shard(shard.id);
    return driver && nearTerms(driver.store, { namespace, key });
  }

  /** Counts reads that a client's near cache answered. */
  noteNearReads(namespace: string, key: Uint8Array, reads: number): void {
    const map = this.#node.map();
    const shard = map.shards[map.slotTable[slotOf(key)] ?? -1];
    if (shard !== undefined) this.#node.shard(shard.id)?.uses.near(namespace, key, reads);
  }

  /**
   * How many values a second a client may load while it cannot reach the cache. Its part of them is
   * for this node's shards. undefined if the origin has no budget.
   * @param client any object that stands for the client
   */
  loadRate(client: object, namespace: string): number | undefined {
    const perSecond = this.#node.origin(namespace)?.perSecond;
    if (perSecond === undefined) return undefined;
    return this.#rates.of(client, namespace, { perSecond, now: this.#node.clock.now() });
  }

  /** The client has ended its connection. */
  clientLeft(client: object): void {
    this.#rates.left(client);
  }

  /** Returns the load lease of a caller that has left, so that the next caller gets it at once. */
  giveBack(lease: HeldLease): void {
    giveBack(this, this.#node.clock, lease);
  }

  /** Requests on this node that wait for an owner. */
  get parked(): number {
    return this.#parking.length;
  }

  #dispatch(ongoing: RequestContext, now: Instant): void {
    if (ongoing.done) return;
    if (this.#stopped) {
      this.#refuse(ongoing, "SHUTTING_DOWN", "this node is stopping");
      return;
    }
    ongoing.attempt++;
    ongoing.forwarded = undefined;
    if (now >= ongoing.options.deadline) {
      this.#refuse(ongoing, "DEADLINE_EXCEEDED", "the request timed out");
      return;
    }
    // ⚑ who-left-is-not-sent-on
    if (ongoing.options.caller?.hasLeft === true) {
      this.#refuse(ongoing, "DEADLINE_EXCEEDED", "the caller cancelled the request");
      return;
    }
    const map = this.#node.map();
    const shard = shardOf(map, ongoing.request);
    if (shard === undefined) {
      this.#park(ongoing, undefined);
      return;
    }
    const { epoch, mayForward } = ongoing.options;
    // ⚑ higher-epoch-waits
    if (epoch > shard.epoch) {
      this.#park(ongoing, shard.id);
      return;
    }
    if (!mayForward && shard.primary !== undefined && shard.primary.node !== this.#node.self) {
      this.#refuseHop(ongoing, shard);
      return;
    }
    // ⚑ lower-epoch-refused
    if (epoch !== 0 && epoch < shard.epoch) {
      this.#refuse(
        ongoing,
        "STALE_EPOCH",
        `outdated routing: shard ${shard.id} is at epoch ${shard.epoch}`,
      );
      return;
    }
    if (this.#readHere(ongoing, shard, now) || this.#readNearby(ongoing, shard)) return;
    if (shard.primary === undefined) this.#park(ongoing, shard.id);
    else if (shard.primary.node === this.#node.self) this.#runHere(ongoing, shard, now);
    else if (this.#node.isCutOffFrom(shard.primary.node)) this.#noPrimary(ongoing);
    // Other requests wait already, and one of them asks at every tick.
    else if (ongoing.attempt === 1 && this.#isAwaited(shard)) this.#park(ongoing, shard.id);
    else this.#forward(ongoing, shard, shard.primary.node, now);
  }

  /** Answers a read from what is here, if the read mode allows that and it is new enough. */
  #readHere(ongoing: RequestContext, shard: Shard, now: Instant): boolean {
    const { request } = ongoing;
    if (!isCopyRead(request)) return false;
    const copied = this.#copies.read(request, shard, now);
    if (copied !== undefined) this.#node.copyReads++;
    const { self } = this.#node;
    const reply = copied ?? (request.kind === "get" && this.#remembered.find(request, shard, self));
    if (!reply) return false;
    this.#finish(ongoing, { ok: true, reply });
    return true;
  }

  /** Asks another node of this region for what its copy has. Returns false if there is none. */
  #readNearby(ongoing: RequestContext, shard: Shard): boolean {
    const { request, options, hasAskedNearby, attempt } = ongoing;
    if (!isCopyRead(request) || hasAskedNearby || !options.mayForward) return false;
    const to = this.#nearby.neighbourFor(request, shard);
    if (to === undefined) return false;
    ongoing.hasAskedNearby = true;
    this.#nearby.ask(to, request, options.deadline, (reply) => {
      if (attempt !== ongoing.attempt || ongoing.done) return;
      // The neighbour may have a newer map than this node and the caller.
      const isAsAsked = options.epoch === 0 || options.epoch === reply?.fence.epoch;
      if (reply !== undefined && isAsAsked) this.#finish(ongoing, { ok: true, reply });
      else this.#dispatch(ongoing, this.#node.clock.now());
    });
    return true;
  }

  #runHere(ongoing: RequestContext, shard: Shard, now: Instant): void {
    const { attempt, options } = ongoing;
    const isAwaited = () => attempt === ongoing.attempt && !ongoing.done;
    const respond = (executed: Executed): void => {
      if (isAwaited()) this.#ranHere(ongoing, shard.id, executed);
      else this.#unheard(ongoing.request, executed);
    };
    const driver = this.#node.shard(shard.id);
    const { request } = ongoing;
    if (request.kind === "get" && driver?.surelyLost(request)) {
      this.#refuse(ongoing, "WRITE_LOST", `shard ${shard.id} lost a write of this session`);
      return;
    }
    const isWanted = () =>
      isAwaited() && options.caller?.hasLeft !== true && (options.isWanted?.() ?? true);
    const call = {
      deadline: options.deadline,
      longDeadline: longDeadlineOf(ongoing),
      onLong: () => void extendDeadlines(ongoing),
      now,
      respond,
      isWanted,
    };
    const taken = driver?.execute(asOf(request, ongoing.begun, now), call);
    if (taken !== true) this.#park(ongoing, shard.id);
  }

  #ranHere(ongoing: RequestContext, shard: ShardId, executed: Executed): void {
    // ⚑ absent-as-of-now
    if (this.#mayBeBehind(ongoing, executed)) return;
    if (executed.ok || !mayRetry(ongoing, executed.error, this.#node.clock))
      this.#finish(ongoing, executed);
    else this.#again(ongoing, executed.error, shard);
  }

  /** Whether this node may just not know the namespace yet. The request then continues later. */
  #mayBeBehind(ongoing: RequestContext, executed: Executed): boolean {
    if (executed.ok || executed.error.code !== "UNKNOWN_NAMESPACE" || ongoing.isCurrent)
      return false;
    if (!this.#newNamespaces.add(ongoing)) {
      this.#refuse(ongoing, "OVERLOADED", "too many pending requests for unknown namespaces");
    }
    return true;
  }

  /** This node now knows all namespaces from before the request, if `confirmed`. */
  #caughtUp(ongoing: RequestContext, confirmed: boolean): void {
    ongoing.isCurrent = true;
    if (confirmed) this.#dispatch(ongoing, this.#node.clock.now());
    else
      this.#refuse(ongoing, "NO_LEADER", "unknown namespace; no Raft leader to check if it is new");
  }

  #forward(ongoing: RequestContext, shard: Shard, to: NodeId, now: Instant): void {
    // Its transfer alone may take longer than an ordinary forward.
    if (valueBytesOf(ongoing.request) > limits.stepBytesMax) extendDeadlines(ongoing);
    // ⚑ forward-has-identity
    if (!isRead(ongoing.request)) this.#mint(ongoing);
    const { caller, deadline, trace } = ongoing.options;
    const request = asOf(ongoing.request, ongoing.begun, now);
    const isBounded = request.kind === "get" && request.readMode === "bounded";
    const askedWall = isBounded ? this.#node.clock.wall() : undefined;
    const { epoch } = shard;
    const forward = { ongoing, shard: shard.id, epoch, to, askedAt: now, askedWall };
    if (caller !== undefined) caller.onLeave = () => endForwardedWait(this.#node, forward);
    ongoing.forwarded = forward;
    this.#forwards.add(ongoing);
    const { clusterVersion } = this.#node.state;
    if (clusterVersion >= forwardBatchesSince && mayBatch(ongoing, now)) {
      this.#batches.add(to, epoch, request, deadline, forward);
      return;
    }
    this.#node.metrics.count("holdfast_forwards_total");
    const waitMs = ongoing.isLong ? limits.longDeadlineMs + waitMsOf(request) : waitMsOf(request);
    const { serveBy, isOverdue } = resendTimer(this.#node, deadline, waitMs);
    const { method, question, answer } = forwardFormatOf(clusterVersion);
    const payload = question.encodePooled({ epoch, request, trace });
    const { decode } = answer;
    const late =
      ongoing.request.kind === "load"
        ? (belated: ForwardAnswer) => this.#unheard(ongoing.request, belated)
        : undefined;
    const onResend = (reason: ResendReason): void => this.#resend(forward, reason);
    const call = { to, method, payload, deadline, decode, late, serveBy, isOverdue, onResend };
    this.#node.calls.call(call, (outcome) => this.#conclude(forward, outcome));
    // A blocked request gets no prompt reply, so the parked ones must not wait for that.
    if (waitMs > 0 && ongoing.forwarded === forward) this.#askedInVain.delete(shard.id);
  }

  /** The request continues without the reply to this attempt, which may have taken effect. */
  #supersede(forward: Forward): void {
    const { ongoing } = forward;
    this.#forwards.delete(ongoing);
    ongoing.forwarded = undefined;
    if (isRead(ongoing.request)) return;
    ongoing.maybeDone = true;
    ongoing.earlier ??= new EarlierAttempts();
    ongoing.earlier.add(forward.epoch, forward);
  }

  #resend(forward: Forward, reason: ResendReason): void {
    const { ongoing, shard } = forward;
    if (ongoing.forwarded === forward && !ongoing.done) {
      this.#supersede(forward);
      if (reason === "lost") renewOwnerWait(ongoing, this.#node.clock.now());
      this.#noteInVain(shard);
      this.#park(ongoing, shard);
    }
    if (reason === "lost") ongoing.earlier?.end(forward.epoch, forward);
  }

  #conclude(forward: Forward, outcome: CallOutcome<ForwardAnswer>): void {
    const { ongoing, epoch, askedAt, askedWall } = forward;
    const { request } = ongoing;
    const answer = outcome.kind === "answered" ? outcome.answer : undefined;
    if (ongoing.forwarded !== forward || ongoing.done) {
      ongoing.earlier?.end(epoch, forward, answer);
      if (answer === undefined) return;
      const isCurrent = answer.ok && this.#node.map().shards[forward.shard]?.epoch === epoch;
      if (isCurrent && isRead(request) && request.kind !== "load") this.#finish(ongoing, answer);
      else this.#unheard(request, answer);
      return;
    }
    this.#forwards.delete(ongoing);
    ongoing.forwarded = undefined;
    const reply = answer?.ok ? answer.reply : undefined;
    if (askedWall !== undefined && request.kind === "get" && reply?.kind === "get") {
      this.#remembered.note(request, reply, { askedAt, askedWall });
    }
    this.#answered(ongoing, forward.shard, outcome);
  }

  #answered(ongoing: RequestContext, shard: ShardId, outcome: CallOutcome<ForwardAnswer>): void {
    if (outcome.kind === "answered") {
      const { answer } = outcome;
      if (!answer.ok && isNeedsTime(answer.error) && extendDeadlines(ongoing)) {
        this.#askedInVain.delete(shard);
        this.#dispatch(ongoing, this.#node.clock.now());
        return;
      }
      if (answer.ok || !mayRetry(ongoing, answer.error, this.#node.clock)) {
        // The owner is reachable again, so the other waiting requests follow.
        this.#askedInVain.delete(shard);
        this.#finish(ongoing, answer);
        return;
      }
      this.#noteInVain(shard);
      this.#again(ongoing, answer.error, shard);
      return;
    }
    // ⚑ late-forward-is-unknown
    if (outcome.kind === "timed-out" && !isRead(ongoing.request)) ongoing.maybeDone = true;
    if (outcome.kind === "timed-out") {
      this.#refuse(ongoing, "NO_PRIMARY", `the primary of shard ${shard} did not respond in time`);
      return;
    }
    this.#noteInVain(shard);
    this.#park(ongoing, shard);
  }

  /** The owner cannot be reached. It is asked again at a tick, not in every turn. */
  #noteInVain(shard: ShardId): void {
    const record = this.#node.map().shards[shard];
    if (record !== undefined) this.#askedInVain.set(shard, record);
  }

  /** Whether the shard's owner was unreachable, and requests wait for it. */
  #isAwaited(shard: Shard): boolean {
    return this.#askedInVain.get(shard.id) === shard && this.#parking.has(shard.id);
  }

  /** Waits until the map shows what the error says, then tries again. */
  #again(ongoing: RequestContext, error: CacheError, shard: ShardId): void {
    if (error.outcome === "indeterminate") {
      ongoing.maybeDone = true;
      ongoing.earlier?.add(shardOf(this.#node.map(), ongoing.request)?.epoch ?? 0);
    }
    ongoing.lastError = error;
    this.#park(ongoing, shard);
  }

  /** The caller has left. A lease in the answer goes to the next caller. */
  #unheard(request: DataRequest, executed: Executed): void {
    const lease = leaseOf(executed);
    if (request.kind === "load" && lease !== undefined) this.giveBack({ ...request, lease });
  }

  #park(ongoing: RequestContext, shard: ShardId | undefined): void {
    ongoing.attempt++;
    if (this.#stopped) {
      this.#refuse(ongoing, "SHUTTING_DOWN", "this node is stopping");
      return;
    }
    // A node that is cut off will not find an owner soon.
    if (this.#node.clock.now() >= ongoing.ownerDeadline || this.#node.isCutOff()) {
      this.#noPrimary(ongoing);
      return;
    }
    if (this.#parking.add(ongoing, shard)) return;
    this.#refuse(ongoing, "OVERLOADED", "too many requests are waiting for a primary on this node");
  }

  #progress(atTick = false): void {
    if (this.#forwards.size === 0 && this.#parking.length === 0) return;
    const map = this.#node.map();
    const now = this.#node.clock.now();
    const isNews = map !== this.#mapSeen;
    this.#mapSeen = map;
    for (const ongoing of isNews ? this.#forwards.list() : []) {
      const forwarded = ongoing.forwarded;
      if (forwarded === undefined) continue;
      if ((map.shards[forwarded.shard]?.epoch ?? 0) <= forwarded.epoch) continue;
      // The shard moved while the old owner had the request. Ask the new one.
      this.#supersede(forwarded);
      this.#dispatch(ongoing, now);
    }
    const probed = new Set<ShardId>();
    const ready = this.#parking.take(
      ({ options }, shard) => {
        if (shard === undefined || shard >= map.shards.length) return true;
        // A request routed by a newer epoch waits until this node's map has caught up.
        if (options.epoch > (map.shards[shard]?.epoch ?? 0)) return false;
        // One request tests whether the owner is reachable. The others follow if it is.
        if (this.#askedInVain.get(shard) !== map.shards[shard]) return true;
        const isFirst = !probed.has(shard);
        probed.add(shard);
        return isFirst;
      },
      resumedAtOnce,
      (shard) => this.#mayProceed(map, shard, atTick),
    );
    for (const ongoing of ready) this.#dispatch(ongoing, now);
  }

  #mayProceed(map: ShardMap, id: ShardId | undefined, atTick: boolean): boolean {
    // ⚑ parked-follow-merges
    if (id === undefined || id >= map.shards.length) return map.shards.length > 0;
    const shard = map.shards[id];
    if (shard?.primary === undefined) return false;
    if (shard.primary.node !== this.#node.self) {
      return atTick || this.#askedInVain.get(id) !== shard;
    }
    return this.#node.shard(id)?.mayServe() ?? false;
  }

  #tick(now: Instant): void {
    for (const ongoing of this.#parking.expired(now)) this.#noPrimary(ongoing);
    if (this.#node.isCutOff()) this.#endInVain();
    this.#newNamespaces.tick(now);
    this.#progress(true);
  }

  /** Nobody answers the requests that wait for other regions. */
  #endInVain(): void {
    for (const ongoing of this.#parking.take()) this.#noPrimary(ongoing);
    for (const ongoing of this.#forwards.list()) {
      if (ongoing.forwarded === undefined) continue;
      if (!this.#node.isCutOffFrom(ongoing.forwarded.to)) continue;
      if (ongoing.hasAskedNearby) {
        // A neighbour that detected the partition first has declined the read, but serves it now.
        ongoing.hasAskedNearby = false;
        this.#forwards.delete(ongoing);
        this.#dispatch(ongoing, this.#node.clock.now());
        continue;
      }
      // ⚑ cut-forward-is-unknown
      if (!isRead(ongoing.request)) ongoing.maybeDone = true;
      this.#noPrimary(ongoing);
    }
  }

  #stop(): void {
    this.#stopped = true;
    const waiting = [...this.#parking.take(), ...this.#newNamespaces.takeAll()];
    for (const ongoing of [...this.#forwards.list(), ...waiting]) {
      this.#refuse(ongoing, "SHUTTING_DOWN", "this node is stopping");
    }
  }

  #noPrimary(ongoing: RequestContext): void {
    const { lastError } = ongoing;
    if (lastError?.code === "WRONG_OWNER" || lastError?.code === "STALE_EPOCH") {
      // This node's map is behind. The other node's answer helps the client more than a wait.
      this.#finish(ongoing, { ok: false, error: lastError });
      return;
    }
    const shard = shardOf(this.#node.map(), ongoing.request);
    if (!this.#node.isCutOff()) {
      const which = shard === undefined ? "the cluster" : `shard ${shard.id}`;
      const text = `${which} has no serving primary that this node can reach`;
      this.#refuse(ongoing, "NO_PRIMARY", text);
      return;
    }
    const { request } = ongoing;
    const now = this.#node.clock.now();
    const stale = isCopyRead(request) && shard && this.#copies.readStale(request, shard, now);
    if (stale) this.#finish(ongoing, { ok: true, reply: stale });
    else
      this.#refuse(ongoing, "NO_PRIMARY", "this node is partitioned from the cluster's majority");
  }

  #refuseHop(ongoing: RequestContext, shard: Shard): void {
    const owner = shard.primary?.node ?? "nobody";
    this.#refuse(ongoing, "WRONG_OWNER", `wrong node: shard ${shard.id} is served by ${owner}`);
  }

  #refuse(ongoing: RequestContext, code: ErrorCode, message: string): void {
    const error = this.#refusals.of(ongoing.request, code, message);
    this.#finish(ongoing, { ok: false, error });
  }

  #finish(ongoing: RequestContext, executed: Executed): void {
    if (ongoing.done) return;
    ongoing.done = true;
    ongoing.attempt++;
    this.#forwards.delete(ongoing);
    const identity = "identity" in ongoing.request ? ongoing.request.identity : undefined;
    if (identity?.clientId === this.#identities.clientId) {
      this.#identities.conclude(identity.requestSeq);
    }
    const result = ongoing.maybeDone ? afterUnknownAttempt(executed) : executed;
    if (ongoing.earlier === undefined) ongoing.respond(result);
    else ongoing.earlier.respond(result, ongoing.respond);
  }

  /** Gives a client's mutation an identity, so that it can be repeated safely. */
  #mint(ongoing: RequestContext): void {
    const { request } = ongoing;
    if (!("identity" in request) || request.identity !== undefined) return;
    ongoing.request = { ...request, identity: this.#identities.next() };
  }
}

/** The stamp of the load lease in an answer. */
export function leaseOf(executed: Executed): number | undefined {
  const reply = executed.ok ? executed.reply : undefined;
  return reply?.kind === "get" ? reply.lease?.stamp : undefined;
}
