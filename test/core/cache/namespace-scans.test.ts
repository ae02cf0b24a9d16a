// A scan of one namespace lists each of its keys, and visits few items of the others.

import { afterEach, expect, it, vi } from "vitest";
import { emptyBytes, fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { HashIndex } from "../../../src/core/cache/index/hash-index.js";
import { NamespaceHashes } from "../../../src/core/cache/index/namespace-hashes.js";
import { hashOf } from "../../../src/core/cache/key-hash.js";
import { namespaceId, sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import { type ShardStore, scanEnd } from "../../../src/model/shard-store.js";
import { deleteRequest, setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

afterEach(() => void vi.restoreAllMocks());

const id = namespaceId(7);
const names = (count: number, from = 0) => Array.from({ length: count }, (_, at) => `${from + at}`);

function twoNamespaces(keys: readonly string[]): SingleShard {
  const shard = new SingleShard();
  shard.recordsPerCheck = Number.POSITIVE_INFINITY;
  shard.configure({ id: 8, name: "other" });
  for (const key of keys) shard.send(setRequest(key, "v"));
  return shard;
}

function addNeighbours(shard: SingleShard, keys: readonly string[]): void {
  for (const key of keys) shard.send(setRequest(key, "v", { namespace: "other" }));
}

function listed(store: ShardStore, betweenPages = () => {}): string[] {
  const query = { prefix: emptyBytes, pattern: emptyBytes, looks: 64, headBytes: 0 };
  const keys: string[] = [];
  for (let from = 0; from < scanEnd; betweenPages()) {
    const { entries, to } = store.keys(id, from, query, shardTime(1000));
    keys.push(...entries.map(({ key }) => fromUtf8(key)));
    from = to;
  }
  return keys.sort();
}

it("lists a large namespace once, while its neighbours outgrow it tenfold", () => {
  const keys = names(1200).sort();
  const shard = twoNamespaces(keys);
  const visits = (): number => {
    const range = HashIndex.prototype.range;
    let items = 0;
    vi.spyOn(HashIndex.prototype, "range").mockImplementation(function (this: HashIndex, ...args) {
      const to = range.apply(this, args);
      items += args[1].length;
      return to;
    });
    expect(listed(shard.store)).toEqual(keys);
    vi.restoreAllMocks();
    return items;
  };
  addNeighbours(shard, names(4000));
  expect(visits()).toBe(5200);
  addNeighbours(shard, names(36_000, 4000));
  // The hashes are collected while a scan runs, and while other keys come and go.
  let pages = 0;
  const changing = listed(shard.store, () => {
    shard.store.sweep(sequence(shard.last), 64);
    shard.send(setRequest(`new${++pages}`, "v"));
    shard.send(deleteRequest(`new${pages - 1}`));
  });
  expect(changing.filter((key) => !key.startsWith("new"))).toEqual(keys);
  shard.send(deleteRequest(`new${pages}`));
  for (let step = 0; step < 100; step++) shard.store.sweep(sequence(shard.last), 64);
  expect(visits()).toBe(0);
});

it("lists a key whose hash a deleted key shared", () => {
  const byHash = new Map<number, string>();
  let pair: readonly [string, string] | undefined;
  for (let at = 0; pair === undefined; at++) {
    const key = `key ${at}`;
    const hash = hashOf(id, utf8(key));
    const earlier = byHash.get(hash);
    if (earlier !== undefined) pair = [earlier, key];
    byHash.set(hash, key);
  }
  const shard = twoNamespaces(pair);
  expect(listed(shard.store)).toEqual(pair.toSorted());
  shard.send(deleteRequest(pair[0]));
  expect(listed(shard.store)).toEqual([pair[1]]);
});

it("lists the keys that a split has not moved yet", () => {
  const keys = names(300).sort();
  const shard = twoNamespaces(keys);
  addNeighbours(shard, names(300));
  const upper = { shard: shardId(1), slots: { lo: slot(8192), hi: slot(16_383) } };
  const parts = shard.engine.fork(shardId(0), { lo: slot(0), hi: slot(8191) }, [upper]);
  const all = () => [shard.store, ...parts].flatMap((store) => listed(store)).sort();
  expect(all()).toEqual(keys);
  while (shard.engine.maintain());
  expect(all()).toEqual(keys);
});

it("keeps a namespace's hashes like a sorted set", () => {
  const random = new Random(1);
  const [hashes, model] = [new NamespaceHashes(), new Set<number>()];
  for (const addChance of [0.9, 0.1, 0.7, 0, 0.5]) {
    for (let step = 0; step < 12_000; step++) {
      const hash = random.between(0, 2999) * 1_431_655;
      const change = random.chance(addChance) ? "add" : "delete";
      hashes[change](hash);
      model[change](hash);
    }
    const found: number[] = [];
    for (let from = 0; from < scanEnd; ) from = hashes.visit(from, 100, (one) => found.push(one));
    expect(found).toEqual([...model].sort((a, b) => a - b));
  }
});
