// A repair takes a replica out of the in-sync set, so it must not start if writes need that one.
import { expect, it } from "vitest";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { defaultSettings } from "../../../src/model/settings.js";
import { repairObstacle } from "../../../src/service/admin/repair-rules.js";

const twoRegions = { home: "eu", survive: "region" };
const behind = { writePolicy: "write_behind" };

// The replica on us1 is repaired. `|` separates the committed in-sync set from a proposed one.
it.each([
  ["eu1 us1", {}, {}, undefined],
  ["eu1 us1", behind, {}, "write-behind"],
  ["eu1 eu2 us1", behind, {}, undefined],
  ["eu1 eu2 us1|eu1 us1", { minInSync: 2 }, {}, "min_in_sync=2"],
  ["eu1", { minInSync: 2 }, {}, undefined],
  ["eu1 eu2 us1", {}, twoRegions, "survive=region"],
  ["eu1 us1 us2", {}, twoRegions, undefined],
])("with %s in sync, %j and %j, the obstacle is %s", (sets, config, settings, obstacle) => {
  const state = {
    settings: { ...defaultSettings, ...settings },
    namespaces: new Map([["n", { name: "n", config: { ...defaultNamespaceConfig, ...config } }]]),
    nodes: new Map(["eu1", "eu2", "us1", "us2"].map((id) => [id, { region: id.slice(0, 2) }])),
  };
  const inSyncSets = sets.split("|").map((set) => set.split(" ").map((node) => ({ node })));
  const report = { shard: 0, progress: 1, differences: [] };
  const actual = repairObstacle({ state, report, inSyncSets, node: "us1" } as never);
  expect(actual).toEqual(obstacle && expect.stringContaining(obstacle));
});
