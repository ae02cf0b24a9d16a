// One invalidation across the shards of two other nodes: one call per node, then per-shard retries.

import { expect, it } from "vitest";
import { type Instant, instant } from "../../../src/base/time.js";
import { initialControlState } from "../../../src/core/control/state/control-state.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { PeerCalls } from "../../../src/driver/peer-calls.js";
import { OpenRounds } from "../../../src/driver/shard/open-rounds.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import {
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  nodeId,
  shardId,
  slot,
} from "../../../src/model/ids.js";
import type { Shard } from "../../../src/model/shard-map.js";
import type { DataNode } from "../../../src/service/data-node.js";
import { FanOut } from "../../../src/service/invalidation/fan-out.js";

const shardCount = 8;
const slotsPerShard = 16_384 / shardCount;
const [requester, ...others] = ["n1", "n2", "n3"].map(nodeId);

/** Primaries alternate between n2 and n3. */
const shards = Array.from({ length: shardCount }, (_, at): Shard => {
  const primary = { node: nodeId(`n${2 + (at % 2)}`), incarnation: incarnation(1) };
  return {
    id: shardId(at),
    slots: { lo: slot(at * slotsPerShard), hi: slot((at + 1) * slotsPerShard - 1) },
    epoch: epoch(5),
    coldEpoch: epoch(5),
    ordinal: 1,
    configVersion: configVersion(5),
    primary,
    takeover: "clean",
    beginning: "cold",
    backups: [],
    joining: [],
    inSync: [primary],
    pendingOp: undefined,
  };
});
const map = shardMapOf({ ...initialControlState, shards, mapVersion: mapVersion(5) });
const shared = { kind: "invalidate", namespace: "n", tags: ["t"], wait: "PRIMARY" } as const;

function successFor(request: DataRequest): ShardResult {
  if (request.kind !== "invalidate") throw new Error(`a ${request.kind} comes here`);
  const shard = shardId(request.slots.lo / slotsPerShard);
  const fence = { shard, epoch: epoch(5), mapVersion: mapVersion(5), sequence: 7 };
  const { slots } = request;
  return {
    ok: true,
    reply: { kind: "invalidate", slots, sequence: 7, achieved: 1, fence },
  };
}

/** Three nodes. n3 is unreachable, and n2 rejects shard `refused` in a combined request. */
function setUp(refused: number) {
  let now: Instant = instant(0);
  const sent: string[] = [];
  const retried: number[] = [];
  const all = new Map<string, PeerCalls>();
  for (const self of [requester, ...others]) {
    if (self === undefined) continue;
    const calls: PeerCalls = new PeerCalls({
      clock: { now: () => now, wall: () => 0 },
      identity: { unique: () => "0".repeat(32) },
      transport: {
        onLoss: () => undefined,
        peerInfo: () => undefined,
        send: (to, _lane, { kind, payload }) => {
          if (kind === "call") sent.push(to);
          const peer = all.get(to);
          if (to === "n3") return true;
          queueMicrotask(() => {
            if (kind === "call") peer?.receiveCall(self, payload);
            else peer?.receiveResponse(self, payload);
          });
          return true;
        },
      },
    });
    all.set(self, calls);
  }
  const fanOutOf = (self: string, execute: (request: DataRequest) => ShardResult): FanOut => {
    const clock = { now: () => now };
    const isCutOffFrom = (): boolean => false;
    const node = { self, clock, calls: all.get(self), map: () => map, isCutOffFrom };
    const state = { namespaces: new Map() };
    const idle = {
      state,
      shard: () => undefined,
      onStop: () => undefined,
      onTick: () => undefined,
    };
    return new FanOut(
      {
        ...node,
        ...idle,
        availability: { isUnavailable: () => false },
        openRounds: new OpenRounds(),
      } as unknown as DataNode,
      { execute: (request, _options, respond) => respond(execute(request)) },
      { hasOtherRecipients: () => false, isDelivered: () => true },
      { take: () => [], receive: () => undefined },
    );
  };
  fanOutOf("n2", (request) => {
    const executed = successFor(request);
    const isRefused = executed.ok && executed.reply.fence.shard === refused;
    const error = new CacheError("STALE_EPOCH", "the shard has moved on");
    return isRefused ? { ok: false, error } : executed;
  });
  const fanOut = fanOutOf("n1", (request) => {
    const executed = successFor(request);
    if (executed.ok) retried.push(executed.reply.fence.shard);
    return executed;
  });
  const advance = async (ms: number): Promise<void> => {
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    now = instant(now + ms);
    for (const calls of all.values()) calls.tick(now);
  };
  return { fanOut, sent, retried, advance };
}

it("calls each node once, and retries failed shards", async () => {
  const { fanOut, sent, retried, advance } = setUp(4);
  const received: number[] = [];
  fanOut.execute(shared, { waiting: { deadline: instant(5000) }, isBarrier: true }, (parts) => {
    for (const { shard, ...part } of parts) {
      const { slots } = shards[shard] ?? {};
      expect(part).toMatchObject({
        slots,
        epoch: 5,
        sequence: 7,
        achieved: 1,
        isDelivered: false,
      });
      received.push(shard);
    }
  });
  expect(sent).toEqual(["n2", "n3"]);
  await advance(10);
  // n2 completed three of its four shards, and the rejected one was retried.
  expect(retried).toEqual([4]);
  await advance(5000);
  expect(retried).toEqual([4, 1, 3, 5, 7]);
  expect(received.toSorted()).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
});
