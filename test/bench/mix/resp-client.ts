// A minimal Redis client for generating load. It counts replies, and fails on the first error.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { errorTextOf, ReplyParser } from "../../../src/protocol/resp/reply-parser.js";

export type Command = readonly (string | number)[];

/** Commands as bytes, encoded before the measurement begins. */
export type Batch = { readonly bytes: Buffer; readonly replies: number };

export function batchOf(commands: readonly Command[]): Batch {
  let text = "";
  for (const command of commands) {
    text += `*${command.length}\r\n`;
    for (const arg of command) text += `$${`${arg}`.length}\r\n${arg}\r\n`;
  }
  return { bytes: Buffer.from(text, "latin1"), replies: commands.length };
}

type Pending = { left: number; resolve(): void; reject(error: Error): void };

export class RespClient implements Disposable {
  readonly #socket: Socket;
  readonly #parser = new ReplyParser();
  readonly #pending: Pending[] = [];

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("error", (error) => this.#fail(error));
    socket.on("close", () => this.#fail(new Error("the server closed the connection")));
  }

  static async open(port: number): Promise<RespClient> {
    const socket = connect({ host: "127.0.0.1", port, noDelay: true });
    await once(socket, "connect");
    return new RespClient(socket);
  }

  /** Resolves when all replies have arrived. It does not wait for earlier batches. */
  send({ bytes, replies }: Batch): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ left: replies, resolve, reject });
      this.#socket.write(bytes);
    });
  }

  /** Sends any number of commands, a hundred at a time. */
  async load(commands: readonly Command[]): Promise<void> {
    for (let at = 0; at < commands.length; at += 100) {
      await this.send(batchOf(commands.slice(at, at + 100)));
    }
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    this.#parser.push(chunk);
    for (let reply = this.#parser.next(); reply !== undefined; reply = this.#parser.next()) {
      const error = errorTextOf(reply);
      if (error !== undefined) this.#fail(new Error(error));
      const [first] = this.#pending;
      if (first !== undefined && --first.left === 0) this.#pending.shift()?.resolve();
    }
  }

  #fail(error: Error): void {
    for (const { reject } of this.#pending.splice(0)) reject(error);
  }
}
