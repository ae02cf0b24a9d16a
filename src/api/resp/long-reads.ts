// Reads a large collection in chunks of a few thousand elements, so that other clients are served
// in between, and joins the chunks into one reply. If the collection changes meanwhile, the read
// restarts.

import { setImmediate as nextTurn } from "node:timers/promises";
import { concatBytes, fromUtf8, utf8 } from "../../base/bytes.js";
import type { StepCall } from "../../redis/steps.js";
import type { Args } from "../../redis/types/args.js";
import { type ErrorReply, errorReply, type Reply } from "../../resp/reply.js";
import { askForLess } from "../../resp/reply-writer.js";

/** Elements in one part: a node returns them within a few milliseconds. */
const partMax = 2000;
/** After so many changes it is read in one step, if that may take so long. */
const triesMax = 3;
/** Bytes of all parts together: they wait here for the client. */
const bytesMax = 32 * 1024 * 1024;
const newline = 0x0a;

type Part = {
  readonly reply: Uint8Array;
  /** Elements of the whole answer, and of this part. */
  readonly total: number;
  readonly count: number;
  /** Changes with the collection. */
  readonly mark: string;
};

/** Runs such a command. @param step asks the shard for one part */
export async function readLong(
  words: Args,
  step: (work: StepCall["work"]) => Promise<{ readonly replies: readonly Reply[] } | ErrorReply>,
): Promise<Reply> {
  let most = partMax;
  const ask = async (from: number): Promise<Part | Reply> => {
    const answer = await step({ kind: "part", from, most, command: words });
    if ("kind" in answer) {
      // Large elements need smaller parts.
      if (from < 0 || most === 1 || !answer.text.endsWith(askForLess)) return answer;
      most = Math.ceil(most / 8);
      return ask(from);
    }
    const [reply, ...rest] = answer.replies.map(bytesOfReply);
    const [total = "", count = "", mark = ""] = rest.map(
      (bytes) => fromUtf8(bytes).split("\r\n")[1],
    );
    return { reply: reply ?? new Uint8Array(0), total: Number(total), count: Number(count), mark };
  };
  for (let tries = 0; tries < triesMax; tries++) {
    const first = await ask(0);
    if (!isPart(first)) return first;
    if (first.count === first.total) return { kind: "encoded", bytes: first.reply };
    const joined = await rest(first, ask);
    if (joined !== undefined) return joined;
  }
  const whole = await ask(-1);
  return isPart(whole) ? { kind: "encoded", bytes: whole.reply } : whole;
}

/** All parts from the first one on; undefined = the collection has changed. */
async function rest(
  first: Part,
  ask: (from: number) => Promise<Part | Reply>,
): Promise<Reply | undefined> {
  const parts: Uint8Array[] = [];
  let [items, bytes, from] = [0, 0, 0];
  for (let part = first; ; ) {
    const start = part.reply.indexOf(newline) + 1;
    // Some answers have two items for each element, and elements that have expired have none.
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
    const next = await ask(from);
    if (!isPart(next)) return next;
    if (next.mark !== first.mark || next.count === 0) return undefined;
    part = next;
  }
  const head = utf8(`${String.fromCharCode(first.reply[0] ?? 0)}${items}\r\n`);
  return { kind: "encoded", bytes: concatBytes([head, ...parts]) };
}

function isPart(answer: Part | Reply): answer is Part {
  return typeof answer === "object" && answer !== null && "mark" in answer;
}

function bytesOfReply(reply: Reply): Uint8Array {
  const isEncoded = typeof reply === "object" && reply !== null && "kind" in reply;
  return isEncoded && reply.kind === "encoded" ? reply.bytes : new Uint8Array(0);
}
