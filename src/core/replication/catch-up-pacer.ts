// Limits the catch-up data that one process sends, over all its shards. Otherwise a node that
// became primary of everything would encode the whole cache at once and lose its leases.

import { getOrCreate } from "../../base/maps.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { RemoteWindow } from "./remote-window.js";

/** Bytes per refill interval (25 ms). */
export type CatchUpPace = {
  /** The initial allowance, which is small because many shards may start at once. */
  readonly first: number;
  /** The maximum, used while no other work is slowed down. */
  readonly max: number;
  /** The minimum under overload, so that a move eventually finishes. */
  readonly min: number;
};

const kib = 1024;

/** 40 MiB a second at first, and up to 160, which saturates the sender's CPU. */
const defaultPace: CatchUpPace = { first: 1024 * kib, max: 4096 * kib, min: 128 * kib };

/** The additive increase per refill, as a fraction of the initial allowance. */
const step = 1 / 16;

/** The growth factor of the resynchronization rate until the first sign of overload. */
const growth = 1.25;

/** A token bucket of bytes whose capacity is one refill. */
export class CatchUpPacer {
  readonly #pace: CatchUpPace;
  #allowance: number;
  /** The current refill. */
  #bytes: number;
  /** The slow-start threshold for resynchronization: the rate after the last backoff. */
  #slowStartThreshold: number;
  #isUsed = false;
  readonly #remoteWindows = new Map<NodeId, RemoteWindow>();
  /** Whether a shard's catch-up to a node is paused for lack of memory. */
  isPaused: (node: NodeId, shard: ShardId) => boolean = () => false;
  /** Whether there is time to read a chunk now. If not, the driver runs the replica again later. */
  takeTurn: (node: NodeId, shard: ShardId) => boolean = () => true;

  constructor(pace = defaultPace) {
    this.#pace = pace;
    this.#bytes = pace.first;
    this.#allowance = pace.first;
    this.#slowStartThreshold = pace.max;
  }

  /** Whether another chunk may be sent; the last one may overdraw. */
  get hasAllowance(): boolean {
    return this.#allowance > 0;
  }

  /** The window that all scans to a node in another region share. */
  windowTo(node: NodeId): RemoteWindow {
    return getOrCreate(this.#remoteWindows, node, () => new RemoteWindow());
  }

  /** Forgets a removed node. */
  forget(node: NodeId): void {
    this.#remoteWindows.delete(node);
  }

  spend(bytes: number): void {
    this.#allowance -= bytes;
    this.#isUsed = true;
  }

  /**
   * Grants the next allowance, minus any overdraft. It grows quickly until clients are affected,
   * halves under overload, and then grows slowly to avoid bursts. While idle it decays just as
   * slowly to the initial value, since a move's next shard soon follows.
   */
  refill(overloaded = false): void {
    const { first, max, min } = this.#pace;
    const change = step * first;
    if (overloaded) {
      this.#bytes = Math.max(min, this.#bytes / 2);
      this.#slowStartThreshold = this.#bytes;
    } else if (this.#isUsed || this.#bytes < first) {
      const next =
        this.#bytes < this.#slowStartThreshold ? this.#bytes * growth : this.#bytes + change;
      this.#bytes = Math.min(max, next);
    } else {
      this.#bytes = Math.max(first, this.#bytes - change);
      if (this.#bytes === first) this.#slowStartThreshold = max;
    }
    this.#isUsed = false;
    this.#allowance = Math.min(this.#allowance + this.#bytes, this.#bytes);
  }
}
