// The cost of statistics grows with the number of namespaces, not with namespaces times replicas.
import { expect, it } from "vitest";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { NodeDriver } from "../../../src/driver/node.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { statsByRole } from "../../../src/service/admin/namespace-statistics.js";
import { configRecord, emptyResult, firstEpoch } from "../../core/cache/requests.js";

const namespaces = 20;

/** A stub node with the given number of replicas, every second of which is a primary. */
function node(replicas: number) {
  const engine = createCacheEngine();
  const stores = Array.from({ length: replicas }, (_, id) => engine.open(shardId(id)));
  for (let at = 0; at < namespaces; at++) {
    const record = configRecord({ id: 10 + at, name: `n${at}`, shareBytes: 100 });
    for (const store of stores) store.apply(sequence(firstEpoch + at), record, shardTime(1));
  }
  const driver = {
    shardDrivers: () =>
      stores.map((store, at) => {
        const role = at % 2 === 0 ? "primary" : "backup";
        return { shard: store.shard, store, replica: { role: () => role } };
      }),
    state: { namespaces: new Map() },
    options: { engine },
  };
  return { stores, driver: driver as unknown as NodeDriver };
}

it.each([10, 100])("adds up unused namespaces once for all of %i replicas", (replicas) => {
  const { stores, driver } = node(replicas);
  const rows = [...statsByRole(driver)];
  expect(rows).toHaveLength(2 * namespaces);
  const shares = rows.map(({ stats, times }) => stats.shareBytes * times);
  expect(new Set(shares)).toEqual(new Set([(100 * replicas) / 2]));
  // A replica that was read has its own counts.
  stores[0]?.read(namespaceId(10), Buffer.from("k"), shardTime(1), emptyResult());
  const after = [...statsByRole(driver)];
  expect(after).toHaveLength(2 * namespaces + 1);
  expect(after.reduce((sum, { stats, times }) => sum + stats.misses * times, 0)).toBe(1);
});
