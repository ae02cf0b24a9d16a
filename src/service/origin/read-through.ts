// Read-through: origin workers load missing items (PROTOCOL §14). This node takes the load lease,
// so each item is loaded once, however many callers wait for it across the cluster.

import { after } from "../../base/time.js";
import type { Respond, ShardResult } from "../../driver/shard/shard-call.js";
import { CacheError } from "../../model/cache-error.js";
import type { GetReply, GetRequest, LoadRequest } from "../../model/data-request.js";
import type { Clock } from "../../ports/clock.js";
import type { CacheService } from "../cache-service.js";
import { releaseLease } from "../release-lease.js";
import type { ExecuteOptions } from "../request-context.js";
import { fillRequest, type LoadOutcome, leaseRequest } from "./fill-requests.js";
import type { OriginItem, OriginWorkers } from "./origin-workers.js";

export type OriginDeps = {
  readonly cache: Pick<CacheService, "execute">;
  readonly workers: Omit<OriginWorkers, "join" | "views">;
  readonly clock: Clock;
};

type OriginRead = GetRequest & Pick<LoadRequest, "needsBase">;

/** The part of the caller's timeout reserved for storing the item and responding. */
const responseReserveMs = 50;
/** The timeout for a fill, regardless of the caller's deadline. */
export const fillTimeoutMs = 1000;

export class ReadThrough {
  readonly #deps: OriginDeps;

  constructor(deps: OriginDeps) {
    this.#deps = deps;
  }

  /** Responds with the item, loading it if necessary. */
  read(request: OriginRead, options: ExecuteOptions, respond: Respond): void {
    const { cache, clock } = this.#deps;
    const leaseMs = options.deadline - clock.now() - responseReserveMs;
    const { near = false, needsBase } = request;
    const query = { needsBase, ...leaseRequest(request, leaseMs), near };
    cache.execute(query, options, (executed) => {
      if (!executed.ok || executed.reply.kind !== "get") {
        respond(executed);
        return;
      }
      const { lease, ...fields } = executed.reply;
      const reply: GetReply = { ...fields, lease: undefined };
      if (reply.status === "MISS") {
        this.#load(request, options, { reply, lease: lease?.stamp }, respond);
      } else if (reply.status === "LOADING") {
        respond({ ok: false, error: reply.originBusy ? originBusyError() : timeoutError() });
      } else {
        const isNegative = reply.status === "NEGATIVE";
        respond({ ok: true, reply: isNegative ? { ...reply, status: "MISS" } : reply });
        // The item is about to expire, so refresh it in the background.
        if (lease !== undefined) this.#load(request, options, { reply, lease: lease.stamp });
      }
    });
  }

  #load(
    request: OriginRead,
    options: ExecuteOptions,
    { reply, lease }: { readonly reply: GetReply; readonly lease: number | undefined },
    respond: Respond = () => undefined,
  ): void {
    const { workers } = this.#deps;
    const { namespace, key } = request;
    const scope = { namespace, deadline: options.deadline };
    workers.submit({ kind: "load", key }, scope, (outcome) => {
      if (outcome.kind === "failed") {
        this.#fill(request, lease, outcome.isUnused ? "unused" : "failed", () => undefined);
        respond({ ok: false, error: outcome.error });
        return;
      }
      const item = outcome.kind === "item" ? outcome : undefined;
      const isRetained = lease !== undefined && item?.ttlMs !== 0;
      this.#fill(request, lease, isRetained ? item : "unused", (filled) => {
        const status = filled?.ok && filled.reply.kind === "fill" ? filled.reply.status : undefined;
        // The key changed in the meantime, so the item may already be outdated.
        if (isRetained && status === "SUPERSEDED") {
          this.read(request, { ...options, epoch: 0 }, respond);
        } else if (request.needsBase && filled?.ok === false && !filled.error.retryable) {
          // The write would load a row that cannot be cached again and again, until its deadline.
          respond(filled);
        } else respond({ ok: true, reply: loadedReply(reply, item, filled) });
      });
    });
  }

  /** Completes the load lease, if there is one. */
  #fill(
    request: GetRequest,
    lease: number | undefined,
    loaded: LoadOutcome,
    done: (filled: ShardResult | undefined) => void,
  ): void {
    if (lease === undefined) {
      done(undefined);
      return;
    }
    const { cache, clock } = this.#deps;
    const options = { deadline: after(clock.now(), fillTimeoutMs), mayForward: true, epoch: 0 };
    const fill = fillRequest(request, lease, loaded);
    cache.execute(fill, options, (filled) => {
      // Others would wait for a value that is not stored.
      if (!filled.ok) releaseLease(cache, clock, { ...request, lease });
      done(filled);
    });
  }
}

function originBusyError(): CacheError {
  const text =
    "timed out waiting for the origin's load limit; see origin_concurrency and origin_rate";
  return new CacheError("ORIGIN_BUSY", text);
}

function timeoutError(): CacheError {
  const text = "timed out waiting for another caller to load the item";
  return new CacheError("DEADLINE_EXCEEDED", text);
}

/** The reply to a reader whose item was loaded, also when it could not be stored. */
function loadedReply(
  missed: GetReply,
  item: OriginItem | undefined,
  filled: ShardResult | undefined,
): GetReply {
  const stored = filled?.ok && filled.reply.kind === "fill" ? filled.reply : undefined;
  const fence = stored?.fence ?? missed.fence;
  if (item === undefined) return { ...missed, fence };
  const version = stored?.version ?? 0;
  return { ...missed, status: "HIT", value: item.value, version, loadStamp: 0, fence };
}
