// The request with which an atomic operation takes, renews or releases a short exclusive lock (a
// hold) on its key, as RENAME and transactions between hash slots do (PROTOCOL §16).

import { enumOf, struct, text, type ValueOf } from "../base/schema.js";

export const keyHold = struct({
  /** Unique in the cluster, and never used again after a hold was lost. */
  owner: text(),
  /**
   * With `require`, the operation renews the hold, or is rejected if the hold is lost. With
   * `prepare-delete`, it is also rejected if the shard lacks the replicas that a delete needs. With
   * `transact`, it needs no hold, but waits for those of other owners even if it only reads.
   */
  action: enumOf(["acquire", "require", "release", "prepare-delete", "transact"]),
});
export type KeyHold = ValueOf<typeof keyHold>;

/** How long a hold lasts without renewal. Writes with the default deadline can wait this long. */
export const holdMs = 3000;
export const renewalMs = holdMs / 6;

/** The cluster version from which transactions take holds, and `transact` may be sent. */
export const transactionHoldsSince = 11;
