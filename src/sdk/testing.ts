// `holdfast/testing`: an in-memory fake cache for application tests. It runs the real client code
// without a network, on a clock that the test advances.

import { cache } from "../gen/messages.js";
import { CacheError, type ErrorCode, invalid } from "../model/cache-error.js";
import { IdentitySource } from "../model/identity-source.js";
import { clientId, epoch, shardId, slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { parseDurationWithUnit } from "../model/quantity.js";
import { slotCount, slotOf } from "../model/slot.js";
import { FrameReader } from "../protocol/wire/frame-reader.js";
import { FrameWriter } from "../protocol/wire/frame-writer.js";
import { ResultFrame } from "../protocol/wire/reply-frames.js";
import type { Cache } from "./cache-client.js";
import type { Attempt } from "./call/attempt.js";
import { abortedBeforeStartError, unreadableError } from "./call/call-failure.js";
import { InFlightWrites } from "./call/in-flight-writes.js";
import { NodeHealth } from "./call/node-health.js";
import { alwaysReachable } from "./call/reachability.js";
import { dataBackoff, RetryBudget } from "./call/retry-policy.js";
import { type Codec, codecOf } from "./codec.js";
import { withCoverage } from "./coverage.js";
import { type ClientEvents, Events } from "./events.js";
import { FakeStore, negativeMs } from "./fake-store.js";
import {
  checkInvalidateOptions,
  type InvalidateOptions,
  type InvalidateTargets,
  invalidateEach,
} from "./invalidator.js";
import { Fallback } from "./load/fallback.js";
import { Router } from "./map/router.js";
import type { NamespaceClient } from "./namespace-client.js";
import type { Receipt } from "./receipt.js";
import { Session } from "./session.js";
import { CallWatch } from "./telemetry/call-watch.js";
import { type WatchedDeps, WatchedNamespace } from "./telemetry/watched-namespace.js";
import { checkOptions } from "./unknown-options.js";

/** Options of a {@link FakeCache}. */
export type FakeCacheOptions = {
  /** The namespaces that exist. Default: `default`, and others are created on first use. */
  readonly namespaces?: readonly string[] | undefined;
};

const node = "fake";
const { LOADING } = cache.v1.GetResponse.Status;

/**
 * An in-memory fake with the API of a real client. It validates requests as a node does, but never
 * evicts and adds no TTL jitter.
 *
 * TTLs, grace periods, item ages and load leases follow a fake clock, which {@link advance} moves.
 * `softTimeout`, `hardTimeout` and abort signals use the real clock; to test them, set a few
 * milliseconds and wait.
 */
export class FakeCache implements Cache {
  readonly #store: FakeStore;
  readonly #events = new Events();
  readonly #deps: WatchedDeps;
  readonly #inFlight = new InFlightWrites();
  readonly #reader = new FrameReader();
  readonly #result = new ResultFrame();
  /** Callers that wait for another caller's load. */
  #waiting: Attempt[] = [];
  #injectedError: ErrorCode | undefined;

  constructor(options: FakeCacheOptions = {}) {
    checkOptions("FakeCache", options, { namespaces: true });
    this.#store = new FakeStore(options.namespaces);
    this.#deps = {
      router: new Router([node], new NodeHealth(), { region: "", zone: "" }),
      streams: { submit: (attempt) => this.#respond(attempt), cancel: () => undefined },
      identities: new IdentitySource(clientId(node)),
      budget: new RetryBudget(),
      reachability: alwaysReachable,
      backoff: dataBackoff,
      fallback: new Fallback(),
      inFlight: this.#inFlight,
      rules: { droppable: true, negativeMs },
      // Injected errors are not retried.
      settings: { timeoutMs: limits.defaultDeadlineMs, tryTimeoutMs: 600, attemptsMax: 1 },
      now: () => this.#store.now,
      events: this.#events,
      watch: new CallWatch(this.#events),
      invalidator: { run: (name, targets, options) => this.#invalidate(name, targets, options) },
      keys: {
        page: async (request) => {
          this.#requireAvailable();
          return { keys: this.#store.keys(request), cursor: 0 };
        },
      },
    };
  }

  /**
   * Advances the fake clock by milliseconds, or by a string such as "10m". Loader timeouts are not
   * affected; see {@link FakeCache}.
   * @throws {CacheError} INVALID_ARGUMENT if the duration is invalid
   */
  advance(duration: number | string): void {
    const ms = typeof duration === "string" ? parseDurationWithUnit(duration) : duration;
    if (ms === undefined || !(ms >= 0)) {
      throw invalid(
        `advance takes milliseconds or a string such as "10m", not ${JSON.stringify(duration)}`,
      );
    }
    this.#store.now += ms;
    this.#wake();
  }

  /**
   * Makes every operation fail with this error code; undefined restores normal operation. As in a
   * real client, the circuit breaker of `getOrLoad` opens after five consecutive failures and
   * bypasses the cache for one second of fake time.
   */
  refuse(code: ErrorCode | undefined): void {
    this.#injectedError = code;
  }

  /** Returns a client for a namespace with byte values. */
  namespace(name: string): NamespaceClient<Uint8Array>;
  /** Returns a client for a namespace whose values are serialized by `codec`. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): NamespaceClient<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): NamespaceClient<Value> | NamespaceClient<Uint8Array> {
    return new WatchedNamespace(name, codecOf(options), this.#deps);
  }

  /** Invalidates every item that has one of these tags, in all namespaces. */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    const { namespaces } = this.#store;
    const receipt = await invalidateEach(namespaces, (name) =>
      this.namespace(name).invalidateTags(tags, options),
    );
    return withCoverage(receipt, tags.length > 0 ? namespaces : []);
  }

  /** Creates a session, or resumes the one with this token. */
  session(token?: string): Session {
    return new Session(this.#deps, token);
  }

  /** Subscribes to a client event. Returns a function that unsubscribes. */
  on<Name extends keyof ClientEvents>(
    name: Name,
    listener: (event: ClientEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  /** Waits for in-flight writes. Later operations fail with SHUTTING_DOWN. */
  async close(): Promise<void> {
    await this.#inFlight.drain();
    this.#injectedError = "SHUTTING_DOWN";
  }

  /** Calls {@link close}; supports `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Executes an operation, using the same frames as a node. */
  #respond(attempt: Attempt): void {
    let operation: cache.v1.SessionOperation;
    try {
      operation = decodeRequest(attempt);
    } catch (error) {
      attempt.owner.onFailure(attempt, asCacheError(error, "INVALID_ARGUMENT"));
      return;
    }
    const wasOpen = this.#injectedError !== "SHUTTING_DOWN";
    // Avoid `queueMicrotask`, which test runners replace while they fake timers.
    void Promise.resolve().then(() => {
      if (attempt.owner.isDone) return;
      try {
        // As in a real client, an operation that was sent before the close may have taken effect.
        if (wasOpen && this.#injectedError === "SHUTTING_DOWN" && !operation.get) {
          const text = "this client is closed";
          throw new CacheError("SHUTTING_DOWN", text, { outcome: "indeterminate" });
        }
        this.#requireAvailable();
        const response = this.#store.execute(operation);
        if (response.get?.status === LOADING && operation.get?.waitMs) {
          this.#waiting.push(attempt);
          return;
        }
        if (!operation.get) this.#wake();
        this.#deliver(response, attempt);
      } catch (error) {
        attempt.owner.onFailure(attempt, asCacheError(error, "INTERNAL"));
      }
    });
  }

  /** Passes the response to the operation as a frame, like a node's response. */
  #deliver(response: cache.v1.SessionResult.$Properties, attempt: Attempt): void {
    let read: unknown;
    try {
      const result = cache.v1.SessionResult.encode(response).finish();
      this.#reader.open(Buffer.from(result));
      this.#result.read(this.#reader, result.length);
      read = attempt.operation.read(this.#reader, this.#result, node);
    } catch (error) {
      attempt.owner.onFailure(attempt, unreadableError(error));
      return;
    }
    attempt.owner.onResponse(attempt, read);
  }

  /** Retries the waiting callers after a write or a clock advance. */
  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const attempt of waiting) this.#respond(attempt);
  }

  async #invalidate(
    namespace: string,
    targets: InvalidateTargets,
    options: InvalidateOptions,
  ): Promise<Receipt> {
    checkInvalidateOptions(options);
    if (options.signal?.aborted) throw abortedBeforeStartError(options.signal);
    this.#requireAvailable();
    const sequence = this.#store.invalidate(namespace, targets, options.soft);
    this.#wake();
    const { keys } = targets;
    const allSlots = { lo: slot(0), hi: slot(slotCount - 1) };
    const ranges =
      keys.length === 0 ? [allSlots] : keys.map((key) => ({ lo: slotOf(key), hi: slotOf(key) }));
    const part = { shard: shardId(0), epoch: epoch(1), sequence, achieved: 1, missing: [] };
    const shards = ranges.map((slots) => ({ ...part, slots, outcome: "DONE" as const }));
    return { id: `${node}.${sequence}`, shards, appliedMs: { [node]: 0 }, mapVersion: 1 };
  }

  #requireAvailable(): void {
    if (this.#injectedError === undefined) return;
    throw new CacheError(this.#injectedError, "simulated failure, set by FakeCache.refuse()");
  }
}

/** Decodes the operation as a node would. @throws when the caller's arguments cannot be encoded */
function decodeRequest({ operation }: Attempt): cache.v1.SessionOperation {
  const request = new FrameWriter();
  operation.write(request, { tag: 0, deadlineMs: 1, epoch: 0, ackedUpTo: 0 });
  const [sent] = cache.v1.SessionRequest.decode(request.written).operations;
  if (sent === undefined) throw new CacheError("INTERNAL", "an empty frame");
  return sent;
}

function asCacheError(error: unknown, code: ErrorCode): CacheError {
  if (error instanceof CacheError) return error;
  const reason = error instanceof Error ? error.message : String(error);
  return new CacheError(code, reason, { cause: error });
}
