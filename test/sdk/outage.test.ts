// A client during and after a total cluster outage, in virtual time.
import type { ServiceError } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { IdentitySource } from "../../src/model/identity-source.js";
import { clientId } from "../../src/model/ids.js";
import type { Attempt } from "../../src/sdk/call/attempt.js";
import { noResponseError, unsentError } from "../../src/sdk/call/call-failure.js";
import type { ChannelPool } from "../../src/sdk/call/channel-pool.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import { ClusterReachability } from "../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget, slowBackoff } from "../../src/sdk/call/retry-policy.js";
import { Events } from "../../src/sdk/events.js";
import { CacheError, text } from "../../src/sdk/index.js";
import { Invalidator } from "../../src/sdk/invalidator.js";
import { Fallback } from "../../src/sdk/load/fallback.js";
import { Router } from "../../src/sdk/map/router.js";
import { TopologyWatcher } from "../../src/sdk/map/topology.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";

const now = (): number => performance.now();
/** Use the mean backoff, so that timings are the same in every run. */
const random = (): number => 0.5;
const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
const unavailable = { code: 14, details: "No connection established" } as ServiceError;

/** A cluster's nodes as seen by one client. */
class Fixture {
  isUp = false;
  isOverloaded = false;
  readonly fallback = new Fallback();
  /** The number of failed topology requests. */
  failures = 0;
  readonly health = new NodeHealth();
  readonly router = new Router(["a:1", "b:1"], this.health, { region: "", zone: "" });
  readonly pool = {
    channel: () => ({
      makeUnaryRequest: (...args: unknown[]) => {
        const respond = args.at(-1) as (error: ServiceError | null, reply?: object) => void;
        const reply = { shards: [], nodes: [], clusterId: "c", mapVersion: 1 };
        if (!this.isUp) this.failures++;
        queueMicrotask(() => (this.isUp ? respond(null, reply) : respond(unavailable)));
        return { cancel: () => undefined };
      },
    }),
    trackCall: () => undefined,
    untrackCall: () => undefined,
    isClosed: false,
  } as unknown as ChannelPool;
  readonly topology = new TopologyWatcher({
    pool: this.pool,
    router: this.router,
    backoff: { ...slowBackoff, random },
    now,
    sleep,
  });
  readonly reachability = new ClusterReachability({
    health: this.health,
    now,
    nodes: this.router,
    pingAny: () => this.topology.fetch(),
    ping: async () => this.isUp,
  });
  readonly items: NamespaceClient<string>;

  constructor() {
    const settings = { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 };
    const { pool, router, reachability } = this;
    const streams = { submit: (one: Attempt) => this.#respond(one), cancel: () => undefined };
    const shared = { streams, pool, router, reachability, settings, now };
    this.items = new NamespaceClient("default", text, {
      ...shared,
      identities: new IdentitySource(clientId("c")),
      budget: new RetryBudget(),
      events: new Events(),
      backoff: { ...dataBackoff, random },
      fallback: this.fallback,
      invalidator: new Invalidator({ ...shared, sleep, backoff: { ...slowBackoff, random } }),
      keys: { page: () => Promise.resolve({ keys: [], cursor: 0 }) },
    });
  }

  #respond(attempt: Attempt): void {
    queueMicrotask(() => {
      if (attempt.owner.isDone) return;
      if (this.isOverloaded) attempt.owner.onFailure(attempt, new CacheError("OVERLOADED", "shed"));
      else if (!this.isUp)
        attempt.owner.onFailure(attempt, unsentError(attempt.address, "nobody there"));
      else {
        this.health.recordResponse(attempt.address, now());
        attempt.owner.onResponse(attempt, "answer");
      }
    });
  }
}

/** The duration of a call in virtual time, and its outcome. */
async function timeCall(call: () => Promise<unknown>): Promise<{ ms: number; code: string }> {
  const startedAt = now();
  let outcome: { ms: number; code: string } | undefined;
  call().then(
    () => {
      outcome = { ms: now() - startedAt, code: "ok" };
    },
    ({ code }: CacheError) => {
      outcome = { ms: now() - startedAt, code };
    },
  );
  while (outcome === undefined) await vi.advanceTimersByTimeAsync(10);
  return outcome;
}

let fixture: Fixture;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  fixture = new Fixture();
});

afterEach(() => {
  fixture.reachability.close();
  vi.useRealTimers();
});

it("waits for an unreachable cluster once, not on every operation", async () => {
  const { items } = fixture;
  const first = await timeCall(() => items.get("k"));
  expect(first.code).toBe("NO_PRIMARY");
  expect(first.ms).toBeGreaterThan(3000);
  const others: Record<string, () => Promise<unknown>> = {
    get: () => items.get("k"),
    set: () => items.set("k", "v"),
    delete: () => items.delete("k"),
    increment: () => items.increment("k"),
    invalidate: () => items.invalidateKeys(["k"]),
  };
  for (const [name, call] of Object.entries(others)) {
    const { code, ms } = await timeCall(call);
    expect([name, code]).toEqual([name, "NO_PRIMARY"]);
    expect(ms).toBeLessThanOrEqual(110);
  }
  const loaded = await timeCall(() => items.getOrLoad("k", () => "loaded"));
  expect(loaded).toEqual({ ms: expect.any(Number), code: "ok" });
  expect(loaded.ms).toBeLessThanOrEqual(10);
});

it("recovers as soon as a node responds, even without traffic", async () => {
  await timeCall(() => fixture.items.get("k"));
  await vi.advanceTimersByTimeAsync(60_000);
  expect((await timeCall(() => fixture.items.get("k"))).ms).toBeLessThanOrEqual(110);
  fixture.isUp = true;
  await vi.advanceTimersByTimeAsync(600);
  expect(await timeCall(() => fixture.items.get("k"))).toEqual({
    ms: expect.any(Number),
    code: "ok",
  });
});

it("detects an outage from the combined waits of short operations", async () => {
  const times: number[] = [];
  for (let i = 0; i < 8; i++) {
    times.push((await timeCall(() => fixture.items.get("k", { timeoutMs: 300 }))).ms);
  }
  expect(times[0]).toBeGreaterThan(150);
  expect(times.at(-1)).toBeLessThanOrEqual(110);
});

it("does not treat one silent node or a refusal as an outage", async () => {
  const { reachability, health } = fixture;
  health.recordResponse("b:1", now());
  const startedAt = now();
  await vi.advanceTimersByTimeAsync(3000);
  health.recordResponse("b:1", now());
  reachability.recordFailure(startedAt, noResponseError("a:1 did not answer"));
  expect(reachability.isDown).toBe(false);
  await vi.advanceTimersByTimeAsync(3000);
  reachability.recordFailure(now() - 2000, new Error("the caller's own"));
  expect(reachability.isDown).toBe(false);
  reachability.recordFailure(now() - 2000, noResponseError("a:1 did not answer"));
  expect(reachability.isDown).toBe(true);
});

it("connects to a cluster that starts later than the application", async () => {
  const { topology } = fixture;
  const connected = topology.fetchWithRetry(5000).then(() => "connected");
  await vi.advanceTimersByTimeAsync(2000);
  expect(fixture.failures).toBeGreaterThan(4);
  fixture.isUp = true;
  await vi.advanceTimersByTimeAsync(1000);
  expect(await connected).toBe("connected");
});

it("times out and reports that no node is reachable", async () => {
  const { ms, code } = await timeCall(() => fixture.topology.fetchWithRetry(5000));
  expect(code).toBe("NO_PRIMARY");
  expect(ms).toBeGreaterThan(4000);
  expect(ms).toBeLessThanOrEqual(5010);
});

it("loads after a shed read only if the origin has no limit", async () => {
  fixture.isOverloaded = true;
  const load = vi.fn(() => "v");
  expect((await timeCall(() => fixture.items.getOrLoad("a", load))).code).toBe("ok");
  fixture.fallback.limiterOf("default").setRate("a", 1000, now());
  expect((await timeCall(() => fixture.items.getOrLoad("b", load))).code).toBe("ORIGIN_BUSY");
  expect(load).toHaveBeenCalledTimes(1);
});
