// The arena against a reference model under random operations, including out-of-memory conditions.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { Arena } from "../../../../src/core/cache/memory/arena.js";

const pageBytes = 1024;

type Step =
  | { do: "allocate"; bytes: number; count: number }
  | { do: "free" | "compact"; count: number }
  | { do: "memory"; exists: boolean };

const count = fc.integer({ min: 1, max: 400 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant("allocate" as const),
      bytes: fc.integer({ min: 0, max: 72 }),
      count,
    }),
  },
  { weight: 4, arbitrary: fc.record({ do: fc.constantFrom("free", "compact"), count }) },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constant("memory" as const), exists: fc.boolean() }),
  },
);

/** An arena, and the byte that each of its slots was filled with. */
class ArenaFixture {
  readonly arena: Arena;
  readonly #slots = new Map<number, number>();
  readonly #random = new Random(7);
  #hasMemory = true;

  constructor(bytesMax: number) {
    const allocate = (bytes: number) => (this.#hasMemory ? new ArrayBuffer(bytes) : undefined);
    this.arena = new Arena({ pageBytes, bytesMax, allocate });
  }

  run(one: Step): void {
    if (one.do === "allocate") {
      for (let i = 0; i < one.count; i++) this.#allocate(one.bytes);
    } else if (one.do === "compact") {
      expect(this.compact(one.count)).toBeLessThanOrEqual(one.count);
    } else if (one.do === "memory") {
      this.#hasMemory = one.exists;
    } else {
      this.#free(one.count);
    }
  }

  compact(slotsMax: number): number {
    return this.arena.compact(slotsMax, (from, to) => {
      const fillByte = this.#slots.get(from) ?? 0;
      const isCorrect =
        isFilledWith(this.#bytes(from), fillByte) && isFilledWith(this.#bytes(to), fillByte);
      if (!isCorrect || this.#slots.has(to)) expect.fail(`${from} was not moved to ${to}`);
      this.#slots.delete(from);
      this.#slots.set(to, fillByte);
    });
  }

  compactToEnd(): void {
    for (let calls = 0; this.compact(100) > 0; calls++) expect(calls).toBeLessThan(200);
  }

  check(): void {
    this.arena.checkInvariants();
    let used = 0;
    for (const [slot, fillByte] of this.#slots) {
      used += this.arena.slotBytes(slot);
      if (!isFilledWith(this.#bytes(slot), fillByte))
        expect.fail(`slot ${slot} has lost its contents`);
    }
    expect(this.arena.usedBytes).toBe(used);
  }

  #allocate(bytes: number): void {
    const slot = this.arena.allocate(bytes);
    if (slot === 0) return;
    if (this.#slots.has(slot)) expect.fail(`slot ${slot} was given twice`);
    if (this.arena.slotBytes(slot) < bytes) expect.fail(`slot ${slot} is too small`);
    this.#slots.set(slot, this.#fill(this.#bytes(slot)));
  }

  /** Frees up to `count` random slots. */
  #free(count: number): void {
    const slots = [...this.#slots.keys()];
    for (let left = slots.length; left > Math.max(0, slots.length - count); left--) {
      const at = this.#random.between(0, left - 1);
      const slot = slots[at] ?? 0;
      slots[at] = slots[left - 1] ?? 0;
      this.arena.free(slot);
      this.#slots.delete(slot);
    }
  }

  #bytes(slot: number): Uint8Array {
    const start = (slot & 0x3fffff) * 8;
    const region = this.arena.bytes[slot >>> 22] ?? new Uint8Array();
    return region.subarray(start, start + this.arena.slotBytes(slot));
  }

  #fill(bytes: Uint8Array): number {
    const fillByte = this.#random.between(1, 255);
    bytes.fill(fillByte);
    return fillByte;
  }
}

function isFilledWith(bytes: Uint8Array, fillByte: number): boolean {
  for (const byte of bytes) if (byte !== fillByte) return false;
  return bytes.length > 0;
}

describe("an arena", () => {
  it("preserves slot contents and its limit, even when out of memory", () => {
    const bounds = fc.integer({ min: 0, max: 200 * pageBytes });
    fc.assert(
      fc.property(bounds, fc.array(step, { maxLength: 40, size: "max" }), (bytesMax, steps) => {
        const world = new ArenaFixture(bytesMax);
        for (const one of steps) {
          world.run(one);
          world.check();
          expect(world.arena.heldBytes).toBeLessThanOrEqual(bytesMax);
        }
        world.compactToEnd();
      }),
      { numRuns: 40 },
    );
  });

  it("finishes compaction with little overhead after any history", () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
        const world = new ArenaFixture(Number.POSITIVE_INFINITY);
        for (const one of steps) world.run(one);
        world.run({ do: "memory", exists: true });
        world.compactToEnd();
        world.check();
        const { heldBytes, usedBytes } = world.arena;
        expect(heldBytes - usedBytes).toBeLessThanOrEqual(usedBytes / 20 + 10 * pageBytes);
      }),
      { numRuns: 40 },
    );
  });
});
