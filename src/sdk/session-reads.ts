// Records the results of a session's reads, so that its later reads do not go back in time.

import type { CacheError } from "../model/cache-error.js";
import type { Slot } from "../model/ids.js";
import type { ReadMode } from "../model/namespace-config.js";
import type { ReadReply } from "./call/operation.js";
import type { SeenSlots } from "./map/seen-slots.js";

/**
 * Records a read's sequence in the session. In session mode, a miss is already recorded by its
 * token; in other modes, it may reflect everything up to its load stamp.
 */
export function trackInSession<Value, Result>(
  seen: SeenSlots,
  slot: Slot,
  mode: ReadMode,
  result: ReadReply<Value, Result>,
): ReadReply<Value, Result> {
  return (reply, value, node) => {
    seen.note(slot, reply.version || (mode === "session" ? 0 : reply.loadStamp));
    return result(reply, value, node);
  };
}

/** Reports a lost write once. After that, the session continues from the current state. */
export function resetOnLoss(seen: SeenSlots, slot: Slot, reject: (error: CacheError) => void) {
  return (error: CacheError): void => {
    if (error.code === "WRITE_LOST") seen.forget(slot);
    reject(error);
  };
}
