// Request and response calls to a peer over the unreliable transport. The caller gets at most one
// response, unless it expects several parts; a lost message causes a timeout.

import { Reader, Writer } from "../base/binary.js";
import { after, type Duration, type Instant } from "../base/time.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";
import type { Identity } from "../ports/identity.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import { LargeMessages, wholeMessageBytesMax } from "./large-messages.js";

/**
 * The outcome of a call. `unsent` = it surely never reached the peer. `timed-out` = no valid
 * answer.
 */
export type CallOutcome<Answer> =
  | { readonly kind: "answered"; readonly answer: Answer }
  | { readonly kind: "timed-out" }
  | { readonly kind: "unsent" };

/**
 * Serves one method. It must call `reply` once, or once for each part of its response. `remaining`
 * is how long the caller will still wait.
 */
export type CallServer = (call: {
  readonly from: NodeId;
  readonly payload: Uint8Array;
  readonly remaining: Duration;
  readonly reply: (payload: Uint8Array) => void;
}) => void;

/** Append new methods: the position is the number on the wire. */
const methods = [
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
] as const;
export type CallMethod = (typeof methods)[number];

type Belated = {
  readonly to: NodeId;
  readonly until: Instant;
  readonly take: (payload: Uint8Array) => void;
};

type Pending = {
  readonly to: NodeId;
  readonly method: CallMethod;
  readonly deadline: Instant;
  /** Called with the answer, or with undefined when none came in time. */
  readonly end: (payload: Uint8Array | undefined) => void;
  /** Called with a late answer. */
  readonly belated: ((payload: Uint8Array) => void) | undefined;
  readonly isComplete: (() => boolean) | undefined;
};

/** A question to one peer. `decode` reads its answer and may throw a DecodeError. */
export type Question<Answer> = {
  readonly to: NodeId;
  readonly method: CallMethod;
  readonly payload: Uint8Array;
  readonly deadline: Instant;
  readonly decode: (payload: Uint8Array) => Answer;
  /** Called with an answer after the deadline, if it must not be lost. */
  readonly late?: ((answer: Answer) => void) | undefined;
  /** For a response in several parts: whether all have arrived. `done` is called for each. */
  readonly isComplete?: () => boolean;
};

/** Milliseconds for which late answers are accepted. */
const lateMs: Duration = 30_000;

export class PeerCalls {
  readonly #transport: PeerTransport;
  readonly #clock: Clock;
  readonly #servers = new Map<CallMethod, CallServer>();
  readonly #pending = new Map<number, Pending>();
  /** Timed-out calls whose callers still need a late answer. */
  readonly #belated = new Map<number, Belated>();
  readonly #large: LargeMessages;
  #lastId: number;

  constructor(options: {
    readonly transport: PeerTransport;
    readonly clock: Clock;
    readonly identity: Identity;
  }) {
    this.#transport = options.transport;
    this.#clock = options.clock;
    // A late answer to an earlier process of this node must not match a new question (I15), so
    // every process starts with a random number.
    this.#lastId = Number.parseInt(options.identity.unique().slice(0, 12), 16);
    this.#large = new LargeMessages({
      clock: options.clock,
      call: (part, done) => {
        const question = { method: "message-part", decode: () => undefined, ...part } as const;
        this.call(question, ({ kind }) => done(kind === "answered"));
      },
      deliver: (from, kind, payload) =>
        kind === "call" ? this.receiveCall(from, payload) : this.receiveAnswer(from, payload),
    });
    this.serve("message-part", ({ from, payload, reply }) =>
      this.#large.receive(from, payload, reply),
    );
  }

  #send(to: NodeId, kind: "call" | "answer", payload: Uint8Array): boolean {
    if (payload.length > wholeMessageBytesMax)
      return this.#large.send(to, ++this.#lastId, kind, payload);
    return this.#transport.send(to, "bulk", { kind, payload });
  }

  /** Sets the server of a method. */
  serve(method: CallMethod, server: CallServer): void {
    this.#servers.set(method, server);
  }

  /** Calls a peer. Calls `done` exactly once, at the deadline at the latest. */
  call<Answer>(question: Question<Answer>, done: (outcome: CallOutcome<Answer>) => void): void {
    const remaining = question.deadline - this.#clock.now();
    if (remaining <= 0 || this.#pending.size >= limits.peerCallsMax) {
      done({ kind: "unsent" });
      return;
    }
    const id = ++this.#lastId;
    const { to, method, deadline, late, decode, isComplete } = question;
    const end = (answer: Uint8Array | undefined): void => answered(question, answer, done);
    const belated = late && ((answer: Uint8Array): void => late(decode(answer)));
    this.#pending.set(id, { to, method, deadline, end, belated, isComplete });
    const writer = new Writer(question.payload.length + 24);
    writer.varint(id).u8(methods.indexOf(method)).varint(Math.ceil(remaining));
    const payload = writer.raw(question.payload).finishPooled();
    if (this.#send(question.to, "call", payload)) return;
    this.#pending.delete(id);
    done({ kind: "unsent" });
  }

  /** Handles a peer's "call" message. @throws {DecodeError} when it is malformed */
  receiveCall(from: NodeId, payload: Uint8Array): void {
    const reader = new Reader(payload);
    const id = reader.varint();
    const method = methods[reader.u8()];
    const remaining = reader.varint();
    const server = method === undefined ? undefined : this.#servers.get(method);
    if (server === undefined) return;
    const reply = (answer: Uint8Array): void => {
      const writer = new Writer(answer.length + 12).varint(id).raw(answer);
      this.#send(from, "answer", writer.finishPooled());
    };
    server({ from, payload: reader.raw(reader.remaining), remaining, reply });
  }

  /** Handles a peer's "answer" message. @throws {DecodeError} when it is malformed */
  receiveAnswer(from: NodeId, payload: Uint8Array): void {
    const reader = new Reader(payload);
    const id = reader.varint();
    const pending = this.#pending.get(id);
    if (pending === undefined) {
      const belated = this.#belated.get(id);
      if (belated?.to === from && this.#belated.delete(id)) {
        belated.take(reader.raw(reader.remaining));
      }
      return;
    }
    if (pending.to !== from) return;
    if (pending.isComplete === undefined) this.#pending.delete(id);
    pending.end(reader.raw(reader.remaining));
    if (pending.isComplete?.() === true) this.#pending.delete(id);
  }

  /** Whether a call other than the regular ones waits for its answer. */
  get isAwaited(): boolean {
    for (const { method } of this.#pending.values()) if (method !== "age") return true;
    return false;
  }

  /** Ends calls whose deadline has passed. They are in the order of ids, not of deadlines. */
  tick(now: Instant): void {
    this.#large.tick(now);
    for (const [id, pending] of this.#pending) {
      if (pending.deadline > now) continue;
      this.#pending.delete(id);
      const { to, belated } = pending;
      if (belated !== undefined && this.#belated.size < limits.peerCallsMax) {
        this.#belated.set(id, { to, until: after(now, lateMs), take: belated });
      }
      pending.end(undefined);
    }
    for (const [id, { until }] of this.#belated) {
      if (until > now) break;
      this.#belated.delete(id);
    }
  }

  /** Ends every call, since no more answers will come. */
  stop(): void {
    const open = [...this.#pending.values()];
    this.#pending.clear();
    this.#belated.clear();
    for (const pending of open) pending.end(undefined);
  }
}

/** @throws {DecodeError} after telling the caller, so that the malformed answer is reported too */
function answered<Answer>(
  question: Question<Answer>,
  payload: Uint8Array | undefined,
  done: (outcome: CallOutcome<Answer>) => void,
): void {
  if (payload === undefined) {
    done({ kind: "timed-out" });
    return;
  }
  let answer: Answer;
  try {
    answer = question.decode(payload);
  } catch (error) {
    done({ kind: "timed-out" });
    throw error;
  }
  done({ kind: "answered", answer });
}
