// Load leases and loaded values in one shard's store.

import { describe, expect, it } from "vitest";
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { FillRequest } from "../../../src/model/data-request.js";
import { namespaceId, shardId, shardTime } from "../../../src/model/ids.js";
import {
  deleteRequest,
  emptyResult,
  fillRequest,
  incrementRequest,
  invalidateRequest,
  setRequest,
  touchRequest,
} from "./requests.js";
import { SingleShard } from "./single-shard.js";

const namespace = namespaceId(7);

class LoadingShard extends SingleShard {
  tryLease(key: string, leaseMs = 1000): ReturnType<SingleShard["store"]["leaseAvailability"]> {
    return this.store.leaseAvailability(
      { namespace, key: utf8(key) },
      shardTime(this.now),
      leaseMs,
    );
  }

  /** Acquires a key's lease and returns its stamp. */
  lease(key: string, leaseMs?: number): number {
    const grant = this.tryLease(key, leaseMs);
    if (grant.kind !== "free") throw new Error(`the lease of ${key} is ${grant.kind}`);
    return this.log(grant.record);
  }

  /** Returns the outcome of a fill. */
  fill(key: string, lease: number, overrides: Partial<FillRequest> = {}): string {
    const evaluation = this.send(fillRequest(key, lease, overrides));
    return evaluation.kind === "refuse" ? evaluation.code : evaluation.outcome.status;
  }

  /** The stale value of an item that normal reads miss. */
  stale(key: string): string {
    const out = emptyResult();
    const outcome = this.store.readStale(namespace, utf8(key), shardTime(this.now), out, true);
    return outcome === "stale" ? fromUtf8(out.value) : outcome;
  }
}

describe("a load lease", () => {
  it("is granted to one caller and redeemed once", () => {
    const shard = new LoadingShard();
    const lease = shard.lease("k");
    expect(shard.tryLease("k").kind).toBe("taken");
    expect(shard.tryLease("other").kind).toBe("free");
    expect(shard.fill("k", lease)).toBe("STORED");
    expect(shard.read("k")?.value).toBe("loaded");
    expect(shard.tryLease("k").kind).toBe("free");
    expect(shard.fill("k", lease)).toBe("CONDITION_NOT_MET");
  });

  it("ends with a failed load", () => {
    const shard = new LoadingShard();
    shard.fill("k", shard.lease("k"), { loaded: { kind: "failed" } });
    expect(shard.tryLease("k").kind).toBe("free");
    expect(shard.read("k")).toBeUndefined();
  });

  it("ends with a value that can never be stored", () => {
    const shard = new LoadingShard({ config: { config: { maxItemBytes: 1024 } } });
    const large = { loaded: { kind: "value", value: utf8("x".repeat(2000)) } } as const;
    expect(shard.fill("k", shard.lease("k"), large)).toBe("ITEM_TOO_LARGE");
    expect(shard.tryLease("k").kind).toBe("free");
    expect(shard.fill("k", shard.lease("k"), { ttl: 1e15 })).toBe("INVALID_ARGUMENT");
    expect(shard.tryLease("k").kind).toBe("free");
  });

  it("passes to the next caller after expiry, and can be redeemed until then", () => {
    const shard = new LoadingShard();
    const late = shard.lease("late", 100);
    const first = shard.lease("k", 100);
    shard.now += 100;
    const second = shard.lease("k");
    expect(shard.fill("k", first)).toBe("CONDITION_NOT_MET");
    expect(shard.fill("k", second)).toBe("STORED");
    expect(shard.fill("late", late)).toBe("STORED");
  });

  const revocations: [string, (shard: LoadingShard) => unknown][] = [
    ["a set", (shard) => shard.send(setRequest("k", "v"))],
    ["an increment", (shard) => shard.send(incrementRequest("k"))],
    ["a delete", (shard) => shard.send(deleteRequest("k"))],
    ["an invalidation of the namespace", (shard) => shard.send(invalidateRequest([]))],
    ["an invalidation of the value's tag", (shard) => shard.send(invalidateRequest(["t"]))],
    ["a failover", (shard) => shard.log({ kind: "leases-end" })],
  ];
  it.each(revocations)("is revoked by %s, and the next caller gets a new one", (_, revoke) => {
    const shard = new LoadingShard();
    const lease = shard.lease("k");
    revoke(shard);
    const before = shard.read("k")?.value;
    expect(shard.fill("k", lease, { tags: ["t"] })).toBe("CONDITION_NOT_MET");
    expect(shard.read("k")?.value).toBe(before);
    expect(shard.tryLease("k").kind).toBe("free");
    expect(shard.fill("k", shard.lease("k"), { tags: ["t"] })).toBe("STORED");
  });

  it("survives a touch, writes to other keys and elapsed time", () => {
    const shard = new LoadingShard();
    const lease = shard.lease("k");
    shard.tick();
    shard.send(setRequest("other", "v"));
    shard.send(touchRequest("k"));
    expect(shard.fill("k", lease)).toBe("STORED");
  });

  it("is included in exported tables", () => {
    const shard = new LoadingShard();
    const lease = shard.lease("k");
    const replica = createCacheEngine().open(shardId(0));
    replica.importTables(shard.store.exportTables());
    expect(replica.hasLeases()).toBe(true);
    expect(digestOf(replica, shardTime(shard.now))).toBe(shard.digest());
    const context = { now: shardTime(shard.now), last: shard.last as never };
    expect(replica.evaluate(fillRequest("k", lease), context).kind).toBe("apply");
  });

  it("is refused at the concurrency limit, not counting abandoned leases", () => {
    const shard = new LoadingShard({ limits: { loadLeasesMax: 2 } });
    shard.lease("a", 100);
    shard.lease("b");
    expect(shard.tryLease("c").kind).toBe("crowded");
    shard.now += 100;
    shard.lease("c");
    expect(shard.tryLease("b").kind).toBe("taken");
  });
});

describe("a loaded value", () => {
  it("is served stale during its grace period, then expires on every replica", () => {
    const shard = new LoadingShard();
    shard.fill("k", shard.lease("k"), { ttl: 100, ttlJitterPct: 0, graceMs: 500 });
    shard.now += 100;
    shard.tick();
    expect(shard.read("k")).toBeUndefined();
    expect(shard.stale("k")).toBe("loaded");
    expect(shard.storedKeys(["k"])).toEqual(["k"]);
    shard.now += 500;
    expect(shard.stale("k")).toBe("miss");
    shard.tick();
    expect(shard.storedKeys(["k"])).toEqual([]);
  });

  it("is not served stale without a grace period or after a delete", () => {
    const shard = new LoadingShard();
    shard.fill("short", shard.lease("short"), { ttl: 100, ttlJitterPct: 0 });
    shard.fill("k", shard.lease("k"), { ttl: 100, ttlJitterPct: 0, graceMs: 500 });
    shard.send(deleteRequest("k"));
    shard.now += 100;
    expect([shard.stale("short"), shard.stale("k")]).toEqual(["miss", "miss"]);
  });

  it("can be a negative entry, which lasts until it expires or the key is written", () => {
    const shard = new LoadingShard();
    const notFound = { loaded: { kind: "not-found" }, ttlJitterPct: 0 } as const;
    for (const key of ["a", "b"]) shard.fill(key, shard.lease(key), notFound);
    expect([shard.stale("a"), shard.stale("b")]).toEqual(["negative", "negative"]);
    expect(shard.read("a")).toBeUndefined();
    expect(shard.send(setRequest("a", "v", { condition: { kind: "if-absent" } })).kind).toBe(
      "apply",
    );
    expect(shard.read("a")?.value).toBe("v");
    expect(shard.send(incrementRequest("b"))).toMatchObject({ outcome: { value: 1 } });
    shard.fill("c", shard.lease("c"), notFound);
    shard.now += 1000;
    expect(shard.stale("c")).toBe("miss");
  });

  it("gets a jittered expiry", () => {
    const shard = new LoadingShard();
    const keys = Array.from({ length: 50 }, (_, i) => `k${i}`);
    const expiries = keys.map((key) => {
      shard.fill(key, shard.lease(key), { ttl: 10_000 });
      return shard.read(key)?.expiresAt ?? 0;
    });
    expect(new Set(expiries).size).toBeGreaterThan(40);
    expect(Math.min(...expiries)).toBeGreaterThanOrEqual(shard.now + 9000);
    expect(Math.max(...expiries)).toBeLessThanOrEqual(shard.now + 10_000);
  });

  it("is refreshed early with a probability that grows with load time", () => {
    const shard = new LoadingShard();
    const isDue = (key: string, remainingMs: number) => {
      const expiresAt = shardTime(shard.now + remainingMs);
      return shard.store.isRefreshDue(
        { namespace, key: utf8(key) },
        shardTime(shard.now),
        expiresAt,
      );
    };
    const keys = Array.from({ length: 200 }, (_, i) => `k${i}`);
    const dueFraction = (remainingMs: number) =>
      keys.filter((key) => isDue(key, remainingMs)).length / keys.length;
    expect(dueFraction(1)).toBe(0);
    const lease = shard.lease("slow");
    shard.now += 200;
    shard.fill("slow", lease);
    // The expected fraction of callers is exp(-left / 200 ms).
    expect(dueFraction(200)).toBeGreaterThan(0.25);
    expect(dueFraction(200)).toBeLessThan(0.5);
    expect(dueFraction(5000)).toBe(0);
    expect(isDue("k", 0 - shard.now)).toBe(false);
    // With more time left than this, no random draw triggers a refresh.
    const mayRefresh = (remainingMs: number) =>
      shard.store.mayBeRefreshed(
        namespace,
        shardTime(shard.now),
        shardTime(shard.now + remainingMs),
      );
    expect([mayRefresh(200), mayRefresh(4400), mayRefresh(5000)]).toEqual([true, true, false]);
  });
});
