// Which shards are split automatically, and that splitting terminates.
import { expect, it } from "vitest";
import type { ShardId, Slot } from "../../../src/model/ids.js";
import {
  type Load,
  type LoadedShard,
  SplitPolicy,
} from "../../../src/service/admin/split-policy.js";

const mb = 1024 ** 2;
const slots = 16_384;

type Scenario = {
  /** The load of the slots from `lo` to `hi` in a sample. */
  readonly load: (lo: number, hi: number, sample: number) => Partial<Load>;
  readonly nodes?: number;
  readonly isOverloaded?: boolean;
  readonly isAutomatic?: boolean;
  readonly above?: number;
};

/** Runs the policy on 64 shards and 1 GB nodes, and returns the splits. */
function splitsIn(scenario: Scenario): { readonly look: number; readonly shard: number }[] {
  const { load, nodes = 3, isOverloaded = true, isAutomatic = true, above } = scenario;
  const policy = new SplitPolicy({ above });
  const ranges = Array.from({ length: 64 }, (_, id) => ({ lo: id * 256, hi: id * 256 + 255 }));
  const memories = Array.from({ length: nodes }, () => 1024 * mb);
  const splits = [];
  for (let sample = 0; sample < 600; sample++) {
    const loads = ranges.map(({ lo, hi }, id): LoadedShard => {
      const shard = { id: id as ShardId, slots: { lo: lo as Slot, hi: hi as Slot } };
      return { shard, isOverloaded, bytes: 0, requestsPerSecond: 0, ...load(lo, hi, sample) };
    });
    const { shard } = policy.next({ loads, memories, isAutomatic }) ?? {};
    const range = ranges[shard ?? -1];
    if (shard === undefined || range === undefined) continue;
    const at = Math.ceil((range.lo + range.hi + 1) / 2);
    ranges.push({ lo: at, hi: range.hi });
    range.hi = at - 1;
    splits.push({ look: sample, shard });
  }
  return splits;
}

function uniformLoad(bytes: number): Scenario["load"] {
  return (lo, hi) => ({ bytes: (bytes * (hi - lo + 1)) / slots });
}

/** Ten requests per second for every slot, and 400 for each of the first 256. */
const hotRange: Scenario["load"] = (lo, hi) => ({
  requestsPerSecond: (hi - lo + 1) * (lo < 256 ? 400 : 10),
});

it("splits every shard once when a grown cluster has made them too large for a node", () => {
  expect(splitsIn({ load: uniformLoad(1300 * mb) })).toEqual([]);
  const splits = splitsIn({ load: uniformLoad(12_000 * mb), nodes: 30 });
  expect(new Set(splits.map(({ shard }) => shard)).size).toBe(64);
  expect(splits).toHaveLength(64);
});

it("does not split a shard dominated by one slot, as with a job queue", () => {
  const load: Scenario["load"] = (lo, hi) => ({ bytes: (hi - lo) * 1000 + (lo ? 0 : 600 * mb) });
  expect(splitsIn({ load })).toEqual([]);
});

it("splits a hot shard on the third sample, until its parts match the others", () => {
  const splits = splitsIn({ load: hotRange });
  expect(splits[0]).toEqual({ look: 2, shard: 0 });
  expect(splits).toHaveLength(7);
});

it("splits evenly busy shards until a grown cluster has four for each node", () => {
  const load: Scenario["load"] = (lo, hi) => ({ requestsPerSecond: (hi - lo + 1) * 20 });
  expect(splitsIn({ load, nodes: 20 })).toHaveLength(4 * 20 - 64);
  expect(splitsIn({ load, nodes: 16 })).toEqual([]);
  expect(splitsIn({ load, nodes: 20, isOverloaded: false })).toEqual([]);
});

it("does not split for bursts, for an idle node, or with auto_split=off", () => {
  const bursts: Scenario["load"] = (lo, hi, sample) => (sample % 3 ? hotRange(lo, hi, sample) : {});
  expect(splitsIn({ load: bursts })).toEqual([]);
  expect(splitsIn({ load: hotRange, isOverloaded: false })).toEqual([]);
  expect(splitsIn({ load: hotRange, isAutomatic: false })).toEqual([]);
});

it("gives up after one split when all requests are for one slot", () => {
  expect(splitsIn({ load: (lo) => ({ requestsPerSecond: lo ? 100 : 50_000 }) })).toHaveLength(1);
});

it("stays within its limit while a hot spot moves", () => {
  const load: Scenario["load"] = (lo, hi, sample) => {
    const spot = (Math.floor(sample / 4) * 1999) % slots;
    return { requestsPerSecond: lo <= spot && spot <= hi ? 9_000_000 / (sample + 100) : 10 };
  };
  expect(splitsIn({ load }).length).toBeLessThanOrEqual(64);
  expect(splitsIn({ load: uniformLoad(500_000 * mb) })).toHaveLength(64);
});

it("obeys --split-above without the setting, but not for small loads", () => {
  const flag = { above: 3, isAutomatic: false, isOverloaded: false };
  expect(splitsIn({ ...flag, load: hotRange })[0]).toEqual({ look: 2, shard: 0 });
  const small: Scenario["load"] = (lo) => (lo ? {} : { bytes: 60 * mb, requestsPerSecond: 1900 });
  expect(splitsIn({ ...flag, load: small })).toEqual([]);
});
