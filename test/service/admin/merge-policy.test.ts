// Which adjacent shards are merged automatically, and when.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { nodeId, shardId, slot } from "../../../src/model/ids.js";
import { MergePolicy } from "../../../src/service/admin/merge-policy.js";
import type { Load, LoadedShard } from "../../../src/service/admin/split-policy.js";

const mb = 1024 ** 2;
const hourMs = 3600_000;

type Scenario = {
  readonly load?: (hour: number) => Partial<Load>;
  /** Applies to the last shard. */
  readonly marks?: Partial<LoadedShard["shard"]>;
  readonly isAutomatic?: boolean;
  readonly above?: number;
};

/** Runs the policy hourly for four days on three shards. Returns the hours with a merge. */
function mergesIn(scenario: Scenario): number[] {
  const { load, marks = { isSplitOff: true }, isAutomatic = true, above } = scenario;
  const policy = new MergePolicy({ above });
  return Array.from({ length: 96 }, (_, hour) => hour).filter((hour) => {
    const loads = [0, 1, 2].map((id): LoadedShard => {
      const slots = { lo: slot(100 * id), hi: slot(100 * id + 99) };
      const shard = { id: shardId(id), slots, ...(id === 2 ? marks : {}) };
      return { shard, isOverloaded: false, bytes: 0, requestsPerSecond: 0, ...load?.(hour) };
    });
    const choice = policy.next(
      { loads, memories: [1024 * mb], isAutomatic },
      instant(hour * hourMs),
    );
    if (choice !== undefined) expect(choice).toMatchObject({ shard: 1, other: 2 });
    return choice !== undefined;
  });
}

it("undoes an automatic split after a quiet day, and waits as long if that fails", () => {
  expect(mergesIn({})).toEqual([24, 49, 74]);
});

it("does not merge initial shards, or those that an operator created or placed", () => {
  expect(mergesIn({ marks: {} })).toEqual([]);
  expect(mergesIn({ marks: { isSplitOff: true, pinned: [nodeId("n1")] } })).toEqual([]);
  expect(mergesIn({ isAutomatic: false })).toEqual([]);
});

it("does not merge halves that the daily peak needs", () => {
  const load = (hour: number) => ({ requestsPerSecond: hour % 24 === 20 ? 300 : 1 });
  expect(mergesIn({ load })).toEqual([]);
});

it("merges only far below the size at which it would be split again", () => {
  expect(mergesIn({ load: () => ({ bytes: 16 * mb }) })).not.toEqual([]);
  expect(mergesIn({ load: () => ({ bytes: 17 * mb }) })).toEqual([]);
  expect(mergesIn({ load: () => ({ bytes: 9 * mb }), above: 3 })).toEqual([]);
});
