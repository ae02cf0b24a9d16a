// Sends a sample of this node's reads to the other replicas of their shards. Primaries then base
// eviction on all reads, wherever they were served, and a promoted backup knows which items are
// hot.

import { distantPast, type Instant } from "../../base/time.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { replicasOf, type Shard } from "../../model/shard-map.js";
import type { CacheEngine } from "../../model/shard-store.js";
import type { MemoryMessage } from "./messages.js";

/** Milliseconds between samples. A small one waits longer, since every message wakes a peer. */
const sampleMs = { large: 50, small: 500 };
/** Half of what a sample holds, so that waiting loses no reads. */
const smallSizeMax = 255;

export type ReadSharingOptions = {
  readonly self: NodeId;
  readonly engine: Pick<CacheEngine, "reads">;
  readonly recordOf: (shard: ShardId) => Shard | undefined;
  readonly send: (to: NodeId, message: MemoryMessage) => void;
};

export class ReadSharing {
  readonly #options: ReadSharingOptions;
  #sentAt: Instant = distantPast;

  constructor(options: ReadSharingOptions) {
    this.#options = options;
  }

  tick(now: Instant): void {
    const { self, engine, recordOf, send } = this.#options;
    const { size } = engine.reads;
    const intervalMs = size > smallSizeMax ? sampleMs.large : sampleMs.small;
    if (size === 0 || now - this.#sentAt < intervalMs) return;
    this.#sentAt = now;
    const byNode = new Map<NodeId, { shard: ShardId; hashes: readonly number[] }[]>();
    for (const [shard, hashes] of engine.reads.take()) {
      const record = recordOf(shard);
      // Read replicas in other regions are skipped, since they rarely evict.
      for (const { node } of record === undefined ? [] : replicasOf(record)) {
        if (node === self) continue;
        const part = { shard, hashes };
        if (byNode.get(node)?.push(part) === undefined) byNode.set(node, [part]);
      }
    }
    // ⚑ reads-are-shared
    for (const [node, shards] of byNode) send(node, { kind: "reads", shards });
  }
}
