// A simulated week of changing value sizes: memory must not stay assigned to unused size classes.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { Arena } from "../../../../src/core/cache/memory/arena.js";

const pageBytes = 64 * 1024;
const liveBytes = 8 * 1024 * 1024;
const itemBytes = 48;

/** Items that store their index in a list, so that they can be replaced at random. */
class Cache {
  readonly arena = new Arena({ pageBytes });
  readonly #items: number[] = [];
  readonly #random = new Random(1);
  moves = 0;
  frees = 0;

  /** Adds an item, and evicts random items until the total size is no larger than before. */
  set(valueBytes: number): void {
    this.#assign(this.arena.allocate(itemBytes + valueBytes), this.#items.length);
    while (this.arena.usedBytes > liveBytes) this.#evict();
  }

  /** Moves as many slots as were freed, plus `more`. */
  compact(more: number): number {
    const moved = this.arena.compact(this.frees - this.moves + more, (from, to) => {
      this.#assign(to, this.#indexOf(from) ?? -1);
    });
    this.moves += moved;
    return moved;
  }

  check(): void {
    this.arena.checkInvariants();
    const lost = this.#items.filter((slot, index) => this.#indexOf(slot) !== index);
    expect(lost).toEqual([]);
  }

  #evict(): void {
    const index = this.#random.between(0, this.#items.length - 1);
    const slot = this.#items[index] ?? 0;
    const last = this.#items.pop() ?? 0;
    if (last !== slot) this.#assign(last, index);
    this.arena.free(slot);
    this.frees++;
  }

  #assign(slot: number, index: number): void {
    this.#items[index] = slot;
    const words = this.arena.words[slot >>> 22];
    if (words !== undefined) words[(slot & 0x3fffff) << 1] = index;
  }

  #indexOf(slot: number): number | undefined {
    return this.arena.words[slot >>> 22]?.[(slot & 0x3fffff) << 1];
  }
}

it("stays within 5 % of live data plus a few pages as value sizes change", () => {
  const cache = new Cache();
  let max = 0;
  for (const valueBytes of [64, 4096, 200, 1000, 64, 3000, 200]) {
    for (let written = 0; written < 1.5 * liveBytes; written += itemBytes + valueBytes) {
      cache.set(valueBytes);
      cache.compact(0);
      max = Math.max(max, cache.arena.heldBytes);
    }
    while (cache.compact(1000) > 0);
    const { heldBytes, usedBytes } = cache.arena;
    expect(usedBytes).toBeGreaterThan(0.99 * liveBytes);
    expect(heldBytes - usedBytes).toBeLessThan(usedBytes / 20 + 6 * pageBytes);
    cache.check();
  }
  expect(max).toBeLessThan(1.12 * liveBytes);
});
