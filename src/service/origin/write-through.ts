// Write-through (PROTOCOL §14): claims the write on the key's primary, which invalidates the item.
// It then takes the load lease, has a worker write to the origin, and caches the resulting row.
//
// Invariant: of all attempts of one call, only the owner of the claim reaches a worker.

import type { Random } from "../../base/random.js";
import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { Respond, ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type {
  DeleteReply,
  DeleteRequest,
  FillReply,
  GetReply,
  SetRequest,
  WriteClaim,
} from "../../model/data-request.js";
import { errorFor, hasReason } from "../../model/error-reason.js";
import type { WriteCondition } from "../../model/flush.js";
import { limits } from "../../model/limits.js";
import { keptTtl } from "../../model/ttl-protection.js";
import { releaseLease } from "../release-lease.js";
import type { ExecuteOptions } from "../request-context.js";
import { fillRequest, leaseIn, leaseRequest } from "./fill-requests.js";
import type { TaskOutcome } from "./origin-workers.js";
import { fillTimeoutMs, type OriginDeps } from "./read-through.js";

type WriteRequest = SetRequest | DeleteRequest;

export type WriteThroughDeps = OriginDeps & {
  readonly random: Random;
};

type Write = {
  readonly request: WriteRequest;
  readonly options: ExecuteOptions;
  readonly respond: Respond;
  /** How long it may wait for a write-behind flush. */
  readonly busyUntil: Instant;
  readonly claim: WriteClaim;
  /** What the worker checks in the origin. */
  readonly condition?: WriteCondition;
};

const unconditional = { kind: "none" } as const;
/** Milliseconds between the attempts of a write that waits for a flush. */
const retryMs = 100;

export class WriteThrough {
  readonly #deps: WriteThroughDeps;
  readonly #waiting: Write[] = [];
  #retryAt: Instant = distantPast;

  constructor(deps: WriteThroughDeps) {
    this.#deps = deps;
  }

  /** Responds once the origin has the change and no reader can get the old item. */
  write(request: WriteRequest, options: ExecuteOptions, respond: Respond): void {
    const { workers, random } = this.#deps;
    const condition = request.kind === "set" ? request.condition : unconditional;
    const version = condition.kind === "if-version" ? condition.version : 0;
    if (condition.kind !== "none" && condition.kind !== "if-present" && version === 0) {
      const text =
        "write_through supports only conditions on an existing item: its presence or its version";
      respond({ ok: false, error: invalid(text) });
      return;
    }
    const claim = { token: random.u32() * 2 ** 16 + (random.u32() >>> 16), ifVersion: undefined };
    const write = {
      request,
      options,
      respond,
      claim,
      busyUntil: this.#busyUntil(request, options),
    };
    const { namespace } = request;
    // If no worker is available, the item is unchanged and the write has certainly failed.
    workers.whenWritable({ namespace, deadline: options.deadline }, (refusal) => {
      if (refusal !== undefined) respond({ ok: false, error: refusal });
      else if (condition.kind === "none") this.#claim(write);
      else if (version === 0) this.#claim({ ...write, condition: { value: undefined } });
      else this.#claimIfVersion(write, version);
    });
  }

  /** Retries the writes that wait for a flush. */
  tick(): void {
    if (this.#waiting.length === 0 || this.#deps.clock.now() < this.#retryAt) return;
    this.#retryAt = after(this.#deps.clock.now(), retryMs);
    for (const write of this.#waiting.splice(0)) this.#claim(write);
  }

  /**
   * A client that routes or numbers its requests also retries them. If it were kept waiting, it
   * would send a second attempt, and one of the two would have an unknown outcome.
   */
  #busyUntil(request: WriteRequest, { epoch, deadline }: ExecuteOptions): Instant {
    const retries = epoch !== 0 || request.identity !== undefined;
    const until = after(deadline, -2 * retryMs);
    return retries ? earlier(until, after(this.#deps.clock.now(), retryMs)) : until;
  }

  /** The origin knows no versions, so the worker compares the row with that version's value. */
  #claimIfVersion(write: Write, version: number): void {
    const { namespace, key } = write.request;
    // A read for a near cache also returns the tags.
    const request = { kind: "get", namespace, key, readMode: undefined, near: true } as const;
    this.#deps.cache.execute(request, write.options, (read) => {
      if (!read.ok) return write.respond({ ok: false, error: notWrittenError(read.error) });
      const { reply } = read;
      // Only the claim may reject the write, since an earlier attempt may have changed the version.
      const isMet = reply.kind === "get" && reply.version === version;
      const condition = { value: isMet ? Uint8Array.from(reply.value) : undefined };
      const claim = { ...write.claim, ifVersion: isMet ? version : 0 };
      const resolved = withKeptMetadata(write.request, isMet ? reply : undefined);
      this.#claim({ ...write, request: resolved, claim, condition });
    });
  }

  #claim(write: Write): void {
    const { request, options, claim } = write;
    const { namespace, key, identity } = request;
    // After a change from write-behind, an unflushed change of the key has to be written first.
    const anonymous = { kind: "delete", namespace, key, ifFlushed: true, claim } as const;
    // ⚑ claim-has-identity
    const identified = identity === undefined ? anonymous : { identity, ...anonymous };
    const done: Respond = (result) => {
      if (result.ok) this.#onClaim(write, result.reply as DeleteReply);
      else this.#onClaimError(write, result.error);
    };
    // ⚑ claim-is-atomic
    this.#deps.cache.execute(identified, options, done);
  }

  #onClaim(write: Write, claimed: DeleteReply): void {
    const { claim } = claimed;
    if (claim?.kind === "granted") this.#takeLease(write, claimed);
    else if (claim?.kind === "mismatch") write.respond(conditionNotMet(claimed, claim.version));
    else write.respond({ ok: false, error: errorFor("duplicate-write") });
  }

  #onClaimError(write: Write, error: CacheError): void {
    const { options, respond } = write;
    // This attempt may own the claim, and then no other can write. It follows the shard instead.
    // ⚑ owner-resends-claim
    const followsShard = error.outcome === "indeterminate" && options.epoch !== 0;
    if (followsShard) this.#claim({ ...write, options: { ...options, epoch: 0 } });
    else if (error.code === "ORIGIN_BUSY" && this.#mayWait(write)) this.#waiting.push(write);
    else respond({ ok: false, error: notWrittenError(error) });
  }

  #mayWait({ busyUntil }: Write): boolean {
    return this.#deps.clock.now() < busyUntil && this.#waiting.length < limits.originTasksMax;
  }

  #takeLease(write: Write, claimed: DeleteReply): void {
    const { options, request } = write;
    const { cache, clock } = this.#deps;
    const leaseMs = options.deadline - clock.now();
    const query = { ...leaseRequest(request, leaseMs), waitMs: 0 };
    cache.execute(query, { ...options, epoch: 0 }, (result) => {
      // Without the lease, the item is invalidated again after the write.
      this.#writeOrigin(write, claimed, result.ok ? leaseIn(result.reply) : undefined);
    });
  }

  #writeOrigin(write: Write, claimed: DeleteReply, lease: number | undefined): void {
    const { request, options, respond, condition } = write;
    const { namespace, key } = request;
    const value = request.kind === "set" ? request.value : undefined;
    const { deadline, isAwaited } = options;
    const onLateResult = (): void => this.#invalidateInBackground(request);
    const scope = { namespace, deadline, isAwaited, onLateResult };
    const giveUp = (result: ShardResult): void => {
      if (lease !== undefined) this.#sendFill(fillRequest(request, lease, "unused"));
      // A reader may have cached the old row meanwhile, and not every table has CDC.
      if (!result.ok && result.error.outcome !== "refused") this.#invalidateInBackground(request);
      respond(result);
    };
    this.#deps.workers.submit({ kind: "write", key, value, condition }, scope, (outcome) => {
      // The claim knows only whether the item was cached.
      const found = outcome.kind === "not-found" && outcome.existed;
      const removed = found ? { ...claimed, existed: true } : claimed;
      if (outcome.kind === "failed") giveUp({ ok: false, error: outcome.error });
      else if (outcome.kind === "condition-not-met") giveUp(conditionNotMet(claimed, 0));
      else if (lease === undefined) this.#invalidateAgain(write, removed);
      else this.#fill(write, removed, lease, outcome);
    });
  }

  #fill(write: Write, claimed: DeleteReply, lease: number, outcome: TaskOutcome): void {
    const { request, respond } = write;
    const fields = request.kind === "set" ? request : {};
    const item = outcome.kind === "item" && outcome.ttlMs !== 0 ? outcome : undefined;
    const loaded = outcome.kind === "item" && item === undefined ? "unused" : item;
    const fill = { ...fillRequest(request, lease, loaded, fields), isWrite: true };
    // On a saturated link the fill is refused in time to invalidate the item instead.
    const { sender, deadline } = write.options;
    const now = this.#deps.clock.now();
    const linkDeadline = after(now, Math.min(fillTimeoutMs, (deadline - now) / 2));
    this.#sendFill(fill, { sender, linkDeadline }, (filled) => {
      const reply = filled.ok && filled.reply.kind === "fill" ? filled.reply : undefined;
      // The lease has ended, so another caller may have loaded and stored the old row ⚑.
      // ⚑ refused-fill-kills
      if (reply === undefined || reply.status === "SUPERSEDED") {
        this.#invalidateAgain(write, claimed);
      } else respond(written(request, claimed, reply));
    });
  }

  /**
   * The origin has changed, so the old value must be removed even if the caller has cancelled. This
   * delete has no identity, or the primary would skip it as a repetition of the claim.
   */
  #invalidateAgain({ request, options, respond }: Write, claimed: DeleteReply): void {
    const { namespace, key } = request;
    const uncancelled = { ...options, epoch: 0, isAwaited: undefined };
    this.#deps.cache.execute({ kind: "delete", namespace, key }, uncancelled, (result) => {
      if (result.ok) return respond(written(request, claimed, result.reply as DeleteReply));
      this.#invalidateInBackground(request);
      const text = `the origin was updated, but the invalidation failed: ${result.error.message}`;
      respond({ ok: false, error: new CacheError("INDETERMINATE", text) });
    });
  }

  /** Invalidates the item, regardless of the caller's deadline. */
  #invalidateInBackground({ namespace, key }: WriteRequest): void {
    const { cache, clock } = this.#deps;
    const deadline = after(clock.now(), limits.defaultDeadlineMs);
    const options = { deadline, mayForward: true, epoch: 0 };
    cache.execute({ kind: "delete", namespace, key }, options, () => undefined);
  }

  /** Ends a lease, regardless of the caller's deadline. */
  #sendFill(
    request: ReturnType<typeof fillRequest>,
    pacing: Pick<ExecuteOptions, "sender" | "linkDeadline"> = {},
    done: (executed: ShardResult) => void = () => undefined,
  ): void {
    const { cache, clock } = this.#deps;
    const deadline = after(clock.now(), fillTimeoutMs);
    cache.execute(request, { deadline, mayForward: true, epoch: 0, ...pacing }, (filled) => {
      if (!filled.ok) releaseLease(cache, clock, request);
      done(filled);
    });
  }
}

/** The claim removes the item, so the request has to state the TTL and tags that it keeps. */
function withKeptMetadata(request: WriteRequest, item: GetReply | undefined): WriteRequest {
  if (request.kind !== "set" || request.ttl !== keptTtl) return request;
  if (item === undefined) return { ...request, ttl: "default" };
  const ttl = item.ttlMs === undefined ? "none" : Math.max(1, item.ttlMs);
  const tags = request.tags.length > 0 ? request.tags : (item.near?.tags ?? []);
  return { ...request, ttl, ttlJitterPct: 0, tags };
}

/** The result of a committed write. @param last the reply that made it visible */
function written(
  { kind }: WriteRequest,
  { existed }: DeleteReply,
  last: DeleteReply | FillReply,
): ShardResult {
  const { fence, achieved } = last;
  if (kind === "delete") return { ok: true, reply: { kind, existed, achieved, fence } };
  const version = last.kind === "fill" ? last.version : fence.sequence;
  return { ok: true, reply: { kind, status: "STORED", version, achieved, fence } };
}

function conditionNotMet({ fence, achieved }: DeleteReply, version: number): ShardResult {
  const status = "CONDITION_NOT_MET";
  return { ok: true, reply: { kind: "set", status, version, achieved, fence } };
}

/** The error for a caller whose write never reached the origin. */
function notWrittenError(error: CacheError): CacheError {
  if (error.outcome === "refused" || hasReason(error, "duplicate-write")) return error;
  return new CacheError("NO_PRIMARY", `nothing was written: ${error.message}`);
}
