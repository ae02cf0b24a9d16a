// Collects dead buffers before they push a node over its container's memory limit. V8 schedules
// collections by the size of its heap, where a buffer takes only about a hundred bytes, and malloc
// rarely returns memory once the buffers have piled up.

import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { watchTraffic } from "../base/buffer-traffic.js";
import { reuseLargeBuffers } from "../base/large-buffers.js";
import { containerBytesFor } from "../model/memory/container.js";
import { availableMemory, spareMemory } from "./default-memory.js";

export type Collection = "minor" | "full";

/** The parts of the runtime that the guard uses. */
export type Heap = {
  /** The size of all buffers, including dead ones. */
  bufferBytes(): number;
  residentBytes(): number;
  /** Whether an incremental full collection is in progress. */
  isMarking(): boolean;
  collect(kind: Collection): void;
};

const mib = 1024 * 1024;
/** The growth of buffers that justifies each kind of collection. */
const growthBytes = {
  minor: 4 * mib,
  minorWhileMarking: 24 * mib,
  full: 40 * mib,
  thread: 8 * mib,
};
/** A process's typical memory use apart from items. Below this, a pause is not worthwhile. */
const baselineBytes = 224 * mib;
/** Ordinary traffic forces a full collection only this close to the container's limit. */
const reserveBytes = 96 * mib;
const smallHeapBytes = 128 * mib;

export class GarbageGuard {
  readonly #memoryBytes: number;
  readonly #limitBytes: number;
  readonly #heap: Heap;
  /** The smallest size of all buffers since the last forced collection of each kind. */
  readonly #lowWaterMarks = { minor: Number.POSITIVE_INFINITY, full: Number.POSITIVE_INFINITY };

  /**
   * @param memoryBytes the node's memory for items
   * @param availableBytes the container's actual limit, which may be below the recommended one
   */
  constructor(memoryBytes: number, heap: Heap, availableBytes = availableMemory()) {
    this.#limitBytes = Math.min(containerBytesFor(memoryBytes), availableBytes);
    this.#memoryBytes = memoryBytes;
    this.#heap = heap;
  }

  /** Most buffers die young, so a short minor collection usually suffices. */
  onTraffic(): void {
    // Newer versions of V8 would finish their incremental marking in one long pause instead.
    const growth = this.#heap.isMarking() ? growthBytes.minorWhileMarking : growthBytes.minor;
    if (this.#growthSince("minor") < growth) return;
    this.#collect("minor");
    this.#collectAllAbove(this.#limitBytes - reserveBytes);
  }

  /** Incremental collection is too slow when each retry or forward may leave 8 MB. */
  onLargeValue(): void {
    this.#collectAllAbove(this.#memoryBytes + baselineBytes);
  }

  #collectAllAbove(residentBytes: number): void {
    if (this.#growthSince("full") < growthBytes.full) return;
    if (this.#heap.residentBytes() >= residentBytes) this.#collect("full");
  }

  #growthSince(kind: Collection): number {
    const bytes = this.#heap.bufferBytes();
    this.#lowWaterMarks[kind] = Math.min(this.#lowWaterMarks[kind], bytes);
    return bytes - this.#lowWaterMarks[kind];
  }

  #collect(kind: Collection): void {
    this.#heap.collect(kind);
    this.#lowWaterMarks[kind] = this.#heap.bufferBytes();
  }
}

/** @param memoryBytes the node's memory for items */
export function guardAgainstGarbage(memoryBytes: number): void {
  let collect: Heap["collect"] | undefined;
  const guard = new GarbageGuard(memoryBytes, {
    bufferBytes: () => getHeapStatistics().external_memory,
    residentBytes: () => process.memoryUsage.rss(),
    isMarking: watchMarking(),
    collect: (kind) => {
      collect ??= exposeCollector();
      collect(kind);
    },
  });
  watchTraffic(() => guard.onTraffic());
  reuseLargeBuffers({
    weakRef: (buffer) => new WeakRef(buffer),
    onTake: () => guard.onLargeValue(),
  });
}

let collectInThread: Heap["collect"] | undefined;

/** Measures and frees the memory of the calling thread. */
export const threadMemory = {
  spareBytes: (): number => spareMemory(),
  usedBytes(): number {
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    return heap + buffers;
  },
  collect(): void {
    collectInThread ??= exposeCollector();
    collectInThread("full");
  },
};

/**
 * Collects a small heap before a long step that would otherwise fill it, and so include a full
 * collection. A larger heap has more room, and its collection would itself be a long pause.
 */
export function collectSmallHeap(): void {
  if (getHeapStatistics().used_heap_size < smallHeapBytes) threadMemory.collect();
}

/**
 * Returns a function that a worker thread calls between jobs. Near the container's limit, the
 * garbage of one script would otherwise hide the growth of the next one.
 */
export function threadCollector(): () => void {
  const { usedBytes, collect } = threadMemory;
  let liveBytes = usedBytes();
  return () => {
    if (usedBytes() - liveBytes < growthBytes.thread || spareMemory() >= reserveBytes) return;
    collect();
    liveBytes = usedBytes();
  };
}

function watchMarking(): Heap["isMarking"] {
  let isMarking = false;
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as { detail?: NodeGCPerformanceDetail }).detail ?? {};
      if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true;
      else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) isMarking = false;
    }
  }).observe({ entryTypes: ["gc"] });
  return () => isMarking;
}

function exposeCollector(): Heap["collect"] {
  // On a busy machine, a background thread would free the buffers too late.
  setFlagsFromString("--no-concurrent-array-buffer-sweeping");
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc") as (options?: { type: "minor" }) => void;
  return (kind) => (kind === "minor" ? gc({ type: "minor" }) : gc());
}
