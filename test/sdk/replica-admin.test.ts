// The admin client repeats interrupted verifications, and never mistakes one for equality.
import { expect, it } from "vitest";
import { unverified } from "../../src/model/verification.js";
import { ReplicaAdmin } from "../../src/sdk/admin/replica-admin.js";

const equal = { ...unverified(0, "changed"), pass: "1.1", state: "equal", reason: "", progress: 1 };

/** The last response and the last map are repeated. A map lists the last slot of each shard. */
function verify(responses: object[], maps = [[16_383]]) {
  const next = <T>(list: T[]) => (list.length > 1 ? list.shift() : list[0]) as T;
  const query = async (_: unknown, { shard }: { shard: number }) => {
    const response = next(responses);
    return { ...response, shard };
  };
  const shards = async () => next(maps).map((hi, id) => ({ record: { id, slots: { lo: 0, hi } } }));
  return new ReplicaAdmin({ calls: { query }, shards, sleep: async () => {} } as never).verify();
}

it("repeats a pass that a failover has interrupted, but not forever", async () => {
  expect(await verify([unverified(0, "changed"), equal])).toMatchObject([{ state: "equal" }]);
  expect(await verify([unverified(0, "no-primary")])).toEqual([unverified(0, "no-primary")]);
});

it("verifies both halves of a shard that was split meanwhile", async () => {
  const results = await verify([equal, { ...equal, items: 5 }], [[16_383], [8191, 16_383]]);
  expect(results).toMatchObject([0, 1].map((shard) => ({ shard, state: "equal", items: 5 })));
});

it("keeps the findings of an interrupted pass", async () => {
  const running = { ...equal, state: "running", differences: [{ node: "n2", missing: 1 }] };
  const results = await verify([running, unverified(0, "no-primary"), equal]);
  expect(results).toMatchObject([{ state: "diverged", reason: "no-primary" }]);
});
