// Write-through (PROTOCOL §14): invalidates the item on all in-sync replicas, takes its load lease,
// has a worker write to the origin, and caches the resulting row.

import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { Respond, ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataReply, DeleteRequest, SetRequest } from "../../model/data-request.js";
import type { WriteCondition } from "../../model/flush.js";
import { limits } from "../../model/limits.js";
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
  /** How long it may wait for a write-behind flush. */
  readonly busyUntil: Instant;
  readonly condition?: WriteCondition | "not-met";
};

const unconditional = { kind: "none" } as const;
/** Milliseconds between the attempts of a write that waits for a flush. */
const retryMs = 100;

export class WriteThrough {
  readonly #deps: OriginDeps;
  readonly #waiting: Write[] = [];
  #retryAt: Instant = distantPast;

  constructor(deps: OriginDeps) {
    this.#deps = deps;
  }

  /** Responds once the origin has the change and no reader can get the old item. */
  write(request: WriteRequest, options: ExecuteOptions, respond: Respond): void {
    const { workers } = this.#deps;
    const condition = request.kind === "set" ? request.condition : unconditional;
    const version = condition.kind === "if-version" ? condition.version : 0;
    if (condition.kind !== "none" && condition.kind !== "if-present" && version === 0) {
      const text =
        "write_through supports only conditions on an existing item: its presence or its version";
      respond({ ok: false, error: new CacheError("INVALID_ARGUMENT", text) });
      return;
    }
    const write = { request, options, respond, busyUntil: this.#busyUntil(request, options) };
    const { namespace } = request;
    // If no worker is available, the item is unchanged and the write has certainly failed.
    workers.whenWritable({ namespace, deadline: options.deadline }, (refusal) => {
      if (refusal !== undefined) respond({ ok: false, error: refusal });
      else if (condition.kind === "none") this.#begin(write);
      else if (!workers.canWriteConditionally(namespace)) {
        const text = "conditional writes with write_through need a newer origin worker";
        respond({ ok: false, error: new CacheError("INVALID_ARGUMENT", text) });
      } else if (version === 0) this.#begin({ ...write, condition: { value: undefined } });
      else this.#beginIfVersion(write, version);
    });
  }

  /** Retries the writes that wait for a flush. */
  tick(): void {
    if (this.#waiting.length === 0 || this.#deps.clock.now() < this.#retryAt) return;
    this.#retryAt = after(this.#deps.clock.now(), retryMs);
    for (const write of this.#waiting.splice(0)) this.#begin(write);
  }

  /**
   * A client that routes or numbers its requests also retries them. If it were kept waiting, it
   * would send a second attempt, and one of the two would have an unknown outcome.
   */
  #busyUntil(request: WriteRequest, { epoch, deadline }: ExecuteOptions): Instant {
    const retries = epoch !== 0 || (request.kind === "set" && request.identity !== undefined);
    const until = after(deadline, -2 * retryMs);
    return retries ? earlier(until, after(this.#deps.clock.now(), retryMs)) : until;
  }

  /** The origin knows no versions, so the worker compares the row with that version's value. */
  #beginIfVersion(write: Write, version: number): void {
    const { namespace, key } = write.request;
    const request = { kind: "get", namespace, key, readMode: undefined } as const;
    this.#deps.cache.execute(request, write.options, (read) => {
      if (!read.ok) write.respond({ ok: false, error: notWrittenError(read.error) });
      else if (read.reply.kind === "get" && read.reply.version === version) {
        this.#begin({ ...write, condition: { value: Uint8Array.from(read.reply.value) } });
        // An earlier attempt of this write may have changed the version, which only its mark shows.
      } else this.#begin({ ...write, condition: "not-met" });
    });
  }

  /** After a change from write-behind, an unflushed change of the key has to be written first. */
  #begin(write: Write): void {
    const { options, respond } = write;
    this.#invalidate(write, { epoch: options.epoch, ifFlushed: true }, (invalidated) => {
      if (!(invalidated instanceof CacheError)) this.#markStarted(write, invalidated);
      else if (invalidated.code === "ORIGIN_BUSY" && this.#mayWait(write))
        this.#waiting.push(write);
      else respond({ ok: false, error: notWrittenError(invalidated) });
    });
  }

  #mayWait({ busyUntil }: Write): boolean {
    return this.#deps.clock.now() < busyUntil && this.#waiting.length < limits.originTasksMax;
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
    const { request, options, respond, condition } = write;
    const { namespace, key } = request;
    const value = request.kind === "set" ? request.value : undefined;
    const scope = { namespace, deadline: options.deadline, isAwaited: options.isAwaited };
    const giveUp = (result: ShardResult): void => {
      if (lease !== undefined) this.#sendFill(fillRequest(request, lease, "unused"));
      respond(result);
    };
    if (condition === "not-met") {
      giveUp(conditionNotMet(invalidated));
      return;
    }
    this.#deps.workers.submit({ kind: "write", key, value, condition }, scope, (outcome) => {
      // If the write happened anyway, change data capture invalidates the item.
      if (outcome.kind === "failed") giveUp({ ok: false, error: outcome.error });
      else if (outcome.kind === "condition-not-met") giveUp(conditionNotMet(invalidated));
      else if (lease === undefined) this.#invalidateAgain(write);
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
    this.#invalidate({ ...write, options }, { epoch: 0 }, (invalidated) => {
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
    { epoch, ifFlushed }: { readonly epoch: number; readonly ifFlushed?: boolean },
    done: (invalidated: DeleteReply | CacheError) => void,
  ): void {
    const { namespace, key } = request;
    const deletion = { kind: "delete", namespace, key, ifFlushed } as const;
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

function conditionNotMet({ fence, achieved }: DeleteReply): ShardResult {
  const status = "CONDITION_NOT_MET";
  return { ok: true, reply: { kind: "set", status, version: 0, achieved, fence } };
}

/** The error for a caller whose write never reached the origin. */
function notWrittenError(error: CacheError): CacheError {
  if (error.outcome === "refused") return error;
  return new CacheError("NO_PRIMARY", `nothing was written: ${error.message}`);
}
