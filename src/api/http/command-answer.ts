// Adapts one HTTP request to a Redis connection. The connection uses it as its socket, and the
// replies written to it become the response body: JSON, raw RESP or server-sent events.

import { EventEmitter } from "node:events";
import type { ServerResponse } from "node:http";
import type { Wire } from "../resp/wire.js";
import type { AnswerForm } from "./command-request.js";
import { JsonReplies, type JsonReply } from "./json-replies.js";

export type AnswerOptions = {
  readonly response: ServerResponse;
  readonly form: AnswerForm;
  /** The number of commands. */
  readonly count: number;
  readonly isBase64: boolean;
  /** Whether the replies leave as they are. */
  readonly isRaw: boolean;
  /** Headers that are known when the body begins. */
  readonly headers: () => Record<string, string>;
};

/** Characters of a body that are collected, so that its headers can tell of the whole. */
const pieceLength = 256 * 1024;
/** Milliseconds after which a silent stream shows that it is there: proxies end it otherwise. */
const signMs = 15_000;
const noHeaders = {};
const cutShort = '{"error":"ERR the node closed the request before responding"}';

/** The status for an error of the Redis door, by its first word. */
const statusOf: Readonly<Record<string, number>> = {
  NOAUTH: 401,
  WRONGPASS: 401,
  NOPERM: 403,
  BUSY: 429,
  CLUSTERDOWN: 503,
  TRYAGAIN: 503,
};

export class CommandAnswer extends EventEmitter implements Wire {
  destroyed = false;
  readonly #options: AnswerOptions;
  #replies = 0;
  /** Of a list: what has not left. */
  #text = "";
  #raw: Uint8Array[] = [];
  /** Of a transaction: the first refusal of a command. */
  #refusal: string | undefined;
  #signs: NodeJS.Timeout | undefined;

  constructor(options: AnswerOptions) {
    super();
    this.#options = options;
    const { response } = options;
    response.on("close", () => this.destroy());
    response.on("drain", () => this.emit("drain"));
  }

  get writableLength(): number {
    return this.#options.response.writableLength + this.#text.length;
  }

  write(bytes: Uint8Array): boolean {
    if (this.destroyed) return true;
    const { isBase64, isRaw, form, response } = this.#options;
    // Upstash's client requests base64 everywhere, but does not decode events.
    const replies = new JsonReplies(bytes, isBase64 && !isRaw && form !== "stream");
    while (!replies.isOver && !this.destroyed) {
      if (form === "stream") this.#tell(replies);
      else if (form === "multi-exec") this.#step(replies);
      else if (isRaw) this.#keep(bytes, replies);
      else this.#add(replies.next());
    }
    return !response.writableNeedDrain;
  }

  /** The connection has ended before all replies came. */
  end(done: () => void): void {
    const { form, response, count } = this.#options;
    if (!this.destroyed && form === "pipeline") {
      while (!this.destroyed && this.#replies < count) this.#addText(cutShort);
    } else if (!this.destroyed && form !== "stream") this.#finish(503, cutShort);
    response.end();
    done();
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    clearInterval(this.#signs);
    if (!this.#options.response.writableEnded) this.#options.response.destroy();
    this.#close();
  }

  /** The connection hears of it later, as from a socket: it may be in the middle of something. */
  #close(): void {
    this.destroyed = true;
    process.nextTick(() => this.emit("close"));
  }

  /** The whole request has been read, so there is nothing to hold back. */
  pause(): void {}

  resume(): void {}

  #add(reply: JsonReply): void {
    const { isError, json } = reply;
    if (this.#options.form === "pipeline") this.#addText(itemOf(reply));
    else if (isError) this.#fail(json);
    else this.#finish(200, `{"result":${json}}`);
  }

  /** Adds an item of a pipeline. */
  #addText(item: string): void {
    const { count, response } = this.#options;
    const isFirst = this.#replies++ === 0;
    this.#text += `${isFirst ? "[" : ","}${item}`;
    if (this.#replies === count) this.#finish(200, `${this.#text}]`);
    else if (this.#text.length > pieceLength) {
      if (!response.headersSent) this.#writeHead(200, noHeaders);
      response.write(this.#text);
      this.#text = "";
    }
  }

  /** Takes the next reply to MULTI, a command that is queued, or EXEC. */
  #step(replies: JsonReplies): void {
    if (this.#replies++ < this.#options.count + 1) {
      const { isError, json } = replies.next();
      if (isError) this.#refusal ??= json;
      return;
    }
    const items = replies.list(itemOf);
    if (items !== undefined) this.#finish(200, `[${items.join(",")}]`);
    else this.#fail(this.#refusal ?? replies.next().json);
  }

  /** Collects replies that leave as they are. */
  #keep(bytes: Uint8Array, replies: JsonReplies): void {
    const { count } = this.#options;
    const from = replies.at;
    const { isError, json } = replies.next();
    this.#raw.push(bytes.slice(from, replies.at));
    if (++this.#replies < count) return;
    const isRefused = count === 1 && isError;
    const type = { "content-type": "application/octet-stream" };
    this.#finish(isRefused ? statusFor(json) : 200, Buffer.concat(this.#raw), type);
  }

  #fail(error: string): void {
    this.#finish(statusFor(error), `{"error":${error}}`);
  }

  #finish(status: number, body: string | Buffer, headers: Record<string, string> = noHeaders) {
    const { response } = this.#options;
    if (!response.headersSent) {
      this.#writeHead(status, { "content-length": `${Buffer.byteLength(body)}`, ...headers });
    }
    response.end(body);
    this.#close();
  }

  #writeHead(status: number, more: Record<string, string>): void {
    const type = { "content-type": "application/json" };
    this.#options.response.writeHead(status, { ...type, ...this.#options.headers(), ...more });
  }

  #openStream(): void {
    const { response } = this.#options;
    this.#writeHead(200, { "content-type": "text/event-stream" });
    this.#signs = setInterval(() => {
      if (!response.writableNeedDrain) response.write(": here\n\n");
    }, signMs);
  }

  /** Passes on a message, as the words of the reply with commas between them. */
  #tell(replies: JsonReplies): void {
    const { response } = this.#options;
    const words = replies.list(({ json }) => {
      return json.startsWith('"') ? String(JSON.parse(json)) : json;
    });
    if (words === undefined) {
      const { json } = replies.next();
      if (!response.headersSent) this.#fail(json);
      else this.destroy();
      return;
    }
    if (!response.headersSent) this.#openStream();
    const lines = words.join(",").split(/\r\n|[\r\n]/);
    response.write(`${lines.map((line) => `data: ${line}`).join("\n")}\n\n`);
  }
}

function itemOf({ isError, json }: JsonReply): string {
  return `{"${isError ? "error" : "result"}":${json}}`;
}

/** @param error in quotes */
function statusFor(error: string): number {
  return statusOf[/^"(\w+)/.exec(error)?.[1] ?? ""] ?? 400;
}
