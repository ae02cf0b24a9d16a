// Loads on a shard's primary: lease grants, waiters and wake-ups.
import { describe, expect, it } from "vitest";
import { viewOf } from "../../../src/base/byte-ranges.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { Origins } from "../../../src/core/control/origin/origins.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import type { DataRequest, FillRequest, LoadRequest } from "../../../src/model/data-request.js";
import { FastPathItem } from "../../../src/model/fast-path-item.js";
import { epoch, namespaceId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { ReadResult } from "../../../src/model/read-result.js";
import { backup, primary, self, shard, state } from "./single-primary.js";

function load(overrides: Partial<LoadRequest> = {}): LoadRequest {
  return {
    kind: "load",
    namespace: "loose",
    key: utf8("k"),
    lease: "if-miss-or-stale",
    leaseMs: 500,
    waitMs: 400,
    acceptStale: false,
    near: false,
    ...overrides,
  };
}

function fill(lease: number, overrides: Partial<FillRequest> = {}): FillRequest {
  return {
    kind: "fill",
    namespace: "loose",
    key: utf8("k"),
    lease,
    loaded: { kind: "value", value: utf8("v") },
    ttl: "none",
    ttlJitterPct: 0,
    tags: [],
    graceMs: undefined,
    writeConcern: undefined,
    identity: undefined,
    ...overrides,
  };
}

/** Summarizes a response: its status, its value, and whether it carries a lease. */
function outcomeOf(executed: ShardResult | undefined): string {
  if (executed === undefined) return "nothing";
  if (!executed.ok) return executed.error.code;
  const { reply } = executed;
  if (reply.kind === "fill") return reply.status;
  if (reply.kind !== "get") return reply.kind;
  const value = reply.value.length > 0 ? ` ${fromUtf8(reply.value)}` : "";
  return `${reply.status}${value}${reply.lease === undefined ? "" : " lease"}`;
}

function leaseOf(executed: ShardResult | undefined): number {
  const reply = executed?.ok === true && executed.reply.kind === "get" ? executed.reply : undefined;
  return reply?.lease?.stamp ?? Number.NaN;
}

/** A primary without backups, that flushes replies after each request and tick. */
function singlePrimary(parts: Parameters<typeof primary>[0] = {}) {
  const world = primary(parts);
  world.driver.configure(shard(6, [self], { backups: [] }), state, instant(5));
  const send = (request: DataRequest, now?: number, deadline?: number): void => {
    world.send(request, now, deadline);
    world.driver.settleReplies();
  };
  const tick = (now: number): void => {
    world.driver.tick(instant(now));
    world.driver.settleReplies();
  };
  return { ...world, send, tick, outcomes: () => world.responses.map(outcomeOf) };
}

it("grants one lease and serves all waiters from its fill, sharing one buffer", () => {
  const { send, responses, outcomes } = singlePrimary();
  for (let i = 0; i < 4; i++) send(load());
  expect(outcomes()).toEqual(["MISS lease"]);
  send(fill(leaseOf(responses[0])));
  expect(outcomes()).toEqual(["MISS lease", "STORED", "HIT v", "HIT v", "HIT v"]);
  const values = responses.slice(2).map((one) => one.ok && one.reply.kind === "get" && one.reply);
  expect(new Set(values).size).toBe(1);
});

it("serves a fresh hit immediately and counts each read once", () => {
  const { driver, send, responses, outcomes } = singlePrimary();
  const seen: string[] = [];
  const [item, out] = [new FastPathItem(), new ReadResult()];
  item.namespace = namespaceId(2);
  item.setKeyRange(viewOf(utf8("k")), 0, 1);
  const at = (now: number) => {
    const isServed = driver.fastPath.read(item, out, instant(now), true);
    if (isServed) seen.push(out.isHit ? fromUtf8(out.value) : "miss");
    return isServed;
  };
  expect(at(10)).toBe(false);
  send(load(), 10);
  // Loads now take 100 ms, so a read in the last 100 ms of the TTL counts as close to expiry.
  send(fill(leaseOf(responses[0]), { ttl: 60_000 }), 110);
  expect([at(120), at(59_900)]).toEqual([true, false]);
  send(load(), 59_900);
  expect(seen).toEqual(["v"]);
  expect(outcomes()[0]).toBe("MISS lease");
  const [counts] = driver.store.stats().filter(({ namespace }) => namespace === 2);
  expect(counts).toMatchObject({ hits: 2, misses: 1 });
});

it("keeps ticking while a caller waits, to enforce its deadline", () => {
  const { driver, send, dirtyCalls, outcomes } = singlePrimary();
  send(load());
  driver.tick(instant(20));
  const before = dirtyCalls.count;
  send(load({ waitMs: 60 }), 30);
  expect(dirtyCalls.count).toBeGreaterThan(before);
  expect(driver.isIdle).toBe(false);
  driver.tick(instant(91));
  expect(outcomes()).toEqual(["MISS lease", "LOADING"]);
});

it("grants the next waiter a lease after a failure, expiry or delete", () => {
  const { send, responses, outcomes, tick } = singlePrimary();
  for (let i = 0; i < 4; i++) send(load({ waitMs: 5000 }), 10, 10_000);
  send(fill(leaseOf(responses[0]), { loaded: { kind: "failed" } }));
  expect(outcomes()).toEqual(["MISS lease", "ENDED", "MISS lease"]);
  tick(511);
  expect(outcomes().slice(3)).toEqual(["MISS lease"]);
  send({ kind: "delete", namespace: "loose", key: utf8("k") }, 520);
  expect(outcomes().slice(4)).toEqual(["delete", "MISS lease"]);
  expect(new Set([0, 2, 3, 5].map((at) => leaseOf(responses[at]))).size).toBe(4);
});

it("serves waiters from any write, and discards the superseded fill", () => {
  const { send, responses, outcomes } = singlePrimary();
  send(load());
  send(load());
  const set = {
    ...fill(0),
    kind: "set",
    value: utf8("newer"),
    condition: { kind: "none" },
  } as const;
  send({ ...set, loadStamp: undefined });
  expect(outcomes()).toEqual(["MISS lease", "set", "HIT newer"]);
  send(fill(leaseOf(responses[0])));
  send(load());
  expect(outcomes().slice(3)).toEqual(["SUPERSEDED", "HIT newer"]);
});

it("notifies a waiter before its deadline that the load is still running", () => {
  const { send, tick, outcomes } = singlePrimary();
  send(load());
  send(load({ waitMs: 0 }));
  expect(outcomes()).toEqual(["MISS lease", "LOADING"]);
  send(load({ waitMs: 100 }), 10);
  send(load({ waitMs: 400 }), 10, 200);
  tick(109);
  expect(outcomes()).toHaveLength(2);
  tick(110);
  tick(150);
  expect(outcomes().slice(2)).toEqual(["LOADING", "LOADING"]);
});

it("serves a stale value during a reload to callers that accept one", () => {
  const { send, responses, outcomes, tick } = singlePrimary();
  send(load());
  send(fill(leaseOf(responses[0]), { ttl: 100, graceMs: 10_000 }));
  tick(200);
  const stale = { acceptStale: true } as const;
  send(load({ ...stale, lease: "none", waitMs: 0 }), 200);
  send(load(stale), 200);
  send(load(stale), 200);
  send(load(), 200);
  expect(outcomes().slice(2)).toEqual(["STALE v", "STALE v lease", "STALE v"]);
  send(fill(leaseOf(responses[3]), { loaded: { kind: "value", value: utf8("w") } }), 210);
  expect(outcomes().slice(5)).toEqual(["STORED", "HIT w"]);
});

describe("the lease of a refresh", () => {
  /** A primary whose value is stale at 200 ms, when a refresh begins with a lease of 10 s. */
  function refreshing({ clusterVersion = 11, originTimeoutMs = 0 } = {}) {
    const origins = new Origins(new Random(1));
    const config = { ...defaultNamespaceConfig, originConcurrency: 5, originTimeoutMs };
    const limited = [...state.namespaces].map(([name, one]) => [name, { ...one, config }] as const);
    if (originTimeoutMs > 0)
      origins.reconfigure({ ...state, namespaces: new Map(limited) }, instant(0));
    const origin = origins.get(namespaceId(2));
    origin?.setPermits(5, instant(0));
    const world = singlePrimary({ origins, state: () => ({ ...state, clusterVersion }) });
    const at = (now: number, request: DataRequest) => {
      world.tick(now);
      origin?.tick(instant(now));
      world.send(request, now, now + 1000);
      return world.responses.at(-1);
    };
    const refresh = load({ acceptStale: true, leaseMs: 10_000, waitMs: 0 });
    at(10, fill(leaseOf(at(10, refresh)), { ttl: 100, graceMs: 1e6 }));
    const granted = at(200, refresh);
    const lease = leaseOf(granted);
    const renew = (now: number, stamp = lease) =>
      at(now, { ...refresh, permit: { action: "renew", lease: stamp } });
    return { at, refresh, granted, lease, renew, origin };
  }

  it.each([
    [{}, 60_000],
    [{ clusterVersion: 10 }, undefined],
    [{ originTimeoutMs: 10_000 }, undefined],
    [{ originTimeoutMs: 30_000 }, 30_000],
  ])("with %o is renewable for %s ms", (settings, renewableMs) => {
    expect(refreshing(settings).granted).toMatchObject({ reply: { lease: { renewableMs } } });
  });

  it.each([
    [0, 10_200],
    [4, 30_000],
    [20, 60_200],
  ])("after %i renewals passes to the next refresh at %i ms", (renewals, endsAt) => {
    const { at, refresh, renew } = refreshing();
    for (let count = 1; count <= renewals && count * 5000 < endsAt; count++) renew(count * 5000);
    expect(outcomeOf(at(endsAt - 50, refresh))).toBe("STALE v");
    expect(outcomeOf(at(endsAt + 50, refresh))).toBe("STALE v lease");
  });

  it.each([
    [false, "STORED"],
    [true, "SUPERSEDED"],
  ])("stores a late value unless it was deleted (%s)", (isDeleted, expected) => {
    const { at, refresh, renew, lease } = refreshing();
    const key = { namespace: "loose", key: utf8("k"), writeConcern: undefined };
    if (isDeleted) at(5000, { kind: "delete", ...key, identity: undefined } as DataRequest);
    for (let now = 9000; now < 50_000; now += 9000) {
      renew(now);
      if (!isDeleted) at(now + 8000, refresh);
    }
    expect(outcomeOf(at(59_000, fill(lease)))).toBe(expected);
  });

  it("is renewed only by its holder, and never for a caller without a value", () => {
    const other = refreshing();
    other.renew(9000, other.lease + 1);
    expect(outcomeOf(other.at(11_000, other.refresh))).toBe("STALE v lease");
    const { at, renew } = refreshing();
    renew(9000);
    expect(outcomeOf(at(11_000, load({ lease: "if-miss", waitMs: 0 })))).toBe("MISS lease");
  });

  it("keeps its origin permit while it is renewed, also one of a former primary", () => {
    const { at, refresh, renew, origin } = refreshing({ originTimeoutMs: 30_000 });
    renew(9000);
    at(15_000, refresh);
    expect(origin?.running).toBe(1);
    origin?.tick(instant(25_000));
    expect(origin?.running).toBe(0);
    renew(25_000);
    expect(origin?.running).toBe(1);
  });
});

it("caches a negative result for loading reads only", () => {
  const { send, responses, outcomes } = singlePrimary();
  send(load());
  send(load());
  send(fill(leaseOf(responses[0]), { loaded: { kind: "not-found" } }));
  send({ kind: "get", namespace: "loose", key: utf8("k"), readMode: undefined });
  expect(outcomes()).toEqual(["MISS lease", "STORED", "NEGATIVE", "MISS"]);
});

it("serves no waiter from a fill that replicas have not acknowledged (I11)", () => {
  const { driver, send, responses } = primary();
  const strict = { namespace: "strict", writeConcern: "insync" } as const;
  send(load({ namespace: "strict" }));
  send(load({ namespace: "strict" }));
  send(fill(leaseOf(responses[0]), strict));
  driver.settleReplies();
  expect(responses.map(outcomeOf)).toEqual(["MISS lease"]);
  driver.configure(shard(6, [self]), state, instant(20));
  driver.settleReplies();
  expect(responses.map(outcomeOf)).toEqual(["MISS lease", "INDETERMINATE", "HIT v"]);
});

it("rejects all waiters when the primary changes", () => {
  const { driver, send, outcomes } = singlePrimary();
  send(load());
  send(load());
  const newEpoch = { epoch: epoch(9), ordinal: 2, primary: backup, beginning: "kept" } as const;
  driver.configure(shard(9, [backup], { ...newEpoch, backups: [self] }), state, instant(30));
  expect(outcomes()).toEqual(["MISS lease", "STALE_EPOCH"]);
});

it.each([
  ["clean", "STORED"],
  ["fenced", "SUPERSEDED"],
] as const)("honours the previous epoch's leases after a %s takeover: %s", (takeover, expected) => {
  const { driver, send, responses, outcomes } = singlePrimary();
  send(load());
  const next = { epoch: epoch(9), ordinal: 2, takeover, beginning: "kept", backups: [] } as const;
  driver.configure(shard(9, [self], next), state, instant(30));
  send(fill(leaseOf(responses[0])), 40);
  expect(outcomes()[1]).toBe(expected);
});

it("grants no lease to a caller that has disconnected", () => {
  const { driver, send, responses, outcomes } = singlePrimary();
  send(load());
  const undelivered: ShardResult[] = [];
  const call = { deadline: instant(1000), now: instant(10), isAwaited: () => false };
  driver.execute(load(), { ...call, respond: (executed) => undelivered.push(executed) });
  send(load());
  send(fill(leaseOf(responses[0]), { loaded: { kind: "failed" } }));
  expect(outcomes()).toEqual(["MISS lease", "ENDED", "MISS lease"]);
  expect(undelivered).toEqual([]);
});

it("revokes a load lease that was not delivered because the node's lease expired", () => {
  const { driver, send, tick, lease, responses, outcomes } = singlePrimary();
  for (let i = 0; i < 3; i++) send(load({ waitMs: 5000, leaseMs: 5000 }), 10, 10_000);
  const before = driver.replica.last();
  // The lease ends after the next caller is granted the load, but before the response.
  const held = () => driver.replica.last() < before + 2;
  Object.defineProperty(lease, "held", { get: held, configurable: true });
  send(fill(leaseOf(responses[0]), { loaded: { kind: "failed" } }), 20);
  expect(outcomes()).toEqual(["MISS lease", "ENDED", "STALE_EPOCH"]);
  Object.defineProperty(lease, "held", { value: true });
  tick(30);
  expect(outcomes().slice(3)).toEqual(["MISS lease"]);
});

it("keeps the queue of one key bounded", () => {
  const { send, responses } = singlePrimary();
  send(load());
  for (let i = 0; i < limits.loadWaitersPerKeyMax; i++) send(load());
  expect(responses).toHaveLength(1);
  send(load());
  expect(outcomeOf(responses[1])).toBe("LOADING");
});

it("raises concurrency while loads store nothing, so that no waiter starves", () => {
  const { send, responses, outcomes } = singlePrimary();
  const callers = 15;
  for (let i = 0; i < callers; i++) send(load());
  const rounds: number[] = [];
  for (let received = 0; received < callers; ) {
    const gets = responses.filter((one) => one.ok && one.reply.kind === "get");
    rounds.push(gets.length - received);
    received = gets.length;
    const holder = gets.findLast((one) => !Number.isNaN(leaseOf(one)));
    send(fill(leaseOf(holder), { loaded: { kind: "failed" } }));
  }
  expect(rounds).toEqual([1, 1, 2, 4, 7]);
  expect(outcomes()).not.toContain("LOADING");
});

it("returns to one loader once a load is stored", () => {
  const { send, responses, outcomes } = singlePrimary();
  const fail = () => send(fill(leaseOf(responses.at(-1)), { loaded: { kind: "failed" } }));
  for (let i = 0; i < 9; i++) send(load());
  fail();
  send(fill(leaseOf(responses.at(-1))));
  expect(outcomes().slice(-7)).toEqual(Array(7).fill("HIT v"));
  send({ kind: "delete", namespace: "loose", key: utf8("k") });
  const before = responses.length;
  for (let i = 0; i < 9; i++) send(load());
  fail();
  expect(outcomes().slice(before)).toEqual(["MISS lease", "ENDED", "MISS lease"]);
});
