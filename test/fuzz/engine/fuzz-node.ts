// A node's cache engine whose memory can run out: while the node is starved, the system gives it no
// more, and what needs memory must fail without having changed anything.

import { createCacheEngine } from "../../../src/cache/cache-engine.js";
import type { ClusterVersion } from "../../../src/model/cluster-version.js";
import type { CacheEngine } from "../../../src/model/shard-store.js";
import type { FuzzLimits } from "./fuzz-model.js";

export class FuzzNode {
  readonly engine: CacheEngine;
  readonly clusterVersion: ClusterVersion;
  isStarved = false;

  /** @param pageBytes small pages are allocated, filled and freed more often */
  constructor(limits: FuzzLimits, pageBytes: number, clusterVersion: ClusterVersion) {
    const allocate = (bytes: number) => (this.isStarved ? undefined : new ArrayBuffer(bytes));
    this.engine = createCacheEngine({ limits, memory: { pageBytes, allocate } });
    this.clusterVersion = clusterVersion;
    this.engine.setClusterVersion(clusterVersion);
  }

  /** Applies a change to a replica, retrying with more memory if it runs out. */
  follow(change: () => void): void {
    try {
      change();
    } catch (error) {
      if (!this.isStarved || (error as Error).name !== "OutOfMemory") throw error;
      this.isStarved = false;
      change();
    }
  }
}
