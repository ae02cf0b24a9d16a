// Encodes the result of a delete, which a shard stores so that a retry gets the same response. A
// write-through begins with such a delete, its claim (PROTOCOL §14). The value is twice the claim's
// token, plus 1 if the item existed.

import type { MutationOutcome } from "./data-record.js";
import type { ClaimResult, WriteClaim } from "./data-request.js";
import type { ShardTime } from "./ids.js";

export function deleteOutcome(existed: boolean, claim?: WriteClaim): MutationOutcome {
  return {
    status: claim === undefined ? "DELETED" : "CLAIMED",
    value: 2 * (claim?.token ?? 0) + (existed ? 1 : 0),
    expiresAt: 0 as ShardTime,
  };
}

export function isDeleteOutcome({ status }: MutationOutcome): boolean {
  return status === "DELETED" || status === "CLAIMED" || status === "COPY_DELETED";
}

/** Whether the delete with this outcome found a live item. */
export function foundItem(outcome: MutationOutcome): boolean {
  return isDeleteOutcome(outcome) && outcome.value % 2 === 1;
}

/**
 * What a call's outcome means for one of its attempts. The owner is recognized by its token, since
 * it resends its claim after a failover.
 */
export function claimResultOf({ status, value }: MutationOutcome, claim: WriteClaim): ClaimResult {
  if (status === "CONDITION_NOT_MET") return { kind: "mismatch", version: value };
  // ⚑ claim-has-one-owner
  const isOwner = status === "CLAIMED" && Math.floor(value / 2) === claim.token;
  return { kind: isOwner ? "granted" : "taken" };
}
