// The digests with which replicas compare their items, and the bookkeeping of a comparison.
import { expect, it } from "vitest";
import { damageItem } from "../../../jepsen-like/world/item-damage.js";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { Comparison } from "../../../src/core/replication/verify/comparison.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { type MutationRequest, type ShardStore, scanEnd } from "../../../src/model/shard-store.js";
import type { RangeDigest } from "../../../src/model/verification.js";
import { configRecord, firstEpoch, invalidateRequest, setRequest } from "./requests.js";

function openStore() {
  const engine = createCacheEngine();
  return engine.open(shardId(1));
}

function replicas(items: number) {
  const [primary, backup, now] = [openStore(), openStore(), shardTime(1000)];
  let last = sequence(firstEpoch);
  const log = (record: DataRecord) => {
    last = sequence(last + 1);
    for (const store of [primary, backup]) store.apply(last, record, now);
  };
  const run = (request: MutationRequest) => {
    const evaluation = primary.evaluate(request, { now, last });
    if (evaluation.kind !== "apply") throw new Error(JSON.stringify(evaluation));
    for (const record of evaluation.records) log(record);
    return last;
  };
  log(configRecord());
  for (let at = 0; at < items; at++) run(setRequest(`k${at}`, "value", { tags: [`t${at % 2}`] }));
  return { primary, backup, run };
}

const digests = (store: ShardStore, seed = 1) =>
  store.digestRange({ from: 0, to: scanEnd, seed, itemsMax: 1e6 })?.items;

it("ignores invalidated items, whether or not a replica has freed them", () => {
  const { primary, backup, run } = replicas(100);
  const last = run(invalidateRequest(["t0"]));
  while (primary.sweep(last, 1000) > 0);
  expect(digests(backup)).toHaveLength(50);
  expect(digests(backup)).toEqual(digests(primary));
});

it.each([{ version: sequence(firstEpoch + 9) }, { expiresAt: shardTime(5000) }, { tags: ["t1"] }])(
  "notices an item that differs only in %j",
  (change) => {
    const { primary, backup } = replicas(1);
    const item = backup.copyOf({ namespace: namespaceId(7), key: utf8("k0") });
    if (item !== undefined) backup.install({ ...item, ...change });
    expect(digests(backup)).not.toEqual(digests(primary));
  },
);

it("covers a different part of a large value with each seed", () => {
  const { primary, backup, run } = replicas(0);
  const value = new Uint8Array(150_000);
  run(setRequest("large", value));
  const item = backup.copyOf({ namespace: namespaceId(7), key: utf8("large") });
  if (item !== undefined) backup.install({ ...item, value: value.fill(1, -1) });
  const differs = (seed: number) =>
    digests(primary, seed)?.[0]?.digest !== digests(backup, seed)?.[0]?.digest;
  expect([0, 1, 2].map(differs)).toEqual([false, false, true]);
});

it.each([1, 2, 3])(
  "counts each item once despite short, lost and repeated responses (%i)",
  (seed) => {
    const { primary, backup } = replicas(2000);
    for (let at = 0; at < 60; at++) {
      damageItem(backup, at < 10 ? "missing" : at < 30 ? "extra" : "altered", "n", `k${at}`);
    }
    const random = new Random(seed);
    const comparison = new Comparison(random.u32());
    const read = (store: ShardStore, from: number, to: number) =>
      store.digestRange({ from, to, seed, itemsMax: random.between(1, 100) }) as RangeDigest;
    for (let id = 0; comparison.isRunning; id++) {
      const now = instant(100 * id);
      const range = comparison.next(now);
      if (range === undefined) continue;
      const sent = read(primary, range.from, range.to);
      comparison.recordSent(id, range, sent, now);
      const { to, items } = read(backup, range.from, sent.to);
      for (let left = random.pick([0, 1, 1, 2]); left > 0; left--) {
        comparison.receive({ id, to, digests: items }, now);
      }
    }
    expect(comparison).toMatchObject({ failure: undefined, hashes: scanEnd, items: 2000 });
    expect([...comparison.findings.byNamespace.values()]).toEqual([
      { missing: 10, extra: 20, different: 30, atRisk: 0, damaged: 0 },
    ]);
  },
);
