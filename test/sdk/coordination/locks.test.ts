// Locks, rate limits and leader election in the SDK, against the fake, which uses the nodes' logic.
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Held } from "../../../src/sdk/index.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { eventually } from "../../eventually.js";

const untilAborted = ({ signal }: Held) =>
  new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));

it("runs callers one at a time, in FIFO order, with increasing tokens", async () => {
  const locks = new FakeCache().namespace("locks");
  const done: { readonly name: number; readonly fence: number }[] = [];
  let running = 0;
  const work = (name: number) =>
    locks.lock("invoice:42", async ({ fence, signal }) => {
      expect(++running).toBe(1);
      await delay(5);
      expect(signal.aborted).toBe(false);
      running--;
      done.push({ name, fence });
      return name;
    });
  const calls: Promise<number>[] = [];
  for (let name = 0; name < 5; name++) calls.push(work(name));
  expect(await Promise.all(calls)).toEqual([0, 1, 2, 3, 4]);
  expect(done.map(({ name }) => name)).toEqual([0, 1, 2, 3, 4]);
  const fences = done.map(({ fence }) => fence);
  expect(fences).toEqual([...new Set(fences)].sort((a, b) => a - b));
});

it("releases the lock on failure, and leaves the queue when the caller aborts", async () => {
  const locks = new FakeCache().namespace("locks");
  const broken = locks.lock("a", () => Promise.reject(new Error("broken")));
  await expect(broken).rejects.toThrow("broken");
  const holder = new AbortController();
  const held = locks.lock("a", untilAborted, { signal: holder.signal });
  const once = locks.lock("a", () => "never", { wait: 0 });
  await expect(once).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
  const aborted = locks.lock("a", () => "never", { signal: AbortSignal.timeout(30) });
  await expect(aborted).rejects.toMatchObject({ name: "TimeoutError" });
  const next = locks.lock("a", () => "next");
  holder.abort();
  await held;
  expect(await next).toBe("next");
});

it("aborts the work when the lock cannot be renewed, and nothing is left unhandled", async () => {
  const cache = new FakeCache();
  const locks = cache.namespace("locks");
  let reason: unknown;
  const call = locks.lock(
    "a",
    async (held) => {
      cache.refuse("NO_PRIMARY");
      await untilAborted(held);
      reason = held.signal.reason;
    },
    { ttl: "1s" },
  );
  await expect(call).rejects.toMatchObject({ code: "CONFLICT" });
  expect(reason).toMatchObject({ code: "CONFLICT" });
});

it("detects a lock lost during a process pause", async () => {
  const cache = new FakeCache();
  const locks = cache.namespace("locks");
  const fences: number[] = [];
  const call = locks.lock(
    "a",
    async (held) => {
      fences.push(held.fence);
      // On the cluster's clock, this holder's TTL expires.
      cache.advance("2s");
      await locks.lock("a", ({ fence }) => void fences.push(fence));
      await delay(600_000, undefined, { signal: held.signal });
    },
    { ttl: "1s" },
  );
  await expect(call).rejects.toMatchObject({ code: "CONFLICT", cause: { name: "AbortError" } });
  expect(fences[1]).toBeGreaterThan(fences[0] ?? 0);
});

it("elects one leader, and another when it stops", async () => {
  const locks = new FakeCache().namespace("locks");
  const changes: string[] = [];
  const join = (name: string) =>
    locks.leader("cron", untilAborted, {
      onChange: (isLeader) => changes.push(`${name} ${isLeader ? "leads" : "follows"}`),
    });
  const first = join("first");
  await eventually(() => expect(first.isLeader).toBe(true));
  const second = join("second");
  await delay(50);
  expect(second.isLeader).toBe(false);
  await first.stop();
  await eventually(() => expect(second.isLeader).toBe(true));
  expect(changes).toEqual(["first leads", "first follows", "second leads"]);
  await second.stop();
});

it("waits through a failover, and holds a lock of many weeks", async () => {
  const cache = new FakeCache();
  cache.refuse("NO_PRIMARY");
  const call = cache.namespace("locks").lock(
    "a",
    async ({ signal }) => {
      await delay(20);
      return signal.aborted;
    },
    { ttl: "30d" },
  );
  await delay(20);
  cache.refuse(undefined);
  expect(await call).toBe(false);
});

it("stops reporting leadership when the lock is lost but the work continues", async () => {
  const cache = new FakeCache();
  const stopWork = new AbortController();
  const work = () => untilAborted({ fence: 0, signal: stopWork.signal });
  const leader = cache.namespace("locks").leader("cron", work, { ttl: "1s", onError: () => {} });
  await eventually(() => expect(leader.isLeader).toBe(true));
  cache.refuse("NO_PRIMARY");
  await eventually(() => expect(leader.isLeader).toBe(false));
  stopWork.abort();
  await leader.stop();
});

it("counts each of a key's periods separately", async () => {
  const cache = new FakeCache();
  const limits = cache.namespace("limits");
  const daily: boolean[] = [];
  for (let turn = 0; turn < 3; turn++) {
    daily.push((await limits.limit("mail", { max: 2, per: "1d" })).allowed);
    expect(await limits.limit("mail", { max: 1, per: "1m" })).toMatchObject({ allowed: true });
    cache.advance("2m");
  }
  expect(daily).toEqual([true, true, false]);
});

it("counts events in a sliding window", async () => {
  const cache = new FakeCache();
  const limits = cache.namespace("limits");
  const login = () => limits.limit("login:1", { max: 2, per: "1m" });
  expect(await login()).toEqual({ allowed: true, remaining: 1, retryAfterMs: 0, resetMs: 60_000 });
  cache.advance("40s");
  expect(await login()).toMatchObject({ allowed: true, remaining: 0 });
  expect(await login()).toMatchObject({ allowed: false, retryAfterMs: 20_000 });
  cache.advance("20s");
  expect(await login()).toMatchObject({ allowed: true, remaining: 0 });
  expect(await limits.limit("login:1", { max: 2, per: "1m", cost: 0 })).toMatchObject({
    allowed: true,
    remaining: 0,
  });
  await expect(limits.limit("a", { max: 0, per: "1m" })).rejects.toThrow("max is 0");
  await expect(limits.limit("a", { max: 1, per: "soon" })).rejects.toThrow(
    /^per must .*, not "soon"/,
  );
});

it.for(["returns", "waits"])(
  "loses a lock in a suspension if the work %s",
  async (next, { skip }) => {
    skip(process.platform !== "linux", "only the clock of Linux stops during a suspension");
    onTestFinished(() => {
      vi.restoreAllMocks();
      syncBuiltinESMExports();
    });
    const cache = new FakeCache();
    const held = cache.namespace("locks").lock(
      "a",
      async (lock) => {
        const [wall, uptime] = [Date.now(), os.uptime()];
        vi.spyOn(Date, "now").mockReturnValue(wall + 7_200_000);
        vi.spyOn(os, "uptime").mockReturnValue(uptime + 7200);
        syncBuiltinESMExports();
        cache.advance("2h");
        if (next === "waits") await untilAborted(lock);
      },
      { ttl: "1h" },
    );
    await expect(held).rejects.toMatchObject({ code: "CONFLICT" });
  },
);
