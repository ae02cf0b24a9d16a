// Tracks the fraction of their budgets that shards may use under memory pressure. Every replication
// frame carries the sender's fraction. Only primaries evict, so each uses the lowest fraction among
// its replicas.

import type { NodeId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";

/** The parts of their shares, above 0 and at most 1, that processes have memory for. */
export class Allowances {
  /** The value of this process. */
  own = 1;
  /** The values of peers that are short of memory. */
  readonly #peers = new Map<NodeId, number>();

  /** Whether any process is short of memory. */
  get areShort(): boolean {
    return this.own < 1 || this.#peers.size > 0;
  }

  learn(peer: NodeId, part: number): void {
    if (part < 1) this.#peers.set(peer, part);
    else this.#peers.delete(peer);
  }

  /** The part that a shard with these copies may fill. One of them is here. */
  of(copies: readonly Member[]): number {
    let least = this.own;
    // ⚑ least-memory-counts
    for (const { node } of copies) least = Math.min(least, this.#peers.get(node) ?? 1);
    return least;
  }
}
