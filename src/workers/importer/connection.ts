// The importer's RESP client connection, to a source server or to the cluster. Commands issued in
// one event loop iteration are pipelined, and replies stay raw bytes so that they can be relayed.

import type { Duplex } from "node:stream";
import {
  errorTextOf,
  type ParsedReply,
  parseReply,
  ReplyParser,
  ServerError,
} from "../../protocol/resp/reply-parser.js";
import { ReplyWriter } from "../../protocol/resp/reply-writer.js";
import type { Arg } from "../../redis/rdb/key-content.js";

export type { Arg };
export type Command = readonly Arg[];

/** A server was unreachable or did not respond. */
export class Unreachable extends Error {
  override readonly name = "Unreachable";
  /** Whether the commands may have run. */
  readonly wasSent: boolean;

  constructor(message: string, wasSent: boolean) {
    super(message);
    this.wasSent = wasSent;
  }
}

type Waiter = { resolve(reply: Uint8Array): void; reject(error: Unreachable): void };

/** The reply timeout, after which a server counts as down. */
const replyTimeoutMs = 15_000;
const pushType = 0x3e;

export class Connection {
  /** Receives push messages. */
  onPush: (message: ParsedReply) => void = () => undefined;
  onClose: (reason: string) => void = () => undefined;
  readonly #stream: Duplex;
  readonly #name: string;
  readonly #parser = new ReplyParser();
  /** A command is encoded as a reply with an array of bulk strings would be. */
  readonly #unsent = new ReplyWriter();
  readonly #watchdog: NodeJS.Timeout;
  #waiters: Waiter[] = [];
  #repliedCount = 0;
  #lastContactAt = 0;
  #closeReason: string | undefined;

  /** @param name the server's name in error messages */
  constructor(stream: Duplex, name: string) {
    this.#stream = stream;
    this.#name = name;
    stream.on("data", (chunk: Buffer) => this.#receive(chunk));
    stream.on("error", (error) => this.close(error.message));
    for (const end of ["end", "close"])
      stream.on(end, () => this.close("connection closed by the server"));
    this.#watchdog = setInterval(() => {
      const isReplyPending = this.#waiters.length > this.#repliedCount;
      if (isReplyPending && performance.now() - this.#lastContactAt > replyTimeoutMs)
        this.close("timed out waiting for a response");
    }, 1000).unref();
  }

  get isClosed(): boolean {
    return this.#closeReason !== undefined;
  }

  /** Returns the raw reply, which may be an error reply. @throws {Unreachable} */
  send(command: Command): Promise<Uint8Array> {
    if (this.#closeReason !== undefined) {
      return Promise.reject(new Unreachable(this.#closeReason, false));
    }
    if (this.#unsent.length === 0) setImmediate(() => this.#flush());
    if (this.#waiters.length === this.#repliedCount) this.#lastContactAt = performance.now();
    encodeInto(this.#unsent, command);
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  /** The reply's content. @throws {ServerError} @throws {Unreachable} */
  async call(...command: Command): Promise<ParsedReply> {
    return unwrapReply(await this.send(command));
  }

  /** Subscribes to a pattern. The connection must use RESP3. @throws {ServerError} */
  async subscribe(pattern: string, onMessage: (message: ParsedReply) => void): Promise<void> {
    this.onPush = (message) => {
      if (textOf(listOf(message)[0]) === "pmessage") onMessage(message);
    };
    const reply = this.call("PSUBSCRIBE", pattern);
    // Success is confirmed by a push message, so the PING reply serves as the reply.
    encodeInto(this.#unsent, ["PING"]);
    await reply;
  }

  close(reason = "connection closed by the importer"): void {
    if (this.#closeReason !== undefined) return;
    this.#closeReason = `${this.#name}: ${reason}`;
    clearInterval(this.#watchdog);
    this.#stream.destroy();
    const error = new Unreachable(this.#closeReason, true);
    for (const waiter of this.#waiters.splice(0).slice(this.#repliedCount)) waiter.reject(error);
    this.onClose(this.#closeReason);
  }

  #flush(): void {
    const bytes = this.#unsent.take();
    if (!this.isClosed) this.#stream.write(bytes);
  }

  #receive(chunk: Buffer): void {
    this.#lastContactAt = performance.now();
    this.#parser.push(chunk);
    try {
      for (let reply = this.#parser.next(); reply !== undefined; reply = this.#parser.next()) {
        if (reply[0] === pushType) this.onPush(parseReply(reply));
        else if (this.#repliedCount < this.#waiters.length) {
          this.#waiters[this.#repliedCount++]?.resolve(reply);
        }
      }
    } catch (error) {
      this.close(messageOf(error));
    }
    if (2 * this.#repliedCount < this.#waiters.length) return;
    this.#waiters = this.#waiters.slice(this.#repliedCount);
    this.#repliedCount = 0;
  }
}

function encodeInto(writer: ReplyWriter, command: Command): void {
  writer.arrayHeader(command.length);
  for (const arg of command) writer.reply(arg instanceof Uint8Array ? arg : String(arg));
}

/** The content of a reply. @throws {ServerError} when it is an error */
export function unwrapReply(reply: Uint8Array): ParsedReply {
  const content = parseReply(reply);
  if (content instanceof ServerError) throw content;
  return content;
}

export function isNull(reply: Uint8Array | undefined): boolean {
  return reply?.[0] === 0x5f || reply?.[1] === 0x2d;
}

export function isOutOfMemory(reply: Uint8Array): boolean {
  return errorTextOf(reply)?.startsWith("OOM ") === true;
}

export function listOf(reply: ParsedReply | undefined): readonly ParsedReply[] {
  return Array.isArray(reply) ? reply : [];
}

export function bytesOf(reply: ParsedReply | undefined): Uint8Array {
  if (reply instanceof Uint8Array) return reply;
  return Buffer.from(typeof reply === "number" ? String(reply) : "");
}

/** Decodes as latin1, so that binary keys can be Map keys. */
export function textOf(reply: ParsedReply | undefined): string {
  const { buffer, byteOffset, length } = bytesOf(reply);
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
