// Which nodes with an older shard map make a client drop its epochs, and which cause a warning.
import { afterEach, expect, it, vi } from "vitest";
import { mapVersion } from "../../../src/model/ids.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { RollbackDetector } from "../../../src/sdk/map/rollback-detector.js";
import { Router } from "../../../src/sdk/map/router.js";
import { type ClusterMap, clusterMapOf, type ShardView } from "../../../src/sdk/map/shard-view.js";

function mapAt(epoch: number, version = epoch): ClusterMap {
  const shards = [{ id: 0, epoch, slots: { lo: 0, hi: 16_383 } } as ShardView];
  return clusterMapOf({ clusterId: "A", mapVersion: mapVersion(version), shards, nodes: [] });
}

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

it.each([
  ["a lagging follower", mapAt(20), true, { isAhead: false, warnings: 0, fetches: 1 }],
  ["a restart without a quorum", mapAt(10), false, { isAhead: true, warnings: 0, fetches: 1 }],
  ["a restored snapshot", mapAt(10), true, { isAhead: true, warnings: 1, fetches: 2 }],
  ["one whose log has grown", mapAt(10, 30), true, { isAhead: true, warnings: 1, fetches: 2 }],
])("recognizes %s", async (_, primaryMap, isServing, expected) => {
  vi.useFakeTimers();
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const router = new Router(["node:1"], new NodeHealth(), { region: "", zone: "" });
  const fetchMap = vi.fn(() => Promise.resolve(primaryMap));
  const detector = new RollbackDetector({ router, fetchMap });
  router.updateMap(mapAt(20), 0);
  detector.observe(mapAt(10));
  for (let second = 0; second < 10; second++) {
    router.hasResponse = isServing;
    await vi.advanceTimersByTimeAsync(1000);
  }
  const [warnings, fetches] = [warn.mock.calls.length, fetchMap.mock.calls.length];
  expect({ isAhead: router.isAhead, warnings, fetches }).toEqual(expected);
  detector.observe(mapAt(20));
  expect(router.isAhead).toBe(false);
});
