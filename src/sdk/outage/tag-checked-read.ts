// Keeps a client from reading an item whose tag it has invalidated, while an outage delays that
// invalidation. Blocking every read of the affected shards would stop the local reads of a
// partitioned region, so the node returns each item's tags instead.

import { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import type { ReadReply } from "../call/operation.js";
import { checksTags } from "../call-options.js";
import { copyKey, type Key } from "../item-fields.js";
import { loaderOption, type ReadOptions } from "../read-options.js";

type Read<Value> = <Result>(
  key: Key,
  options: ReadOptions,
  result: ReadReply<Value, Result>,
  resolve: (result: Result) => void,
  reject: (error: CacheError) => void,
) => void;

const outdated: unique symbol = Symbol("outdated");

/** Wraps `read`: an item with a queued tag is read again from its primary, after the replay. */
export function avoidingTags<Value>(
  isQueued: (tags: readonly string[]) => boolean,
  read: Read<Value>,
): Read<Value> {
  return (given, options, result, resolve, reject) => {
    const key = copyKey(given);
    const check: ReadReply<Value, ReturnType<typeof result> | typeof outdated> = (
      reply,
      value,
      node,
    ) => {
      // Replicas return expired values and negative entries without their tags.
      const { STALE, NEGATIVE } = cache.v1.GetResponse.Status;
      const hidesTags = reply.status === NEGATIVE || (reply.status === STALE && reply.ttlMs === 0);
      // ⚑ read-avoids-queued-tags
      const isOutdated = hidesTags || isQueued(reply.tags);
      return isOutdated ? outdated : result(reply, value, node);
    };
    const onResult = (found: ReturnType<typeof check>): void => {
      const fromPrimary = { readMode: "linearizable", maxStalenessMs: undefined } as const;
      if (found !== outdated) resolve(found);
      else if (loaderOption in options) reject(new CacheError("CONFLICT", "the value may be old"));
      else read(key, { ...options, ...fromPrimary, [checksTags]: false }, result, resolve, reject);
    };
    read(key, { ...options, [checksTags]: true }, check, onResult, reject);
  };
}
