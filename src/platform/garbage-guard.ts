// Forces garbage collection before discarded large values push a node over its container's memory
// limit. V8's incremental collection is too slow when each retry or forward may leave 8 MB.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { reuseLargeBuffers } from "../base/large-buffers.js";

const mib = 1024 * 1024;
/** A process's typical memory use apart from items. Below this, a pause is not worthwhile. */
const baselineBytes = 224 * mib;
/** The minimum bytes of buffers allocated between forced collections. */
const garbageBytes = 40 * mib;

/** @param memoryBytes the node's memory for items */
export function guardAgainstGarbage(memoryBytes: number): void {
  let lowWaterMark = Number.POSITIVE_INFINITY;
  let collect: (() => void) | undefined;
  const onTake = (): void => {
    const external = getHeapStatistics().external_memory;
    lowWaterMark = Math.min(lowWaterMark, external);
    if (external - lowWaterMark < garbageBytes) return;
    if (process.memoryUsage.rss() < memoryBytes + baselineBytes) return;
    collect ??= exposeGc();
    collect();
    lowWaterMark = getHeapStatistics().external_memory;
  };
  reuseLargeBuffers({ weakRef: (buffer) => new WeakRef(buffer), onTake });
}

function exposeGc(): () => void {
  // On a busy machine, a background thread would free the buffers too late.
  setFlagsFromString("--no-concurrent-array-buffer-sweeping");
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc") as () => void;
}
