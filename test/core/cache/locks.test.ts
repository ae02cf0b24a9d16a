// Locks in a shard's store: their stored form, how waiters block, and what survives a flush.

import fc from "fast-check";
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { counter, list, message, struct, text } from "../../../src/base/schema.js";
import type { Instant } from "../../../src/base/time.js";
import { LoadWaiters } from "../../../src/driver/shard/load-waiters.js";
import type { ShardCall } from "../../../src/driver/shard/shard-call.js";
import { ShardWaits } from "../../../src/driver/shard/shard-waits.js";
import { payloadBytes } from "../../../src/model/atomic-operation.js";
import {
  coordinate,
  coordinationStep,
  decodeResponse,
} from "../../../src/model/coordination/coordinate.js";
import type { LockRequest } from "../../../src/model/coordination/lock-queue.js";
import { LockWaiters } from "../../../src/model/coordination/lock-waiters.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import { namespaceId, sequence } from "../../../src/model/ids.js";
import { invalidateRequest, setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

const config = { eviction: "none", writeConcern: "insync", minInSync: 2 } as const;

/** One lock at a primary that blocks requests as the shard driver does. */
function lockFixture() {
  const shard = new SingleShard({
    steps: (call, items) => coordinate(payloadBytes(call), items),
    config: { config },
  });
  const responses: { owner: string; fenceToken: number; ahead: number }[] = [];
  const owners = new Map<Uint8Array, string>();
  const counts = { evaluations: 0 };
  const run = (request: StepRequest, call: ShardCall): boolean => {
    counts.evaluations++;
    const evaluation = shard.send(request);
    if (evaluation.kind === "refuse") throw new Error(evaluation.message);
    if (evaluation.kind === "answer" && evaluation.awaits && request.waitMs) {
      waits.add(request, call, evaluation.awaits);
      return true;
    }
    if (evaluation.kind === "apply") waits.onRecords(evaluation.records, call.now);
    const response = decodeResponse(
      (evaluation.kind === "apply" ? evaluation.step : evaluation)?.result ?? utf8(""),
    );
    if (response.kind === "lock")
      responses.push({ owner: owners.get(payloadBytes(request.call)) ?? "", ...response });
    return true;
  };
  const waits = new ShardWaits({
    store: shard.store,
    waiters: new LoadWaiters(),
    mayServe: () => true,
    run,
  });
  /** Returns the responses that the request causes, its own first. */
  const send = (owner: string, desired: Partial<LockRequest> = {}, waitMs = 0) => {
    const query = {
      kind: "lock",
      owner,
      want: "take",
      ttlMs: 1000,
      placeMs: 5000,
      ...desired,
    } as const;
    const request = coordinationStep({ namespace: "n", key: utf8("job") }, query);
    owners.set(payloadBytes(request.call), owner);
    run({ ...request, waitMs }, { now: shard.now } as ShardCall);
    waits.serve();
    return responses.splice(0);
  };
  const advance = (ms: number) => {
    shard.now += ms;
    waits.tick(shard.now as Instant);
    return responses.splice(0);
  };
  const holds = (owner: string, request?: Partial<LockRequest>) =>
    (send(owner, request)[0]?.fenceToken ?? 0) > 0;
  return { shard, counts, send, advance, holds };
}

it("stores the queue as the list that earlier releases read", () => {
  const legacy = message(list(struct({ owner: text(), until: counter() })));
  const packed = message(LockWaiters.shape);
  const owner = fc.constantFrom("a", "ab", "b", "ü".repeat(64));
  const change = fc.tuple(fc.constantFrom("put", "put", "remove", "expire"), owner, fc.nat());
  const property = fc.property(fc.array(change), (changes) => {
    const model = new Map<string, number>();
    let queue = LockWaiters.none;
    for (const [kind, owner, until] of changes) {
      const index = queue.indexOf(owner);
      if (kind === "put") {
        queue = queue.with(index < 0 ? queue.length : index, { owner, until });
        model.set(owner, until);
      } else if (kind === "remove") {
        queue = queue.without(owner);
        model.delete(owner);
      } else {
        queue = queue.withoutExpired(until);
        for (const [name, expiry] of model) if (expiry <= until) model.delete(name);
      }
      const bytes = legacy.encode([...model].map(([owner, until]) => ({ owner, until })));
      expect(packed.encode(queue)).toEqual(bytes);
      queue = packed.decode(bytes);
    }
  });
  fc.assert(property, { seed: 1 });
});

it("wakes only the next waiter, in whatever order the waiters blocked", () => {
  const { send, holds, counts } = lockFixture();
  const owners = Array.from({ length: 100 }, (_, index) => `${index}`);
  for (const owner of owners) send(owner);
  // The first waiter renews every queue entry before it blocks.
  send("1");
  for (const owner of owners.slice(1).reverse()) expect(send(owner, {}, 60_000)).toEqual([]);
  counts.evaluations = 0;
  for (const [previous, owner] of owners.slice(1).entries()) {
    const [, ...woken] = send(`${previous}`, { want: "leave" });
    expect(woken).toMatchObject([{ owner, ahead: 0, fenceToken: 0 }]);
    expect(holds(owner)).toBe(true);
  }
  expect(counts.evaluations).toBeLessThanOrEqual(6 * owners.length);
});

it("wakes a waiter when the holder expires, and before it would lose its place", () => {
  const { send, advance } = lockFixture();
  for (const owner of ["a", "b", "c"]) send(owner);
  for (const owner of ["b", "c"]) send(owner, {}, 60_000);
  expect(advance(999)).toEqual([]);
  expect(advance(1)).toMatchObject([{ owner: "b", ahead: 0 }]);
  expect(advance(1500)).toMatchObject([{ owner: "c", ahead: 1 }]);
});

it("renews a long queue with few writes, and drops its dead waiters together", () => {
  const { shard, send, advance, holds } = lockFixture();
  const owners = Array.from({ length: 100 }, (_, index) => `${index}`);
  const poll = (live: readonly string[], seconds: number): void => {
    for (let second = 0; second < seconds; second += 2) {
      for (const owner of live) send(owner, { ttlMs: 10_000 });
      advance(2000);
    }
  };
  poll(owners, 2);
  const before = shard.last;
  poll(owners, 40);
  // The holder and the first waiter write at most once in each round.
  expect(shard.last - before).toBeLessThanOrEqual(40);
  expect(send("99")).toMatchObject([{ ahead: 99 }]);
  poll(["99", "98"], 16);
  expect([holds("99"), holds("98")]).toEqual([false, true]);
});

it("lets a caller take the lock again under the same name", () => {
  const { send, holds } = lockFixture();
  for (let job = 0; job < 3; job++) {
    expect(holds("worker")).toBe(true);
    send("worker", { want: "leave", ttlMs: 0 });
  }
});

it.each([false, true])("keeps a held lock through a flush, and nothing else (soft: %s)", (soft) => {
  const { shard, holds, advance } = lockFixture();
  expect(holds("a")).toBe(true);
  shard.send(setRequest("plain", "v", { ttl: 60_000 }));
  shard.send({ ...invalidateRequest([]), soft });
  shard.store.sweep(sequence(shard.last), 1000);
  expect(shard.read("plain")).toBeUndefined();
  expect([holds("b"), holds("a", { want: "renew" })]).toEqual([false, true]);
  advance(1000);
  expect(holds("b")).toBe(true);
});

it.each([
  { first: "none", second: "lru", isKept: true },
  { first: "lru", second: "none", isKept: false },
] as const)("keeps the effect of a flush under $first after a change to $second", (row) => {
  const { shard, holds } = lockFixture();
  const namespace = namespaceId(7);
  const setEviction = (eviction: "none" | "lru", version: number): void => {
    shard.log({ kind: "settle-flushes", namespace });
    shard.configure({ version, config: { ...config, eviction } });
  };
  const hasLock = () => shard.store.copyOf({ namespace, key: utf8("job") }) !== undefined;
  expect(holds("a")).toBe(true);
  setEviction(row.first, 11);
  shard.send(invalidateRequest([]));
  setEviction(row.second, 12);
  expect(hasLock()).toBe(row.isKept);
  shard.store.importTables(shard.store.exportTables());
  shard.store.sweep(sequence(shard.last), 1000);
  expect(hasLock()).toBe(row.isKept);
  shard.send(invalidateRequest([]));
  expect(hasLock()).toBe(false);
});
