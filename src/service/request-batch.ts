// Runs a list of decoded requests, such as a gRPC batch or the deletes of an invalidation. Those
// for local primaries take the fast path, and the others the general path, with the same results.
// Hot path: `npm run bench -- mix`.

import type { ShardFastPath } from "../driver/shard/fast-path.js";
import { leaseExpired } from "../driver/shard/refusals.js";
import { replyToRead } from "../driver/shard/replies.js";
import type { Respond, ShardResult } from "../driver/shard/shard-call.js";
import type { CacheError } from "../model/cache-error.js";
import {
  type DataReply,
  type DataRequest,
  type GetRequest,
  valueBytesOf,
} from "../model/data-request.js";
import { isKeyWrite, type KeyWrite } from "../model/fast-path-item.js";
import type { NodeId } from "../model/ids.js";
import type { FastPath, FastPathRoute } from "./fast-path.js";
import { type ExecuteOptions, isCancelled } from "./request-context.js";

/** These bound the duration of a batch, and the replies that it holds. */
const requestsMax = 32;
const bytesMax = 128 * 1024;

export type RequestBatchDeps = {
  readonly fastPath: FastPath;
  readonly self: NodeId;
  /** The general path. */
  readonly cache: Pick<RequestBatch, "execute">;
  /** Handles the failure of a write that has been logged, as the general path would. */
  readonly recover: (call: Call, error: CacheError) => void;
  /**
   * Whether `cache` is a listener's whole stack. Requests are then metered, and left to it if their
   * namespace needs one of its layers.
   */
  readonly isForClients: boolean;
};

export type Call = {
  readonly request: DataRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
};

type Served = Call & { readonly route: FastPathRoute; readonly reply: DataReply };

/** Call {@link end} before yielding to the event loop, and before anything else uses the node. */
export class RequestBatch {
  readonly #deps: RequestBatchDeps;
  /** The requests since the batch began; 0 means that none is open. */
  #count = 0;
  #bytes = 0;
  /** Their replies wait for the lease check. */
  #served: Served[] = [];
  /** Requests for other primaries, which no request that is served here can overtake. */
  #remote: Call[] = [];

  constructor(deps: RequestBatchDeps) {
    this.#deps = deps;
  }

  /** Whether {@link end} has work to do. A batch ends by itself when it is full. */
  get isOpen(): boolean {
    return this.#count > 0;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    if (!this.#offer(request, options, respond)) {
      this.end();
      this.#deps.cache.execute(request, options, respond);
    } else if (this.#count >= requestsMax || this.#bytes >= bytesMax) this.end();
  }

  /** Checks the lease, responds, and forwards the requests for other nodes. */
  end(): void {
    if (this.#count === 0) return;
    const { fastPath, cache } = this.#deps;
    const [served, remote] = [this.#served, this.#remote];
    this.#served = [];
    this.#remote = [];
    this.#count = 0;
    this.#bytes = 0;
    // ⚑ request-batch-needs-lease
    const hasLease = fastPath.end();
    const ms = fastPath.perRequestMs;
    for (const one of served) {
      const { request, options, respond } = one;
      if (hasLease) this.#succeed(one, one.reply, ms);
      else if (request.kind === "get") cache.execute(request, options, respond);
      else this.#fail(one, leaseExpired(), fastPath.now);
    }
    for (const { request, options, respond } of remote) cache.execute(request, options, respond);
  }

  /** Returns false if the request needs the general path now, and has had no effect. */
  #offer(request: DataRequest, options: ExecuteOptions, respond: Respond): boolean {
    const { fastPath } = this.#deps;
    if (!(request.kind === "get" ? isPlainGet(request) : isKeyWrite(request))) return false;
    if (options.trace !== undefined || fastPath.isPacing || isCancelled(options)) return false;
    if (this.#count === 0 && !fastPath.begin()) return false;
    this.#count++;
    const plain = request as GetRequest | KeyWrite;
    const route = fastPath.routeOf(plain.namespace);
    if (route === undefined || !this.#admits(route, plain)) return false;
    if (fastPath.now >= options.deadline) return false;
    fastPath.item.setKey(plain.key);
    const shard = fastPath.primary(route, options.epoch);
    if (shard === undefined) {
      this.#remote.push({ request, options, respond });
      return true;
    }
    if (plain.kind !== "get")
      return this.#write(shard, plain, { request, options, respond, route });
    const reply = this.#read(shard, route);
    if (reply !== undefined) this.#add({ request, options, respond, route, reply });
    return reply !== undefined;
  }

  #admits(route: FastPathRoute, request: GetRequest | KeyWrite): boolean {
    const { isForClients } = this.#deps;
    if (request.kind !== "get") return !isForClients || (route.allowsWrites && route.isBatchable);
    // A session has to remember what it reads, and to learn of its lost writes.
    if ((request.readMode ?? route.readMode) === "session") return false;
    return !isForClients || route.allowsReads;
  }

  #read(shard: ShardFastPath, route: FastPathRoute): DataReply | undefined {
    const { item, result, now, mapVersion } = this.#deps.fastPath;
    if (!shard.read(item, result, now, !route.isBatchable)) return undefined;
    const { isHit } = result;
    if (isHit) result.writtenAt = shard.store.writtenAt(item, result.version);
    const reply = replyToRead(result, isHit, {
      now: item.time,
      last: isHit ? result.version : shard.loadStamp(now),
      servedBy: { node: this.#deps.self, role: "primary", lagMs: 0 },
      origin: { shard: shard.shard, epoch: shard.replica.epoch(), mapVersion },
    });
    this.#bytes += reply.value.length;
    const hot = shard.uses.hint(item);
    return hot === undefined ? reply : { hot, ...reply };
  }

  #write(shard: ShardFastPath, request: KeyWrite, call: Omit<Served, "reply">): boolean {
    const { fastPath } = this.#deps;
    const { item, now } = fastPath;
    const applied = shard.apply(item, request, now);
    if (applied === undefined) return false;
    this.#bytes += request.key.length + valueBytesOf(request);
    const { options, respond, route } = call;
    if (!item.insync) {
      const reply = shard.replyTo(request, applied, item.sequence, now);
      this.#add({ request, options, respond, route, reply });
      return true;
    }
    shard.awaitReplicas(item, options.deadline, {
      release: (sequence) => {
        const reply = shard.replyTo(request, applied, sequence, now);
        this.#succeed(call, reply, this.#msSince(now));
      },
      fail: (error) => this.#fail(call, error, now),
    });
    return true;
  }

  #add(served: Served): void {
    this.#deps.fastPath.markServed();
    this.#served.push(served);
  }

  #succeed(call: Omit<Served, "reply">, reply: DataReply, ms: number): void {
    call.options.readYourWrites?.recordReply(call.request, reply);
    this.#respond(call, { ok: true, reply }, ms);
  }

  #fail(call: Omit<Served, "reply">, error: CacheError, startedAt: number): void {
    const { request, options } = call;
    const respond: Respond = (executed) => this.#respond(call, executed, this.#msSince(startedAt));
    this.#deps.recover({ request, options, respond }, error);
  }

  #msSince(startedAt: number): number {
    return this.#deps.isForClients ? this.#deps.fastPath.clock.now() - startedAt : 0;
  }

  #respond(call: Omit<Served, "reply">, executed: ShardResult, ms: number): void {
    const { fastPath, isForClients } = this.#deps;
    const { request, options, route } = call;
    if (isForClients) {
      fastPath.meterOf(route, request.kind).add(ms, executed.ok ? undefined : executed.error.code);
      options.sender?.onComplete?.(request, executed, ms);
    }
    call.respond(executed);
  }
}

/** The primary's response satisfies every read mode. */
function isPlainGet({ near, loader }: GetRequest): boolean {
  return near !== true && loader === undefined;
}
