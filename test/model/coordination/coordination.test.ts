// Locks and rate limits against a model, with many callers and random timing.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { StepItems } from "../../../src/model/atomic-operation.js";
import {
  type CoordinationRequest,
  coordinate,
  decodeResponse,
  encodeRequest,
} from "../../../src/model/coordination/coordinate.js";
import {
  evaluateLock,
  type LockState,
  unlocked,
} from "../../../src/model/coordination/lock-queue.js";
import {
  consumeQuota,
  type WindowBuckets,
} from "../../../src/model/coordination/sliding-window.js";
import type { NamespaceConfig } from "../../../src/model/namespace-config.js";

const periodMs = 1000;

describe("a rate limit", () => {
  it("allows at most max events in any period and discards older ones", () => {
    const event = fc.record({ after: fc.nat(60), cost: fc.integer({ min: 1, max: 3 }) });
    const events = fc.array(event, { maxLength: 300 });
    fc.assert(
      fc.property(events, fc.integer({ min: 3, max: 80 }), (all, max) => {
        let marks: WindowBuckets = [];
        let now = 5000;
        const admitted: { readonly at: number; readonly cost: number }[] = [];
        for (const { after, cost } of all) {
          now += after;
          const result = consumeQuota(marks, { max, periodMs, cost }, now);
          if (result.allowed) admitted.push({ at: now, cost });
          marks = result.marks ?? marks;
          const within = admitted.filter(({ at }) => at > now - periodMs);
          const sum = within.reduce((total, one) => total + one.cost, 0);
          expect(sum).toBeLessThanOrEqual(max);
          expect(marks.length).toBeLessThanOrEqual(34);
          // Capacity is freed at most 1/32 of a period late.
          const older = admitted.filter(({ at }) => at > now - periodMs * (1 + 1 / 32) - 2);
          const counted = older.reduce((total, one) => total + one.cost, 0);
          if (!result.allowed) expect(counted + cost).toBeGreaterThan(max);
        }
      }),
      { seed: 46, numRuns: 200 },
    );
  });

  it("counts events that were close together until the last is a period old", () => {
    const limit = { max: 40, periodMs, cost: 1 };
    let marks: WindowBuckets = [];
    for (let at = 0; at < 40; at++) marks = consumeQuota(marks, limit, 1000 + at).marks ?? marks;
    expect(consumeQuota(marks, { ...limit, cost: 0 }, 2010).remaining).toBeLessThanOrEqual(11);
    expect(consumeQuota(marks, limit, 2040 + periodMs / 32).remaining).toBe(39);
  });

  it("reports an accurate retry time", () => {
    const limit = { max: 3, periodMs, cost: 1 };
    let marks: WindowBuckets = [];
    for (const now of [0, 100, 250]) marks = consumeQuota(marks, limit, now).marks ?? marks;
    const refused = consumeQuota(marks, limit, 300);
    expect(refused).toMatchObject({ allowed: false, remaining: 0, retryAfterMs: 700 });
    expect(consumeQuota(marks, limit, 300 + refused.retryAfterMs - 1).allowed).toBe(false);
    expect(consumeQuota(marks, limit, 300 + refused.retryAfterMs).allowed).toBe(true);
    expect(consumeQuota(marks, { ...limit, cost: 2 }, 300).retryAfterMs).toBe(800);
    expect(() => consumeQuota(marks, { ...limit, cost: 4 }, 300)).toThrow(
      "exceeds the rate limit's max of 3",
    );
  });
});

const request = { ttlMs: 1000, placeMs: 500, want: "take" } as const;

describe("a lock", () => {
  it("has one holder at a time, in FIFO order, with increasing tokens", () => {
    let state: LockState = unlocked;
    let fence = 0;
    const send = (owner: string, now: number, want: "take" | "renew" | "leave" = "take") => {
      const response = evaluateLock(
        state,
        { ...request, owner, want },
        { now, nextFence: ++fence },
      );
      state = response.state ?? state;
      return response;
    };
    expect(send("a", 0).fence).toBe(1);
    expect(send("b", 1)).toMatchObject({ fence: 0, ahead: 1, heldMs: 999 });
    expect(send("c", 2)).toMatchObject({ fence: 0, ahead: 2 });
    expect(send("a", 3).fence).toBe(1);
    send("a", 4, "leave");
    // A delayed attempt arrives after its caller has left.
    expect(send("a", 4)).toMatchObject({ fence: 0 });
    expect(send("c", 5)).toMatchObject({ fence: 0, ahead: 1 });
    expect(send("b", 6).fence).toBeGreaterThan(1);
    // The third caller has stopped polling, and loses its place.
    send("d", 400);
    send("b", 500, "leave");
    expect(send("d", 501).fence).toBe(0);
    expect(send("d", 600).fence).toBeGreaterThan(0);
    // A holder whose TTL has expired loses the lock, even without contention.
    expect(send("d", 1600, "renew").fence).toBe(0);
    expect(send("e", 1601).fence).toBeGreaterThan(0);
    expect(send("d", 1602, "renew")).toMatchObject({ fence: 0 });
    send("e", 1603, "leave");
    expect(send("e", 1604).fence).toBe(0);
  });

  it("is refused in a namespace that could lose it, naming the required settings", () => {
    const validConfig = {
      eviction: "none",
      writeConcern: "insync",
      minInSync: 2,
      ttlMaxMs: 0,
      ttlJitterPct: 0,
    } as const;
    let state: unknown;
    const outcomeOf = (config: Partial<NamespaceConfig>): string => {
      const items = {
        namespace: { name: "jobs", config: { ...validConfig, ...config } },
        key: new Uint8Array(1),
        now: 5,
        last: 77,
        get: () => undefined,
        set: (_key: unknown, _value: unknown, options: unknown) => {
          state = options;
        },
      } as unknown as StepItems;
      const query: CoordinationRequest = { kind: "lock", owner: "a", ...request };
      try {
        return JSON.stringify(decodeResponse(coordinate(encodeRequest(query), items)));
      } catch (error) {
        return String(error);
      }
    };
    expect(outcomeOf({})).toContain('"fenceToken":78');
    const fix = "cachectl namespace set jobs eviction=none write_concern=insync min_in_sync=2";
    expect(outcomeOf({ eviction: "lru" })).toContain(`may evict a lock; run: ${fix}`);
    expect(outcomeOf({ writeConcern: "async" })).toContain("could lose a lock");
    expect(outcomeOf({ minInSync: 1 })).toContain(fix);
    expect(outcomeOf({ ttlMaxMs: 500 })).toContain("expire too early; run: cachectl namespace set");
    expect(outcomeOf({ ttlJitterPct: 50 })).toContain('"fenceToken":78');
    expect(state).toMatchObject({ ttl: 2 * request.ttlMs });
  });
});
