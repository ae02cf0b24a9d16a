// The stores whose memory is measured, each in its own process.

import { setTimeout as delay } from "node:timers/promises";
import { LRUCache } from "lru-cache";
import { ShardedEngine, setRequest, shardOf } from "./sharded-engine.js";
import type { SubjectApi } from "./subject.js";
import { keyLength, keyText, valueFor, valueLength, writeKey } from "./workload.js";

const ttlMs = 24 * 3_600_000;
/** Far above the size of the data, so that nothing is evicted. */
const budgetBytes = 8 * 2 ** 30;

type Store = {
  readonly put: (n: number) => void;
  readonly size: () => number;
};

/** The commands of the store `kind`: `baseline`, then `fill` up to a number of items. */
export function memorySubject(kind: string, itemsMax: number): SubjectApi {
  let store: Store | undefined;
  let filled = 0;
  return {
    baseline: async () => {
      warmUp();
      return await residentBytes();
    },
    fill: async (items) => {
      store ??= createStore(kind, itemsMax);
      for (; filled < items; filled++) store.put(filled);
      const size = store.size();
      if (size !== items) throw new Error(`${kind} holds ${size} of ${items} items`);
      return await residentBytes();
    },
  };
}

function createStore(kind: string, itemsMax: number): Store {
  switch (kind) {
    case "holdfast": {
      const node = new ShardedEngine(budgetBytes);
      const key = new Uint8Array(keyLength);
      const value = new Uint8Array(valueLength);
      const put = (n: number) => {
        writeKey(key, n);
        value.fill(n & 0xff);
        node.mutate(shardOf(key), setRequest(key, value, ttlMs));
      };
      return { put, size: () => node.items() };
    }
    case "map": {
      const map = new Map<string, Buffer>();
      return { put: (n) => map.set(keyText(n), valueFor(n)), size: () => map.size };
    }
    case "lru-cache": {
      const cache = new LRUCache<string, Buffer>({ max: itemsMax, ttl: ttlMs });
      return { put: (n) => cache.set(keyText(n), valueFor(n)), size: () => cache.size };
    }
    default:
      throw new Error(`no holder is called ${kind}`);
  }
}

/** How many objects the warm-up retains at a time, and how many it allocates. */
const warmRetained = 20_000;
const warmObjects = 4_000_000;

/**
 * Grows the heap to its steady-state size, so that this growth is not attributed to the items. Only
 * objects that survive a collection make it grow.
 */
function warmUp(): void {
  const retained: unknown[] = new Array(warmRetained).fill(undefined);
  for (let n = 0; n < warmObjects; n++) retained[n % warmRetained] = [keyText(n), valueFor(n)];
  if (retained.includes(undefined)) throw new Error("nothing was made");
}

async function residentBytes(): Promise<number> {
  for (let round = 0; round < 3; round++) {
    globalThis.gc?.();
    await delay(100);
  }
  return process.memoryUsage.rss();
}
