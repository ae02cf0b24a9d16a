// Large, multi-piece items under random operations and compaction: contents stay intact, and memory
// use stays close to the accounted size.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hashRange } from "../../../../src/base/hash.js";
import { Random } from "../../../../src/base/random.js";
import type { StoredFields } from "../../../../src/core/cache/item/item-extras.js";
import { ItemLayout } from "../../../../src/core/cache/item/item-layout.js";
import { metadataOf } from "../../../../src/core/cache/item/item-parts.js";
import { Arena } from "../../../../src/core/cache/memory/arena.js";

const seed = 42;

/** The items of one owner, with what was written to each. */
class LayoutFixture {
  readonly arena: Arena;
  readonly layout: ItemLayout;
  readonly items = new Map<number, { readonly key: Uint8Array; readonly fields: StoredFields }>();
  /** The total footprint. */
  charged = 0;
  readonly #random = new Random(3);
  readonly #noise = Uint8Array.from({ length: 4096 }, () => this.#random.between(0, 255));
  #written = 0;

  constructor(options: ConstructorParameters<typeof Arena>[0]) {
    this.arena = new Arena(options);
    this.layout = new ItemLayout(this.arena);
    this.layout.seedOwner(1, seed);
  }

  /** Returns false if there is no memory. */
  add(keyBytes: number, valueBytes: number, tags: readonly string[]): boolean {
    const version = ++this.#written;
    const [key, value] = [this.#bytes(keyBytes), this.#bytes(valueBytes)];
    const times = { expiresAt: 5, graceMs: tags.length, sourceVersion: 0 };
    const fields = { value, version, stamp: version, ...times, tags, insync: false } as never;
    const item = this.layout.create(1, key, fields, version as never);
    if (item === 0) return false;
    this.items.set(item, { key, fields });
    this.charged += this.layout.bytes(item);
    return true;
  }

  /** Frees a random item. */
  free(): void {
    const item = [...this.items.keys()][this.#random.between(0, this.items.size - 1)];
    if (item === undefined) return;
    this.charged -= this.layout.bytes(item);
    this.layout.free(item);
    this.items.delete(item);
  }

  compact(slotsMax: number): number {
    return this.arena.compact(slotsMax, (from, to) => {
      if (!this.layout.onMoved(from, to)) return;
      const original = this.items.get(from) ?? expect.fail(`${from} is no item`);
      this.items.delete(from);
      this.items.set(to, original);
    });
  }

  check(): void {
    this.arena.checkInvariants();
    for (const [item, { key, fields }] of this.items) {
      expect(this.layout.computeHash(item)).toBe(hashRange(key, 0, key.length, seed));
      expect(this.layout.matches(item, 1, key, 0)).toBe(true);
      const actual = { value: this.layout.value(item), ...metadataOf(this.layout, item) };
      expect(isEqual(actual.value, fields.value) && isEqual(this.layout.key(item), key)).toBe(true);
      expect({ ...actual, value: "" }).toEqual({ ...fields, value: "" });
      if (fields.tags.length === 0) continue;
      this.layout.setCheckedAt(item, fields.version);
      expect(this.layout.checkedAt(item)).toBe(fields.version);
    }
  }

  #bytes(length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length; at += this.#noise.length) {
      const from = this.#random.between(0, 255);
      bytes.set(this.#noise.subarray(from, from + length - at), at);
    }
    return bytes;
  }
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

const add = fc.record({
  do: fc.constant("add" as const),
  key: fc.integer({ min: 1, max: 600 }),
  value: fc.integer({ min: 0, max: 4000 }),
  tags: fc.constantFrom([], [], ["a"], ["one", "two"]),
});
const other = fc.record({ do: fc.constantFrom("free" as const, "compact" as const) });

describe("large items", () => {
  it("keep key, value and tags when their pieces are relocated", () => {
    const bytesMax = 60 * 1024;
    fc.assert(
      fc.property(fc.array(fc.oneof(add, other), { size: "max", maxLength: 120 }), (steps) => {
        const world = new LayoutFixture({ pageBytes: 1024, bytesMax });
        for (const one of steps) {
          if (one.do === "add") world.add(one.key, one.value, one.tags);
          else if (one.do === "free") world.free();
          else world.compact(20);
        }
        while (world.compact(100) > 0);
        world.check();
        while (world.items.size > 0) world.free();
        expect(world.arena.usedBytes).toBe(0);
      }),
      { numRuns: 60 },
    );
  });

  it("use little more than their accounted size as sizes change", () => {
    // The page size of a node with this little memory.
    const pageBytes = 32 * 1024;
    const world = new LayoutFixture({ pageBytes });
    const liveBytes = 16 * 1024 * 1024;
    for (const valueBytes of [100_000, 20_000, 300_000, 2_000_000, 18_500]) {
      for (let written = 0; written < 1.5 * liveBytes; written += valueBytes) {
        expect(world.add(10, valueBytes - (written % 999), [])).toBe(true);
        while (world.charged > liveBytes) world.free();
        world.compact(100);
      }
      while (world.compact(1000) > 0);
      expect(world.charged).toBeGreaterThan(0.8 * liveBytes);
      expect(world.arena.heldBytes).toBeLessThan(1.05 * world.charged + 6 * pageBytes);
    }
    world.check();
  });
});
