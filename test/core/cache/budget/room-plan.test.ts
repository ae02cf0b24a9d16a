// How a node divides its memory among the primaries of its replicas.
import fc from "fast-check";
import { expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import {
  type Claimant,
  type PlannedReplica,
  planRoom,
} from "../../../../src/core/cache/budget/room-plan.js";
import type { Grant } from "../../../../src/driver/memory/messages.js";
import { RoomGrants } from "../../../../src/driver/memory/room-grants.js";
import { incarnation, nodeId, shardId } from "../../../../src/model/ids.js";

const capacity = 1_000_000;
const noUsage = { bytes: 0, hot: 0 };

function replica(
  at: number,
  bytes: number,
  overrides: Partial<PlannedReplica> = {},
): PlannedReplica {
  const usage = { bytes, pool: { bytes, hot: 0 }, fixed: noUsage, poolPinned: 0 };
  const names = { shard: shardId(at), primary: nodeId(`n${at}`) };
  return {
    ...names,
    usage,
    localBytes: bytes,
    isComplete: true,
    slots: 100,
    reserved: 0,
    ...overrides,
  };
}

function plan(replicas: PlannedReplica[], claims: Partial<Claimant>[] = []) {
  const idle = { wanted: 0, isEvicting: false, held: 0, isSilent: false };
  const claimants = replicas.map((_, at) => ({ node: nodeId(`n${at}`), ...idle, ...claims[at] }));
  const localBytes = replicas.reduce((sum, one) => sum + one.localBytes, 0);
  return planRoom({ capacity, poolFraction: 0.9, localBytes, replicas, claimants });
}

it("frees memory for a joining replica before it starts to sync", () => {
  const joining = replica(1, 400_000, { localBytes: 0, isComplete: false });
  const before = plan([replica(0, 900_000), joining]);
  expect(before.paused).toEqual([1]);
  expect(before.shares.map(({ room }) => room)).toEqual([-400_000, 0]);
  expect(plan([replica(0, 500_000), joining]).paused).toEqual([]);
});

it("reports a replica that can never fit, and a pool that is nearly full of unevictable items", () => {
  const pinned = (bytes: number) => ({ bytes, pool: noUsage, fixed: noUsage, poolPinned: bytes });
  const here = replica(0, 855_000, { usage: pinned(855_000) });
  expect(plan([here])).toMatchObject({ allowance: 1, pinnedFill: 0.95, pinnedRoom: 45_000 });
  const joining = replica(1, 0, { usage: pinned(395_000), isComplete: false });
  expect(plan([here, joining])).toMatchObject({ allowance: 0.8, paused: [1] });
  expect(plan([replica(0, 900_000)])).toMatchObject({ allowance: 1, pinnedFill: 0, isFull: true });
});

it("lets writes evict instead of waiting for the evictions that a backup has yet to apply", () => {
  const { shares, evictsFrom } = plan([replica(0, 750_000, { localBytes: 900_000 })]);
  expect([shares[0]?.room, evictsFrom]).toEqual([0, 0]);
});

it("evicts nothing for a read replica, and sheds it only where it takes the others' memory", () => {
  const follower = (bytes: number) => replica(1, bytes, { primary: undefined, isFollower: true });
  const fitting = plan([replica(0, 500_000), follower(480_000)]);
  expect(fitting).toMatchObject({ shed: [], isFull: false });
  expect(fitting.shares[0]?.room).toBeGreaterThan(0);
  expect(plan([replica(0, 500_000), follower(520_000)]).shed).toEqual([1]);
  expect(plan([follower(1_020_000)]).shed).toEqual([]);
});

it("does not treat a mostly empty node as full when its primaries stop responding", () => {
  const replicas = [0, 1, 2, 3].map((at) => replica(at, 80_000));
  const silent = plan(replicas).shares.map(({ room }) => ({ held: room, isSilent: true }));
  expect(plan(replicas, silent).isFull).toBe(false);
});

it("demands no evictions because it is partitioned from its primaries", () => {
  const replicas = [0, 1, 2].map((at) => replica(at, 270_000));
  const silent = { held: 30_000, wanted: 80_000, isSilent: true };
  const { isFull, shares } = plan(replicas, [{}, silent, silent]);
  expect(isFull).toBe(false);
  expect(shares.filter(({ room }) => room < 0)).toEqual([]);
});

it("never lets the grants that may be in force exceed the memory", () => {
  const bytes = fc.integer({ min: 0, max: 200_000 });
  const primaries = fc.array(fc.record({ used: bytes, held: bytes, wanted: bytes }), {
    maxLength: 8,
  });
  const property = fc.property(primaries, (all) => {
    const { shares } = plan(
      all.map(({ used }, at) => replica(at, used)),
      all,
    );
    let [before, after] = [0, 0];
    for (const [at, { used, held }] of all.entries()) {
      before += used + held;
      after += used + Math.max(held, shares[at]?.room ?? 0);
    }
    expect(after).toBeLessThanOrEqual(Math.max(before, capacity));
  });
  fc.assert(property, { seed: 65, numRuns: 300 });
});

it("regrants memory only after a report confirms the lower limit", () => {
  const last = new Map<string, Grant>();
  const self = { node: nodeId("self"), incarnation: incarnation(1) };
  const grants = new RoomGrants(self, (to, grant) => last.set(to, grant));
  const replicas = [replica(0, 300_000), replica(1, 300_000)];
  let number = 0;
  const report = (node: string, grant: number): Grant | undefined => {
    const head = { from: incarnation(2), to: self.incarnation, number: ++number, grant };
    const account = { grown: 0, pinned: 0, wanted: 0, isEvicting: false, shards: [] };
    grants.receive(
      nodeId(node),
      { kind: "report", wantsAnswer: true, ...head, ...account },
      instant(0),
    );
    grants.settle({ capacity, poolFraction: 0.9, localBytes: 600_000, replicas }, instant(0));
    return last.get(node);
  };
  const initial = report("n0", 0);
  expect([initial?.terms.limit, report("n1", 0)?.terms.limit]).toEqual([300_000, 0]);
  const lower = report("n0", initial?.number ?? 0);
  expect([lower?.terms.limit, last.get("n1")?.terms.limit]).toEqual([150_000, 0]);
  report("n0", lower?.number ?? 0);
  expect(last.get("n1")?.terms.limit).toBe(150_000);
});
