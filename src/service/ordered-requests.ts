// Runs pipelined scripts and transactions strictly in order, without a round trip for each
// (PROTOCOL §16). Requests that queue up behind a remote one are sent as a batch to a node near
// their primaries, which runs them one after another.
//
// Invariant: a request starts only after its predecessor has a response. If a batch is
// lost, this node repeats its requests with the same identities, so each takes effect once even
// while the other node is still running them.

import { bytes, list, message } from "../base/schema.js";
import { after, type Instant } from "../base/time.js";
import type { CallOutcome, ResendReason } from "../driver/peer-calls.js";
import type { Respond, ShardResult } from "../driver/shard/shard-call.js";
import { CacheError } from "../model/cache-error.js";
import { type DataRequest, dataRequest, valueBytesOf } from "../model/data-request.js";
import { IdentitySource } from "../model/identity-source.js";
import { clientId, type NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Timers } from "../ports/timers.js";
import type { ClientCache } from "./client-cache.js";
import type { DataNode } from "./data-node.js";
import { forwardResponse, forwardVersion } from "./forward.js";
import { type ForwardPacer, saturatedBytesMax } from "./forward-pacer.js";
import type { ConnectionQueue, ExecuteOptions, QueuedRequest } from "./request-context.js";
import { shardOf } from "./request-shard.js";
import { EarlierAttempts, hasPrimaryFailed } from "./resends.js";

const method = "ordered-10";
const batchRequest = message(list(dataRequest), undefined, forwardVersion);
/** The responses to the first requests of the batch. The others have not started. */
const batchResponse = message(list(bytes));

/** Bytes of requests or responses after which a batch ends. */
const batchBytesMax = 512 * 1024;
/** The time limit for starting a batch's requests. */
const batchMs = 1000;
/** Milliseconds reserved for the response, which must arrive before the sender gives up. */
const responseReserveMs = 500;
/** How long local requests may run before yielding to the event loop. */
const sliceMs = 5;

export class OrderedRequests implements ClientCache {
  readonly #node: DataNode;
  readonly #cache: ClientCache;
  readonly #timers: Timers;
  readonly #pacer: ForwardPacer;
  readonly #identities: IdentitySource;

  constructor(node: DataNode, cache: ClientCache, pacer: ForwardPacer) {
    this.#node = node;
    this.#cache = cache;
    this.#timers = node.timers;
    this.#pacer = pacer;
    this.#identities = new IdentitySource(clientId(`batch-${node.bootId}`));
    node.calls.serve(method, ({ payload, remaining, reply }) => {
      this.#serve(batchRequest.decode(payload), after(node.clock.now(), remaining), reply);
    });
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const { queue } = options;
    if (queue === undefined) {
      this.#cache.execute(request, options, respond);
      return;
    }
    const now = this.#node.clock.now();
    const queued = { request, options, respond, timeoutMs: options.deadline - now };
    queue.waiting.push(queued);
    // ⚑ queue-runs-one-at-a-time
    if (queue.isRunning) return;
    queue.isRunning = true;
    if (this.#crossesRegions(queued)) {
      // Requests that arrived together share the first round trip too.
      this.#timers.soon(() => this.#start(queue, this.#node.clock.now()));
      return;
    }
    try {
      this.#runFirst(queue, options, now);
    } catch (error) {
      // The listener reports internal errors, and its client may continue.
      queue.isRunning = false;
      throw error;
    }
  }

  /** @param since when this thread last yielded */
  #runFirst(queue: ConnectionQueue, options: ExecuteOptions, since: Instant): void {
    const first = queue.waiting.shift();
    if (first === undefined) return;
    this.#run(first.request, options, (executed) => {
      this.#respond(first, executed);
      if (queue.waiting.length === 0) queue.isRunning = false;
      else this.#continueOrYield(since, (from) => this.#advance(queue, from));
    });
  }

  /** Calls `done` outside of the shard's own call, so that it may start the next request. */
  #run(request: DataRequest, options: ExecuteOptions, done: Respond): void {
    let hasReturned = false;
    let syncResult: ShardResult | undefined;
    this.#cache.execute(request, options, (executed) => {
      if (hasReturned) this.#timers.soon(() => done(executed));
      else syncResult = executed;
    });
    hasReturned = true;
    if (syncResult !== undefined) done(syncResult);
  }

  /** Yields first if the slice is used up. */
  #continueOrYield(since: Instant, next: (since: Instant) => void): void {
    const { clock } = this.#node;
    if (clock.now() - since < sliceMs) next(since);
    else this.#timers.soon(() => next(clock.now()));
  }

  #advance(queue: ConnectionQueue, since: Instant): void {
    this.#pacer.poll();
    if (queue.isClosed) {
      const error = new CacheError("INDETERMINATE", "the client has disconnected");
      for (const one of queue.waiting.splice(0)) this.#respond(one, { ok: false, error });
    }
    const [first] = queue.waiting;
    queue.isRunning = first !== undefined;
    if (first === undefined) return;
    if (queue.isCongested()) {
      queue.onResume = () => this.#timers.soon(() => this.#advance(queue, this.#node.clock.now()));
      return;
    }
    this.#start(queue, since);
  }

  /** Starts the first waiting request, in a batch if possible. */
  #start(queue: ConnectionQueue, since: Instant): void {
    const [first] = queue.waiting;
    if (first === undefined) return;
    const to = this.#remotePrimaryOf(first);
    const batch = to === undefined ? [] : this.#batchFor(to, queue.waiting);
    if (to !== undefined && batch.length > 1) this.#send(to, batch, queue);
    else {
      const now = this.#node.clock.now();
      const deadline = after(now, first.timeoutMs);
      const linkDeadline = after(now, limits.longDeadlineMs);
      this.#runFirst(queue, { ...first.options, deadline, linkDeadline }, since);
    }
  }

  #crossesRegions(queued: QueuedRequest): boolean {
    if (this.#node.state.settings.home === "") return false;
    const primary = this.#remotePrimaryOf(queued);
    const { nodes } = this.#node.map();
    const { region } = nodes.get(this.#node.self) ?? {};
    return primary !== undefined && nodes.get(primary)?.region !== region;
  }

  /**
   * Returns undefined if the request cannot be batched. Reads never are, since a retried read could
   * observe later writes.
   */
  #remotePrimaryOf({ request, options }: QueuedRequest): NodeId | undefined {
    const node = this.#node;
    if (request.kind !== "step" || request.isRead || options.isRepeated !== undefined)
      return undefined;
    const shard = shardOf(node.map(), request);
    if (node.availability.isUnavailable(shard)) return undefined;
    const primary = shard?.primary?.node;
    if (primary === undefined || primary === node.self || node.isCutOffFrom(primary))
      return undefined;
    return primary;
  }

  /** The longest prefix of requests whose primaries are closer to `to` than to this node. */
  #batchFor(to: NodeId, waiting: readonly QueuedRequest[]): QueuedRequest[] {
    const { nodes } = this.#node.map();
    const region = nodes.get(to)?.region;
    const isRemote = region !== nodes.get(this.#node.self)?.region;
    // Only single requests can wait for the link.
    const bytesMax = this.#pacer.isSaturated(to) ? saturatedBytesMax : batchBytesMax;
    let size = 0;
    const end = waiting.findIndex((one) => {
      const primary = this.#remotePrimaryOf(one);
      size += valueBytesOf(one.request);
      if (primary === undefined || size > bytesMax) return true;
      return isRemote ? nodes.get(primary)?.region !== region : primary !== to;
    });
    return waiting.slice(0, end < 0 ? undefined : end);
  }

  #send(to: NodeId, batch: readonly QueuedRequest[], queue: ConnectionQueue): void {
    const { calls, clock, metrics } = this.#node;
    for (const one of batch) {
      if (one.request.kind !== "step" || one.request.identity !== undefined) continue;
      // ⚑ batch-has-identities
      one.request = { ...one.request, identity: this.#identities.next() };
    }
    const requests = batch.map(({ request }) => request);
    const payload = batchRequest.encodePooled(requests);
    this.#pacer.charge(to, payload.length);
    const deadline = after(clock.now(), batch[0]?.timeoutMs ?? limits.defaultDeadlineMs);
    const decode = (encoded: Uint8Array): ShardResult[] =>
      batchResponse.decode(encoded).map(forwardResponse.decode);
    const shards = batch.map(({ request }) => shardOf(this.#node.map(), request));
    const isOverdue = (): boolean =>
      shards[0] !== undefined && hasPrimaryFailed(this.#node, shards[0]);
    let isResent = false;
    const endAttempts = (responses: readonly ShardResult[]): void => {
      for (const [at, { options }] of batch.entries()) {
        options.earlier?.end(shards[at]?.epoch ?? 0, batch, responses[at]);
      }
    };
    const onResend = (reason: ResendReason): void => {
      if (!isResent) {
        isResent = true;
        for (const [at, one] of batch.entries()) {
          const earlier = new EarlierAttempts();
          earlier.add(shards[at]?.epoch ?? 0, batch);
          one.options = { ...one.options, earlier };
        }
        this.#completeBatch(batch, queue, { kind: "timed-out" });
      }
      if (reason === "lost") endAttempts([]);
    };
    metrics.count("holdfast_forwards_total");
    calls.call({ to, method, payload, deadline, decode, isOverdue, onResend }, (outcome) => {
      if (isResent) endAttempts(outcome.kind === "answered" ? outcome.answer : []);
      else if (outcome.kind === "timed-out") this.#timeOut(batch.length, queue);
      else this.#completeBatch(batch, queue, outcome);
    });
  }

  #timeOut(count: number, queue: ConnectionQueue): void {
    const text = "the primary did not respond in time; the write may have taken effect";
    const error = new CacheError("INDETERMINATE", text);
    for (const one of queue.waiting.splice(0, count)) this.#respond(one, { ok: false, error });
    this.#advance(queue, this.#node.clock.now());
  }

  #completeBatch(
    batch: readonly QueuedRequest[],
    queue: ConnectionQueue,
    outcome: CallOutcome<ShardResult[]>,
  ): void {
    const responses = outcome.kind === "answered" ? outcome.answer : [];
    for (const [at, one] of batch.entries()) {
      const executed = responses[at];
      if (executed?.ok === true) {
        queue.waiting.shift();
        one.options.readYourWrites?.recordReply(one.request, executed.reply);
        this.#respond(one, executed);
      } else if (executed !== undefined || outcome.kind !== "answered") {
        // It is retried alone, with the full deadline and the usual failover handling.
        const isUnknown =
          executed?.ok === false ? executed.error.outcome !== "refused" : outcome.kind !== "unsent";
        one.options = { ...one.options, isRepeated: isUnknown };
      }
    }
    this.#continueOrYield(this.#node.clock.now(), (since) => this.#advance(queue, since));
  }

  #respond({ request, respond }: QueuedRequest, executed: ShardResult): void {
    const identity = request.kind === "step" ? request.identity : undefined;
    if (identity?.clientId === this.#identities.clientId)
      this.#identities.complete(identity.requestSeq);
    respond(executed);
  }

  /** Runs another node's batch up to its first error. */
  #serve(
    requests: readonly DataRequest[],
    end: Instant,
    reply: (payload: Uint8Array) => void,
  ): void {
    const { clock } = this.#node;
    const startDeadline = after(clock.now(), batchMs);
    const options = { deadline: after(end, -responseReserveMs), mayForward: true, epoch: 0 };
    const responses: Uint8Array[] = [];
    let size = 0;
    const run = (since: Instant): void => {
      const request = requests[responses.length];
      if (request === undefined) return;
      this.#run(request, options, (executed) => {
        const encoded = forwardResponse.encodePooled(
          executed.ok ? executed : { shard: undefined, ...executed },
        );
        size += encoded.length;
        const isLast = responses.push(encoded) === requests.length || !executed.ok;
        if (isLast || size > batchBytesMax || clock.now() > startDeadline) {
          reply(batchResponse.encodePooled(responses));
        } else this.#continueOrYield(since, run);
      });
    };
    run(clock.now());
  }
}
