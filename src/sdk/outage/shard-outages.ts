// Remembers the shards that nodes have reported unavailable, and probes them in the background.
// Only a primary's response ends an outage: a shard map or a replica's hit proves nothing.

import { CacheError } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import { overlaps, type Range } from "../../model/slot-ranges.js";
import type { Key } from "../item-fields.js";
import type { Router } from "../map/router.js";
import type { ShardView } from "../map/shard-view.js";

/** An item of the shard. The application has used it, so its namespace is probably accessible. */
export type ProbeTarget = { readonly namespace: string; readonly key: Key };

export type ShardOutagesDeps = {
  readonly router: Pick<Router, "map" | "shardOf" | "storedSlot">;
  /** Reads the item from its primary. */
  readonly probe: (target: ProbeTarget) => Promise<unknown>;
  readonly onRecovery: () => void;
};

const probeMs = 250;
const probesMax = 3;

export class ShardOutages {
  readonly #deps: ShardOutagesDeps;
  /** By shard id, in the order of their next probes. */
  readonly #targets = new Map<number, ProbeTarget>();
  /** The primaries that are being probed. Their shards fail together, so they share a probe. */
  readonly #probing = new Set<string | undefined>();
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: ShardOutagesDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#targets.size === 0;
  }

  /** Whether every primary has an unavailable shard. */
  get isTotal(): boolean {
    if (this.isEmpty) return false;
    const failed = new Set([...this.#targets.keys()].map((id) => this.#primaryOf(id)));
    return this.#deps.router.map.shards.every(({ primary }) => failed.has(primary?.node));
  }

  has(slot: Slot): boolean {
    return this.#targets.has(this.#deps.router.shardOf(slot)?.id ?? -1);
  }

  hasAll(slots: readonly Range[]): boolean {
    const isUsable = (shard: ShardView): boolean =>
      !this.#targets.has(shard.id) && overlaps(slots, shard.slots);
    return !this.isEmpty && !this.#deps.router.map.shards.some(isUsable);
  }

  add(target: ProbeTarget): void {
    const shard = this.#shardOf(target);
    if (shard === undefined) return;
    this.#targets.set(shard.id, target);
    this.#schedule();
  }

  /** Records a response from the primary of a slot. */
  recordResponse(slot: Slot): void {
    const id = this.#deps.router.shardOf(slot)?.id ?? -1;
    if (this.#targets.has(id)) this.#end(id);
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#targets.clear();
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.isEmpty) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#probeNext();
      this.#schedule();
    }, probeMs);
    this.#timer.unref();
  }

  #probeNext(): void {
    for (const [id, target] of [...this.#targets]) {
      if (this.#probing.size >= probesMax) return;
      if (!this.#probing.has(this.#primaryOf(id))) void this.#probe(id, target);
    }
  }

  async #probe(id: number, target: ProbeTarget): Promise<void> {
    const primary = this.#primaryOf(id);
    this.#probing.add(primary);
    this.#targets.delete(id);
    this.#targets.set(id, target);
    // After a permanent error, such as a revoked role, the application's calls must see it too.
    const hasEnded = await this.#deps.probe(target).then(
      () => true,
      (error: unknown) => !(error instanceof CacheError && error.retryable),
    );
    this.#probing.delete(primary);
    if (hasEnded || this.#shardOf(target)?.id !== id) this.#end(id);
  }

  /** If another shard of that primary is still unavailable, its next call is rejected at once. */
  #end(id: number): void {
    const primary = this.#primaryOf(id);
    for (const other of this.#targets.keys()) {
      if (this.#primaryOf(other) === primary) this.#targets.delete(other);
    }
    this.#probeNext();
    this.#deps.onRecovery();
  }

  #shardOf({ namespace, key }: ProbeTarget): ShardView | undefined {
    const { router } = this.#deps;
    return router.shardOf(router.storedSlot(namespace, key));
  }

  #primaryOf(id: number): string | undefined {
    return this.#deps.router.map.shards[id]?.primary?.node;
  }
}
