// Deduplicates retried write-through calls in clusters before version 7, whose primaries cannot do
// that themselves. It recognizes a retried set, but neither overlapping attempts nor a retried
// delete.

import type { Respond } from "../../driver/shard/shard-call.js";
import type { ClaimResult, DeleteRequest } from "../../model/data-request.js";
import type { ExecuteOptions } from "../request-context.js";
import type { OriginDeps } from "./read-through.js";

/** Responds as a primary of cluster version 7 does to a delete with a claim. */
export function claimWithMark(
  cache: OriginDeps["cache"],
  { claim, identity, ...invalidation }: DeleteRequest,
  options: ExecuteOptions,
  respond: Respond,
): void {
  cache.execute(invalidation, options, (invalidated) => {
    if (!invalidated.ok || invalidated.reply.kind !== "delete") return respond(invalidated);
    const { reply } = invalidated;
    const finish = (result: ClaimResult): void =>
      respond({ ok: true, reply: { ...reply, claim: result } });
    const first: ClaimResult =
      claim?.ifVersion === 0 ? { kind: "mismatch", version: 0 } : { kind: "granted" };
    if (identity === undefined) return finish(first);
    const { namespace, key } = invalidation;
    const mark = { kind: "touch", namespace, key, ttl: "default", identity } as const;
    cache.execute({ ...mark, writeConcern: "insync" }, { ...options, epoch: 0 }, (marked) => {
      if (!marked.ok) return respond(marked);
      // A mark that predates the invalidation belongs to an earlier attempt.
      finish(marked.reply.fence.sequence < reply.fence.sequence ? { kind: "taken" } : first);
    });
  });
}
