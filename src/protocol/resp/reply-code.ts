// Encodes the usual replies of Redis writes (OK, null, integers) as one number. A replication
// record stores that number, so that a retried write gets its original reply.

import { ok, type Reply } from "./reply.js";

const [okCode, nullCode, zeroCode] = [1, 2, 3];
const integerMax = 2 ** 50;

/** A positive number; undefined if the reply has no code. */
export function codeOfReply(reply: Reply): number | undefined {
  if (reply === ok) return okCode;
  if (reply === null) return nullCode;
  if (typeof reply !== "number" && typeof reply !== "bigint") return undefined;
  const integer = Number(reply);
  if (!Number.isInteger(integer) || Math.abs(integer) > integerMax) return undefined;
  return zeroCode + (integer < 0 ? -2 * integer - 1 : 2 * integer);
}

export function replyOfCode(code: number): Reply {
  if (code < zeroCode) return code === okCode ? ok : null;
  const zigzag = code - zeroCode;
  return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
}
