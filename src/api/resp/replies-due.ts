// One client's queue of pending replies, which keeps them in request order and counts the memory
// that they hold.

import type { Reply } from "../../resp/reply.js";
import type { ReplyWriter, RespVersion } from "../../resp/reply-writer.js";
import type { Call } from "./command-stats.js";

/** A reply that is due. Without one, its request is still running. */
export type Due = {
  reply: Reply | undefined;
  /** Bytes of the running request, and then of its reply. */
  bytes: number;
  /** The client wants no reply: CLIENT REPLY. */
  readonly isUnwanted: boolean;
  /** What the client spoke when it asked. */
  readonly version: RespVersion;
  /** The command that is to be counted with its reply. */
  call: Call | undefined;
};

export class RepliesDue {
  #all: Due[] = [];
  #bytes = 0;

  get length(): number {
    return this.#all.length;
  }

  /** Of the running requests, and of the replies that have to wait for them. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether no earlier request is still running, nor its reply waiting to be written. */
  isFirst(due: Due): boolean {
    return this.#all[0] === due;
  }

  /** Keeps a place for the reply to a request of so many bytes. */
  open(bytes: number, isUnwanted: boolean, version: RespVersion): Due {
    const due: Due = { reply: undefined, bytes, isUnwanted, version, call: undefined };
    this.#all.push(due);
    this.#bytes += bytes;
    return due;
  }

  complete(due: Due, reply: Reply): void {
    const bytes = bytesOf(reply);
    this.#bytes += bytes - due.bytes;
    due.bytes = bytes;
    due.reply = reply;
  }

  push(reply: Reply, version: RespVersion): void {
    this.complete(this.open(0, false, version), reply);
  }

  /** Puts a message before another reply. */
  insert(reply: Reply, before: Due): void {
    const due: Due = { ...before, reply: undefined, bytes: 0, isUnwanted: false, call: undefined };
    this.#all.splice(this.#all.indexOf(before), 0, due);
    this.complete(due, reply);
  }

  /** Writes all replies up to the first one that is not there yet. */
  write(writer: ReplyWriter): void {
    if (this.#all.length === 0) return;
    let written = 0;
    for (const { reply, bytes, isUnwanted, version } of this.#all) {
      if (reply === undefined) break;
      writer.version = version;
      if (!isUnwanted) writer.reply(reply);
      this.#bytes -= bytes;
      written++;
    }
    if (written === this.#all.length) this.#all = [];
    else if (written > 0) this.#all.splice(0, written);
  }

  clear(): void {
    this.#all = [];
    this.#bytes = 0;
  }
}

/** About how many bytes a reply has. */
function bytesOf(reply: Reply): number {
  if (typeof reply === "string" || reply instanceof Uint8Array) return reply.length;
  if (reply === null || typeof reply !== "object") return 0;
  if (isList(reply)) return sumOf(reply);
  switch (reply.kind) {
    case "encoded":
      return reply.bytes.length;
    case "text":
    case "status":
    case "error":
      return reply.text.length;
    case "push":
    case "set":
      return sumOf(reply.items);
    case "map":
    case "pairs":
    case "rows":
      return sumOf(reply.entries.flat());
    default:
      return 0;
  }
}

function sumOf(replies: readonly Reply[]): number {
  return replies.reduce<number>((sum, one) => sum + bytesOf(one), 0);
}

function isList(reply: Reply): reply is readonly Reply[] {
  return Array.isArray(reply);
}
