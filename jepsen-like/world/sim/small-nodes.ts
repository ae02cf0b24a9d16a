// Gives a node of about 1 MB the reserve for fragmentation that a real node has.
//
// Such a node needs pages of 4 KiB, since each size class may leave one partly empty. Those pages
// divide a large item into pieces of 288 bytes, whose headers take 9 %. On the smallest real node
// they take 1 %. Uncorrected, that uses up the reserve, and allocations fail within a grant.

import type { CacheEngine } from "../../../src/model/shard-store.js";

const extraHeaderFraction = 0.08;

/** The limit for the allocator of a node with this much memory. */
export function withPieceHeaders(nodeBytes: number): number {
  return Math.floor(nodeBytes * (1 + extraHeaderFraction));
}

/** Keeps an engine from granting the extra memory to items. Returns the same engine. */
export function limitCapacity(engine: CacheEngine, nodeBytes: number): CacheEngine {
  const capacity = engine.capacity.bind(engine);
  engine.capacity = (passedMs, memoryBytes) => capacity(passedMs, Math.min(memoryBytes, nodeBytes));
  return engine;
}
