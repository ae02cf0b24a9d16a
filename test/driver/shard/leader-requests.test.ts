// The leader's requests to a primary apply only to the intended shard configuration, and wait if
// they arrive before it.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { LeaderRequests } from "../../../src/driver/shard/leader-requests.js";
import type { ShardDriver } from "../../../src/driver/shard/shard-driver.js";
import { configVersion, epoch, incarnation, nodeId, shardId } from "../../../src/model/ids.js";
import type { Clock } from "../../../src/ports/clock.js";

const shard = shardId(3);
const member = { node: nodeId("n2"), incarnation: incarnation(7) };
const now = instant(0);

/** A primary with a mutable shard record, and a log of its actions. */
function primary(isTakeoverWaitOver = true) {
  const record = { id: shard, epoch: 5, configVersion: 20, pendingOp: 11 as number | undefined };
  const actions: unknown[] = [];
  const replica = {
    record,
    replica: { releasing: () => false },
    beginRelease: (operation: number) => actions.push(["release", operation]),
    removeFromInSync: (one: unknown) => actions.push(["drop", one]),
  } as unknown as ShardDriver;
  const requests = new LeaderRequests({
    onRelease: () => undefined,
    holds: { drain: (_primary, _now, proceed) => proceed() },
    clock: { now: () => now } as Clock,
    shard: (id) => (id === shard ? replica : undefined),
    isTakeoverWaitOver: () => isTakeoverWaitOver,
  });
  const release = (at: { epoch: number; operation: number }) => {
    const item = { shard, epoch: epoch(at.epoch), operation: at.operation, to: member };
    requests.receive({ kind: "release-request", items: [item] }, now);
  };
  const drop = (version: number) => {
    const item = { shard, epoch: epoch(5), configVersion: configVersion(version), member };
    requests.receive({ kind: "drop-request", items: [item] }, now);
  };
  return { record, done: actions, requests, release, drop };
}

it("drops an in-sync replica only under the intended shard configuration", () => {
  const { record, done, requests, drop } = primary();
  drop(19);
  expect(done).toEqual([]);
  drop(20);
  expect(done).toEqual([["drop", member]]);
  // The request arrives before the entry that it depends on, and is used only once.
  drop(21);
  expect(done).toHaveLength(1);
  record.configVersion = 21;
  requests.processPending(now);
  requests.processPending(now);
  expect(done).toHaveLength(2);
});

it("discards a drop request once the shard configuration is newer", () => {
  const { record, done, requests, drop } = primary();
  drop(21);
  record.configVersion = 22;
  requests.processPending(now);
  record.configVersion = 21;
  requests.processPending(now);
  expect(done).toEqual([]);
});

it("releases a shard only for the intended epoch and operation", () => {
  const { record, done, requests, release } = primary();
  release({ epoch: 4, operation: 11 });
  release({ epoch: 5, operation: 12 });
  expect(done).toEqual([]);
  record.pendingOp = 12;
  requests.processPending(now);
  requests.processPending(now);
  expect(done).toEqual([["release", 12]]);
});

it("does not release while waiting out the previous primary's lease", () => {
  const { done, release } = primary(false);
  release({ epoch: 5, operation: 11 });
  expect(done).toEqual([]);
});
