// The keys of a drill reach every shard, however the slots are divided.
import { expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { keyUses, useOf } from "../../src/drill/history/drill-facts.js";
import { drillKeys } from "../../src/drill/keys.js";
import { slotCount, slotOf } from "../../src/model/slot.js";
import type { ShardView } from "../../src/sdk/map/shard-view.js";

it.each([1, 3, 300])("has a key of each use on each of %i shards, even of one slot", (count) => {
  const slotTable = Uint16Array.from({ length: slotCount }, (_, slot) =>
    slot === 0 ? 0 : Math.min(count - 1, 1 + Math.floor((slot * (count - 1)) / slotCount)),
  );
  const keys = drillKeys({ shards: new Array<ShardView>(count), slotTable });
  const covered = new Set(keys.map((key) => `${useOf(key)} ${slotTable[slotOf(utf8(key))]}`));
  expect(covered.size).toBe(keyUses.length * count);
  expect(new Set(keys).size).toBe(keys.length);
});
