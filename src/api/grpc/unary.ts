// Shared wrappers for gRPC handlers: convert the deadline to the node's clock, apply rate limits,
// and map errors to status codes. Unexpected exceptions follow the rule of
// driver/internal-errors.ts.

import type {
  ServerUnaryCall,
  ServerWritableStream,
  ServiceDefinition,
  sendUnaryData,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { after, type Instant } from "../../base/time.js";
import type { ErrorReporter } from "../../driver/internal-errors.js";
import { type CacheError, invalid } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { type TraceContext, traceContextOf } from "../../model/trace-context.js";
import { enlargeWindow } from "../../platform/peer/peer-window.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { ConnectedClient } from "../admission/connected-clients.js";
import type { AccessGuard, Caller } from "../admission/guard.js";
import type { RateLimiters } from "../admission/rate-limiter.js";
import type { RequestQueue } from "../admission/request-queue.js";
import { clientOf } from "./call-clients.js";
import { estimateBytes } from "./counted-messages.js";
import { errorStatus } from "./error-status.js";
import { callerOf } from "./guarded.js";
import { errorForRequest, type OriginLimits } from "./limited-loads.js";
import { MalformedRequest } from "./malformed-request.js";
import type { UnreadReplies } from "./unread-replies.js";

export type CallContext = OriginLimits & {
  readonly clock: Clock;
  readonly errors: ErrorReporter;
  readonly logger: Logger;
  readonly guard: AccessGuard;
  /** Per-client rate limits. Unlimited by default. */
  readonly limiters?: RateLimiters | undefined;
  /** Default: unary calls never queue. */
  readonly queue?: RequestQueue;
  /** Default: replies are not counted. */
  readonly replies?: UnreadReplies;
};

/** The longest deadline in milliseconds that a node accepts. */
const deadlineMsMax = 10 * 60_000;
/**
 * A tenth of the caller's time, but at most this many milliseconds, is reserved for the response,
 * so that a late error still arrives before the caller times out.
 */
const responseReserveMsMax = 100;

/** The reply of a unary call. Use it exactly once. */
export type Reply<Response> = {
  ok(response: Response): void;
  fail(error: unknown): void;
  /** Whether the caller is still waiting for the response. */
  isAwaited(): boolean;
  /** The address and port of the caller's connection. */
  readonly peer: string;
  /** Undefined if the connection has closed. */
  readonly client: ConnectedClient | undefined;
};

/** Handles one unary call. It must respond through `reply` by the deadline. */
export type UnaryWork<Request, Response> = (
  request: Request,
  deadline: Instant,
  reply: Reply<Response>,
  caller: Caller,
  trace: TraceContext | undefined,
) => void;

/** The path prefix of the calls that are rate-limited and queued. */
const dataPath = "/cache.v1.CacheService/";

/** A batch counts as the number of requests that it contains. */
function requestCount(request: unknown): number {
  const { items } = request as { readonly items?: readonly unknown[] };
  return Math.max(1, items?.length ?? 1);
}

/**
 * Requests of at least this size enlarge the HTTP/2 flow control window. With smaller ones, that
 * would admit too many in one event loop turn.
 */
const largeBytes = 4096;

/** Deletes may be invalidations, and other callers wait for fills and locks. */
function isSheddable(path: string, request: unknown): boolean {
  const { items } = request as { readonly items?: readonly { get?: unknown; set?: unknown }[] };
  return items?.every(({ get, set }) => get ?? set) ?? /\/(?:Get|Set|Scan)$/.test(path);
}

/** Creates a grpc-js handler for a unary method. */
export function unary<Request, Response>(
  context: CallContext,
  work: UnaryWork<Request, Response>,
): (call: ServerUnaryCall<Request, Response>, send: sendUnaryData<Response>) => void {
  const { queue, clock } = context;
  const direct = directHandler(context, work);
  const serve = context.replies?.wrap(direct) ?? direct;
  return (call, send) => {
    const path = call.getPath();
    if (queue === undefined || !path.startsWith(dataPath) || queue.isFree) return serve(call, send);
    const timeoutMs = Number(call.getDeadline()) - clock.wall();
    const bytes = estimateBytes(call.request);
    // Otherwise flow control keeps the queue in the client, where its delay cannot be seen.
    if (bytes >= largeBytes) enlargeWindow(call);
    queue.add({
      bytes,
      timeoutMs: Number.isFinite(timeoutMs) ? timeoutMs : undefined,
      isSheddable: isSheddable(path, call.request),
      isAwaited: () => !call.cancelled,
      run: () => serve(call, send),
      reject: (error) => send(errorStatus(errorForRequest(context, call.request, error))),
    });
  };
}

function directHandler<Request, Response>(
  context: CallContext,
  work: UnaryWork<Request, Response>,
): (call: ServerUnaryCall<Request, Response>, send: sendUnaryData<Response>) => void {
  return (call, send) => {
    const fail = (error: unknown): void =>
      send(statusOf(context, call.getPath(), errorForRequest(context, call.request, error)));
    if (call.request instanceof MalformedRequest) {
      fail(malformedError(call.request));
      return;
    }
    try {
      const deadline = deadlineOf(call, context.clock);
      const isAwaited = (): boolean => !call.cancelled;
      const ok = (response: Response): void => send(null, response);
      const reply = { ok, fail, isAwaited, peer: call.getPeer(), client: clientOf(call) };
      const caller = callerOf(call);
      if (call.getPath().startsWith(dataPath)) {
        context.limiters?.forAddress(reply.peer, caller.name)?.take(requestCount(call.request));
      }
      const header = call.metadata.get("traceparent")[0];
      const trace = header === undefined ? undefined : traceContextOf(String(header));
      work(call.request, deadline, reply, caller, trace);
    } catch (error) {
      fail(error);
    }
  };
}

/** Creates a grpc-js handler for a server-streaming method. */
export function serverStream<Request, Response>(
  context: CallContext,
  work: (call: ServerWritableStream<Request, Response>) => void,
): (call: ServerWritableStream<Request, Response>) => void {
  return (call) => {
    const fail = (error: unknown): void => {
      call.emit("error", statusOf(context, call.getPath(), error));
    };
    if (call.request instanceof MalformedRequest) {
      fail(malformedError(call.request));
      return;
    }
    try {
      work(call);
    } catch (error) {
      fail(error);
    }
  };
}

/** Makes decoders pass malformed requests to the handler, which returns a clear error. */
export function withLenientDecoding<
  Definition extends ServiceDefinition<UntypedServiceImplementation>,
>(definition: Definition): Definition {
  const methods = Object.entries(definition).map(([name, method]) => {
    const requestDeserialize = (bytes: Buffer): unknown => {
      try {
        return method.requestDeserialize(bytes);
      } catch (error) {
        return new MalformedRequest(method.path, bytes, error);
      }
    };
    return [name, { ...method, requestDeserialize }];
  });
  return Object.fromEntries(methods) as Definition;
}

function malformedError(request: MalformedRequest): CacheError {
  return invalid(`malformed request: ${request.reason}`);
}

/** The response deadline on this node's clock, shortly before the caller's own deadline. */
function deadlineOf(call: { getDeadline(): Date | number }, clock: Clock): Instant {
  const deadline = call.getDeadline();
  const at = typeof deadline === "number" ? deadline : deadline.getTime();
  return responseDeadline(
    Number.isFinite(at) ? at - clock.wall() : limits.defaultDeadlineMs,
    clock.now(),
  );
}

/** The response deadline for a caller with `remaining` milliseconds left. */
export function responseDeadline(remaining: number, now: Instant): Instant {
  const budget = Math.min(remaining, deadlineMsMax);
  return after(now, budget - Math.min(responseReserveMsMax, Math.max(0, budget) / 10));
}

function statusOf(context: CallContext, path: string, error: unknown) {
  return errorStatus(context.errors.report(error, path));
}
