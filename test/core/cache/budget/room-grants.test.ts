// Reports and grants between primaries and a node, over links of several latencies.
import { expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import { RoomAccounts } from "../../../../src/driver/memory/room-accounts.js";
import { RoomGrants } from "../../../../src/driver/memory/room-grants.js";
import { incarnation, type NodeId, nodeId, shardId } from "../../../../src/model/ids.js";
import type { MemoryAccount } from "../../../../src/model/memory/room.js";
import type { Shard } from "../../../../src/model/shard-map.js";

const capacity = 1_000_000;
const stepMs = 25;
const memberOf = (name: string) => ({ node: nodeId(name), incarnation: incarnation(1) });
const backup = memberOf("far");

/** Three primaries with a backup on one node. The first uses all the memory that it is granted. */
function fill(roundTripMs: number): { readonly bytes: number; readonly wasUnresponsive: boolean } {
  let now = instant(0);
  const inFlight: { readonly at: number; readonly deliver: () => void }[] = [];
  const post = (deliver: () => void) => inFlight.push({ at: now + roundTripMs / 2, deliver });
  const receivers = new Map<NodeId, RoomAccounts>();
  const grants = new RoomGrants(backup, (to, grant) => {
    post(() => receivers.get(to)?.receive(backup.node, grant));
  });
  const primaries = ["a", "b", "c"].map((name, at) => {
    const [self, shard] = [memberOf(name), shardId(at)];
    const accounts = new RoomAccounts(self, (to, report) => {
      if (to === backup.node) post(() => grants.receive(self.node, report, now));
    });
    receivers.set(self.node, accounts);
    const charged: MemoryAccount[] = [];
    const usage = () => {
      const bytes = charged[0]?.grown ?? 0;
      return { bytes, pool: { bytes, hot: 0 }, fixed: { bytes: 0, hot: 0 }, poolPinned: 0 };
    };
    const record = { primary: self, backups: [backup], joining: [] } as unknown as Shard;
    const setMemoryAccounts = (given: readonly MemoryAccount[]) => void charged.push(...given);
    accounts.configure([{ record, store: { shard, usage, setMemoryAccounts } }]);
    return { self, shard, accounts, usage, account: charged[0] as MemoryAccount };
  });
  const writer = primaries[0]?.account as MemoryAccount;
  let wasUnresponsive = false;
  for (; now < 30_000; now = instant(now + stepMs)) {
    while ((inFlight[0]?.at ?? Number.POSITIVE_INFINITY) <= now) inFlight.shift()?.deliver();
    if (now > 2000) writer.grown += Math.max(0, Math.min(2000, writer.headroom));
    for (const { accounts, account } of primaries) {
      accounts.tick(now);
      accounts.settle(now);
      wasUnresponsive ||= account.isUnresponsive;
    }
    const replicas = primaries.map(({ self, shard, usage }) => {
      const state = { usage: usage(), isComplete: true };
      return { shard, primary: self.node, ...state, slots: 100, reserved: 0 };
    });
    grants.settle({ capacity, poolFraction: 0.9, localBytes: writer.grown, replicas }, now);
  }
  return { bytes: writer.grown, wasUnresponsive };
}

it.each([50, 300, 450])(
  "reassigns idle primaries' memory to a busy one at %i ms round-trip time",
  (ms) => {
    const { bytes, wasUnresponsive } = fill(ms);
    expect(wasUnresponsive).toBe(false);
    expect(bytes).toBeGreaterThan(0.85 * capacity);
    expect(bytes).toBeLessThanOrEqual(0.9 * capacity);
  },
);

it.each([
  ["a waiting write that finds no victims", capacity, { waitingBytes: 50_000 }],
  ["fragmented memory", 0, { shortBy: 50_000 }],
])("stops exchanging messages about memory that cannot be freed: %s", (_, bytes, problem) => {
  const [now, shard] = [instant(0), shardId(0)];
  const usage = { bytes, pool: { bytes, hot: 0 }, fixed: { bytes: 0, hot: 0 }, poolPinned: 0 };
  const replicas = [
    { shard, primary: backup.node, usage, isComplete: true, slots: 1, reserved: 0 },
  ];
  const accounts = new RoomAccounts(backup, (_to, report) =>
    grants.receive(backup.node, report, now),
  );
  const grants: RoomGrants = new RoomGrants(backup, (_to, grant) =>
    accounts.receive(backup.node, grant),
  );
  const record = { primary: backup, backups: [], joining: [] } as unknown as Shard;
  const charged: MemoryAccount[] = [];
  const setMemoryAccounts = (given: readonly MemoryAccount[]) => void charged.push(...given);
  accounts.configure([{ record, store: { shard, usage: () => usage, setMemoryAccounts } }]);
  const account = Object.assign(charged[0] as MemoryAccount, problem);
  for (let turn = 0; turn < 5; turn++) {
    grants.settle({ capacity, poolFraction: 0.9, localBytes: bytes, replicas }, now);
    account.evicted += account.waitingBytes;
    accounts.settle(now);
  }
  expect(account.bytesToEvict).toBeGreaterThan(0);
  expect(grants.isStale).toBe(false);
});
