// Lets concurrent `getOrLoad` calls of one key share a load that the cluster cannot share for them:
// one that fails, cannot be stored, or runs while the cache is unavailable. They share plain data
// and no promises, because edge runtimes drop a request's pending work when the request ends.

import type { Key } from "../item-fields.js";
import type { LoadStatus } from "../load/load-options.js";
import type { FetchOptions } from "./fetch-calls.js";

/** One run of a loader. */
export type SharedLoad = {
  /** The `Date.now()` after which it counts as abandoned. */
  until: number;
  outcome?: { readonly bytes: Uint8Array | undefined } | { readonly error: unknown };
  /** Set once the fill has ended, or is no longer awaited. */
  status?: LoadStatus;
};

/** The calls of one key that are in flight, and the last load that one of them started. */
export type LoadGroup = { readonly name: string; callers: number; load?: SharedLoad };

/** Calls that the runtime drops never leave their group, so the table is cleared when full. */
const groupsMax = 10_000;
/**
 * Keyed by `fetch` implementation, not by client: edge functions often create one for each request.
 */
const tables = new WeakMap<object, Map<string, LoadGroup>>();

/** Runs `call` as a member of the group of calls with the same cluster, user, namespace and key. */
export async function inLoadGroup<Result>(
  { endpoints, token, fetch: send = fetch }: FetchOptions,
  item: readonly [namespace: string, key: Key],
  call: (group: LoadGroup) => Promise<Result>,
): Promise<Result> {
  const groups = tables.get(send) ?? new Map<string, LoadGroup>();
  if (groups.size >= groupsMax) groups.clear();
  const name = JSON.stringify([endpoints, token, item]);
  const group = groups.get(name) ?? { name, callers: 0 };
  tables.set(send, groups.set(name, group));
  group.callers++;
  try {
    return await call(group);
  } finally {
    if (--group.callers === 0) groups.delete(name);
  }
}

/**
 * Returns a function that yields a load's outcome if a call that starts now may use it. A load that
 * is already running may predate an invalidation, so only its failure is shared.
 */
export function outcomeFilter({
  load: earlier,
}: LoadGroup): (load: SharedLoad | undefined) => SharedLoad["outcome"] {
  const wasRunning = earlier?.outcome === undefined;
  return (load) => {
    const outcome = load?.outcome;
    return load !== earlier || (wasRunning && outcome && "error" in outcome) ? outcome : undefined;
  };
}

/** Whether a caller with the deadline `until` should keep waiting for the load. */
export function isRunning(load: SharedLoad | undefined, until: number): boolean {
  return (
    load !== undefined && load.outcome === undefined && Date.now() < Math.min(until, load.until)
  );
}
