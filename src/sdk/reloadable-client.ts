// The view of a namespace for code that stores only reloadable values, such as adapters and
// workers. With write-through or write-behind, `set` and `delete` change the database, so this
// view has neither.

import type { SetResult } from "./call/operation.js";
import { neverReplayed } from "./call-options.js";
import { unconditionalStamp } from "./failover/cluster-marks.js";
import type { Key } from "./item-fields.js";
import type { NamespaceRules } from "./map/namespace-rules.js";
import type { NamespaceClient } from "./namespace-client.js";
import type { SetOptions } from "./set-fields.js";

type Reads = "get" | "getMany" | "lookup" | "getOrLoad";
type Invalidations = "invalidateKeys" | "invalidateTags" | "invalidateAll";

export type ReloadableClient<Value> = Pick<NamespaceClient<Value>, Reads | Invalidations> & {
  readonly rules: NamespaceRules | undefined;
  /** Caches a value. It reaches neither an origin nor a linked cluster. */
  store(key: Key, value: Value, options: SetOptions): Promise<SetResult>;
};

/** Adapters and workers retry their invalidations themselves. */
const unqueued = { [neverReplayed]: true };

export function reloadableClient<Value>(items: NamespaceClient<Value>): ReloadableClient<Value> {
  return {
    get rules() {
      return items.rules;
    },
    get: (key, options) => items.get(key, options),
    getMany: (keys, options) => items.getMany(keys, options),
    lookup: (key, options) => items.lookup(key, options),
    getOrLoad: (key, loader, options) => items.getOrLoad(key, loader, options),
    invalidateKeys: (keys, options) => items.invalidateKeys(keys, { ...unqueued, ...options }),
    invalidateTags: (tags, options) => items.invalidateTags(tags, { ...unqueued, ...options }),
    invalidateAll: (options) => items.invalidateAll(options),
    // ⚑ bookkeeping-is-a-copy
    store: (key, value, options) =>
      items.set(key, value, { ...options, loadStamp: options.loadStamp || unconditionalStamp }),
  };
}
