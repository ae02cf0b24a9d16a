// Runs the items of a gRPC Batch call, and collects their results.
// Hot path: `npm run bench -- mix`.

import type { Instant } from "../../base/time.js";
import type { ShardResult } from "../../driver/shard/shard-call.js";
import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import { type DataRequest, isRead } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import type { ShardMap } from "../../model/shard-map.js";
import { withFingerprint } from "../../model/write-fingerprint.js";
import type { RequestBatch } from "../../service/request-batch.js";
import type { ExecuteOptions } from "../../service/request-context.js";
import { checkDataAccess, recheckDataAccess } from "../admission/data-access.js";
import type { Caller } from "../admission/guard.js";
import { asCacheError, errorMessage } from "./error-status.js";
import { errorForRequest } from "./limited-loads.js";
import { batchResult } from "./reply-translation.js";
import { checkRange } from "./request-fields.js";
import { batchItem } from "./request-translation.js";
import type { HeldLeases } from "./session/held-leases.js";
import type { CallContext, Reply } from "./unary.js";

/**
 * The maximum number of bytes in a batch's reply: the limit of a gRPC message, minus room for its
 * envelope.
 */
const replyBytesMax = limits.messageBytesMax - 1024 * 1024;
/** A larger batch may take several turns. */
const itemsAtOnce = 128;
/** The approximate bytes of a result besides its value. */
const resultOverheadBytes = 128;

type BatchCallDeps = Pick<ExecuteOptions, "trace" | "readYourWrites" | "waitsForFailover"> & {
  readonly context: CallContext;
  readonly caller: Caller;
  readonly deadline: Instant;
  readonly batch: RequestBatch;
  readonly leases: HeldLeases;
  readonly region: string;
  readonly map: () => ShardMap;
  readonly reply: Reply<cache.v1.BatchResponse.$Properties>;
};

export class BatchCall {
  readonly #deps: BatchCallDeps;
  readonly #items: readonly cache.v1.BatchItem[];
  readonly #results: cache.v1.BatchResult.$Properties[];
  readonly #loads: { readonly request: DataRequest; readonly executed: ShardResult }[] = [];
  #remaining: number;
  #bytes = 0;
  /** Consecutive items usually share their options. */
  #options: ExecuteOptions | undefined;

  /** @throws {CacheError} when there are no items, or too many */
  constructor({ items }: cache.v1.BatchRequest, deps: BatchCallDeps) {
    checkRange("the number of items", items.length, 1, limits.batchItemsMax);
    this.#deps = deps;
    this.#items = items;
    this.#results = new Array(items.length);
    this.#remaining = items.length;
  }

  run(): void {
    const { queue } = this.#deps.context;
    const steps = this.#steps();
    if (this.#items.length > itemsAtOnce && queue) queue.runSteps(steps);
    else while (!steps.next().done);
  }

  *#steps(): Generator<void> {
    const { batch, reply } = this.#deps;
    try {
      try {
        for (let at = 0; at < this.#items.length; at++) {
          this.#start(at);
          if (!batch.isOpen) yield;
        }
      } finally {
        batch.end();
      }
    } catch (error) {
      reply.fail(error);
    }
  }

  #start(at: number): void {
    const { context, caller, batch } = this.#deps;
    try {
      const { request, epoch } = batchItem(this.#items[at] as cache.v1.BatchItem);
      const refusal = checkDataAccess(context.guard, caller, request);
      if (refusal !== undefined) throw refusal;
      batch.execute(withFingerprint(request), this.#optionsFor(request, epoch), (executed) =>
        this.#onResult(at, request, executed),
      );
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
      this.#refuse(at, error);
    }
  }

  #optionsFor(request: DataRequest, epoch: number): ExecuteOptions {
    const { deadline, trace, readYourWrites, waitsForFailover, reply } = this.#deps;
    // A cancelled wait for a load gets no response, so the batch would not release its leases.
    const isAwaited = isRead(request) ? undefined : reply.isAwaited;
    if (this.#options?.epoch === epoch && this.#options.isAwaited === isAwaited)
      return this.#options;
    this.#options = {
      deadline,
      mayForward: true,
      epoch,
      trace,
      isAwaited,
      waitsForFailover,
      readYourWrites,
      sender: reply.client,
    };
    return this.#options;
  }

  #onResult(at: number, request: DataRequest, executed: ShardResult): void {
    const { context, caller, leases, region } = this.#deps;
    const revoked = recheckDataAccess(context.guard, caller, request);
    if (revoked !== undefined) {
      leases.onUndelivered(request, executed);
      this.#refuse(at, revoked);
      return;
    }
    if (request.kind === "load") this.#loads.push({ request, executed });
    if (!executed.ok) {
      this.#refuse(at, executed.error);
      return;
    }
    const valueBytes = executed.reply.kind === "get" ? executed.reply.value.length : 0;
    this.#bytes += valueBytes + resultOverheadBytes;
    if (valueBytes > 0 && this.#bytes > replyBytesMax) this.#refuse(at, replyTooLarge());
    else this.#put(at, batchResult(executed.reply, region));
  }

  #refuse(at: number, error: unknown): void {
    const reported = errorForRequest(this.#deps.context, this.#items[at], asCacheError(error));
    this.#put(at, { error: errorMessage(reported) });
  }

  #put(at: number, result: cache.v1.BatchResult.$Properties): void {
    const { reply, leases, map } = this.#deps;
    this.#results[at] = result;
    if (--this.#remaining > 0) return;
    if (reply.isAwaited()) reply.ok({ results: this.#results, mapVersion: map().mapVersion });
    else for (const { request, executed } of this.#loads) leases.onUndelivered(request, executed);
  }
}

function replyTooLarge(): CacheError {
  const text = `the batch response exceeds ${replyBytesMax} bytes; request fewer keys`;
  return new CacheError("OVERLOADED", text);
}
