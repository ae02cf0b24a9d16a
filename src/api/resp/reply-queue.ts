// One client's queue of pending replies, which keeps them in request order and counts the memory
// that they hold.

import type { Reply } from "../../protocol/resp/reply.js";
import { encodedBytes } from "../../protocol/resp/reply.js";
import type { ReplyWriter, RespVersion } from "../../protocol/resp/reply-writer.js";
import { isList } from "../../protocol/resp/reply-writer.js";
import { textOf } from "../../redis/types/args.js";
import type { Call } from "./command-stats.js";

/** An entry in the reply queue. It has no reply while its request is running. */
export type ReplyEntry = {
  reply: Reply | undefined;
  /** Bytes of the running request, and then of its reply. */
  bytes: number;
  /** Whether CLIENT REPLY has suppressed the reply. */
  readonly isSuppressed: boolean;
  /** The client's protocol version at the time of the request. */
  readonly version: RespVersion;
  /** The command to record in the statistics when its reply is ready. */
  call: Call | undefined;
};

/** A longer reply is written in parts of about this size, one in each turn. */
const partBytes = 2 * 1024 * 1024;

/** The channel on which RESP2 clients receive invalidations. */
export const invalidationChannel = "__redis__:invalidate";

/** How long an invalidation may wait behind a slow or blocked command. */
const invalidationDelayMs = 100;

/** How much of a long reply to write. */
type Portion = "all" | "part" | "none";

export class ReplyQueue {
  #entries: ReplyEntry[] = [];
  #bytes = 0;
  /** The rest of the first reply, once a part of it has been written. */
  #remainingParts: Generator<undefined> | undefined;
  #isYielding = false;
  /** Invalidations that the timer has not checked yet. */
  #delayed: Set<ReplyEntry> | undefined;
  readonly #wake: () => void;

  /** @param wake called when there is more to write */
  constructor(wake: () => void) {
    this.#wake = wake;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** The size of running requests and of the replies queued behind them. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the entry is at the head of the queue. */
  isFirst(entry: ReplyEntry): boolean {
    return this.#entries[0] === entry;
  }

  isLast(entry: ReplyEntry): boolean {
    return this.#entries.at(-1) === entry;
  }

  /** Reserves a reply position for a request of this size. */
  open(bytes: number, isSuppressed: boolean, version: RespVersion): ReplyEntry {
    const entry: ReplyEntry = { reply: undefined, bytes, isSuppressed, version, call: undefined };
    this.#entries.push(entry);
    this.#bytes += bytes;
    return entry;
  }

  complete(entry: ReplyEntry, reply: Reply): void {
    const bytes = estimateSize(reply);
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    entry.reply = reply;
  }

  push(reply: Reply, version: RespVersion): void {
    this.complete(this.open(0, false, version), reply);
  }

  /**
   * An invalidation must follow the replies that it may concern, so it keeps its place. If they
   * are slow, a duplicate is sent ahead of them, which is always safe.
   */
  pushInvalidation(message: Reply, version: RespVersion): void {
    const entry = this.open(0, false, version);
    this.complete(entry, message);
    if (this.#delayed === undefined) {
      this.#delayed = new Set();
      setTimeout(() => this.#duplicateDelayed(), invalidationDelayMs).unref();
    }
    this.#delayed.add(entry);
  }

  #duplicateDelayed(): void {
    const delayed = this.#delayed;
    this.#delayed = undefined;
    const running = this.firstPending();
    if (running === undefined) return;
    const behind = this.#entries.splice(this.#entries.indexOf(running));
    // A RESP2 client takes a message for a reply until its subscription is confirmed. It may only
    // overtake the suppressed entry that delays the confirmations of other channels.
    let acceptsMessages = running.isSuppressed;
    for (const entry of behind) {
      const { reply = null, version } = entry;
      if (confirmsInvalidationChannel(reply)) acceptsMessages = false;
      if (version === 2 && !acceptsMessages) continue;
      if (delayed?.has(entry)) this.push(reply, running.version);
    }
    this.#entries = this.#entries.concat(behind);
    this.#wake();
  }

  /** Reserves a position ahead of another reply. */
  openBefore(before: ReplyEntry, call?: Call): ReplyEntry {
    const entry: ReplyEntry = {
      reply: undefined,
      bytes: 0,
      isSuppressed: false,
      version: before.version,
      call,
    };
    this.#entries.splice(this.#entries.lastIndexOf(before), 0, entry);
    return entry;
  }

  /** Writes replies up to the first that is still pending. */
  write(writer: ReplyWriter, portion: Portion): void {
    if (this.#entries.length === 0) return;
    let written = 0;
    for (const { reply, bytes, isSuppressed, version } of this.#entries) {
      if (reply === undefined) break;
      writer.version = version;
      if (!isSuppressed && bytes <= partBytes) writer.reply(reply);
      else if (!isSuppressed && !this.#writeLong(writer, reply, portion)) break;
      this.#bytes -= bytes;
      written++;
    }
    if (written === this.#entries.length) this.#entries = [];
    else if (written > 0) this.#entries.splice(0, written);
  }

  /** Returns whether the reply is complete. */
  #writeLong(writer: ReplyWriter, reply: Reply, portion: Portion): boolean {
    if (portion === "none" || (portion === "part" && this.#isYielding)) return false;
    this.#remainingParts ??= writeInParts(writer, reply);
    while (this.#remainingParts.next().done !== true) {
      if (portion === "all") continue;
      this.#isYielding = true;
      setImmediate(() => {
        this.#isYielding = false;
        this.#wake();
      });
      return false;
    }
    this.#remainingParts = undefined;
    return true;
  }

  firstPending(): ReplyEntry | undefined {
    return this.#entries.find(({ reply }) => reply === undefined);
  }

  /** Drops the ready replies at the head of the queue. */
  discard(): void {
    const pending = this.#entries.findIndex(({ reply }) => reply === undefined);
    const ready = this.#entries.splice(0, pending < 0 ? this.#entries.length : pending);
    for (const { bytes } of ready) this.#bytes -= bytes;
    this.#remainingParts = undefined;
  }
}

function confirmsInvalidationChannel(reply: Reply): boolean {
  if (reply === null || typeof reply !== "object" || reply instanceof Uint8Array) return false;
  if (isList(reply) || reply.kind !== "push") return false;
  const [verb, name] = reply.items;
  return verb === "subscribe" && name instanceof Uint8Array && textOf(name) === invalidationChannel;
}

/** Yields whenever the writer holds a full part. */
function* writeInParts(writer: ReplyWriter, reply: Reply): Generator<undefined> {
  if (isList(reply)) {
    writer.arrayHeader(reply.length);
    for (const item of reply) yield* writeInParts(writer, item);
    return;
  }
  const bytes = encodedBytes(reply);
  if (bytes.length === 0) writer.reply(reply);
  for (let at = 0; at < bytes.length; at += partBytes) {
    if (writer.length >= partBytes) yield;
    writer.reply({ kind: "encoded", bytes: bytes.subarray(at, at + partBytes) });
  }
}

/** Estimates a reply's size in bytes. */
function estimateSize(reply: Reply): number {
  if (typeof reply === "string" || reply instanceof Uint8Array) return reply.length;
  if (reply === null || typeof reply !== "object") return 0;
  if (isList(reply)) return totalSize(reply);
  switch (reply.kind) {
    case "encoded":
      return reply.bytes.length;
    case "text":
    case "status":
    case "error":
      return reply.text.length;
    case "push":
    case "set":
      return totalSize(reply.items);
    case "map":
    case "pairs":
    case "rows":
      return totalSize(reply.entries.flat());
    default:
      return 0;
  }
}

function totalSize(replies: readonly Reply[]): number {
  return replies.reduce<number>((sum, one) => sum + estimateSize(one), 0);
}
