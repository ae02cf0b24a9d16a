// A minimal Redis client without implicit commands or retries, for single-connection tests. Replies
// are strings, numbers, null or arrays; errors are strings starting with "-".

import type { Duplex } from "node:stream";
import { encodeCommands } from "../../jepsen-like/world/encode-commands.js";
import {
  type ParsedReply,
  parseReply,
  ReplyParser,
  ServerError,
} from "../../src/protocol/resp/reply-parser.js";

export type PlainReply = string | number | null | readonly PlainReply[];
export type Request = readonly (string | number)[];

function toPlainReply(reply: ParsedReply): PlainReply {
  if (reply instanceof ServerError) return `-${reply.message}`;
  if (reply instanceof Uint8Array) return Buffer.from(reply).toString();
  return typeof reply === "number" || reply === null ? reply : reply.map(toPlainReply);
}

export class PlainClient implements Disposable {
  /** Invalidations and other unsolicited messages. */
  readonly pushed: PlainReply[] = [];
  isClosed = false;
  readonly #socket: Duplex;
  readonly #waiting: ((reply: PlainReply) => void)[] = [];

  constructor(socket: Duplex) {
    this.#socket = socket;
    const parser = new ReplyParser();
    socket.on("error", () => undefined);
    socket.on("data", (chunk: Buffer) => {
      parser.push(chunk);
      for (let bytes = parser.next(); bytes !== undefined; bytes = parser.next()) {
        const reply = toPlainReply(parseReply(bytes));
        const isInvalidation = Array.isArray(reply) && reply[0] === "invalidate";
        const waiter = isInvalidation ? undefined : this.#waiting.shift();
        if (waiter === undefined) this.pushed.push(reply);
        else waiter(reply);
      }
    });
    socket.on("close", () => {
      this.isClosed = true;
      for (const waiter of this.#waiting.splice(0)) waiter("-CLOSED");
    });
  }

  /** Sends requests in one write. Each must have one reply. */
  pipeline(requests: readonly Request[]): Promise<PlainReply[]> {
    if (this.isClosed) return Promise.resolve(requests.map(() => "-CLOSED"));
    this.#socket.write(encodeCommands(requests.map((args) => args.map(String))));
    return Promise.all(
      requests.map(() => new Promise<PlainReply>((resolve) => this.#waiting.push(resolve))),
    );
  }

  async call(...request: Request): Promise<PlainReply> {
    return (await this.pipeline([request]))[0] ?? null;
  }

  /** Runs requests in a transaction and returns the reply of EXEC. */
  async transaction(requests: readonly Request[]): Promise<PlainReply> {
    return (await this.pipeline([["MULTI"], ...requests, ["EXEC"]])).at(-1) ?? null;
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
