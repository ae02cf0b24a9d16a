// A client's own invalidations apply to its near cache.
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { epoch, sequence, shardId, slot } from "../../../src/model/ids.js";
import { slotOf } from "../../../src/model/slot.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { json, text } from "../../../src/sdk/index.js";
import { Router } from "../../../src/sdk/map/router.js";
import { NearCache } from "../../../src/sdk/near/near-cache.js";
import { NearReader } from "../../../src/sdk/near/near-reader.js";

/** A near cache that is subscribed to its only shard. */
function subscribedCache(): NearCache {
  const near = new NearCache({
    settings: { maxBytes: 100_000, maxStalenessMs: 1000, namespaces: [] },
    clientId: "c1",
    router: new Router([], new NodeHealth(), { region: "", zone: "" }),
    connect: () => ({ send: () => undefined, close: () => undefined }),
    now: () => 0,
  });
  const shard = near.table.shard(shardId(0), slots);
  const updates = { epoch: epoch(1), sequence: sequence(1), slots, gap: false, events: [] };
  near.table.apply(shard, updates);
  shard.freshUntil = 5000;
  shard.confirmedNamespaces = 1;
  return near;
}

const slots = { lo: slot(0), hi: slot(16_383) };
const times = { ttlMs: -1, ageMs: 0, nearTtlMs: 1000 };

it("drops a key whose receipt part is not the first for its shard", () => {
  const near = subscribedCache();
  const reader = new NearReader(near, near.table.namespace("users"), text);
  reader.begin("b", slotOf(utf8("b")))?.(
    { valueLength: 3, version: 7, tags: [], ...times },
    "old",
    "n1",
  );
  expect(reader.find("b", {})).toBeDefined();
  const done = { achieved: 2, outcome: "DONE", missing: [] } as const;
  const part = { shard: shardId(0), epoch: epoch(1), slots, ...done };
  const shards = [5, 9].map((last) => ({ ...part, sequence: last }));
  reader.onKeysInvalidated([utf8("a"), utf8("b")], {
    id: "",
    shards,
    appliedMs: {},
    mapVersion: 1,
  });
  expect(reader.find("b", {})).toBeUndefined();
});

it("returns a separate value to each reader, unless a near cache was requested", () => {
  const near = subscribedCache();
  const table = near.table.namespace("users");
  const seen: Record<string, unknown> = {};
  for (const isShared of [true, false]) {
    const reader = new NearReader(near, table, json<{ roles: string[] }>(), { isShared });
    const ada = { roles: [] as string[] };
    const reply = { valueLength: 12, version: isShared ? 7 : 8, tags: [], ...times };
    reader.begin("ada", slotOf(utf8("ada")))?.(reply, ada, "n1");
    ada.roles.push("admin");
    const nearValue = () => reader.findBounded("ada", { readMode: "any" })?.fields.value;
    (nearValue() as typeof ada).roles.push("editor");
    seen[`${isShared}`] = nearValue();
  }
  expect(seen).toEqual({ true: { roles: ["admin", "editor"] }, false: { roles: [] } });
});
