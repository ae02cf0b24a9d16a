// The first state of a cluster that is recovered from one voter's store.
import { expect, it } from "vitest";
import { initialControlState } from "../../../../src/core/control/state/control-state.js";
import { recoveredState } from "../../../../src/core/control/state/recovery.js";
import type { ClusterId } from "../../../../src/model/ids.js";
import { ordinalLimit } from "../../../../src/model/sequence.js";
import type { Shard } from "../../../../src/model/shard-map.js";

it("starts its shards above any epoch that the lost voters may have committed", () => {
  const shards = [0, 7, ordinalLimit - 3].map((ordinal) => ({ ordinal }) as Shard);
  const next = { clusterId: "next" as ClusterId, index: 2 ** 33, at: 0 };
  const state = recoveredState({ ...initialControlState, shards }, next);
  const [unused, used, last] = state.shards.map(({ ordinal }) => ordinal);
  expect(unused).toBe(0);
  expect(used).toBeGreaterThan(1000);
  expect(last).toBeLessThan(ordinalLimit - 1);
});
