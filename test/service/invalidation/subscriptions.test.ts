// Invalidation subscriptions: slow subscribers, primary changes and probes that need a lease. The
// replica and engine are real; the node is a stub.
import { beforeEach, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { type Instant, instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import {
  type ControlState,
  initialControlState,
} from "../../../src/core/control/state/control-state.js";
import { ReplicationLog } from "../../../src/core/replication/replication-log.js";
import type { ShardDriver } from "../../../src/driver/shard/shard-driver.js";
import {
  configVersion,
  epoch,
  incarnation,
  namespaceId,
  nodeId,
  sequence,
  shardId,
  slot,
} from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import type { Member, Shard } from "../../../src/model/shard-map.js";
import type { DataNode } from "../../../src/service/data-node.js";
import type { ShardUpdate } from "../../../src/service/invalidation/shard-updates.js";
import type { Notification } from "../../../src/service/invalidation/subscription.js";
import { Subscriptions } from "../../../src/service/invalidation/subscriptions.js";
import { textSteps } from "../../core/cache/text-steps.js";
import { standaloneDriver } from "../../driver/shard/single-primary.js";

const self: Member = { node: nodeId("n1"), incarnation: incarnation(1) };
const id = shardId(0);
const namespace = {
  id: namespaceId(3),
  name: "users",
  version: 3,
  effectiveVersion: 0,
  generation: 1,
  config: defaultNamespaceConfig,
};
const state: ControlState = {
  ...initialControlState,
  appliedIndex: 5,
  namespaces: new Map([["users", namespace]]),
};

function record(at: number, ordinal: number): Shard {
  return {
    id,
    slots: { lo: slot(0), hi: slot(16_383) },
    epoch: epoch(at),
    coldEpoch: epoch(5),
    ordinal,
    configVersion: configVersion(at),
    primary: self,
    takeover: "clean",
    beginning: ordinal === 1 ? "cold" : "kept",
    backups: [],
    joining: [],
    inSync: [self],
    pendingOp: undefined,
  };
}

let now: Instant;
/** The number of times that the node's clock was read. */
let clockReads: number;
let hasLease: boolean;
let driver: ShardDriver;
let subscriptions: Subscriptions;
let progress: () => void;
let tick: () => void;
let timers: (() => void)[];

beforeEach(() => {
  now = instant(0);
  clockReads = 0;
  hasLease = true;
  timers = [];
  const store = createCacheEngine({ steps: textSteps }).open(id);
  driver = standaloneDriver({ store, hasLease: () => hasLease });
  driver.configure(record(5, 1), state, now);
  const node = {
    clock: {
      now: () => {
        clockReads++;
        return now;
      },
      wall: () => 0,
    },
    state,
    timers: { after: (_ms: number, work: () => void) => timers.push(work) },
    calls: { serve: () => undefined },
    shard: () => driver,
    onProgress: (listener: () => void) => {
      progress = listener;
    },
    onTick: (listener: (at: Instant) => void) => {
      tick = () => listener(now);
    },
  };
  subscriptions = new Subscriptions(node as unknown as DataNode);
});

function write(key: string): void {
  const request = {
    kind: "set",
    namespace: "users",
    key: utf8(key),
    value: utf8("v"),
    ttl: "none",
    ttlJitterPct: undefined,
    tags: [],
    graceMs: undefined,
    condition: { kind: "none" },
    writeConcern: undefined,
    loadStamp: undefined,
    identity: undefined,
  } as const;
  driver.execute(request, { deadline: instant(1000), now, respond: () => undefined });
}

/** A subscriber to the shard that can apply backpressure. */
function subscribe(
  from = { epoch: epoch(0), sequence: sequence(0) },
  namespaces?: ReadonlySet<string>,
) {
  const updates: Notification[] = [];
  const reader = { hasRoom: true };
  const subscribed = subscriptions.open({
    name: "near",
    namespaces,
    send: (notification) => {
      updates.push(notification);
      return reader.hasRoom;
    },
  });
  subscribed.follow([{ shard: id, ...from }], 1);
  const shardUpdates = (): ShardUpdate[] => updates.flatMap(({ shards }) => shards);
  const events = () => shardUpdates().flatMap((one) => one.events);
  const keys = (): string[] =>
    events().map((event) => (event.kind === "key" ? fromUtf8(event.key) : event.kind));
  return { updates, reader, subscribed, shardUpdates, events, keys };
}

it("reads the log once for all subscribers to the same namespaces", () => {
  const [one, other] = [1, 2].map(() => subscribe(undefined, new Set(["users", "orders"])));
  write("a");
  progress();
  expect(one?.keys()).toEqual(["a"]);
  expect(other?.shardUpdates().at(-1)).toBe(one?.shardUpdates().at(-1));
});

it("buffers nothing for a blocked subscriber, which later gets the rest or a gap", () => {
  const slow = subscribe();
  slow.reader.hasRoom = false;
  write("a");
  progress();
  const before = slow.updates.length;
  for (let i = 0; i < 100; i++) write(`b${i}`);
  progress();
  expect(slow.updates).toHaveLength(before);
  slow.subscribed.drained();
  expect(slow.keys()).toHaveLength(101);
  for (let i = 0; i <= limits.replicationLogRecordsMax; i++) write("c");
  progress();
  slow.reader.hasRoom = true;
  slow.subscribed.drained();
  expect(slow.shardUpdates().at(-1)).toMatchObject({ gap: true, sequence: driver.replica.last() });
  expect(slow.keys()).toHaveLength(101);
});

it("responds to a probe after all earlier events, and only for shards that it may serve", () => {
  const near = subscribe();
  write("a");
  near.subscribed.probe(1);
  expect(near.keys()).toEqual(["a"]);
  expect(near.updates.at(-1)).toMatchObject({ answers: 1 });
  hasLease = false;
  write("b");
  near.subscribed.probe(2);
  expect(near.updates.at(-1)).toMatchObject({ answers: 2, shards: [{ shard: id, ended: true }] });
  expect(near.keys()).toEqual(["a"]);
});

it("resumes from the subscriber's position on the first tick after the shard is served", () => {
  write("a");
  const position = { epoch: driver.replica.epoch(), sequence: driver.replica.last() };
  write("b");
  hasLease = false;
  const near = subscribe(position);
  tick();
  expect(near.shardUpdates()).toEqual([]);
  hasLease = true;
  tick();
  expect(near.keys()).toEqual(["b"]);
  expect(near.shardUpdates()[0]).toMatchObject({ gap: false, slots: { lo: 0, hi: 16_383 } });
});

it("reports the records that a new epoch lost, and continues", () => {
  const near = subscribe();
  write("a");
  progress();
  const last = driver.replica.last();
  driver.configure(record(9, 2), state, now);
  write("b");
  progress();
  expect(near.keys()).toEqual(["a", "lost", "b"]);
  expect(near.events()[1]).toMatchObject({ kind: "lost", after: last });
  expect(near.shardUpdates().at(-1)).toMatchObject({ epoch: epoch(9) });
});

it("sends a heartbeat after an idle period", () => {
  const near = subscribe();
  const before = near.updates.length;
  now = instant(300);
  tick();
  expect(near.updates).toHaveLength(before);
  now = instant(500);
  tick();
  expect(near.updates.at(-1)).toEqual({ shards: [], answers: 0, mark: 0, following: 0 });
});

it.each([5, 50])(
  "resolves namespaces once and stays idle with %i subscribers and no events",
  (count) => {
    const { store } = driver;
    const list = store.namespaces;
    let lists = 0;
    store.namespaces = () => {
      lists++;
      return list.call(store);
    };
    const near = Array.from({ length: count }, () => subscribe());
    expect(lists).toBe(1);
    progress();
    clockReads = 0;
    for (let turn = 0; turn < 100; turn++) progress();
    // Any check for a subscriber's pending events would read the clock.
    expect(clockReads).toBe(0);
    write("a");
    progress();
    expect(near.every((one) => one.keys().join() === "a")).toBe(true);
  },
);

it("names a namespace created after the first subscription, even once it is dropped", () => {
  const near = subscribe();
  const later = { ...namespace, id: namespaceId(8), name: "later", version: 8 };
  const namespaces = new Map([...state.namespaces, ["later", later]]);
  driver.logConfigs({ ...state, appliedIndex: 8, namespaces }, now);
  const second = subscribe();
  driver.logConfigs({ ...state, appliedIndex: 9 }, now);
  progress();
  for (const one of [near, second]) {
    expect(one.events().at(-1)).toMatchObject({ kind: "namespace", namespace: "later" });
  }
});

it("delivers all changes of an atomic operation together", () => {
  const { shardUpdates } = subscribe();
  const request = {
    kind: "step",
    namespace: "users",
    key: utf8("{k}"),
    call: utf8("put v {k}a {k}b"),
    isRead: false,
    writeConcern: undefined,
    identity: undefined,
  } as const;
  driver.execute(request, { deadline: instant(1000), now, respond: () => undefined });
  progress();
  const received = shardUpdates().map(({ events }) =>
    events.map((one) => "key" in one && fromUtf8(one.key)),
  );
  expect(received.filter((one) => one.length > 0)).toEqual([["{k}a", "{k}b"]]);
});

it("shares delayed events between positions, even after the log has dropped them", () => {
  const [early, late, closed] = Array.from({ length: 300 }, () => subscribe());
  progress();
  write("a");
  progress();
  early?.subscribed.probe(1);
  write("b");
  progress();
  expect([early?.keys(), late?.keys()]).toEqual([["a"], []]);
  const { records } = driver.replica;
  if (records instanceof ReplicationLog) records.reset(records.last);
  closed?.subscribed.close();
  for (const work of timers) work();
  expect([early?.keys(), late?.keys(), closed?.keys()]).toEqual([["a", "b"], ["a", "b"], []]);
  const [one, other] = [early, late].map((near) => near?.shardUpdates().at(-1)?.runs?.at(-1));
  expect(one).toHaveLength(1);
  expect(other).toBe(one);
});

it("reports a gap if a namespace was dropped while nobody was subscribed", () => {
  const position = { epoch: driver.replica.epoch(), sequence: driver.replica.last() };
  driver.logConfigs({ ...state, appliedIndex: 9, namespaces: new Map() }, now);
  expect(subscribe(position).shardUpdates().at(-1)).toMatchObject({ gap: true });
});

it("keeps the current near_allowed when a subscriber replays an earlier one", () => {
  const position = { epoch: driver.replica.epoch(), sequence: driver.replica.last() };
  const configure = (version: number, nearAllowed: boolean): void => {
    const users = { ...namespace, version, config: { ...namespace.config, nearAllowed } };
    const namespaces = new Map([["users", users]]);
    driver.logConfigs({ ...state, appliedIndex: version, namespaces }, now);
  };
  configure(8, false);
  const near = subscribe();
  progress();
  configure(9, true);
  progress();
  expect(subscribe(position).keys()).toContain("namespace");
  write("a");
  progress();
  expect(near.keys()).toContain("a");
});
