// Requests that wait for an unreachable owner must not busy-loop, and resume as soon as it is
// reachable.
import { expect, it } from "vitest";
import { Reader, Writer } from "../../src/base/binary.js";
import { utf8 } from "../../src/base/bytes.js";
import { type Instant, instant } from "../../src/base/time.js";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import { shardMapOf } from "../../src/core/control/state/shard-map-view.js";
import { PeerCalls } from "../../src/driver/peer-calls.js";
import type { ShardResult } from "../../src/driver/shard/shard-call.js";
import { CacheError } from "../../src/model/cache-error.js";
import {
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  nodeId,
  shardId,
  slot,
} from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import type { Shard } from "../../src/model/shard-map.js";
import type { PeerMessage } from "../../src/ports/peer-transport.js";
import { CacheService } from "../../src/service/cache-service.js";
import type { DataNode } from "../../src/service/data-node.js";
import { forwardResponse } from "../../src/service/forward.js";
import { DisconnectSignal, type ExecuteOptions } from "../../src/service/request-context.js";

const owner = { node: nodeId("n2"), incarnation: incarnation(2) };
const shard: Shard = {
  id: shardId(0),
  slots: { lo: slot(0), hi: slot(16_383) },
  epoch: epoch(5),
  coldEpoch: epoch(5),
  ordinal: 1,
  configVersion: configVersion(5),
  primary: owner,
  takeover: "clean",
  beginning: "cold",
  backups: [],
  joining: [],
  inSync: [owner],
  pendingOp: undefined,
};
const map = shardMapOf({ ...initialControlState, shards: [shard], mapVersion: mapVersion(5) });

/** A node that serves nothing itself, and its connection to the owner. */
function setUp() {
  let now: Instant = instant(0);
  let tick = (): void => undefined;
  const link = { isUp: false, calls: 0 };
  const results: ShardResult[] = [];
  const clock = { now: () => now, wall: () => 0 };
  const identity = { unique: () => "0".repeat(32) };
  const calls: PeerCalls = new PeerCalls({
    clock,
    identity,
    transport: {
      onLoss: () => undefined,
      peerInfo: () => undefined,
      send: (to, _lane, { payload }: PeerMessage) => {
        link.calls++;
        if (!link.isUp) return false;
        const error = new CacheError("UNKNOWN_NAMESPACE", "the owner has answered");
        const response = forwardResponse.encode({ ok: false, error, shard: undefined });
        const id = new Reader(payload).varint();
        queueMicrotask(() => {
          calls.receiveResponse(to, new Writer().varint(id).raw(response).finish());
        });
        return true;
      },
    },
  });
  const node = {
    background: { recordRequest: () => undefined },
    self: nodeId("n1"),
    bootId: "1".repeat(32),
    clock,
    calls,
    traced: { log: () => undefined },
    metrics: { count: () => undefined, gauge: () => undefined },
    map: () => map,
    state: { namespaces: new Map([["n", { config: { eviction: "none" } }]]) },
    isLeaving: () => false,
    shard: () => undefined,
    isCutOff: () => false,
    availability: { isUnavailable: () => false, recordFailure() {}, recordResponse() {} },
    isCutOffFrom: () => false,
    onProgress: () => undefined,
    onStop: () => undefined,
    onTick: (listener: (at: Instant) => void) => {
      tick = () => listener(now);
    },
  };
  const service = new CacheService(node as unknown as DataNode, { read: () => undefined });
  const get = (key: string, overrides: Partial<ExecuteOptions> = {}): void => {
    const request = { kind: "get", namespace: "n", key: utf8(key), readMode: undefined } as const;
    // A traced request is not batched, so that each call stands for one request.
    const trace = new Uint8Array(25);
    const options = { deadline: instant(5000), mayForward: true, epoch: 0, trace, ...overrides };
    service.execute(request, options, (executed) => results.push(executed));
  };
  const ticks = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      now = instant(now + 25);
      tick();
      await Promise.resolve();
    }
  };
  return { node, link, results, get, ticks };
}

it("probes a lost owner once per tick, and resumes all waiters when it responds", async () => {
  const { link, results, get, ticks } = setUp();
  for (let i = 0; i < 1000; i++) get(`k${i}`);
  // The first request detected the failure; the others just wait.
  expect(link.calls).toBe(1);
  await ticks(20);
  expect(link.calls).toBeLessThanOrEqual(21);
  expect(results).toHaveLength(0);
  link.isUp = true;
  await ticks(4);
  expect(results).toHaveLength(1000);
});

it("bounds the wait for a failover in time, and to half of the queue", async () => {
  const { results, get, ticks } = setUp();
  const options = { deadline: instant(600_000), waitsForFailover: true };
  let isAwaited = true;
  get("first", options);
  const half = limits.parkedRequestsMax / 2;
  for (let i = 1; i < half; i++) get(`k${i}`, { isAwaited: () => isAwaited, ...options });
  get("beyond", options);
  await ticks(limits.ownerWaitMs / 25);
  expect(results).toHaveLength(1);
  isAwaited = false;
  await ticks(1);
  expect(results).toHaveLength(half);
  await ticks(limits.failoverWaitMs / 25);
  expect(results).toHaveLength(half + 1);
});

it("does not forward a request whose caller left while there was no owner", async () => {
  const { link, results, get, ticks } = setUp();
  const caller = new DisconnectSignal();
  get("k", { caller });
  await ticks(2);
  caller.disconnect();
  link.isUp = true;
  link.calls = 0;
  await ticks(4);
  expect(link.calls).toBe(0);
  expect(results).toHaveLength(1);
});

it("does not forward a request that was cancelled before its turn", () => {
  const { link, results, get } = setUp();
  link.isUp = true;
  get("k", { isAwaited: () => false });
  expect(link.calls).toBe(0);
  expect(results).toMatchObject([{ error: { outcome: "refused" } }]);
});

it.each([
  ["a failover", 12_000, () => undefined],
  ["a stop", limits.longOwnerWaitMs, (node) => Object.assign(node, { isLeaving: () => true })],
  [
    "an outage",
    limits.longOwnerWaitMs,
    (node) => Object.assign(node.availability, { isUnavailable: () => true }),
  ],
] satisfies [string, number, (node: ReturnType<typeof setUp>["node"]) => unknown][])(
  "during %s, refuses a Redis command that waits out a long lease after %i ms",
  async (_, waitMs, begin) => {
    const { node, results, get, ticks } = setUp();
    get("k", { deadline: instant(30_000), ownerWaitMs: 12_000, mayTakeLong: true });
    begin(node);
    await ticks(waitMs / 25 - 1);
    expect(results).toEqual([]);
    await ticks(1);
    expect(results).toMatchObject([{ ok: false, error: { code: "NO_PRIMARY" } }]);
  },
);
