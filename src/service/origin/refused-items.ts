// Lists the write-behind changes of a namespace that its origin has rejected.

import type { Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import type { RejectedWritesReply, RejectedWritesRequest } from "../../model/data-request.js";
import { slot } from "../../model/ids.js";
import { slotCount, slotOf } from "../../model/slot.js";
import type { CacheService } from "../cache-service.js";

export type RefusedItems = RejectedWritesReply["items"];

export type RefusedParts = {
  readonly cache: Pick<CacheService, "execute">;
};

/**
 * Lists and resolves rejected items, shard by shard.
 * @param options `keys` selects the items; empty means all
 * @param done called once, by the deadline at the latest, with the items as they were before
 */
export function settleRefused(
  { cache }: RefusedParts,
  options: Pick<RejectedWritesRequest, "namespace" | "action"> & {
    readonly keys: readonly Uint8Array[];
    readonly deadline: Instant;
  },
  done: (items: RefusedItems | CacheError) => void,
): void {
  const { namespace, action, keys, deadline } = options;
  const items: RefusedItems[number][] = [];
  const query = (
    target: Pick<RejectedWritesRequest, "key" | "slot">,
    next: (reply: RejectedWritesReply) => void,
  ): void => {
    const request = { kind: "refused", namespace, action, ...target } as const;
    cache.execute(request, { deadline, mayForward: true, epoch: 0 }, (executed) => {
      if (!executed.ok) done(executed.error);
      else if (executed.reply.kind === "refused") {
        items.push(...executed.reply.items);
        next(executed.reply);
      } else done(new CacheError("INTERNAL", "unexpected response from a shard"));
    });
  };
  const queryKey = (at: number): void => {
    const key = keys[at];
    if (key === undefined) done(items);
    else query({ key, slot: slotOf(key) }, () => queryKey(at + 1));
  };
  const queryShard = (from: number): void => {
    if (from >= slotCount) done(items);
    else query({ key: undefined, slot: slot(from) }, ({ slots }) => queryShard(slots.hi + 1));
  };
  if (keys.length > 0) queryKey(0);
  else queryShard(0);
}
