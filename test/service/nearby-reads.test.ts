// Reads from a replica on another node in the same region.

import { expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { instant } from "../../src/base/time.js";
import { initialControlState } from "../../src/core/control/state/control-state.js";
import { shardMapOf } from "../../src/core/control/state/shard-map-view.js";
import type { GetReply, GetRequest } from "../../src/model/data-request.js";
import { epoch, mapVersion, nodeId, shardId } from "../../src/model/ids.js";
import { CacheService } from "../../src/service/cache-service.js";
import type { DataNode } from "../../src/service/data-node.js";
import { NearbyReads } from "../../src/service/nearby-reads.js";
import type { ReplicaReads } from "../../src/service/replica-reads.js";
import { backup, self, shard } from "../driver/shard/single-primary.js";

const staleReply: GetReply = {
  kind: "get",
  fence: { shard: shardId(0), epoch: epoch(5), mapVersion: mapVersion(5), sequence: 7 },
  status: "STALE",
  value: utf8("old"),
  version: 7,
  ttlMs: undefined,
  ageMs: 60_000,
  loadStamp: 0,
  servedBy: { node: nodeId("n2"), role: "backup", lagMs: 0 },
};

type Call = { readonly payload: Uint8Array; readonly decode: (bytes: Uint8Array) => unknown };
type Query = {
  readonly payload: Uint8Array;
  readonly reply: (bytes: Uint8Array) => void;
};

/** Two nodes in a region. The second has a replica, and serves the reads that it may. */
function region() {
  const map = shardMapOf({
    ...initialControlState,
    shards: [shard(5, [])],
    mapVersion: mapVersion(5),
  });
  const cutOff = { asking: false, asked: false };
  let respond = (_question: Query): void => undefined;
  const node = (side: keyof typeof cutOff, calls: object): DataNode => {
    const clock = { now: () => instant(0) };
    return { clock, calls, map: () => map, isCutOff: () => cutOff[side] } as never;
  };
  const replicas = {
    read: () => undefined,
    readStale: () => staleReply,
  } as unknown as ReplicaReads;
  const serve = (_method: string, handler: typeof respond): void => {
    respond = handler;
  };
  new NearbyReads(node("asked", { serve }), replicas);
  const call = ({ payload, decode }: Call, done: (outcome: object) => void) =>
    respond({ payload, reply: (bytes) => done({ kind: "answered", answer: decode(bytes) }) });
  const requester = new NearbyReads(node("asking", { serve: () => undefined, call }), replicas);
  const request: GetRequest = { kind: "get", namespace: "n", key: utf8("k"), readMode: "bounded" };
  const readStatus = (): string | undefined => {
    let response: GetReply | undefined;
    requester.read(nodeId("n2"), request, instant(100), (reply) => {
      if (reply?.kind === "get") response = reply;
    });
    return response?.status;
  };
  return { cutOff, readStatus };
}

it("accepts unbounded staleness only when the whole region is partitioned", () => {
  const { cutOff, readStatus } = region();
  expect(readStatus()).toBeUndefined();
  cutOff.asked = true;
  expect(readStatus(), "the requester still reaches the primary").toBeUndefined();
  cutOff.asking = true;
  expect(readStatus()).toBe("STALE");
});

it("tries another local node while the first is unresponsive", () => {
  const [first, second] = [self, backup];
  const remote = { ...backup, node: nodeId("n3") };
  const record = shard(5, [], { primary: remote, backups: [first, second] });
  const regions = { n1: "us", n2: "us", n3: "eu", n4: "us" };
  const nodes = new Map(Object.entries(regions).map(([id, region]) => [id, { region }]));
  let now = 0;
  const node = {
    self: "n4",
    clock: { now: () => instant(now) },
    map: () => ({ nodes }),
    shard: () => undefined,
    isCutOff: () => false,
    calls: {
      serve: () => undefined,
      call: (_call: Call, done: (outcome: object) => void) => done({ kind: "timed-out" }),
    },
  };
  const reads = new NearbyReads(node as never, {} as ReplicaReads);
  const request: GetRequest = { kind: "get", namespace: "n", key: utf8("k"), readMode: "any" };
  expect(reads.neighbourFor(request, record)).toBe("n1");
  reads.read(first.node, request, instant(100), () => undefined);
  expect(reads.neighbourFor(request, record)).toBe("n2");
  reads.read(second.node, request, instant(100), () => undefined);
  expect(reads.neighbourFor(request, record), "the primary responds").toBeUndefined();
  now = 1000;
  expect(reads.neighbourFor(request, record)).toBe("n1");
});

it.each([
  { routedBy: 5, servedAt: 5, outcome: "replied" },
  { routedBy: 0, servedAt: 6, outcome: "replied" },
  { routedBy: 5, servedAt: 6, outcome: "forwarded" },
  { routedBy: 5, servedAt: 4, outcome: "forwarded" },
])("a read routed by epoch $routedBy and served nearby at $servedAt is $outcome", (row) => {
  const remote = { ...backup, node: nodeId("n3") };
  const shards = [shard(5, [], { primary: remote, backups: [backup] })];
  const regions = { n1: "us", n2: "us", n3: "eu" };
  const nodes = new Map(Object.entries(regions).map(([id, region]) => [id, { region }]));
  const map = { ...shardMapOf({ ...initialControlState, shards }), nodes };
  const answer = { ...staleReply, fence: { ...staleReply.fence, epoch: epoch(row.servedAt) } };
  const events: string[] = [];
  const call = ({ to }: { to: string }, done: (outcome: object) => void): void => {
    events.push(to === remote.node ? "forwarded" : "asked nearby");
    if (to === backup.node) done({ kind: "answered", answer });
  };
  const ignore = () => undefined;
  const due: (() => void)[] = [];
  const node = {
    background: { recordRequest: () => undefined },
    self: self.node,
    bootId: "1".repeat(32),
    clock: { now: () => instant(0) },
    calls: { serve: ignore, call },
    timers: { soon: (work: () => void) => due.push(work) },
    metrics: { count: ignore },
    map: () => map,
    shard: () => undefined,
    isCutOff: () => false,
    availability: { isUnavailable: () => false, recordFailure() {}, recordResponse() {} },
    isCutOffFrom: () => false,
    onProgress: ignore,
    onTick: ignore,
    onStop: ignore,
  };
  new CacheService(node as never, { read: ignore }).execute(
    { kind: "get", namespace: "n", key: utf8("k"), readMode: "any" },
    { deadline: instant(5000), mayForward: true, epoch: row.routedBy },
    (executed) => events.push(executed.ok ? "replied" : executed.error.code),
  );
  for (const work of due) work();
  expect(events).toEqual(["asked nearby", row.outcome]);
});
