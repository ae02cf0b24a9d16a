// Deadlock detection for loaders. A loader that requests its own key, directly or through other
// loaders, would wait for itself, so it gets an error instead.

import { AsyncLocalStorage } from "node:async_hooks";
import { CacheError } from "../../model/cache-error.js";
import { type Key, keyBytes } from "../item-fields.js";
import type { Router } from "../map/router.js";

/** A running loader: the keys that it loads, and those that each of its calls waits for. */
type RunningLoader = { readonly loads: readonly string[]; readonly awaits: Set<readonly string[]> };

/** The enclosing loader of the current async context. */
const currentLoader = new AsyncLocalStorage<RunningLoader>();
const running = new Map<string, Set<RunningLoader>>();
const provisionalIds = new WeakMap<Router, string>();
let clients = 0;

/** Identifies a key across all clients of the same cluster. */
export function loadIdOf(router: Router, namespace: string, key: Key): string {
  let cluster = router.map.clusterId || provisionalIds.get(router);
  if (cluster === undefined) {
    cluster = `client ${++clients}`;
    provisionalIds.set(router, cluster);
  }
  return `${cluster} ${namespace} ${Buffer.from(keyBytes(key)).toString("latin1")}`;
}

/** Runs a loader of these keys, so that its own calls to the cache can be recognized. */
export async function runAsLoader<Result>(
  loads: readonly string[],
  load: () => Promise<Result>,
): Promise<Result> {
  const entry: RunningLoader = { loads, awaits: new Set() };
  for (const name of loads) {
    const others = running.get(name);
    if (others === undefined) running.set(name, new Set([entry]));
    else others.add(entry);
  }
  try {
    return await currentLoader.run(entry, load);
  } finally {
    for (const name of loads) {
      const others = running.get(name);
      others?.delete(entry);
      if (others?.size === 0) running.delete(name);
    }
    // While async context is tracked, every promise of the process is slower.
    if (running.size === 0) currentLoader.disable();
  }
}

/** Whether the current async context is inside a loader. */
export function isInLoader(): boolean {
  return running.size > 0 && currentLoader.getStore() !== undefined;
}

/** Records that the surrounding loader waits for these keys until `wait` ends. */
export async function trackWait<Result>(
  names: readonly string[],
  wait: () => Promise<Result>,
): Promise<Result> {
  const loader = currentLoader.getStore();
  loader?.awaits.add(names);
  try {
    return await wait();
  } finally {
    loader?.awaits.delete(names);
  }
}

/**
 * Call this before waiting for a running load of a key.
 * @throws {CacheError} INVALID_ARGUMENT when that load waits for the surrounding loader
 */
export function checkNoDeadlock(name: string): void {
  const loader = currentLoader.getStore();
  if (loader === undefined || !waitsFor(name, loader, new Set())) return;
  const text = "deadlock: a loader requested the key that it is loading, and would wait for itself";
  throw new CacheError("INVALID_ARGUMENT", `${text}; read from the origin instead`);
}

function waitsFor(name: string, loader: RunningLoader, seen: Set<RunningLoader>): boolean {
  for (const entry of running.get(name) ?? []) {
    if (entry === loader) return true;
    if (seen.has(entry)) continue;
    seen.add(entry);
    for (const names of entry.awaits) {
      if (names.some((next) => waitsFor(next, loader, seen))) return true;
    }
  }
  return false;
}
