// Arena memory use: low fragmentation, allocation on demand, release when unused, and the limit.
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { Arena } from "../../../../src/core/cache/memory/arena.js";

const pageBytes = 4096;

function allocateMany(arena: Arena, bytes: number, count: number): number[] {
  return Array.from({ length: count }, () => arena.allocate(bytes));
}

/** Compacts fully, and returns the slots' new handles. */
function compactFully(arena: Arena, slots: readonly number[]): number[] {
  const indexes = new Map(slots.map((slot, index) => [slot, index]));
  const moved = [...slots];
  const move = (from: number, to: number) => {
    const index = indexes.get(from) ?? expect.fail(`${from} is not in use`);
    indexes.delete(from);
    indexes.set(to, index);
    moved[index] = to;
  };
  while (arena.compact(50, move) > 0);
  return moved;
}

describe("an arena with preallocated regions", () => {
  const regionBytes = 128 * pageBytes;
  const limitedArena = (buffersMax: number) => {
    const regions: ArrayBuffer[] = [];
    const allocate = (bytes: number) => {
      if (bytes < regionBytes) return new ArrayBuffer(bytes);
      if (regions.length === buffersMax) return undefined;
      regions.push(new ArrayBuffer(bytes));
      return regions.at(-1);
    };
    const arena = new Arena({ pageBytes, bytesMax: 4 * regionBytes, allocate, preallocates: true });
    return { arena, regions };
  };

  it("allocates no large region while filling, and replaces released ones", () => {
    const { arena, regions } = limitedArena(100);
    expect([regions.length, arena.heldBytes]).toEqual([4, 0]);
    for (let round = 0; round < 3; round++) {
      const before = regions.length;
      const slots = allocateMany(arena, 256, (4 * regionBytes) / 256);
      expect(slots).not.toContain(0);
      expect(regions).toHaveLength(before);
      for (const slot of slots) arena.free(slot);
      compactFully(arena, []);
      arena.checkInvariants();
      expect(regions.length).toBeGreaterThan(before);
      expect(regions.filter(({ byteLength }) => byteLength > 0)).toHaveLength(4);
    }
  });

  it("works with as much memory as the system provides", () => {
    const { arena } = limitedArena(1);
    expect(allocateMany(arena, 256, (2 * regionBytes) / 256)).not.toContain(0);
    expect(arena.allocate(256)).toBe(0);
  });
});

describe("an arena", () => {
  it("wastes at most 4 % of a page whatever the size of its slots", () => {
    const { slotBytesMax } = new Arena();
    expect(slotBytesMax).toBe(18 * 1024);
    let bytes = 1;
    while (bytes <= slotBytesMax) {
      const arena = new Arena();
      const size = arena.slotBytes(arena.allocate(bytes));
      let used = size;
      for (; arena.heldBytes === 256 * 1024; used += size) arena.allocate(bytes);
      expect((used - size) / (256 * 1024), `slots of ${size}`).toBeGreaterThan(0.96);
      bytes = size + 1;
    }
  });

  it("allocates nothing at first, then one page, then doubles", () => {
    const regionPages: number[] = [];
    const allocate = (bytes: number) => {
      regionPages.push(bytes / pageBytes);
      return new ArrayBuffer(bytes);
    };
    const arena = new Arena({ pageBytes, allocate });
    expect(regionPages).toEqual([]);
    expect(arena.heldBytes).toBe(0);
    allocateMany(arena, 256, 16 * 400);
    expect(regionPages).toEqual([1, 1, 2, 4, 8, 16, 32, 64, 128, 128, 128]);
    expect(arena.heldBytes).toBe(400 * pageBytes);
  });

  it("releases all but a few pages when all slots are free", () => {
    const arena = new Arena({ pageBytes });
    for (const slot of allocateMany(arena, 256, 16 * 500)) arena.free(slot);
    expect(arena.usedBytes).toBe(0);
    expect(arena.heldBytes).toBeLessThanOrEqual(4 * pageBytes);
    expect(Math.max(...arena.bytes.map((region) => region.length))).toBeLessThan(5 * pageBytes);
  });

  it("releases a region without waiting for garbage collection", () => {
    const buffers: ArrayBuffer[] = [];
    const allocate = (bytes: number) => {
      const buffer = new ArrayBuffer(bytes);
      buffers.push(buffer);
      return buffer;
    };
    const arena = new Arena({ pageBytes, allocate });
    for (const slot of allocateMany(arena, 100, 2000)) arena.free(slot);
    const bytesLeft = buffers.reduce((sum, buffer) => sum + buffer.byteLength, 0);
    expect(buffers.length).toBeGreaterThan(3);
    expect(bytesLeft).toBe(arena.heldBytes);
  });

  it("releases memory when the remaining slots are fragmented", () => {
    const arena = new Arena({ pageBytes });
    const random = new Random(1);
    const survivors = allocateMany(arena, 100, 30_000).filter((slot) => {
      if (random.chance(0.1)) return true;
      arena.free(slot);
      return false;
    });
    expect(arena.heldBytes).toBeGreaterThan(5 * arena.usedBytes);
    const moved = compactFully(arena, survivors);
    expect(arena.heldBytes).toBeLessThan(1.05 * arena.usedBytes + 6 * pageBytes);
    for (const slot of moved) arena.free(slot);
    expect(arena.usedBytes).toBe(0);
  });

  it("moves nothing when there is nothing to gain", () => {
    const arena = new Arena({ pageBytes });
    const slots = allocateMany(arena, 100, 1000);
    for (const slot of slots.splice(500, 20)) arena.free(slot);
    expect(compactFully(arena, slots)).toEqual(slots);
  });

  it("does not compact a region whose contents fit nowhere else", () => {
    const arena = new Arena({ pageBytes, bytesMax: 100 * pageBytes });
    const slots = allocateMany(arena, 256, 1600);
    for (const slot of slots.splice(0, 16 * 64)) arena.free(slot);
    allocateMany(arena, 288, 14 * 59);
    for (const slot of slots.splice(0, 16 * 10)) arena.free(slot);
    expect(compactFully(arena, slots)).toEqual(slots);
  });

  it("does not compact when the system cannot provide enough memory", () => {
    let bytesMax = Number.POSITIVE_INFINITY;
    const allocate = (bytes: number) => (bytes > bytesMax ? undefined : new ArrayBuffer(bytes));
    const arena = new Arena({ pageBytes, allocate });
    const slots = allocateMany(arena, 256, 1600);
    for (const slot of slots.splice(0, 16 * 74)) arena.free(slot);
    bytesMax = 2 * pageBytes;
    expect(compactFully(arena, slots)).toEqual(slots);
    bytesMax = Number.POSITIVE_INFINITY;
    expect(compactFully(arena, slots)).not.toEqual(slots);
    expect(arena.heldBytes).toBe(arena.usedBytes);
  });

  it("fills the fuller of two pages", () => {
    const arena = new Arena({ pageBytes });
    const slots = allocateMany(arena, 256, 32);
    for (const slot of slots.slice(5, 6)) arena.free(slot);
    for (const slot of slots.slice(16, 30)) arena.free(slot);
    expect(arena.allocate(256)).toBe(slots[5]);
  });

  it("reuses free pages before growing", () => {
    const arena = new Arena({ pageBytes });
    const slots = allocateMany(arena, 256, 16 * 228);
    for (const slot of slots.slice(16 * 70, 16 * 74)) arena.free(slot);
    allocateMany(arena, 1, 128 * 4);
    expect(arena.heldBytes).toBe(228 * pageBytes);
  });

  it.each([
    ["pages", (index: number) => index % 4 === 0],
    ["regions", (index: number) => (index >> 4) % 4 === 0],
  ])("uses all of the %s being compacted before reporting out of memory", (_, isFreed) => {
    const arena = new Arena({ pageBytes, bytesMax: 100 * pageBytes });
    const slots = allocateMany(arena, 256, 1600);
    expect(arena.allocate(256)).toBe(0);
    for (const [index, slot] of slots.entries()) if (isFreed(index)) arena.free(slot);
    expect(arena.compact(5, () => {})).toBe(5);
    expect(allocateMany(arena, 256, 400)).not.toContain(0);
    expect(arena.allocate(256)).toBe(0);
    arena.checkInvariants();
  });

  it("rejects invalid calls", () => {
    expect(() => new Arena({ pageBytes: 3000 })).toThrow("a page is a power of two");
    const arena = new Arena({ pageBytes });
    const slot = arena.allocate(40);
    arena.allocate(40);
    arena.free(slot);
    expect(() => arena.free(slot)).toThrow("a slot that is freed is in use");
    expect(() => arena.allocate(arena.slotBytesMax + 1)).toThrow("a slot is at most slotBytesMax");
  });
});
