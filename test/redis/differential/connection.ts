// A connection that keeps what ordinary clients discard: binary content and each reply's RESP type.

import { connect, type Socket } from "node:net";
import { encodeCommands } from "../../../jepsen-like/world/encode-commands.js";
import { ReplyParser } from "../../../src/protocol/resp/reply-parser.js";
import { bytesOf, textOf } from "../../../src/redis/types/args.js";
import type { Command, Reply } from "./messages.js";

function parse(text: string): Reply {
  let at = 0;
  const next = (): Reply => {
    const end = text.indexOf("\r\n", at);
    const [type, line] = [text.charAt(at), text.slice(at + 1, end)];
    at = end + 2;
    if (!"$=*~%".includes(type)) return type + line;
    const size = Number(line);
    if (size < 0) return type === "$" ? "null string" : "null array";
    if ("*~%".includes(type)) {
      return { type, items: Array.from({ length: type === "%" ? 2 * size : size }, next) };
    }
    at += size + 2;
    return type + text.slice(end + 2, at - 2);
  };
  return next();
}

export class Connection {
  readonly #socket: Socket;
  readonly #waiting: { resolve(reply: Reply): void; reject(error: Error): void }[] = [];

  constructor(port: number) {
    const parser = new ReplyParser();
    this.#socket = connect({ port, host: "127.0.0.1", noDelay: true });
    this.#socket.on("data", (chunk: Buffer) => {
      parser.push(chunk);
      for (let bytes = parser.next(); bytes !== undefined; bytes = parser.next()) {
        this.#waiting.shift()?.resolve(parse(textOf(bytes)));
      }
    });
    // "close" follows every error.
    this.#socket.on("error", () => undefined);
    this.#socket.on("close", () => {
      for (const { reject } of this.#waiting.splice(0)) reject(new Error(`port ${port} closed`));
    });
  }

  /** Sends the commands as one pipeline. */
  async send(commands: readonly Command[]): Promise<Reply[]> {
    if (this.#socket.destroyed) throw new Error("the connection is closed");
    this.#socket.write(encodeCommands(commands.map((command) => command.map(bytesOf))));
    return Promise.all(
      commands.map(() => {
        return new Promise<Reply>((resolve, reject) => this.#waiting.push({ resolve, reject }));
      }),
    );
  }

  close(): void {
    this.#socket.destroy();
  }
}
