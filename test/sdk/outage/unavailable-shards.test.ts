// A client of three nodes and two shards, of which one can be unavailable, in virtual time.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { slotOf } from "../../../src/model/slot.js";
import { FrameReader } from "../../../src/protocol/wire/frame-reader.js";
import { resultField } from "../../../src/protocol/wire/reply-frames.js";
import type { Attempt } from "../../../src/sdk/call/attempt.js";
import { errorOfMessage } from "../../../src/sdk/call/call-failure.js";
import { InFlightWrites } from "../../../src/sdk/call/in-flight-writes.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { alwaysReachable } from "../../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import { type ClientEvents, Events } from "../../../src/sdk/events.js";
import { CacheError, type Receipt, text } from "../../../src/sdk/index.js";
import {
  copyOnly,
  type InvalidateOptions,
  type InvalidateTargets,
  onlySlots,
} from "../../../src/sdk/invalidator.js";
import { Fallback } from "../../../src/sdk/load/fallback.js";
import { Router } from "../../../src/sdk/map/router.js";
import { mapOfReply } from "../../../src/sdk/map/wire-records.js";
import { NamespaceClient } from "../../../src/sdk/namespace-client.js";
import type { NamespaceDeps } from "../../../src/sdk/namespace-deps.js";
import { backgroundRequests } from "../../../src/sdk/outage/background-requests.js";
import { Outages } from "../../../src/sdk/outage/outages.js";

const now = (): number => performance.now();
const ranges = [
  { lo: 0, hi: 8191 },
  { lo: 8192, hi: 16_383 },
] as const;
/** Keys of the shard that fails, and of the healthy one. */
const [lost, healthy] = ["b", "a"];
const ids = ["n1", "n2", "n3"];
const report = { code: "NO_PRIMARY", unavailable: true };

class Fixture {
  /** The nodes that report the first shard unavailable. */
  reporters = ids;
  /** Replaces the normal outcome of invalidations. */
  onInvalidate: ((targets: InvalidateTargets) => unknown) | undefined;
  /** Every read is a hit with these tags. */
  tags = ["t"];
  attempts = 0;
  isSlow = false;
  readonly replays: { targets: InvalidateTargets; options: InvalidateOptions }[] = [];
  readonly dropped: ClientEvents["invalidationDropped"][] = [];
  readonly outages: Outages;
  readonly items: NamespaceClient<string>;

  constructor() {
    const router = new Router(ids, new NodeHealth(), { region: "", zone: "" });
    const nodes = ids.map((id) => ({ id, address: id, incarnation: 1, state: 1 }));
    const shards = ranges.map((slots, id) => {
      const primary = { node: ids[id] as string, incarnation: 1 };
      return { id, slots, epoch: 1, primary, inSync: [primary] };
    });
    const namespaces = [{ name: "default", ttlNegativeMs: 0 }];
    const reply = { clusterId: "c", mapVersion: 1, nodes, shards, namespaces };
    router.updateMap(mapOfReply(reply as never), 0);
    const shared = {
      router,
      now,
      reachability: alwaysReachable,
      fallback: new Fallback(),
      inFlight: new InFlightWrites(),
      settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100, replayInvalidations: true },
    };
    this.outages = new Outages({
      ...shared,
      ...backgroundRequests(() => deps),
      onStatus: () => undefined,
      onDropped: (event) => this.dropped.push(event),
    });
    const deps: NamespaceDeps = {
      ...shared,
      outages: this.outages,
      streams: {
        submit: (one) => queueMicrotask(() => this.#respond(one)),
        cancel: () => undefined,
      },
      identities: new IdentitySource(clientId("c")),
      budget: new RetryBudget(),
      events: new Events(),
      backoff: dataBackoff,
      invalidator: { run: (_, targets, options) => this.#invalidate(targets, options) },
      keys: { page: () => Promise.resolve({ keys: [], cursor: 0 }) },
    };
    this.items = new NamespaceClient("default", text, deps);
  }

  #respond(attempt: Attempt): void {
    const { owner, operation, address } = attempt;
    this.attempts++;
    if (this.isSlow) return;
    const isLost = operation.slot <= ranges[0].hi && this.reporters.includes(address);
    if (isLost && !operation.anyReplica) owner.onFailure(attempt, errorOfMessage(report));
    else if (operation.kind !== "get") owner.onResponse(attempt, { stored: true, version: 1 });
    else {
      const hit = { status: 1, value: Buffer.from("cached"), tags: this.tags };
      const reader = new FrameReader();
      reader.buffer = Buffer.from(cache.v1.GetResponse.encode(hit).finish());
      const result = { field: resultField.get, at: 0, end: reader.buffer.length };
      owner.onResponse(attempt, operation.read(reader, result as never, address));
    }
  }

  async #invalidate(targets: InvalidateTargets, options: InvalidateOptions): Promise<Receipt> {
    if (copyOnly in options) this.replays.push({ targets, options });
    const isAffected = targets.keys.every((key) => slotOf(key) <= ranges[0].hi);
    if (this.onInvalidate !== undefined) await this.onInvalidate(targets);
    else if (isAffected && this.reporters.length > 0) {
      throw errorOfMessage({ ...report, unreached: [{ slots: ranges[0] }] });
    }
    return { id: "", shards: [], appliedMs: {}, mapVersion: 1 };
  }
}

/** The call's result or error code, and its duration. */
async function timed(call: Promise<unknown>): Promise<[unknown, number]> {
  const startedAt = now();
  let outcome: [unknown, number] | undefined;
  void call
    .catch(({ code }: CacheError) => code)
    .then((result) => {
      outcome = [result, now() - startedAt];
    });
  while (outcome === undefined) await vi.advanceTimersByTimeAsync(10);
  return outcome;
}

const failing = (code: "NO_PRIMARY" | "PERMISSION_DENIED") => () =>
  Promise.reject(new CacheError(code, ""));

let fixture: Fixture;
let items: NamespaceClient<string>;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  vi.spyOn(process, "emitWarning").mockReturnValue();
  fixture = new Fixture();
  ({ items } = fixture);
});
afterEach(() => {
  fixture.outages.close();
  vi.useRealTimers();
  vi.restoreAllMocks();
});

it("fails fast for an unavailable shard only, until a probe reaches its primary", async () => {
  expect(await timed(items.get(lost))).toEqual(["NO_PRIMARY", 0]);
  expect(await timed(items.set(lost, "v"))).toEqual(["NO_PRIMARY", 100]);
  for (let count = 0; count < 6; count++)
    expect(await timed(items.getOrLoad(lost, () => "loaded"))).toEqual(["loaded", 0]);
  expect(fixture.attempts).toBe(3);
  expect(await timed(items.getOrLoad(healthy, () => "loaded"))).toEqual(["cached", 0]);
  expect(await timed(items.get(lost, { readMode: "any" }))).toEqual(["cached", 0]);
  expect(fixture.outages.status).toBe("degraded");
  fixture.reporters = [];
  await vi.advanceTimersByTimeAsync(500);
  expect(fixture.outages.status).toBe("ready");
});

it("does not believe isolated nodes", async () => {
  fixture.reporters = ["n1", "n2"];
  expect(await timed(items.get(lost))).toEqual(["cached", 0]);
});

it("keeps a call with a long timeout waiting", async () => {
  await timed(items.get(lost));
  setTimeout(() => {
    fixture.reporters = [];
  }, 9000);
  expect((await timed(items.get(lost, { timeoutMs: 10_000 })))[0]).toBe("cached");
});

it("replays a tag where it is missing and then everywhere, and hides only its items", async () => {
  await timed(items.get(lost));
  await timed(items.invalidateTags(["t"], { soft: true, local: true }));
  expect(await timed(items.getOrLoad(healthy, () => "loaded"))).toEqual(["cached", 0]);
  expect(await timed(items.get(lost, { readMode: "any" }))).toEqual(["NO_PRIMARY", 100]);
  fixture.tags = ["other"];
  expect(await timed(items.get(lost, { readMode: "any" }))).toEqual(["cached", 0]);
  fixture.reporters = [];
  await vi.advanceTimersByTimeAsync(2000);
  expect(fixture.replays).toMatchObject(Array(2).fill({ options: { soft: true, local: true } }));
  const slots = fixture.replays.map(({ options }) => Reflect.get(options, onlySlots));
  expect(slots).toEqual([[ranges[0]], [{ lo: 0, hi: 16_383 }]]);
});

it("holds reads of a queued key until a later write replaces it", async () => {
  fixture.onInvalidate = failing("NO_PRIMARY");
  await timed(items.invalidateKeys([healthy]));
  await timed(items.set(healthy, "new", { ifAbsent: true }));
  expect(await timed(items.get(healthy))).toEqual(["NO_PRIMARY", 5000]);
  await timed(items.set(healthy, "new"));
  expect(await timed(items.get(healthy))).toEqual(["cached", 0]);
  expect(fixture.outages.isQuiet).toBe(true);
});

it("holds no write for a replay, since later changes would overtake it", async () => {
  fixture.onInvalidate = failing("NO_PRIMARY");
  await timed(items.invalidateKeys([healthy]));
  expect((await timed(items.set(healthy, "v")))[1]).toBe(0);
  await timed(items.invalidateTags(["t"]));
  expect((await timed(items.set(healthy, "v", { tags: ["other"] })))[1]).toBe(0);
});

it("keeps an invalidation that fails during the replay of the same key", async () => {
  fixture.onInvalidate = failing("NO_PRIMARY");
  await timed(items.invalidateKeys([healthy]));
  fixture.onInvalidate = () => {
    fixture.onInvalidate = failing("NO_PRIMARY");
    return items.invalidateKeys([healthy]).catch(() => undefined);
  };
  await vi.advanceTimersByTimeAsync(1000);
  expect(fixture.outages.hasQueued("default", healthy)).toBe(true);
});

it("reports what it drops, which then blocks nothing", async () => {
  fixture.onInvalidate = failing("NO_PRIMARY");
  const { dropped, outages } = fixture;
  const long = Array.from({ length: limits.replayBytesMax / 2 ** 15 }, (_, at) =>
    `{a}${at}`.padEnd(2 ** 15),
  );
  await timed(items.invalidateTags(["t"]));
  await timed(items.invalidateKeys(long));
  expect(dropped.splice(0)).toMatchObject([{ reason: "overflow", tags: [] }]);
  expect([long[0], long.at(-1)].map((key) => outages.hasQueued("default", `${key}`))).toEqual([
    false,
    true,
  ]);
  outages.replayer.queue.expire(now() + limits.replayAgeMsMax);
  expect(dropped.splice(0).map(({ reason }) => reason)).toEqual(["expired", "expired"]);
  await timed(items.invalidateKeys([healthy]));
  fixture.onInvalidate = failing("PERMISSION_DENIED");
  expect((await timed(items.get(healthy)))[0]).toBe("cached");
  await timed(items.delete(lost));
  outages.close();
  expect(dropped).toMatchObject([
    { reason: "refused", keys: [healthy] },
    { reason: "closed", keys: [lost] },
  ]);
  expect(process.emitWarning).toHaveBeenCalledOnce();
});

it("reuses loaded values for outageTtl, until the client changes them", async () => {
  let loads = 0;
  const options = { outageTtl: "10s", tags: ["t"] };
  const read = async () => (await timed(items.getOrLoad(lost, () => `${++loads}`, options)))[0];
  const readMany = () => items.getOrLoadMany([lost, healthy], () => [`${++loads}`], options);
  expect((await timed(readMany()))[0]).toEqual(["1", "cached"]);
  await timed(items.invalidateTags(["unrelated"]));
  expect([await read(), (await timed(readMany()))[0]]).toEqual(["1", ["1", "cached"]]);
  const changes = [
    () => items.set(Buffer.from(lost), "v"),
    () => items.delete(lost),
    () => items.invalidateKeys([lost]),
    () => items.invalidateTags(["t"]),
    () => items.invalidateAll(),
    () => new Promise((resolve) => setTimeout(resolve, 10_000)),
  ];
  for (const [at, change] of changes.entries()) {
    await timed(change());
    expect([await read(), await read()]).toEqual([`${at + 2}`, `${at + 2}`]);
  }
  fixture.reporters = [];
  await vi.advanceTimersByTimeAsync(1000);
  fixture.reporters = ids;
  expect(await read()).toBe("8");
});

it("shares no load that began before a failed change", async () => {
  await timed(items.get(lost));
  const options = { outageTtl: "10s" };
  const slow = () => new Promise<string>((resolve) => setTimeout(resolve, 1000, "old"));
  void items.getOrLoad(lost, slow, options);
  await timed(items.delete(lost));
  expect((await timed(items.getOrLoad(lost, () => "new", options)))[0]).toBe("new");
});

it("bounds the wait for the cache by cacheTimeout, but not the load", async () => {
  fixture.isSlow = true;
  const slow = () => new Promise<string>((resolve) => setTimeout(resolve, 1000, "loaded"));
  expect(await timed(items.getOrLoad("k", slow, { cacheTimeout: 50 }))).toEqual(["loaded", 1050]);
  const strict = items.getOrLoad("k", slow, { cacheTimeout: 50, strict: true });
  expect(await timed(strict)).toEqual(["DEADLINE_EXCEEDED", 50]);
});
