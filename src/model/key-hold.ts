// The request with which an atomic operation takes, renews or releases a short exclusive lock (a
// hold) on its key, as RENAME between hash slots does (PROTOCOL §16).

import { enumOf, struct, text, type ValueOf } from "../base/schema.js";

export const keyHold = struct({
  /** Unique in the cluster, and never used again after a hold was lost. */
  owner: text(),
  /**
   * With `require`, the operation renews the hold, or is rejected if the hold is lost. With
   * `prepare-delete`, it is also rejected if the shard lacks the replicas that a delete needs.
   */
  action: enumOf(["acquire", "require", "release", "prepare-delete"]),
});
export type KeyHold = ValueOf<typeof keyHold>;

/** How long a hold lasts without renewal. Writes with the default deadline can wait this long. */
export const holdMs = 3000;
