// Write-through (PROTOCOL §14): invalidates the item on all in-sync replicas, takes its load lease,
// has a worker write to the origin, and caches the resulting row.

import { after } from "../../base/time.js";
import type { Respond, ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataReply, DeleteRequest, SetRequest } from "../../model/data-request.js";
import { releaseLease } from "../release-lease.js";
import type { ExecuteOptions } from "../request-context.js";
import { fillRequest, leaseIn, leaseRequest } from "./fill-requests.js";
import type { TaskOutcome } from "./origin-workers.js";
import { fillTimeoutMs, type OriginDeps } from "./read-through.js";

type WriteRequest = SetRequest | DeleteRequest;
type DeleteReply = Extract<DataReply, { kind: "delete" }>;

type Write = {
  readonly request: WriteRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
};

export class WriteThrough {
  readonly #deps: OriginDeps;

  constructor(deps: OriginDeps) {
    this.#deps = deps;
  }

  /** Responds once the origin has the change and no reader can get the old item. */
  write(request: WriteRequest, options: ExecuteOptions, respond: Respond): void {
    if (request.kind === "set" && request.condition.kind !== "none") {
      const text =
        "write_through does not support conditional writes: the current value " +
        "may not be cached";
      respond({ ok: false, error: new CacheError("INVALID_ARGUMENT", text) });
      return;
    }
    const write = { request, options, respond };
    const { namespace } = request;
    // If no worker is available, the item is unchanged and the write has certainly failed.
    this.#deps.workers.whenWritable({ namespace, deadline: options.deadline }, (refusal) => {
      if (refusal !== undefined) respond({ ok: false, error: refusal });
      else this.#begin(write);
    });
  }

  #begin(write: Write): void {
    const { options, respond } = write;
    this.#invalidate(write, options.epoch, (invalidated) => {
      if (invalidated instanceof CacheError)
        respond({ ok: false, error: notWrittenError(invalidated) });
      else this.#markStarted(write, invalidated);
    });
  }

  /** Records on all replicas that the write has started, so that a retry cannot write twice. */
  #markStarted(write: Write, invalidated: DeleteReply): void {
    const { request, options, respond } = write;
    const identity = request.kind === "set" ? request.identity : undefined;
    if (identity === undefined) {
      this.#takeLease(write, invalidated);
      return;
    }
    const { namespace, key } = request;
    const mark = { kind: "touch", namespace, key, ttl: "default", identity } as const;
    const insync = { ...mark, writeConcern: "insync" } as const;
    this.#deps.cache.execute(insync, { ...options, epoch: 0 }, (marked) => {
      if (!marked.ok) respond({ ok: false, error: notWrittenError(marked.error) });
      // A response that predates the invalidation belongs to an earlier attempt ⚑.
      // ⚑ write-once
      else if (marked.reply.fence.sequence < invalidated.fence.sequence) {
        const text = "an earlier attempt of this write may have reached the origin";
        respond({ ok: false, error: new CacheError("INDETERMINATE", text) });
      } else this.#takeLease(write, invalidated);
    });
  }

  #takeLease(write: Write, invalidated: DeleteReply): void {
    const { options, request } = write;
    const { cache, clock } = this.#deps;
    const leaseMs = options.deadline - clock.now();
    const query = { ...leaseRequest(request, leaseMs), waitMs: 0 };
    cache.execute(query, { ...options, epoch: 0 }, (result) => {
      // Without the lease, the item is invalidated again after the write.
      this.#writeOrigin(write, invalidated, result.ok ? leaseIn(result.reply) : undefined);
    });
  }

  #writeOrigin(write: Write, invalidated: DeleteReply, lease: number | undefined): void {
    const { request, options, respond } = write;
    const { namespace, key } = request;
    const value = request.kind === "set" ? request.value : undefined;
    const scope = { namespace, deadline: options.deadline };
    this.#deps.workers.submit({ kind: "write", key, value }, scope, (outcome) => {
      if (outcome.kind === "failed") {
        // If the write happened anyway, change data capture invalidates the item.
        if (lease !== undefined) this.#sendFill(fillRequest(request, lease, "unused"));
        respond({ ok: false, error: outcome.error });
      } else if (lease === undefined) this.#invalidateAgain(write);
      else this.#fill(write, invalidated, lease, outcome);
    });
  }

  #fill(write: Write, invalidated: DeleteReply, lease: number, outcome: TaskOutcome): void {
    const { request, respond } = write;
    const fields = request.kind === "set" ? request : {};
    const item = outcome.kind === "item" && outcome.ttlMs !== 0 ? outcome : undefined;
    const loaded = outcome.kind === "item" && item === undefined ? "unused" : item;
    const fill = { ...fillRequest(request, lease, loaded, fields), isWrite: true };
    this.#sendFill(fill, (filled) => {
      const reply = filled.ok && filled.reply.kind === "fill" ? filled.reply : undefined;
      // The lease has ended, so another caller may have loaded and stored the old row ⚑.
      // ⚑ refused-fill-kills
      if (reply === undefined || reply.status === "SUPERSEDED") {
        this.#invalidateAgain(write);
        return;
      }
      const { fence, achieved, version } = reply;
      respond({
        ok: true,
        reply:
          request.kind === "delete"
            ? { ...invalidated, fence, achieved }
            : { kind: "set", status: "STORED", version, achieved, fence },
      });
    });
  }

  /**
   * Invalidates the item again, since the origin has changed and the old value must not be served.
   */
  #invalidateAgain(write: Write): void {
    const { request, respond } = write;
    // The old value must be removed even if the caller has cancelled.
    const options = { ...write.options, isAwaited: undefined };
    this.#invalidate({ ...write, options }, 0, (invalidated) => {
      if (invalidated instanceof CacheError) {
        const text = `the origin was updated, but the invalidation failed: ${invalidated.message}`;
        respond({ ok: false, error: new CacheError("INDETERMINATE", text) });
      } else if (request.kind === "delete") respond({ ok: true, reply: invalidated });
      else {
        const { fence, achieved } = invalidated;
        const version = fence.sequence;
        respond({ ok: true, reply: { kind: "set", status: "STORED", version, achieved, fence } });
      }
    });
  }

  #invalidate(
    { request, options }: Write,
    epoch: number,
    done: (invalidated: DeleteReply | CacheError) => void,
  ): void {
    const { namespace, key } = request;
    const deletion = { kind: "delete", namespace, key } as const;
    this.#deps.cache.execute(deletion, { ...options, epoch }, (invalidated) => {
      if (!invalidated.ok) done(invalidated.error);
      else if (invalidated.reply.kind === "delete") done(invalidated.reply);
      else
        done(
          new CacheError("INTERNAL", `unexpected response to a delete: ${invalidated.reply.kind}`),
        );
    });
  }

  /** Ends a lease, regardless of the caller's deadline. */
  #sendFill(
    request: ReturnType<typeof fillRequest>,
    done: (executed: ShardResult) => void = () => undefined,
  ): void {
    const { cache, clock } = this.#deps;
    const deadline = after(clock.now(), fillTimeoutMs);
    cache.execute(request, { deadline, mayForward: true, epoch: 0 }, (filled) => {
      if (!filled.ok) releaseLease(cache, clock, request);
      done(filled);
    });
  }
}

/** The error for a caller whose write never reached the origin. */
function notWrittenError(error: CacheError): CacheError {
  if (error.outcome === "refused") return error;
  return new CacheError("NO_PRIMARY", `nothing was written: ${error.message}`);
}
