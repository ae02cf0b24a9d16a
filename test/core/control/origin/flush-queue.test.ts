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

  it("retries items that were locked in the origin after a backoff", () => {
    const queue = new FlushQueue();
    const items = [item("held", 1), item("free", 2)];
    queue.begin(sequence(5), items);
    const end = { ...written, delayed: new Set([0]) };
    expect(queue.end(sequence(5), end, instant(10))).toEqual([item("free", 2)]);
    expect(queue.canBegin(instant(10))).toBe(true);
    const held = item("held", 7);
    expect(queue.choose([held], instant(2009))).toEqual([]);
    expect(queue.rejectionOf(held)).toBeUndefined();
    expect(queue.choose([held], instant(2010))).toEqual([held]);
  });
});

describe("a rejected item", () => {
  const child = item("child", 1);

  /** Flushes the due items, and returns them. The origin rejects them all. */
  function reject(queue: FlushQueue, dirty: readonly (typeof child)[], ms: number) {
    const due = queue.choose(dirty, instant(ms));
    const refused = new Map(due.map((_, at) => [at, "no parent"]));
    queue.begin(sequence(ms), due);
    expect(queue.end(sequence(ms), { ...written, refused }, instant(ms))).toEqual([]);
    return due;
  }

  const secondsUpTo = (count: number) => Array.from({ length: count + 1 }, (_, at) => at);

  it("is retried with a backoff of up to a minute, until it is written", () => {
    const queue = new FlushQueue();
    const attempts = secondsUpTo(200).filter((s) => reject(queue, [child], s * 1000).length > 0);
    expect(attempts).toEqual([0, 1, 2, 4, 8, 15, 30, 60, 120, 180]);
    expect(queue.stageOf(child)).toBe(flushStages.failed);
    queue.begin(sequence(9), queue.choose([child], instant(240_000)));
    expect(queue.end(sequence(9), written, instant(240_000))).toEqual([child]);
    expect(queue.rejectionOf(child)).toBeUndefined();
  });

  it("becomes due together with one that was rejected later", () => {
    const queue = new FlushQueue();
    const batches = secondsUpTo(300).map((s) =>
      reject(queue, s < 97 ? [child] : [child, item("other", 2)], s * 1000),
    );
    expect(batches.slice(240).flatMap(({ length }) => length || [])).toEqual([2, 2]);
  });

  it("is reported after a minute, even if it keeps changing", () => {
    const queue = new FlushQueue();
    for (const s of secondsUpTo(59)) {
      const changed = item("child", s + 1);
      expect(queue.stageOf(changed)).toBe(flushStages.fresh);
      expect(reject(queue, [changed], s * 1000)).toEqual([changed]);
    }
    const reports = [59_999, 60_000].map((ms) => queue.isReported(child, instant(ms)));
    expect([reports, queue.rejectionOf(child)]).toEqual([[false, true], "no parent"]);
  });

  it("keeps its turn and its age if a flush has no time for it", () => {
    const queue = new FlushQueue();
    const other = item("other", 2);
    reject(queue, [other, child], 0);
    queue.begin(sequence(5), [other, child]);
    const postponed = new Map([[1, flushStages.failed]]);
    const refused = new Map([[0, "no parent"]]);
    queue.end(sequence(5), { ...written, refused, postponed }, instant(1000));
    expect(queue.choose([other, child], instant(9000))).toEqual([child, other]);
    expect(queue.isReported(child, instant(60_000))).toBe(true);
  });

  it("has a small share of a full batch", () => {
    const queue = new FlushQueue();
    const range = (name: string) => secondsUpTo(2000).map((at) => item(`${name}${at}`, 1));
    const [bad, fresh] = [range("bad"), range("new")];
    for (const ms of [0, 1]) reject(queue, bad, ms);
    const batch = queue.choose([...bad, ...fresh], instant(9000)).slice(0, limits.flushItemsMax);
    expect(batch.filter((one) => queue.isRejected(one))).toHaveLength(58);
  });
});
