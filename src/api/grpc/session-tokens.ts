// Reads and advances the `session_token` of unary calls, which provides session consistency. The
// token is opaque to clients: they send back the last one they received.

import { DecodeError } from "../../base/binary.js";
import type { ReplyFence } from "../../model/data-request.js";
import type { Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { SessionToken } from "../../model/session-token.js";
import type { ShardMap } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import { requestError } from "./request-fields.js";

/** Reads a client's token. @throws {CacheError} INVALID_ARGUMENT when it is malformed */
export function parseToken(bytes: Uint8Array): SessionToken {
  const { sessionTokenBytesMax } = limits;
  if (bytes.length > sessionTokenBytesMax) {
    const text = `session_token has ${bytes.length} bytes`;
    throw requestError(`${text}; at most ${sessionTokenBytesMax} are allowed`);
  }
  try {
    return SessionToken.read(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw requestError(
      "session_token is malformed; pass the token from an earlier response unchanged",
    );
  }
}

/**
 * Returns the session token, updated with the sequence that a reply revealed.
 * @param sessionToken the token that was sent with the read
 */
export function advanceToken(
  reply: ReplyFence,
  map: ShardMap,
  { key, sessionToken }: { readonly key: Uint8Array; readonly sessionToken?: Uint8Array },
): Uint8Array {
  const token = sessionToken === undefined ? new SessionToken() : parseToken(sessionToken);
  const keySlot = slotOf(key);
  token.confirm(keySlot, token.latestFor(keySlot));
  const shard = map.shards[map.slotTable[keySlot] ?? -1];
  const { epoch = 0, last = 0 } = shard?.merge ?? {};
  // A sequence from before a merge could be mistaken for a lost write of the other part.
  if (shard?.id === reply.shard && reply.epoch > epoch) {
    token.observe(shard.slots, Math.max(reply.sequence, last) as Sequence);
  } else token.observe({ lo: keySlot, hi: keySlot }, reply.sequence as Sequence);
  return token.bytes();
}
