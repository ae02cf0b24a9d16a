// A differential test of load leases, fills and deletes: one primary tries the fast path first, as
// a listener does, and its twin uses only the general path. Results, records and statistics must be
// equal.
import { expect, it } from "vitest";
import { viewOf } from "../../src/base/byte-ranges.js";
import { concatBytes, fromUtf8, utf8 } from "../../src/base/bytes.js";
import { Random } from "../../src/base/random.js";
import { instant } from "../../src/base/time.js";
import { createCacheEngine } from "../../src/core/cache/cache-engine.js";
import { Origins } from "../../src/core/control/origin/origins.js";
import { bytesOfRecord } from "../../src/core/replication/stream-record.js";
import type { ShardResult } from "../../src/driver/shard/shard-call.js";
import { supportedVersions } from "../../src/model/cluster-version.js";
import type {
  DataRequest,
  DeleteRequest,
  FillRequest,
  LoadRequest,
} from "../../src/model/data-request.js";
import { FastPathItem } from "../../src/model/fast-path-item.js";
import { clientId, type Sequence, shardId } from "../../src/model/ids.js";
import type { NamespaceConfig } from "../../src/model/namespace-config.js";
import { ReadResult } from "../../src/model/read-result.js";
import { fillRequest, setRequest } from "../core/cache/requests.js";
import { self, shard, standaloneDriver, state } from "../driver/shard/single-primary.js";

const namespace = "loose";
const leaseMs = 40;
const allSlots = shard(5, []).slots;

function twin(config: Partial<NamespaceConfig>, origins = new Origins(new Random(1))) {
  const record = state.namespaces.get(namespace);
  if (record === undefined) throw new Error("the namespace is missing");
  const namespaces = new Map([[namespace, { ...record, config: { ...record.config, ...config } }]]);
  const clusterVersion = supportedVersions.newest;
  const engine = createCacheEngine();
  engine.setClusterVersion(clusterVersion);
  const store = engine.open(shardId(0));
  const records: Uint8Array[] = [];
  const apply = store.apply.bind(store);
  store.apply = (sequence, one, ...rest) => {
    records.push(bytesOfRecord({ sequence, time: 0 as never, record: one }).slice());
    return apply(sequence, one, ...rest);
  };
  const driver = standaloneDriver({ store, origins });
  const alone = shard(5, [self], { backups: [] });
  driver.configure(alone, { ...state, namespaces, clusterVersion }, instant(0));
  const itemOf = (key: Uint8Array, value: Uint8Array): FastPathItem => {
    const item = Object.assign(new FastPathItem(), { namespace: record.id });
    item.setKeyRange(viewOf(concatBytes([key, value])), 0, key.length);
    return Object.assign(item, { valueAt: key.length, valueEnd: key.length + value.length });
  };
  return {
    driver,
    general(request: DataRequest, now: number): unknown {
      const results: ShardResult[] = [];
      const call = { now: instant(now), deadline: instant(now + 1000) };
      driver.execute(request, { ...call, respond: (one) => results.push(one) });
      const [result] = results;
      if (!result?.ok) return result?.error.code;
      const { reply } = result;
      if (reply.kind === "fill") return `${reply.status} ${reply.version}`;
      if (reply.kind === "delete") return `${reply.existed} ${reply.fence.sequence}`;
      if (reply.kind !== "get") return reply.kind;
      return reply.lease?.stamp ?? `${reply.status} ${fromUtf8(reply.value)}`;
    },
    load({ key }: LoadRequest, now: number): unknown {
      const out = new ReadResult();
      if (!driver.fastPath.read(itemOf(key, utf8("")), out, instant(now), leaseMs))
        return undefined;
      return out.isHit ? `HIT ${fromUtf8(out.value)}` : driver.replica.last();
    },
    fill({ key, loaded, lease, tags, ttl }: FillRequest, now: number): unknown {
      if (loaded.kind !== "value") return undefined;
      const item = Object.assign(itemOf(key, loaded.value), { tags, ttl });
      const isStored = driver.fastPath.fill(item, lease as Sequence, instant(now));
      return isStored ? `STORED ${item.sequence}` : undefined;
    },
    delete(request: DeleteRequest, now: number): unknown {
      const item = itemOf(request.key, utf8(""));
      const existed = driver.fastPath.apply(item, request, instant(now))?.existed;
      return existed === undefined ? undefined : `${existed} ${item.sequence}`;
    },
    takeRecords: () => records.splice(0),
  };
}

function loadOf(key: string, acceptStale = false): LoadRequest {
  const terms = { lease: "if-miss", leaseMs, waitMs: 0, acceptStale, near: false } as const;
  return { kind: "load", namespace, key: utf8(key), ...terms };
}

function anyRequest(
  random: Random,
  leases: ReadonlyMap<string, number>,
  step: number,
): DataRequest {
  const key = `k${random.between(0, 5)}`;
  const tags = random.pick([[], [], ["a"], ["a", "b"]]);
  const ttl = random.pick(["default", "none", 60, 5000] as const);
  const soft = random.chance(0.4);
  const choice = random.float();
  if (choice < 0.4) return loadOf(key, soft);
  if (choice < 0.75) {
    const value = { kind: "value", value: utf8(`v${random.between(0, 999)}`) } as const;
    const loaded = random.chance(0.15) ? ({ kind: "not-found" } as const) : value;
    return fillRequest(key, leases.get(key) ?? 1, { namespace, tags, ttl, loaded });
  }
  if (choice < 0.8) return setRequest(key, "written", { namespace, tags, ttl });
  // Some deletes reuse an earlier identity, as a retry does.
  const requestSeq = 1 + Math.floor(step / 10);
  const identity = { clientId: clientId("c"), requestSeq, ackedUpTo: Math.max(0, requestSeq - 3) };
  if (choice < 0.87) return { kind: "delete", namespace, key: utf8(key), identity };
  if (choice < 0.92) return { kind: "delete", namespace, key: utf8(key), soft };
  return { kind: "invalidate", namespace, slots: allSlots, tags, soft, wait: "IN_SYNC" };
}

it.each<Partial<NamespaceConfig>>([
  {},
  { ttlDefaultMs: 200, ttlMaxMs: 1000, ttlNegativeMs: 100 },
  { eviction: "none" },
  { eviction: "volatile-lru" },
  { writeConcern: "coherent" },
])("loads and deletes as the general path does, with %j", (config) => {
  const random = new Random(1);
  const [fast, general] = [twin(config), twin(config)];
  const leases = new Map<string, number>();
  const served = { load: 0, fill: 0, delete: 0 };
  for (let step = 0, now = 1; step < 4000; step++, now += random.between(0, 5)) {
    const request = anyRequest(random, leases, step);
    const expected = general.general(request, now);
    let result: unknown;
    if (request.kind === "load") result = fast.load(request, now);
    if (request.kind === "fill") result = fast.fill(request, now);
    if (request.kind === "delete") result = fast.delete(request, now);
    if (result !== undefined && request.kind === "delete") served.delete++;
    if (typeof result === "number") served.load++;
    if (result !== undefined && request.kind === "fill") served.fill++;
    expect(result ?? fast.general(request, now), `step ${step}`).toEqual(expected);
    expect(fast.takeRecords(), `step ${step}`).toEqual(general.takeRecords());
    if (request.kind === "load" && typeof expected === "number")
      leases.set(fromUtf8(request.key), expected);
  }
  expect(fast.driver.store.stats(true)).toEqual(general.driver.store.stats(true));
  expect(Math.min(...Object.values(served))).toBeGreaterThan(100);
});

it("leaves a lease that needs an origin's permit to the general path", () => {
  const origins = Object.assign(new Origins(new Random(1)), { get: () => ({}) as never });
  expect(twin({}, origins).load(loadOf("k"), 1)).toBeUndefined();
});
