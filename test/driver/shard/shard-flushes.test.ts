// How a primary flushes write-behind items to the origin and logs the results.
import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import type { FlushOutcome } from "../../../src/core/control/origin/flush-queue.js";
import type { RejectedWritesRequest, WriteBehindRequest } from "../../../src/model/data-request.js";
import { flushStages } from "../../../src/model/flush.js";
import { epoch, namespaceId, slot } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { primary, self, shard, state } from "./single-primary.js";

const id = namespaceId(2);
const writeBehindIds = new Set([id]);

const write: WriteBehindRequest = {
  ...{ kind: "behind", namespace: "loose", key: utf8("k"), ttl: "none" },
  change: { kind: "set", value: utf8("v"), condition: { kind: "none" } },
  ...{ writeConcern: undefined, identity: undefined },
};

/** A primary with an unreplicated change. Its backup never responds and is dropped. */
function withDirtyItem() {
  const fixture = primary();
  fixture.send(write);
  fixture.driver.configure(shard(6, [self]), state, instant(20));
  return fixture;
}

const listRefused: RejectedWritesRequest = {
  ...{ kind: "refused", namespace: "loose", slot: slot(0), action: "list", key: undefined },
};

describe("the dirty items of a shard", () => {
  it("reach two in-sync replicas before the write is acknowledged", () => {
    const { driver, responses, send } = primary();
    send(write);
    expect(responses).toEqual([]);
    driver.configure(shard(6, [self]), state, instant(20));
    send(write);
    expect(responses[0]).toMatchObject({ ok: false, error: { code: "NOT_ENOUGH_REPLICAS" } });
  });

  it("are sent once every in-sync replica has the batch, with a fence for all slots", () => {
    const { driver, send } = primary();
    send(write);
    expect(driver.takeFlushes(writeBehindIds, instant(30))).toEqual([]);
    driver.configure(shard(6, [self]), state, instant(40));
    const [flush] = driver.takeFlushes(writeBehindIds, instant(50));
    expect(flush).toMatchObject({
      namespace: "loose",
      fence: { lo: 0, hi: 16_383 },
    });
    expect(flush?.rows.map(({ value }) => value && fromUtf8(value))).toEqual(["v"]);
    expect(driver.takeFlushes(writeBehindIds, instant(60))).toEqual([]);
    flush?.onComplete({ kind: "failed" }, instant(60));
    expect([driver.store.isFenced(id), driver.store.hasDirty()]).toEqual([false, true]);
    const [retry] = driver.takeFlushes(writeBehindIds, instant(1000));
    expect(retry?.batch).toBeGreaterThan(flush?.batch ?? 0);
    retry?.onComplete({ kind: "written", refused: new Map() }, instant(1010));
    expect([driver.store.isFenced(id), driver.store.hasDirty()]).toEqual([true, false]);
    expect(driver.takeFlushes(writeBehindIds, instant(2000))).toEqual([]);
  });

  const { flushItemsMax, flushBytesMax } = limits;
  const tenth = Math.floor(flushBytesMax / 10);
  it.each([
    { count: flushItemsMax, bytes: 1, rows: flushItemsMax },
    { count: flushItemsMax + 1, bytes: 1, rows: flushItemsMax },
    { count: 9, bytes: tenth, rows: 9 },
    { count: 10, bytes: tenth, rows: 9 },
  ])("are cut at $rows of $count rows of $bytes bytes", ({ count, bytes, rows }) => {
    const { driver, send } = primary();
    const change = { ...write.change, value: new Uint8Array(bytes) };
    for (let at = 0; at < count; at++) send({ ...write, key: utf8(`${at}`), change });
    driver.configure(shard(6, [self]), state, instant(20));
    const [flush] = driver.takeFlushes(writeBehindIds, instant(30));
    expect(flush?.rows).toHaveLength(rows);
  });

  describe.each<FlushOutcome>([
    { kind: "taken" },
    { kind: "written", refused: new Map(), hasYielded: true },
  ])("whose slots another cluster has (%j)", (answer) => {
    function withTakenSlots() {
      const fixture = primary();
      const take = (at: number) => fixture.driver.takeFlushes(writeBehindIds, instant(at))[0];
      take(10);
      fixture.driver.configure(shard(6, [self]), state, instant(20));
      take(20)?.onComplete(answer, instant(30));
      return { ...fixture, take };
    }

    it("reject writes, and ask the origin again only after one", () => {
      const { driver, responses, send, take } = withTakenSlots();
      expect([take(5000), driver.store.isFenced(id)]).toEqual([undefined, false]);
      send(write, 5000, 6000);
      send({ ...write, change: { kind: "increment", delta: 1, initial: 0 } }, 5000, 6000);
      const message = expect.stringContaining("cachectl origin reclaim");
      const refusal = { ok: false, error: { code: "ORIGIN_BUSY", message } };
      expect(responses).toMatchObject([refusal, refusal]);
      expect(take(5010)).toMatchObject({ rows: [], isAwaited: true });
    });

    it("accept writes again once the slots are reclaimed", () => {
      const { driver, responses, send, take } = withTakenSlots();
      const whole = { slots: { lo: slot(0), hi: slot(16_383) }, tags: [] };
      send({ kind: "invalidate", namespace: "loose", wait: "PRIMARY", ...whole }, 5000, 6000);
      take(5010)?.onComplete({ kind: "again" }, instant(5020));
      take(5030)?.onComplete({ kind: "written", refused: new Map() }, instant(5040));
      expect(driver.store.isFenced(id)).toBe(true);
      send(write, 5050, 6000);
      // This primary has no backup.
      expect(responses.at(-1)).toMatchObject({ error: { code: "NOT_ENOUGH_REPLICAS" } });
    });
  });

  it("keep the registration under which their batch began", () => {
    const { driver, send } = primary();
    const known = (registration: string) => new Map([["loose", { registration }]]);
    send(write);
    driver.takeFlushes(writeBehindIds, instant(30), known("old"));
    driver.configure(shard(6, [self]), state, instant(40));
    expect(driver.takeFlushes(writeBehindIds, instant(50), known("new"))).toMatchObject([
      { registration: "old" },
    ]);
  });

  it("are resent by the next epoch's primary, which ignores earlier responses", () => {
    const { driver } = withDirtyItem();
    const [flush] = driver.takeFlushes(writeBehindIds, instant(50));
    const next = { epoch: epoch(6), ordinal: 2, beginning: "kept" } as const;
    driver.configure(shard(7, [self], next), state, instant(60));
    flush?.onComplete({ kind: "written", refused: new Map() }, instant(70));
    expect(driver.store.hasDirty()).toBe(true);
    expect(driver.takeFlushes(writeBehindIds, instant(80))).toHaveLength(1);
  });

  describe("that the origin has rejected", () => {
    const rejection: FlushOutcome = { kind: "written", refused: new Map([[0, "no parent"]]) };

    function withRejectedItem() {
      const fixture = withDirtyItem();
      const { driver, responses, send } = fixture;
      const take = (at: number) => driver.takeFlushes(writeBehindIds, instant(at))[0];
      take(50)?.onComplete(rejection, instant(50));
      /** Returns the affected items. */
      const resolve = (request: Partial<RejectedWritesRequest>, at: number): unknown => {
        responses.length = 0;
        send({ ...listRefused, ...request }, at, at + 1000);
        const [response] = responses;
        return response?.ok && response.reply.kind === "refused" ? response.reply.items : response;
      };
      return { ...fixture, take, resolve };
    }

    it("are listed after a minute, and tried again or dropped on demand", () => {
      const { driver, take, resolve } = withRejectedItem();
      const listed = [{ message: "no parent" }];
      expect(take(100)).toBeUndefined();
      expect(driver.flushStats(instant(110))).toMatchObject([{ waiting: 1, refused: 0 }]);
      expect([resolve({}, 200), resolve({ action: "drop" }, 200)]).toEqual([[], []]);
      expect(resolve({ action: "retry", key: utf8("k") }, 300)).toMatchObject(listed);
      take(300)?.onComplete(rejection, instant(300));
      expect(driver.flushBacklogs(instant(59_000))).toMatchObject([{ hasRefused: false }]);
      expect(driver.flushBacklogs(instant(61_000))).toMatchObject([{ hasRefused: true }]);
      expect(driver.flushStats(instant(61_000))).toMatchObject([{ waiting: 1, refused: 1 }]);
      expect(resolve({}, 61_000)).toMatchObject(listed);
      expect(resolve({ action: "drop" }, 61_000)).toMatchObject(listed);
      expect(driver.store.hasDirty()).toBe(false);
      expect(driver.store.copyOf({ namespace: id, key: utf8("k") })).toBeUndefined();
    });

    it("are not dropped if they have a version that it has yet to see", () => {
      const { driver, take, resolve } = withRejectedItem();
      resolve({ action: "retry", key: utf8("k") }, 100);
      expect(resolve({ action: "drop", key: utf8("k") }, 100)).toEqual([]);
      take(200)?.onComplete({ kind: "written", refused: new Map() }, instant(200));
      expect(driver.store.hasDirty()).toBe(false);
    });

    it("are invalidated again if they were dropped during a retry", () => {
      const { driver, take, resolve } = withRejectedItem();
      const retry = take(1000);
      expect(retry?.rows).toMatchObject([{ stage: flushStages.failed }]);
      expect(resolve({ action: "drop", key: utf8("k") }, 1000)).toHaveLength(1);
      const last = driver.replica.last();
      retry?.onComplete({ kind: "written", refused: new Map() }, instant(1010));
      expect([driver.replica.last(), driver.store.hasDirty()]).toEqual([last + 1, false]);
    });
  });
});
