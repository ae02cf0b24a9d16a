// Key scans during splits and merges, with responses in any order: a key that exists throughout is
// never missed.
import { expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { type Instant, instant } from "../../src/base/time.js";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import { shardMapOf } from "../../src/core/control/state/shard-map-view.js";
import { CacheError } from "../../src/model/cache-error.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { epoch, mapVersion, shardId, slot } from "../../src/model/ids.js";
import type { Shard, ShardMap } from "../../src/model/shard-map.js";
import { scanEnd } from "../../src/model/shard-store.js";
import { slotCount, slotOf } from "../../src/model/slot.js";
import type { CacheService } from "../../src/service/cache-service.js";
import { cursorAt, KeyScan, type ScannedKeys } from "../../src/service/key-scan.js";

const noBytes = new Uint8Array(0);
const template = {
  epoch: epoch(1),
  coldEpoch: epoch(1),
  ordinal: 1,
  configVersion: 1,
  primary: undefined,
  takeover: "clean",
  beginning: "cold",
  backups: [],
  joining: [],
  inSync: [],
  pendingOp: undefined,
};

type Item = { readonly key: Uint8Array; readonly slot: number; readonly hash: number };

/** Stub shards with some keys, which respond immediately or on demand. */
class Shards {
  readonly items: Item[];
  readonly random: Random;
  /** The shards' first slots, according to the primaries and to this node. */
  #starts: number[];
  #mapStarts: number[];
  /** Merge counts, keyed by the shard's first slot. */
  #merges: ReadonlyMap<number, number> = new Map();
  #mapMerges = this.#merges;
  #map: ShardMap | undefined;
  readonly waiting: (() => void)[] = [];
  requestCount = 0;
  maxInFlight = 0;
  isSynchronous = false;

  constructor(seed: number, { shards, keys }: { readonly shards: number; readonly keys: number }) {
    this.random = new Random(seed);
    this.#starts = Array.from({ length: shards }, (_, at) => Math.floor((at * slotCount) / shards));
    this.#mapStarts = this.#starts;
    this.items = Array.from({ length: keys }, (_, at) => {
      const key = Buffer.from(`key:${at}`);
      return { key, slot: slotOf(key), hash: this.random.between(0, scanEnd - 1) };
    });
  }

  /** Splits the shard of a random slot. This node learns of it later, or never. */
  split(): void {
    const cut = this.random.between(1, slotCount - 1);
    this.#starts = [...new Set([...this.#starts, cut])].sort((a, b) => a - b);
    if (!this.random.chance(0.5)) this.refreshMap();
  }

  /** Merges two random neighbours. This node learns of it now, or at the next change. */
  merge(): void {
    if (this.#starts.length === 1) return;
    const at = this.random.between(1, this.#starts.length - 1);
    const [lo = 0, other = 0] = this.#starts.slice(at - 1);
    const count = Math.max(this.#merges.get(lo) ?? 0, this.#merges.get(other) ?? 0) + 1;
    this.#starts = this.#starts.toSpliced(at, 1);
    this.#merges = new Map(this.#merges).set(lo, count);
    if (this.random.chance(0.5)) this.refreshMap();
  }

  refreshMap(): void {
    [this.#mapStarts, this.#mapMerges, this.#map] = [this.#starts, this.#merges, undefined];
  }

  map(): ShardMap {
    if (this.#map !== undefined) return this.#map;
    const shards = this.#mapStarts.map((lo, at) => {
      const slots = { lo: slot(lo), hi: slot((this.#mapStarts[at + 1] ?? slotCount) - 1) };
      const count = this.#mapMerges.get(lo);
      return {
        ...template,
        id: shardId(at),
        slots,
        merge: count ? { count } : undefined,
      } as unknown as Shard;
    });
    this.#map = shardMapOf({ ...initialControlState, shards, mapVersion: mapVersion(1) });
    return this.#map;
  }

  readonly execute: CacheService["execute"] = (request, _options, respond) => {
    this.requestCount++;
    const reply = (): void => respond({ ok: true, reply: this.#scan(request) as never });
    if (this.isSynchronous) reply();
    else this.waiting.push(reply);
    this.maxInFlight = Math.max(this.maxInFlight, this.waiting.length);
  };

  #scan(request: DataRequest) {
    if (request.kind !== "scan") throw new Error(`no ${request.kind} is expected`);
    const after = this.#starts.findIndex((start) => start > request.slot);
    const index = after < 0 ? this.#starts.length : after;
    const slots = { lo: this.#starts[index - 1] ?? 0, hi: (this.#starts[index] ?? slotCount) - 1 };
    const left = this.items
      .filter((one) => one.slot >= slots.lo && one.slot <= slots.hi)
      .filter(({ hash }) => hash >= request.cursor)
      .sort((a, b) => a.hash - b.hash);
    const entries = left.slice(0, request.looks).map(({ key }) => ({ key, head: noBytes }));
    const cursor = left[request.looks]?.hash ?? scanEnd;
    return { kind: "scan", entries, cursor, slots, fence: { epoch: 1 } };
  }
}

function scanOf(shards: Shards): KeyScan {
  let now: Instant = instant(0);
  const clock = { now: () => ++now as Instant, wall: () => 0 };
  const cache = { execute: shards.execute };
  return new KeyScan({ cache, clock, map: () => shards.map() });
}

/** Lists all pages. `betweenResponses` may change the shards between responses. */
function listAll(shards: Shards, count: number, betweenResponses: () => void): string[] {
  const scan = scanOf(shards);
  const keys: string[] = [];
  let cursor = 0;
  do {
    let page: ScannedKeys | CacheError | undefined;
    const query = { namespace: "default", cursor, count, prefix: noBytes, pattern: noBytes };
    scan.scan({ ...query, headBytes: 0 }, instant(1e9), (response) => {
      page = response;
    });
    while (page === undefined) {
      betweenResponses();
      const next = shards.random.between(0, shards.waiting.length - 1);
      shards.waiting.splice(next, 1)[0]?.();
    }
    if (page instanceof CacheError) throw page;
    for (const { key } of page.entries) keys.push(Buffer.from(key).toString());
    ({ cursor } = page);
    betweenResponses();
  } while (cursor !== 0);
  return keys;
}

it("returns every key while shards are split, in any response order", () => {
  for (let seed = 1; seed <= 40; seed++) {
    const shards = new Shards(seed, { shards: 12, keys: 700 });
    const keys = listAll(shards, shards.random.between(1, 300), () => {
      if (shards.random.chance(0.2)) shards.split();
    });
    expect(new Set(keys).size, `seed ${seed}`).toBe(shards.items.length);
  }
});

it("returns every key while shards are merged", () => {
  for (let seed = 1; seed <= 40; seed++) {
    const shards = new Shards(seed, { shards: 6, keys: 1500 });
    const keys = listAll(shards, shards.random.between(1, 300), () => {
      if (shards.random.chance(0.2)) shards.merge();
      else if (shards.random.chance(0.3)) shards.refreshMap();
    });
    expect(new Set(keys).size, `seed ${seed}`).toBe(shards.items.length);
  }
});

it("can start anywhere in a merged shard to find a random key", () => {
  const shards = new Shards(1, { shards: 2, keys: 500 });
  shards.merge();
  shards.refreshMap();
  shards.isSynchronous = true;
  const query = { namespace: "default", count: 1, prefix: noBytes, pattern: noBytes, headBytes: 0 };
  const firstKeys = new Set<string>();
  for (let turn = 0; turn < 20; turn++) {
    scanOf(shards).scan(
      { ...query, cursor: cursorAt(shards.random.float()) },
      instant(1e9),
      (page) => {
        if (!(page instanceof CacheError)) firstKeys.add(String(page.entries[0]?.key));
      },
    );
  }
  expect(firstKeys.size).toBeGreaterThan(10);
});

it("returns every key once while no shard is split", () => {
  const shards = new Shards(1, { shards: 64, keys: 3000 });
  expect(listAll(shards, 100, () => undefined).sort()).toEqual(
    shards.items.map(({ key }) => key.toString()).sort(),
  );
});

it("queries shards concurrently, but few more than a page needs", () => {
  const sparse = new Shards(1, { shards: 256, keys: 10 });
  listAll(sparse, 1000, () => undefined);
  expect(sparse.maxInFlight).toBe(16);
  const dense = new Shards(1, { shards: 16, keys: 1600 });
  listAll(dense, 100, () => undefined);
  // Shards with a hundred keys fill a page each.
  expect(dense.maxInFlight).toBeLessThanOrEqual(2);
});

it("scans thousands of shards that respond synchronously", () => {
  const shards = new Shards(1, { shards: 16_384, keys: 100 });
  shards.isSynchronous = true;
  expect(listAll(shards, 1000, () => undefined)).toHaveLength(100);
});
