// Tries a blocking command, such as BLPOP, once on the old Redis server of a live migration,
// without blocking the shared connection.

import { concatBytes, emptyBytes, utf8 } from "../../base/bytes.js";
import { errorTextOf, splitArrayReply } from "../../protocol/resp/reply-parser.js";
import { type Command, isNull, isOutOfMemory, textOf } from "./connection.js";
import type { ProtocolVersion, RedisServer } from "./redis-server.js";

type Args = readonly Uint8Array[];

export function mayBlock([name]: Args): boolean {
  return /^(?:B[LRZ]|XREAD)/i.test(textOf(name));
}

/** Returns the command's reply, which is null if it would block. @throws {Unreachable} */
export async function pollSource(
  server: RedisServer,
  key: Uint8Array,
  command: Args,
  version: ProtocolVersion,
): Promise<Uint8Array> {
  const run = async (one: Command, isAtomic = false): Promise<Uint8Array> =>
    (await server.run(key, [one], { isAtomic, version }))[0] ?? emptyBytes;
  // Nothing blocks inside a transaction, and a pop from several keys stays atomic.
  const reply = await run(command, true);
  if (!isOutOfMemory(reply)) return reply;
  // A full server may reject every transaction, although it recovers only if workers pop.
  const name = textOf(command[0]).toUpperCase();
  if (name.startsWith("XREAD")) return run(withoutBlock(command));
  if (name.endsWith("MPOP")) return run([name.slice(1), ...command.slice(2)]);
  if (name === "BLMOVE" || name === "BRPOPLPUSH") return reply;
  for (const one of command.slice(1, -1)) {
    const popped = await run([name.slice(1), one]);
    if (errorTextOf(popped) !== undefined) return popped;
    const parts = isNull(popped) ? [] : (splitArrayReply(popped) ?? [popped]);
    if (parts.length === 0) continue;
    const header = utf8(`*${parts.length + 1}\r\n$${one.length}\r\n`);
    return concatBytes([header, one, utf8("\r\n"), ...parts]);
  }
  return utf8(version === 3 ? "_\r\n" : "*-1\r\n");
}

/** Parses the options, since a group, a consumer or a stream may be named "block". */
function withoutBlock(command: Args): Args {
  const args = [...command];
  for (let at = 1; at < args.length; ) {
    const option = textOf(args[at]).toUpperCase();
    if (option === "STREAMS") break;
    if (option === "BLOCK") args.splice(at, 2);
    else at += option === "GROUP" ? 3 : 1;
  }
  return args;
}
