// Origin protection on one node: load permits, backoff, the circuit breaker and queueing.
import { describe, expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { instant } from "../../../../src/base/time.js";
import { AdaptiveLimit } from "../../../../src/core/control/origin/adaptive-limit.js";
import {
  hashOfAddress,
  type KeyAddress,
  keyAddress,
  shardOfAddress,
} from "../../../../src/core/control/origin/key-address.js";
import { Origin } from "../../../../src/core/control/origin/origin.js";
import { fairShares } from "../../../../src/core/control/origin/shares.js";
import { shardId } from "../../../../src/model/ids.js";
import {
  defaultNamespaceConfig,
  type NamespaceConfig,
} from "../../../../src/model/namespace-config.js";

const key = (hash: number): KeyAddress => keyAddress(shardId(3), hash);

/** An origin with local permits, and a function that starts a load at a given time. */
function origin(overrides: Partial<NamespaceConfig>, permits = overrides.originConcurrency ?? 0) {
  const config = { ...defaultNamespaceConfig, ...overrides };
  const one = new Origin(config, new Random(1));
  one.setPermits(permits, instant(0));
  const load = (hash: number, now: number): boolean => {
    if (!one.mayLoad(key(hash), instant(now))) return false;
    one.begin(`${hash}`, key(hash), instant(now + 1000), instant(now));
    return true;
  };
  const end = (hash: number, outcome: "worked" | "failed" | "unused", now: number) =>
    one.end(`${hash}`, outcome, instant(now));
  const admitted = (now: number) => [...one.admit(instant(now))].map(hashOfAddress);
  return { one, load, end, admitted };
}

describe("permits", () => {
  it("are divided by demand, and the remainder equally", () => {
    const shares = (total: number, wanted: number[], order = [...wanted.keys()]) =>
      fairShares(total, wanted, order);
    expect(shares(30, [0, 0, 0]).shares).toEqual([10, 10, 10]);
    expect(shares(30, [100, 2, 100]).shares).toEqual([14, 2, 14]);
    expect(shares(31, [100, 2, 100], [2, 1, 0])).toEqual({ shares: [14, 2, 15], prioritized: [2] });
    expect(shares(1, [5, 0, 5], [2, 0, 1])).toEqual({ shares: [0, 0, 1], prioritized: [2] });
    expect(shares(0, [5, 5]).shares).toEqual([0, 0]);
  });

  it("go to the longest waiters", () => {
    const { one, load, end, admitted } = origin({ originConcurrency: 2 });
    expect([load(1, 0), load(2, 0), load(3, 0)]).toEqual([true, true, false]);
    one.enqueue(key(3), instant(0));
    one.enqueue(key(4), instant(0));
    expect(one.report).toEqual({ held: 2, wanted: 2 });
    end(1, "worked", 10);
    // The new load has to queue.
    expect(load(5, 10)).toBe(false);
    expect(admitted(10)).toEqual([3]);
    expect([load(5, 10), load(3, 10)]).toEqual([false, true]);
    expect(admitted(10)).toEqual([]);
    // A load that is never completed times out.
    one.tick(instant(1000));
    expect(admitted(1000)).toEqual([4]);
  });

  it("limit loads per second, with a small burst", () => {
    const { load } = origin({ originRate: 100 }, 1000);
    const loadsStarted = (from: number, to: number): number => {
      let count = 0;
      for (let now = from; now < to; now++)
        if (load(now * 2, now) || load(now * 2 + 1, now)) count++;
      return count;
    };
    expect(loadsStarted(0, 1000)).toBeGreaterThanOrEqual(100);
    expect(loadsStarted(1000, 2000)).toBe(100);
  });
});

it("backs off increasingly on a failing key, and resets on success", () => {
  const { load, end } = origin({ originConcurrency: 9, originRestMs: 1000 });
  const pauseMs = (from: number): number => {
    for (let now = from; ; now++) if (load(1, now)) return now - from;
  };
  const backoffs: number[] = [];
  let now = 0;
  for (let failures = 0; failures < 5; failures++) {
    const backoffMs = pauseMs(now);
    backoffs.push(backoffMs);
    now += backoffMs;
    end(1, "failed", now);
  }
  expect(backoffs[0]).toBe(0);
  expect(backoffs[1]).toBeLessThanOrEqual(50);
  expect(backoffs[4]).toBeGreaterThan(500);
  expect(backoffs[4]).toBeLessThanOrEqual(1000);
  now += pauseMs(now);
  end(1, "worked", now);
  expect(pauseMs(now)).toBe(0);
  end(1, "unused", now);
  expect(pauseMs(now)).toBe(0);
});

it("opens the circuit breaker when many keys fail, probes, and closes it on success", () => {
  const { one, load, end } = origin({ originConcurrency: 50, originRestMs: 1000 });
  for (let at = 0; at < 8; at++) expect(load(at, 0)).toBe(true);
  for (let at = 0; at < 8; at++) end(at, "failed", 10);
  expect(one.isOpen).toBe(true);
  expect(load(100, 20)).toBe(false);
  const tried = [101, 102, 103, 104, 105].filter((at) => load(at, 1300));
  expect(tried).toEqual([101, 102, 103]);
  // The trial loads hang, so new trials are admitted after another backoff.
  expect([110, 111].filter((at) => load(at, 2600))).toEqual([110, 111]);
  end(110, "worked", 2610);
  end(111, "worked", 2610);
  expect(one.isOpen).toBe(false);
  expect(load(120, 2610)).toBe(true);
});

it("does not open the circuit breaker for one failing key", () => {
  const { one, load, end } = origin({ originConcurrency: 50, originRestMs: 1 });
  for (let now = 0; now < 100; now += 5) if (load(1, now)) end(1, "failed", now);
  expect(one.isOpen).toBe(false);
});

it("adapts its limit when the origin slows down and recovers", () => {
  const limit = new AdaptiveLimit();
  const bounds = { granted: 40, ceiling: 40 };
  const work = (tookMs: number, loads: number): number => {
    for (let load = 0; load < loads; load++) limit.recordSuccess(tookMs, limit.limit, bounds);
    return Math.min(limit.limit, 40);
  };
  expect(work(20, 100)).toBe(40);
  expect(work(200, 20)).toBeLessThan(15);
  expect(work(20, 100)).toBe(40);
  limit.recordFailure(40);
  expect(limit.limit).toBe(36);
});

it("identifies a key by its shard and position", () => {
  const address = keyAddress(shardId(16_383), 2 ** 32 - 1);
  expect([shardOfAddress(address), hashOfAddress(address)]).toEqual([16_383, 2 ** 32 - 1]);
});

it("reports a key as failing only during the backoff after a repeated failure", () => {
  const { one, load, end } = origin({ originConcurrency: 1 });
  const afterFailures = [0, 100].map((now) => {
    load(1, now);
    end(1, "failed", now);
    return one.keepsFailing(key(1), instant(now));
  });
  expect([...afterFailures, one.keepsFailing(key(1), instant(300))]).toEqual([false, true, false]);
});

describe("a paused load", () => {
  const now = instant(0);

  it("leaves its permit to nested loads, and needs one to resume", () => {
    const { one, load, end, admitted } = origin({ originConcurrency: 1 });
    expect(load(1, 0)).toBe(true);
    one.pause("1");
    one.enqueue(key(2), now);
    expect([admitted(0), one.report.wanted]).toEqual([[], 0]);
    one.enqueue(key(3), now, 1);
    expect([admitted(0), load(3, 0)]).toEqual([[3], true]);
    one.resume("1", key(1), instant(1000), now);
    expect([admitted(0), one.isResuming("1")]).toEqual([[], true]);
    end(3, "worked", 0);
    expect([admitted(0), one.running]).toEqual([[1], 1]);
    end(1, "worked", 0);
    expect(admitted(0)).toEqual([2]);
  });

  it("leaves its permit to a load of its own depth only after a stall", () => {
    const { one, admitted } = origin({ originConcurrency: 1 });
    one.begin("1", key(1), instant(1000), now, 1);
    one.pause("1");
    one.tick(now);
    for (const hash of [2, 3]) one.enqueue(key(hash), now, 1);
    const admittedAt = (ms: number) => {
      one.tick(instant(ms));
      return admitted(ms);
    };
    expect([admittedAt(199), admittedAt(200)]).toEqual([[], [2]]);
    one.begin("2", key(2), instant(1000), instant(200), 1);
    one.pause("2");
    expect([admittedAt(399), admittedAt(400)]).toEqual([[], [3]]);
  });

  it("frees its place when it ends or times out, and counts as no failure", () => {
    const { one, load, end } = origin({ originConcurrency: 2 });
    for (const hash of [1, 2]) {
      load(hash, 0);
      one.pause(`${hash}`);
    }
    expect([load(3, 0), end(1, "failed", 0), load(1, 500)]).toEqual([false, true, true]);
    one.tick(instant(1000));
    expect(load(2, 1000)).toBe(true);
  });
});
