// Adapts one HTTP request to a Redis connection. The connection uses it as its socket, and the
// replies written to it become the response body: JSON, raw RESP or server-sent events.

import { EventEmitter } from "node:events";
import type { ServerResponse } from "node:http";
import { runInSlices } from "../../platform/time-slicer.js";
import type { Transport } from "../resp/transport.js";
import type { ResponseForm } from "./command-request.js";
import { JsonReplies, type JsonToken } from "./json-replies.js";

export type ResponseOptions = {
  readonly response: ServerResponse;
  readonly form: ResponseForm;
  /** The number of commands. */
  readonly count: number;
  readonly isBase64: boolean;
  /** Whether replies are sent as raw RESP. */
  readonly isRaw: boolean;
  /** Headers that are known when the body begins. */
  readonly headers: () => Record<string, string>;
};

/** The number of body characters to buffer, so that the headers can describe the whole body. */
const chunkLength = 256 * 1024;
/** A reply of several parts is encoded in time slices. One large value is a part by itself. */
const tokensPerPart = 1024;
/** The keepalive interval, without which proxies would close an idle stream. */
const keepaliveMs = 15_000;
const noHeaders = {};
const truncatedError = '{"error":"ERR the node closed the request before responding"}';
const rawType = { "content-type": "application/octet-stream" };

/** HTTP statuses by Redis error prefix. */
const httpStatuses: Readonly<Record<string, number>> = {
  NOAUTH: 401,
  WRONGPASS: 401,
  NOPERM: 403,
  BUSY: 429,
  CLUSTERDOWN: 503,
  TRYAGAIN: 503,
};

export class CommandResponse extends EventEmitter implements Transport {
  destroyed = false;
  readonly #options: ResponseOptions;
  #replies = 0;
  readonly #tokens: JsonReplies;
  /** The part of the body that has not been sent. */
  #text = "";
  #raw: Uint8Array[] = [];
  #rawLength = 0;
  #needsComma = false;
  /** The elements of the current event. */
  readonly #fields: string[] = [];
  /** The first command error in a transaction. */
  #firstError: string | undefined;
  #keepaliveTimer: NodeJS.Timeout | undefined;
  readonly #sendsRaw: boolean;
  /** Set while a large reply is encoded in time slices. */
  #encoding: Promise<void> | undefined;

  constructor(options: ResponseOptions) {
    super();
    this.#options = options;
    const { response, isBase64, isRaw, form } = options;
    // Upstash's client requests base64 everywhere, but does not decode events.
    this.#tokens = new JsonReplies(isBase64 && !isRaw && form !== "stream");
    this.#sendsRaw = isRaw && (form === "one" || form === "pipeline");
    if (form === "pipeline") this.#text = "[";
    response.on("close", () => this.destroy());
    response.on("drain", () => this.#encoding ?? this.emit("drain"));
  }

  get writableLength(): number {
    return this.#options.response.writableLength + this.#text.length;
  }

  write(bytes: Uint8Array): boolean {
    if (this.destroyed) return true;
    if (this.#sendsRaw) {
      this.#raw.push(bytes);
      this.#rawLength += bytes.length;
    }
    this.#tokens.push(bytes);
    this.#encoding ??= runInSlices(this.#encode(), 0)
      ?.catch(() => this.destroy())
      .then(() => {
        this.#encoding = undefined;
        if (!this.#options.response.writableNeedDrain) this.emit("drain");
      });
    return this.#encoding === undefined && !this.#options.response.writableNeedDrain;
  }

  /** Adds the replies that have arrived to the body. Yields after each part. */
  *#encode(): Generator<void> {
    const { form } = this.#options;
    let count = 0;
    for (let token = this.#tokens.next(); token && !this.destroyed; token = this.#tokens.next()) {
      if (form === "stream") this.#addToEvent(token);
      else if (form === "multi-exec") this.#addToTransaction(token);
      else if (this.#sendsRaw) this.#countRaw(token);
      else this.#add(token);
      if (++count % tokensPerPart !== 0 && token.json.length < chunkLength) continue;
      this.#sendChunk();
      yield;
    }
    this.#sendChunk();
  }

  #sendChunk(): void {
    if (this.destroyed || this.#text.length + this.#rawLength <= chunkLength) return;
    const { response } = this.#options;
    if (!response.headersSent) this.#writeHead(200, this.#sendsRaw ? rawType : noHeaders);
    // A string that waits to be sent is held twice: on the heap, and encoded.
    response.write(this.#sendsRaw ? Buffer.concat(this.#raw) : Buffer.from(this.#text));
    [this.#text, this.#raw, this.#rawLength] = ["", [], 0];
  }

  /** Handles a connection that closed before all replies arrived. */
  end(done: () => void): void {
    if (this.#encoding !== undefined) {
      void this.#encoding.then(() => this.end(done));
      return;
    }
    const { form, response, count } = this.#options;
    if (!this.destroyed && form === "pipeline") {
      const rest = new Array<string>(count - this.#replies).fill(truncatedError).join(",");
      this.#finish(200, `${this.#text}${this.#needsComma ? "," : ""}${rest}]`);
    } else if (!this.destroyed && form !== "stream") this.#finish(503, truncatedError);
    response.end();
    done();
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    clearInterval(this.#keepaliveTimer);
    const { response } = this.#options;
    if (!response.writableEnded) {
      response.destroy();
      // A pipelined response would keep its buffers until the client has read the earlier ones.
      response.req.socket.destroy();
    }
    this.#close();
  }

  /** Notifies the connection asynchronously, as a socket would, to avoid reentrancy. */
  #close(): void {
    this.destroyed = true;
    process.nextTick(() => this.emit("close"));
  }

  /** The whole request has been read, so there is no input to pause. */
  pause(): void {}

  resume(): void {}

  #add(token: JsonToken): void {
    const { form, count } = this.#options;
    this.#append(token, 0);
    if (!endsReply(token)) return;
    if (form !== "pipeline") this.#finish(statusOfReply(token), this.#text);
    else if (++this.#replies === count) this.#finish(200, `${this.#text}]`);
  }

  /** @param resultDepth the nesting depth of command results */
  #append({ kind, json, depth }: JsonToken, resultDepth: number): void {
    if (kind !== "close") {
      if (this.#needsComma) this.#text += ",";
      if (depth === resultDepth) this.#text += kind === "error" ? '{"error":' : '{"result":';
    }
    this.#needsComma = kind !== "open";
    this.#text += depth === resultDepth && kind !== "open" ? `${json}}` : json;
  }

  /** The replies to MULTI and the queued commands precede the EXEC reply. */
  #addToTransaction(token: JsonToken): void {
    if (this.#replies <= this.#options.count) {
      if (token.kind === "error") this.#firstError ??= token.json;
      if (endsReply(token)) this.#replies++;
      return;
    }
    this.#append(token, 1);
    if (!endsReply(token)) return;
    if (token.kind === "close") this.#finish(200, this.#text);
    else this.#fail(this.#firstError ?? token.json);
  }

  #countRaw(token: JsonToken): void {
    const { count } = this.#options;
    if (!endsReply(token) || ++this.#replies < count) return;
    this.#finish(count === 1 ? statusOfReply(token) : 200, Buffer.concat(this.#raw), rawType);
  }

  #fail(error: string): void {
    this.#finish(statusFor(error), `{"error":${error}}`);
  }

  #finish(status: number, body: string | Buffer, headers: Record<string, string> = noHeaders) {
    const { response } = this.#options;
    const sent = typeof body === "string" && body.length > chunkLength ? Buffer.from(body) : body;
    if (!response.headersSent) {
      this.#writeHead(status, { "content-length": `${Buffer.byteLength(sent)}`, ...headers });
    }
    response.end(sent);
    this.#close();
  }

  #writeHead(status: number, more: Record<string, string>): void {
    const type = { "content-type": "application/json" };
    this.#options.response.writeHead(status, { ...type, ...this.#options.headers(), ...more });
  }

  #openStream(): void {
    const { response } = this.#options;
    this.#writeHead(200, { "content-type": "text/event-stream" });
    this.#keepaliveTimer = setInterval(() => {
      if (!response.writableNeedDrain) response.write(": here\n\n");
    }, keepaliveMs);
  }

  /** Forwards a message as the comma-separated elements of the reply. */
  #addToEvent({ kind, json, depth }: JsonToken): void {
    const { response } = this.#options;
    if (depth > 0) this.#fields.push(json.startsWith('"') ? String(JSON.parse(json)) : json);
    if (depth > 0 || kind === "open") return;
    if (kind !== "close") {
      if (!response.headersSent) this.#fail(json);
      else this.destroy();
      return;
    }
    if (!response.headersSent) this.#openStream();
    const lines = this.#fields
      .splice(0)
      .join(",")
      .split(/\r\n|[\r\n]/);
    response.write(`${lines.map((line) => `data: ${line}`).join("\n")}\n\n`);
  }
}

function endsReply({ kind, depth }: JsonToken): boolean {
  return depth === 0 && kind !== "open";
}

function statusOfReply({ kind, json }: JsonToken): number {
  return kind === "error" ? statusFor(json) : 200;
}

/** @param error as a JSON string */
function statusFor(error: string): number {
  return httpStatuses[/^"(\w+)/.exec(error)?.[1] ?? ""] ?? 400;
}
