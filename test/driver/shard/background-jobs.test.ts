// Snapshots and tag filters as background work: their order, their bounds and what requests pay.
import { expect, it, vi } from "vitest";
import { Random } from "../../../src/base/random.js";
import type { ReplicationMessage } from "../../../src/core/replication/message.js";
import { IncomingSnapshots } from "../../../src/driver/shard/incoming-snapshots.js";
import { OutgoingSnapshots } from "../../../src/driver/shard/outgoing-snapshots.js";
import { TagFilterBuilder } from "../../../src/driver/shard/tag-skipping.js";
import { nodeId, type ShardId, shardId } from "../../../src/model/ids.js";
import { ItemRun } from "../../../src/model/item-run.js";
import { setRequest } from "../../core/cache/requests.js";
import { SingleShard } from "../../core/cache/single-shard.js";
import { EventLoop } from "../event-loop.js";

/** Replicas that record the messages that they receive, which are numbered by their rounds. */
function receivers(isComplete = false) {
  const loop = new EventLoop();
  const received: number[][] = [[], [], []];
  const deliver = (target: number, _from: unknown, message: ReplicationMessage): void => {
    if (message.kind === "chunk") expect(message.items.bytes[0]).toBe(message.round % 256);
    received[target]?.push(message.round);
  };
  const snapshots = new IncomingSnapshots<number>({
    background: loop.background,
    isComplete: () => isComplete,
    deliver,
    acknowledge: () => undefined,
  });
  const items = new ItemRun(1, new Uint8Array(8192));
  const rest = { shard: 0, epoch: 1, previous: 0, records: [], walked: 0, acked: 0, time: 0 };
  const send = (target: number, kind: string, round: number): void => {
    items.bytes[0] = round;
    const message = { kind, round, items, ...rest } as unknown as ReplicationMessage;
    if (!snapshots.hold(target, {} as never, message)) deliver(target, undefined, message);
  };
  return { loop, received, send, snapshots };
}

it("delivers each replica's messages in order, although their buffer is reused", () => {
  const { loop, received, send, snapshots } = receivers();
  const random = new Random(1);
  const sent: number[][] = [[], [], []];
  for (let round = 1; round < 2000; round++) {
    const target = random.between(0, 2);
    sent[target]?.push(round);
    send(target, random.chance(0.02) ? "tables" : random.pick(["chunk", "append"]), round);
    if (random.chance(0.3)) snapshots.step();
  }
  loop.run(100);
  expect(received).toEqual(sent);
});

it("queues a window of chunks, but no more than a bounded amount", () => {
  const { received, send } = receivers();
  for (let round = 0; round < 32; round++) send(0, "chunk", round);
  send(1, "append", 1);
  expect(received).toEqual([[], [1], []]);
  for (let round = 32; round < 200; round++) send(0, "chunk", round);
  expect(received[0]?.length).toBeGreaterThanOrEqual(200 - 64);
});

it("delays nothing for a complete replica, which writes may await", () => {
  const { received, send } = receivers(true);
  send(0, "chunk", 1);
  send(0, "append", 2);
  expect(received[0]).toEqual([1, 2]);
});

it("reads chunks only in the background, for all shards and replicas in turn", () => {
  const loop = new EventLoop();
  const read: string[] = [];
  let sent = 0;
  const drain = (shard: ShardId): void => {
    for (const node of ["a", "b"]) {
      while (read.length < 6 && snapshots.takeTurn(nodeId(node), shard)) read.push(node + shard);
    }
  };
  const drivers = new Map([0, 1].map((id) => [shardId(id), shardId(id)]));
  const send = (): void => {
    sent = read.length;
  };
  const deps = { background: loop.background, drivers, drain, frames: { send } };
  const snapshots: OutgoingSnapshots<ShardId> = new OutgoingSnapshots(deps);
  for (const shard of drivers.keys()) drain(shard);
  expect(read).toEqual([]);
  loop.run(10);
  expect([read.join(" "), sent]).toEqual(["a0 b0 a1 b1 a0 b0", 6]);
});

it("builds a tag filter without further invalidations, unless the epoch ends", () => {
  const [loop, shard] = [new EventLoop(), new SingleShard()];
  shard.recordsPerCheck = Number.POSITIVE_INFINITY;
  for (let at = 0; at < 2000; at++) shard.send(setRequest(`k${at}`, "v", { tags: [`t${at}`] }));
  const { store } = shard;
  const driver = { store, replica: { last: () => shard.last, role: () => "primary" } } as never;
  const build = vi.spyOn(store.skips, "build");
  const filters = new TagFilterBuilder(loop.background);
  for (let calls = 0; calls < 100; calls++) expect(filters.request(driver)).toBe(0);
  store.skips.reset();
  loop.run(100);
  expect(build.mock.calls).toEqual([[shard.last, 64]]);
  filters.request(driver);
  loop.run(100);
  expect(filters.request(driver)).toBe(shard.last);
});

it("prepares a filter before the first invalidation once many tags were written", () => {
  const [loop, shard] = [new EventLoop(), new SingleShard()];
  shard.recordsPerCheck = Number.POSITIVE_INFINITY;
  const { store } = shard;
  let acked = 0;
  const replica = {
    last: () => shard.last,
    role: () => "primary",
    acked: () => acked,
    status: () => ({ replicas: [] }),
  };
  const driver = { store, replica, fastPath: { servesAt: () => true } } as never;
  const adopt = vi.spyOn(store.skips, "adopt");
  const filters = new TagFilterBuilder(loop.background);
  const isScanningAfter = (items: number) => {
    for (let at = 0; at < items; at++) shard.send(setRequest(`k${at}`, "v", { tags: [..."abcd"] }));
    filters.prepare(driver, 1);
    return store.skips.isScanning;
  };
  expect([100, 2000, 100].map(isScanningAfter)).toEqual([false, false, true]);
  loop.run(100);
  filters.prepare(driver, 1);
  expect(adopt).not.toHaveBeenCalled();
  acked = shard.last;
  filters.prepare(driver, 1);
  expect(adopt).toHaveBeenCalledOnce();
});
