// When write-behind items are flushed to their origin, and how failures are handled.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import { FlushQueue } from "../../../../src/core/control/origin/flush-queue.js";
import { flushStages } from "../../../../src/model/flush.js";
import { sequence } from "../../../../src/model/ids.js";
import { limits } from "../../../../src/model/limits.js";

const item = (key: string, version: number) => ({ key: utf8(key), version: sequence(version) });
const written = { kind: "written", refused: new Map<number, string>() } as const;

describe("the flush queue", () => {
  it("sends one batch at a time, after all in-sync replicas have it", () => {
    const queue = new FlushQueue();
    queue.begin(sequence(20), [item("a", 10)]);
    expect(queue.canBegin(instant(0))).toBe(false);
    expect(queue.takeDueBatch(sequence(19))).toBeUndefined();
    expect(queue.takeDueBatch(sequence(20))).toBe(20);
    expect(queue.takeDueBatch(sequence(20))).toBeUndefined();
    expect(queue.end(sequence(20), written, instant(5))).toEqual([item("a", 10)]);
    expect(queue.canBegin(instant(5))).toBe(true);
  });

  it("backs off increasingly after failures and sends the oldest changes first", () => {
    const queue = new FlushQueue();
    const fail = (name: number, at: number) => {
      queue.begin(sequence(name), []);
      queue.end(sequence(name), { kind: "failed" }, instant(at));
    };
    fail(1, 0);
    expect([99, 100].map((at) => queue.canBegin(instant(at)))).toEqual([false, true]);
    fail(2, 100);
    expect([299, 300].map((at) => queue.canBegin(instant(at)))).toEqual([false, true]);
    const many = Array.from({ length: limits.flushItemsMax + 5 }, (_, i) => item(`${i}`, i));
    expect(queue.choose(many, instant(300))).toEqual(many.slice(0, limits.flushItemsMax + 1));
  });

  it("shares a batch between new changes and a backlog", () => {
    const queue = new FlushQueue();
    const range = (name: string) =>
      Array.from({ length: limits.flushItemsMax }, (_, at) => item(`${name}${at}`, 1));
    const [old, fresh] = [range("old"), range("new")];
    queue.begin(sequence(1), old);
    const postponed = new Map(old.map((_, at) => [at, flushStages.postponed]));
    expect(queue.end(sequence(1), { ...written, postponed }, instant(0))).toEqual([]);
    const chosen = queue.choose([...old, ...fresh], instant(0));
    expect(chosen.slice(0, 4)).toEqual([fresh[0], old[0], fresh[1], old[1]]);
  });

  it("tries an item again, last, if it was rejected while others were postponed", () => {
    const queue = new FlushQueue();
    const [child, parent] = [item("child", 1), item("parent", 2)];
    const refused = new Map([[0, "no parent"]]);
    const postponed = new Map([[1, flushStages.postponed]]);
    queue.begin(sequence(3), [child, parent]);
    queue.end(sequence(3), { ...written, refused, postponed, awaitsPostponed: true }, instant(0));
    expect(queue.choose([child, parent], instant(0))).toEqual([parent, child]);
    expect(queue.stageOf(item("child", 4))).toBe(flushStages.fresh);
    queue.begin(sequence(5), [child, parent]);
    expect(queue.end(sequence(5), { ...written, refused }, instant(0))).toEqual([parent]);
    expect([queue.refusalOf(child), queue.stageOf(parent)]).toEqual(["no parent", 0]);
  });

  it("retries a rejected item for a minute while transactions hold only some changes", () => {
    const refusalAfter = (...flushes: readonly (readonly [ms: number, isPartial: boolean])[]) => {
      const queue = new FlushQueue();
      const child = item("child", 1);
      const refused = new Map([[0, "no parent"]]);
      for (const [ms, isPartial] of flushes) {
        queue.begin(sequence(ms), queue.choose([child], instant(ms)));
        queue.end(sequence(ms), { ...written, refused, isPartial }, instant(ms));
      }
      return queue.refusalOf(child);
    };
    expect(refusalAfter([10, true], [30_000, true], [60_000, true])).toBeUndefined();
    expect(refusalAfter([10, true], [30_000, true], [60_010, true])).toBe("no parent");
    expect(refusalAfter([10, true], [20, false])).toBe("no parent");
  });

  it("skips items that the origin rejected until they change or are retried", () => {
    const queue = new FlushQueue();
    const items = [item("bad", 1), item("good", 2)];
    queue.begin(sequence(5), items);
    const end = { kind: "written", refused: new Map([[0, "too long"]]) } as const;
    expect(queue.end(sequence(5), end, instant(0))).toEqual([item("good", 2)]);
    expect(queue.choose([item("bad", 1)], instant(0))).toEqual([]);
    expect(queue.refusalOf(item("bad", 1))).toBe("too long");
    expect(queue.choose([item("bad", 7)], instant(0))).toHaveLength(1);
    queue.begin(sequence(8), [item("bad", 7)]);
    queue.end(sequence(8), end, instant(0));
    queue.forget(utf8("bad"));
    expect(queue.choose([item("bad", 7)], instant(0))).toHaveLength(1);
  });

  it("retries items that were locked in the origin after a backoff", () => {
    const queue = new FlushQueue();
    const items = [item("held", 1), item("free", 2)];
    queue.begin(sequence(5), items);
    const end = { ...written, delayed: new Set([0]) };
    expect(queue.end(sequence(5), end, instant(10))).toEqual([item("free", 2)]);
    expect(queue.canBegin(instant(10))).toBe(true);
    const held = item("held", 7);
    expect(queue.choose([held], instant(2009))).toEqual([]);
    expect(queue.refusalOf(held)).toBeUndefined();
    expect(queue.choose([held], instant(2010))).toEqual([held]);
  });
});

it("retries a rejected row once if a row that it may reference is about to be inserted", () => {
  const queue = new FlushQueue();
  const child = { key: utf8("child"), version: sequence(1) };
  const refused = new Map([[0, "no parent"]]);
  const refusals = [sequence(2), sequence(3)].map((batch) => {
    queue.begin(batch, [child]);
    expect(queue.end(batch, { kind: "written", refused, awaitsInserts: true }, instant(0))).toEqual(
      [],
    );
    return queue.refusalOf(child);
  });
  expect(refusals).toEqual([undefined, "no parent"]);
});
