// Queues the keys that wait for their turn to be loaded from the backing database. The most deeply
// nested loads come first, since they complete work that has begun.

import type { KeyAddress } from "./key-address.js";

type Level = { readonly depth: number; readonly keys: Set<KeyAddress> };

export class LoadQueue {
  readonly #depths = new Map<KeyAddress, number>();
  #levels: readonly Level[] = [];

  get size(): number {
    return this.#depths.size;
  }

  /** Deepest first, and each in arrival order. None is empty. */
  get levels(): readonly Level[] {
    return this.#levels;
  }

  /** -1 if the queue is empty. */
  get deepest(): number {
    return this.#levels[0]?.depth ?? -1;
  }

  depthOf(address: KeyAddress): number | undefined {
    return this.#depths.get(address);
  }

  /** A key keeps its place unless its depth changes. */
  set(address: KeyAddress, depth: number): void {
    if (this.#depths.get(address) === depth) return;
    this.delete(address);
    this.#depths.set(address, depth);
    const level = this.#levels.find((one) => one.depth === depth);
    if (level !== undefined) level.keys.add(address);
    else {
      const added = { depth, keys: new Set([address]) };
      // ⚑ nested-loads-go-first
      this.#levels = [...this.#levels, added].sort((a, b) => b.depth - a.depth);
    }
  }

  delete(address: KeyAddress): void {
    const depth = this.#depths.get(address);
    if (depth === undefined) return;
    this.#depths.delete(address);
    const level = this.#levels.find((one) => one.depth === depth);
    level?.keys.delete(address);
    if (level?.keys.size === 0) this.#levels = this.#levels.filter((one) => one !== level);
  }
}
