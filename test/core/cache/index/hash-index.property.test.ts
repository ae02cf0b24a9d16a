// The hash index against a Map under random operations: lookups find every item, a scan returns
// each surviving item once, and expired items are found in bounded steps.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import type { Handle } from "../../../../src/core/cache/eviction/item-access.js";
import { HashIndex } from "../../../../src/core/cache/index/hash-index.js";
import { SegmentTable } from "../../../../src/core/cache/index/segment-table.js";

const hour = 3_600_000;
const hashes = 2 ** 32;

type Row = { hash: number; expiresAt: number };

/** The distribution of random hashes: uniform, or so clustered that tags and hashes collide. */
type HashDistribution = "all" | "near" | "one";

/** An index, its items by handle, and a scan that continues between other operations. */
class IndexFixture {
  readonly rows = new Map<Handle, Row>();
  readonly table: SegmentTable;
  readonly index: HashIndex;
  readonly #random: Random;
  #next = 1;
  now = 0;
  #cursor = 0;
  /** Items present since the scan began, by original handle, with their visit counts. */
  #survivors = new Map<Handle, { times: number }>();

  constructor(seed: number, table = new SegmentTable()) {
    const computeHash = (item: Handle) => this.row(item).hash;
    const endsAt = (item: Handle) => this.row(item).expiresAt;
    this.table = table;
    this.index = new HashIndex({ computeHash, endsAt }, table);
    this.#random = new Random(seed);
  }

  row(item: Handle): Row {
    const row = this.rows.get(item);
    if (row === undefined) throw new Error(`item ${item} was removed`);
    return row;
  }

  #hash(distribution: HashDistribution): number {
    if (distribution === "one") return 0x9234_5678;
    return distribution === "near"
      ? 0xffff_0000 + this.#random.between(0, 3000)
      : this.#random.between(0, hashes - 1);
  }

  add(count: number, distribution: HashDistribution, ttl: number): void {
    for (let i = 0; i < count; i++) {
      const item = this.#next++;
      const hash = this.#hash(distribution);
      const expiresAt = ttl === 0 ? 0 : this.now + this.#random.between(1, ttl);
      this.rows.set(item, { hash, expiresAt });
      this.index.add(hash, item, expiresAt);
    }
  }

  sample(share: number): Handle[] {
    return [...this.rows.keys()].filter(() => this.#random.between(0, 99) < share);
  }

  remove(item: Handle): void {
    this.index.remove(this.row(item).hash, item);
    this.rows.delete(item);
    this.#survivors.delete(item);
  }

  move(item: Handle): void {
    const to = this.#next++;
    const row = this.row(item);
    this.rows.set(to, row);
    this.index.onMoved(row.hash, item, to);
    this.rows.delete(item);
    const seen = this.#survivors.get(item);
    if (seen !== undefined) this.#survivors.set(to, seen);
    this.#survivors.delete(item);
  }

  touch(item: Handle, ttl: number): void {
    const row = this.row(item);
    row.expiresAt = ttl === 0 ? 0 : this.now + ttl;
    this.index.setExpiry(row.hash, item, row.expiresAt);
  }

  walk(steps: number): void {
    const out: Handle[] = [];
    for (let i = 0; i < steps; i++) {
      if (this.#cursor === 0) {
        this.#survivors = new Map([...this.rows.keys()].map((item) => [item, { times: 0 }]));
      }
      const max = this.#random.pick([1, 60, Number.POSITIVE_INFINITY]);
      const to = this.index.range(this.#cursor, out, max);
      let before = this.#cursor;
      for (const item of out) {
        const { hash } = this.row(item);
        if (hash < before || hash >= to) throw new Error(`${hash} is out of order`);
        before = hash;
      }
      for (const item of out) {
        const seen = this.#survivors.get(item);
        if (seen !== undefined) seen.times++;
      }
      this.#cursor = to % hashes;
      if (to < hashes) continue;
      const times = new Set([...this.#survivors.values()].map((seen) => seen.times));
      expect([...times].filter((one) => one !== 1)).toEqual([]);
    }
  }

  /** Advances time and frees expired items, a few at a time. */
  expire(ms: number, max: number): void {
    this.now += ms;
    let dead = 0;
    for (const row of this.rows.values()) if (this.#isDead(row)) dead++;
    if (this.index.hasDue(this.now)) expect(dead).toBeGreaterThan(0);
    const limits = { max, slotsMax: 2000 };
    const callsMax = 100 + (2 * this.rows.size) / max;
    for (let calls = 0; dead > 0; calls++) {
      expect(calls).toBeLessThan(callsMax);
      const visited: Handle[] = [];
      const count = this.index.visitDue(this.now, limits, (item) => {
        if (!this.#isDead(this.row(item))) throw new Error(`${item} has not expired`);
        visited.push(item);
        // An item that is not removed is returned again.
        if (this.#random.between(0, 9) === 0) return;
        this.remove(item);
        dead--;
      });
      expect(visited.length).toBe(count);
      expect(count).toBeLessThanOrEqual(max);
      expect(new Set(visited).size).toBe(count);
    }
  }

  #isDead({ expiresAt }: Row): boolean {
    return expiresAt !== 0 && expiresAt <= this.now;
  }

  check(): void {
    this.index.checkInvariants();
    expect(this.index.size).toBe(this.rows.size);
    for (const [item, { hash }] of this.rows) {
      let candidate = this.index.seek(hash);
      while (candidate !== item && candidate !== 0) candidate = this.index.next();
      if (candidate !== item) throw new Error(`the index does not find ${item}`);
    }
  }
}

const share = fc.constantFrom(1, 10, 50, 95);
const ttl = fc.constantFrom(0, 500, 20_000, hour, 30 * hour, 2000 * hour);
const step: fc.Arbitrary<(world: IndexFixture) => void> = fc.oneof(
  fc
    .tuple(
      fc.constantFrom(1, 30, 1500, 2500),
      fc.constantFrom<HashDistribution>("all", "all", "near", "one"),
      ttl,
    )
    .map(([count, distribution, ms]) => {
      const max = distribution === "one" ? Math.min(count, 200) : count;
      return (world: IndexFixture) => world.add(max, distribution, ms);
    }),
  share.map((percent) => (world: IndexFixture) => {
    for (const item of world.sample(percent)) world.remove(item);
  }),
  share.map((percent) => (world: IndexFixture) => {
    for (const item of world.sample(percent)) world.move(item);
  }),
  fc.tuple(share, ttl).map(([percent, ms]) => (world: IndexFixture) => {
    for (const item of world.sample(percent)) world.touch(item, ms);
  }),
  fc.constantFrom(1, 3, 10).map((steps) => (world: IndexFixture) => world.walk(steps)),
  fc.tuple(fc.constantFrom(0, 900, 30_000, hour, 25 * hour), fc.constantFrom(40, 500)).map(
    ([ms, max]) =>
      (world: IndexFixture) =>
        world.expire(ms, max),
  ),
);

describe("the hash index", () => {
  it("matches a Map, scans in order and finds expired items", () => {
    const steps = fc.array(step, { maxLength: 15, size: "max" });
    fc.assert(
      fc.property(fc.nat(), steps, (seed, all) => {
        const world = new IndexFixture(seed);
        for (const one of all) {
          one(world);
          world.check();
        }
      }),
      { numRuns: 12 },
    );
  });

  it("isolates shards that share pages, and frees one without scanning the other", () => {
    const steps = fc.array(fc.tuple(fc.boolean(), step), { maxLength: 20, size: "max" });
    fc.assert(
      fc.property(fc.nat(), steps, (seed, all) => {
        const retained = new IndexFixture(seed);
        const dropped = new IndexFixture(seed + 1, retained.table);
        for (const [isDropped, one] of all) one(isDropped ? dropped : retained);
        dropped.check();
        const out: Handle[] = [];
        for (let from = 0; from < hashes; retained.add(20, "all", 0)) {
          from = dropped.index.drop(from, out);
          for (const item of out) expect(dropped.rows.delete(item)).toBe(true);
        }
        expect(dropped.rows.size).toBe(0);
        retained.check();
        for (const item of retained.sample(100)) retained.remove(item);
        expect(retained.table.count).toBe(1);
      }),
      { numRuns: 8 },
    );
  });

  it("scans in batches of the requested size", () => {
    const world = new IndexFixture(3);
    world.add(20_000, "all", 0);
    const out: Handle[] = [];
    let steps = 0;
    for (let from = 0; from < hashes; steps++) {
      from = world.index.range(from, out, 100);
      expect(out.length).toBeLessThan(110);
    }
    expect(steps).toBeLessThan(230);
  });

  it("detects an expiry within two seconds, however long the TTL", () => {
    for (const ttlMs of [1, 5000, 17 * hour, 20 * hour, 500 * hour]) {
      const world = new IndexFixture(1);
      world.add(1, "all", 1);
      const [item = 0] = world.rows.keys();
      world.touch(item, ttlMs);
      const tickMs = Math.max(1, Math.min(ttlMs / 7, hour));
      for (let now = 0; now < ttlMs; now += tickMs) expect(world.index.hasDue(now)).toBe(false);
      expect(world.index.hasDue(ttlMs + 2000)).toBe(true);
    }
  });

  it.each([false, true])("inserts in hash order without long probes (a copy: %s)", (isCopy) => {
    const random = new Random(3);
    const sorted = Uint32Array.from({ length: 50_000 }, () => random.float() * hashes).sort();
    // Clients go on writing while a replica is copied.
    const isWrite = (at: number): boolean => !isCopy || at % 100 === 0;
    if (isCopy)
      for (let at = 0; at < sorted.length; at += 100) sorted[at] = random.float() * hashes;
    const table = new SegmentTable();
    const items = { computeHash: (item: Handle) => sorted[item - 1] ?? 0, endsAt: () => 0 };
    const index = new HashIndex(items, table);
    const { regionOf } = SegmentTable.prototype;
    let pagesSeen = 0;
    SegmentTable.prototype.regionOf = function counted(...args) {
      pagesSeen++;
      return regionOf.apply(this, args);
    };
    try {
      for (const [at, hash] of sorted.entries())
        index.add(hash, (at + 1) as Handle, 0, !isWrite(at));
    } finally {
      SegmentTable.prototype.regionOf = regionOf;
    }
    expect(pagesSeen / sorted.length).toBeLessThan(1.5);
    expect(table.bytes).toBeLessThan(sorted.length * 11);
    index.checkInvariants();
  });

  it("finds items that expire together in bounded steps and frees their slots", () => {
    const world = new IndexFixture(2);
    world.add(50_000, "all", 0);
    const bytes = world.table.bytes;
    for (const item of world.rows.keys()) world.touch(item, 60_000);
    world.now = 60_000;
    const limits = { max: 500, slotsMax: 4000 };
    let calls = 0;
    while (world.rows.size > 0) {
      const count = world.index.visitDue(world.now, limits, (item) => world.remove(item));
      expect(count).toBeLessThanOrEqual(limits.max);
      expect(++calls).toBeLessThan(150);
    }
    expect(bytes).toBeLessThan(50_000 * 11);
    expect(world.table.bytes).toBeLessThan(bytes / 20);
    world.check();
  });
});
