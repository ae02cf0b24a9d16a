// Reads a large collection in chunks of a few thousand elements, so that other clients are served
// in between, and joins the chunks into one reply. If the collection changes meanwhile, the read
// restarts.

import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesEqual, concatBytes, fromUtf8, utf8 } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import { smallerReadHint } from "../../model/released-texts.js";
import {
  type ErrorReply,
  encodedBytes,
  errorReply,
  type Reply,
} from "../../protocol/resp/reply.js";
import type { StepCall } from "../../redis/steps.js";
import type { Args } from "../../redis/types/args.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";

/** The elements per chunk, which a node can return within a few milliseconds. */
const partMax = 2000;
/** After this many restarts, the collection is read atomically as a long operation. */
const triesMax = 2;
/** The limit on the total size of all parts, which are buffered for the client. */
const bytesMax = limits.respLongReplyBytesMax;
const newline = 0x0a;

type Part = {
  readonly reply: Uint8Array;
  /** The element counts of the whole reply and of this part. */
  readonly total: number;
  readonly count: number;
  /** A version marker, which changes whenever the collection does. */
  readonly mark: Uint8Array;
};

/** Runs a read in parts. @param step requests one part from the shard */
export function readInChunks(
  args: Args,
  step: (work: StepCall["work"]) => MaybeAsync<{ readonly replies: readonly Reply[] } | ErrorReply>,
): MaybeAsync<Reply> {
  let max = partMax;
  const readPart = (from: number): MaybeAsync<Part | Reply> =>
    andThen(step({ kind: "part", from, most: max, command: args }), (response) => {
      if (!("kind" in response)) return partOf(response.replies);
      // Large elements need smaller parts.
      if (from < 0 || max === 1 || !response.text.endsWith(smallerReadHint)) return response;
      max = Math.ceil(max / 8);
      return readPart(from);
    });
  const attempt = (tries: number): MaybeAsync<Reply> =>
    andThen(readPart(tries < triesMax ? 0 : -1), (first): MaybeAsync<Reply> => {
      if (!isPart(first)) return first;
      if (first.count === first.total) return { kind: "encoded", bytes: first.reply };
      return readRemaining(first, readPart).then((joined) => joined ?? attempt(tries + 1));
    });
  return attempt(0);
}

function partOf(replies: readonly Reply[]): Part {
  const bytesAt = (at: number): Uint8Array => encodedBytes(replies[at] ?? null);
  const [total, count] = [parseBulkNumber(bytesAt(1)), parseBulkNumber(bytesAt(2))];
  return { reply: bytesAt(0), total, count, mark: bytesAt(3) };
}

/** The number in an encoded string. */
function parseBulkNumber(bytes: Uint8Array): number {
  let at = 0;
  while (at < bytes.length && bytes[at++] !== newline);
  let value = 0;
  for (; at < bytes.length - 2; at++) value = 10 * value + (bytes[at] ?? 0) - 0x30;
  return value;
}

/** Reads the remaining parts and joins them. Returns undefined if the collection has changed. */
async function readRemaining(
  first: Part,
  readPart: (from: number) => MaybeAsync<Part | Reply>,
): Promise<Reply | undefined> {
  const parts: Uint8Array[] = [];
  let [items, bytes, from] = [0, 0, 0];
  for (let part = first; ; ) {
    const start = part.reply.indexOf(newline) + 1;
    // Some replies have two items per element, and none for expired elements.
    items += Number(fromUtf8(part.reply.subarray(1, start - 2)));
    parts.push(part.reply.subarray(start));
    bytes += part.reply.length;
    if (bytes > bytesMax) {
      return errorReply(
        `ERR the reply exceeds ${bytesMax} bytes; read the collection in smaller ranges`,
      );
    }
    from += part.count;
    if (from >= first.total) break;
    await nextTurn();
    const next = await readPart(from);
    if (!isPart(next)) return next;
    if (!bytesEqual(next.mark, first.mark) || next.count === 0) return undefined;
    part = next;
  }
  const head = utf8(`${String.fromCharCode(first.reply[0] ?? 0)}${items}\r\n`);
  return { kind: "encoded", bytes: concatBytes([head, ...parts]) };
}

function isPart(response: Part | Reply): response is Part {
  return typeof response === "object" && response !== null && "mark" in response;
}
