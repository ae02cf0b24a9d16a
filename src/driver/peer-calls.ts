// Request and response calls to a peer over the unreliable transport. The caller gets at most one
// response, unless it expects several parts; a lost message causes a timeout, but a caller that
// can resend is notified of it first.

import { Reader, Writer } from "../base/binary.js";
import {
  after,
  type Duration,
  distantFuture,
  distantPast,
  earlier,
  type Instant,
} from "../base/time.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";
import type { Identity } from "../ports/identity.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import { LargeMessages, unsplitBytesMax } from "./large-messages.js";
import { LossNotices } from "./loss-notices.js";

/**
 * The outcome of a call: `unsent` if it certainly never reached the peer, or `timed-out` if no
 * valid response arrived.
 */
export type CallOutcome<Result> =
  | { readonly kind: "answered"; readonly answer: Result }
  | { readonly kind: "timed-out" }
  | { readonly kind: "unsent" };

/**
 * Serves one method. It must call `reply` once, or once for each part of its response. `remaining`
 * is how long the caller will still wait.
 */
export type CallHandler = (call: {
  readonly from: NodeId;
  readonly payload: Uint8Array;
  readonly remaining: Duration;
  readonly reply: (payload: Uint8Array) => void;
}) => void;

/** Append new methods: each is encoded as its index. */
export const methods = [
  "data",
  "submit",
  "read-index",
  "status",
  "position",
  "transfers",
  "voters",
  "reach",
  "receipt",
  "namespace-stats",
  "invalidate",
  "found",
  "hot-keys",
  "age",
  "data-2",
  "applied",
  "door",
  "door-news",
  "regions",
  "traffic",
  "present",
  "process",
  "door-rows",
  "near-read",
  "home-votes",
  "data-3",
  "end-wait",
  "memory",
  "traffic-with-codes",
  "end-load",
  "door-rows-4",
  "data-4",
  "ordered",
  "redis-activity",
  "links",
  "data-batch",
  "message-part",
  "shard-usage",
  "invalidate-4",
  "data-commands",
  "invalidation-long-poll",
  "answers-lost",
  "link-heartbeat",
  "invalidate-5",
  "runs",
  "retained-result",
  "data-6",
  "data-batch-6",
  "ordered-6",
  "near-read-6",
  "namespace-stats-6",
  "test-disk",
  "invalidate-6",
  "rounds-closed",
  "data-7",
  "data-batch-7",
  "ordered-7",
  "near-read-7",
  "data-8",
  "data-batch-8",
  "ordered-8",
  "near-read-8",
  "verify-shard",
  "repair-shard",
  "add-notes",
  "fetch-notes",
  "data-10",
  "data-batch-10",
  "ordered-10",
  "near-read-10",
  "client-activity",
  "holdings",
  "key-holds",
  "client-activity-11",
  "token-uses",
] as const;
export type CallMethod = (typeof methods)[number];

type LateResponse = {
  readonly to: NodeId;
  readonly until: Instant;
  readonly deliver: (payload: Uint8Array) => void;
};

type Pending = {
  /**
   * Cleared when the call ends. A Map's discarded tables still reference their entries, so the
   * garbage collector would promote everything that these reach.
   */
  call: OpenCall | undefined;
};

type OpenCall<Result = unknown> = {
  readonly request: PeerCall<Result>;
  readonly done: (outcome: CallOutcome<Result>) => void;
  /** The last reason passed to `onResend`. */
  resend: ResendReason | undefined;
};

/** A request to one peer. `decode` reads its response and may throw a DecodeError. */
export type PeerCall<Result> = {
  readonly to: NodeId;
  readonly method: CallMethod;
  readonly payload: Uint8Array;
  readonly deadline: Instant;
  readonly decode: (payload: Uint8Array) => Result;
  /** Called with a response after the deadline, if it must not be lost. */
  readonly late?: ((response: Result) => void) | undefined;
  /** For a response in several parts: whether all have arrived. `done` is called for each. */
  readonly isComplete?: () => boolean;
  /** The deadline that the peer is given, if it is earlier than `deadline`. */
  readonly serveBy?: Instant;
  /** Checked at every tick: whether the caller considers the call overdue for a resend. */
  readonly isOverdue?: ((now: Instant) => boolean) | undefined;
  /**
   * Called at most once for each reason. The call stays open, since its response may still come.
   */
  readonly onResend?: (reason: ResendReason) => void;
};

/**
 * `lost` means the transport or the peer has reported that the call or its response may be lost.
 */
export type ResendReason = "lost" | "overdue";

/** Milliseconds for which late responses are accepted. */
const lateWindowMs: Duration = 30_000;

export class PeerCalls {
  readonly #transport: Pick<PeerTransport, "send" | "peerInfo">;
  readonly #clock: Clock;
  readonly #handlers = new Map<CallMethod, CallHandler>();
  readonly #pending = new Map<number, Pending>();
  /** Timed-out calls whose callers still need a late response. */
  readonly #lateResponses = new Map<number, LateResponse>();
  readonly #large: LargeMessages;
  readonly #notices = new LossNotices((to, lastCall) => this.#sendNotice(to, lastCall));
  /** Pending calls per peer, so that a stalled peer cannot exhaust the others' limit. */
  readonly #counts = new Map<NodeId, number>();
  readonly #lossListeners: ((peer: NodeId) => void)[] = [];
  #lastId: number;
  /** No pending call needs a tick before this. Blocked clients may have thousands of calls. */
  #dueAt: Instant = distantFuture;

  constructor(options: {
    readonly transport: Pick<PeerTransport, "send" | "onLoss" | "peerInfo">;
    readonly clock: Clock;
    readonly identity: Identity;
  }) {
    this.#transport = options.transport;
    this.#clock = options.clock;
    // A late response to an earlier process of this node must not match a new request (I15), so
    // every process starts with a random number.
    this.#lastId = Number.parseInt(options.identity.unique().slice(0, 12), 16);
    this.#large = new LargeMessages({
      clock: options.clock,
      call: (part, done) => {
        const request = { method: "message-part", decode: () => undefined, ...part } as const;
        this.call(request, ({ kind }) => done(kind === "answered"));
      },
      deliver: (from, kind, payload) =>
        kind === "call" ? this.#serveCall(from, payload) : this.receiveResponse(from, payload),
    });
    this.serve("message-part", ({ from, payload, reply }) =>
      this.#large.receive(from, payload, reply),
    );
    this.serve("answers-lost", ({ from, payload }) => {
      const lastCall = new Reader(payload).varint();
      // A greater id belongs to an earlier process of this node.
      if (lastCall <= this.#lastId) this.#reportLost(from, lastCall);
    });
    options.transport.onLoss((peer) => {
      for (const listener of this.#lossListeners) listener(peer);
      // ⚑ lost-response-is-reported
      this.#notices.add(peer);
      this.#notices.flush();
      // ⚑ lost-call-is-reported
      this.#reportLost(peer, this.#lastId);
    });
  }

  /** @param id the id of the call being sent or responded to */
  #send(to: NodeId, kind: "call" | "answer", id: number, payload: Uint8Array): boolean {
    if (payload.length <= unsplitBytesMax) {
      return this.#transport.send(to, "bulk", { kind, payload });
    }
    return this.#large.send(to, ++this.#lastId, kind, payload, () => {
      if (kind === "answer") this.#notices.add(to, id);
      else requestResend(this.#pending.get(id)?.call, "lost");
    });
  }

  #sendNotice(to: NodeId, lastCall: number): boolean {
    if (this.#transport.peerInfo(to) === undefined) return false;
    return this.notify(to, "answers-lost", new Writer(8).varint(lastCall).finish());
  }

  /** Sends a call that has no response. Returns false if it was certainly not sent. */
  notify(to: NodeId, method: CallMethod, payload: Uint8Array): boolean {
    const id = ++this.#lastId;
    return this.#send(to, "call", id, encodeCall(id, method, 0, payload));
  }

  #reportLost(peer: NodeId, lastCall: number): void {
    for (const [id, { call }] of this.#pending) {
      if (id > lastCall) break;
      if (call?.request.to === peer) requestResend(call, "lost");
    }
  }

  /** Adds a listener for the losses that the transport reports. */
  onLoss(listener: (peer: NodeId) => void): void {
    this.#lossListeners.push(listener);
  }

  /** Registers a method's handler. */
  serve(method: CallMethod, handler: CallHandler): void {
    this.#handlers.set(method, handler);
  }

  /** Calls a peer. Calls `done` exactly once, at the deadline at the latest. */
  call<Result>(request: PeerCall<Result>, done: (outcome: CallOutcome<Result>) => void): void {
    const { to, method, deadline, serveBy = deadline, payload } = request;
    const remaining = serveBy - this.#clock.now();
    const count = this.#counts.get(to) ?? 0;
    if (remaining <= 0 || count >= limits.peerCallsMax) {
      done({ kind: "unsent" });
      return;
    }
    const id = ++this.#lastId;
    const call: OpenCall<Result> = { request, done, resend: undefined };
    const pending: Pending = { call: call as OpenCall };
    this.#pending.set(id, pending);
    this.#counts.set(to, count + 1);
    this.#dueAt = earlier(this.#dueAt, dueAtOf(request));
    if (this.#send(to, "call", id, encodeCall(id, method, remaining, payload))) return;
    this.#close(id, pending);
    done({ kind: "unsent" });
  }

  #close(id: number, pending: Pending): void {
    const to = pending.call?.request.to;
    if (to === undefined) return;
    pending.call = undefined;
    this.#pending.delete(id);
    this.#counts.set(to, (this.#counts.get(to) ?? 1) - 1);
  }

  /** Handles a peer's "call" message. @throws {DecodeError} when it is malformed */
  receiveCall(from: NodeId, payload: Uint8Array): void {
    this.#notices.recordCall(from, new Reader(payload).varint());
    this.#serveCall(from, payload);
  }

  #serveCall(from: NodeId, payload: Uint8Array): void {
    const reader = new Reader(payload);
    const id = reader.varint();
    const method = methods[reader.u8()];
    const remaining = reader.varint();
    const handler = method === undefined ? undefined : this.#handlers.get(method);
    if (handler === undefined) return;
    const reply = (response: Uint8Array): void => {
      const writer = new Writer(response.length + 12).varint(id).raw(response);
      if (!this.#send(from, "answer", id, writer.finishPooled())) this.#notices.add(from, id);
    };
    handler({ from, payload: reader.raw(reader.remaining), remaining, reply });
  }

  /** Handles a peer's "answer" message. @throws {DecodeError} when it is malformed */
  receiveResponse(from: NodeId, payload: Uint8Array): void {
    const reader = new Reader(payload);
    const id = reader.varint();
    const pending = this.#pending.get(id);
    if (pending?.call === undefined) {
      const late = this.#lateResponses.get(id);
      if (late?.to === from && this.#lateResponses.delete(id)) {
        late.deliver(reader.raw(reader.remaining));
      }
      return;
    }
    const { request, done } = pending.call;
    if (request.to !== from) return;
    if (request.isComplete === undefined) this.#close(id, pending);
    deliverResponse(request, reader.raw(reader.remaining), done);
    if (request.isComplete?.() === true) this.#close(id, pending);
  }

  /** Whether any call other than periodic polling is in flight. */
  get hasPendingCalls(): boolean {
    for (const { call } of this.#pending.values()) if (call?.request.method !== "age") return true;
    return false;
  }

  tick(now: Instant): void {
    this.#large.tick(now);
    this.#notices.flush();
    if (now >= this.#dueAt) this.#expire(now);
    for (const [id, { until }] of this.#lateResponses) {
      if (until > now) break;
      this.#lateResponses.delete(id);
    }
  }

  /** Ends calls whose deadline has passed. They are in the order of ids, not of deadlines. */
  #expire(now: Instant): void {
    this.#dueAt = distantFuture;
    for (const [id, pending] of this.#pending) {
      const { call } = pending;
      if (call === undefined) continue;
      const { to, deadline, late, decode, isOverdue } = call.request;
      if (deadline > now) {
        this.#dueAt = earlier(this.#dueAt, dueAtOf(call.request));
        if (call.resend === undefined && isOverdue?.(now) === true) requestResend(call, "overdue");
        continue;
      }
      this.#close(id, pending);
      if (late !== undefined && this.#lateResponses.size < limits.peerCallsMax) {
        const deliver = (response: Uint8Array): void => late(decode(response));
        this.#lateResponses.set(id, { to, until: after(now, lateWindowMs), deliver });
      }
      call.done({ kind: "timed-out" });
    }
  }

  /** Fails all pending calls, since no more responses will arrive. */
  stop(): void {
    const open = [...this.#pending.values()];
    this.#pending.clear();
    this.#lateResponses.clear();
    for (const { call } of open) call?.done({ kind: "timed-out" });
  }
}

function encodeCall(
  id: number,
  method: CallMethod,
  remaining: Duration,
  payload: Uint8Array,
): Uint8Array {
  const writer = new Writer(payload.length + 24);
  writer.varint(id).u8(methods.indexOf(method)).varint(Math.ceil(remaining));
  return writer.raw(payload).finishPooled();
}

function dueAtOf({
  deadline,
  isOverdue,
}: Pick<PeerCall<unknown>, "deadline" | "isOverdue">): Instant {
  return isOverdue === undefined ? deadline : distantPast;
}

function requestResend(call: OpenCall | undefined, reason: ResendReason): void {
  if (call === undefined || call.resend === "lost") return;
  call.resend = reason;
  call.request.onResend?.(reason);
}

/**
 * @throws {DecodeError} after notifying the caller, so that the malformed response is reported too
 */
function deliverResponse<Result>(
  request: PeerCall<Result>,
  payload: Uint8Array,
  done: (outcome: CallOutcome<Result>) => void,
): void {
  let answer: Result;
  try {
    answer = request.decode(payload);
  } catch (error) {
    done({ kind: "timed-out" });
    throw error;
  }
  done({ kind: "answered", answer });
}
