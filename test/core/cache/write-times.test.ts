// Item ages, which are derived from versions, and epoch codes.

import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { EpochCodes, noEpochCode } from "../../../src/core/cache/item/epoch-codes.js";
import { WriteTimes } from "../../../src/core/cache/write-times.js";
import { sequence, shardTime } from "../../../src/model/ids.js";

describe("write times", () => {
  it("are exact while there are few, in any insertion order", () => {
    const times = new WriteTimes();
    const order = Array.from({ length: 300 }, (_, i) => (i * 77) % 300);
    for (const one of order) times.record(sequence(one + 1), shardTime(one * 1000));
    for (const one of order) expect(times.at(sequence(one + 1))).toBe(one * 1000);
  });

  it("stay exact when many items with few distinct times are copied in any order", () => {
    const times = new WriteTimes();
    const order = Array.from({ length: 20_000 }, (_, i) => (i * 7717) % 20_000);
    const timeOf = (one: number) => shardTime(Math.floor(one / 20));
    for (const one of order) times.record(sequence(one + 1), timeOf(one));
    expect(order.filter((one) => times.at(sequence(one + 1)) !== timeOf(one))).toEqual([]);
  });

  it("never underestimate an age, nor overestimate it by over 3 %, after days", () => {
    const times = new WriteTimes();
    const random = new Random(5);
    const written: number[] = [0];
    let now = 0;
    for (let last = 1; last <= 200_000; last++) {
      now += random.between(0, last % 1000 === 0 ? 3_600_000 : 30);
      written.push(now);
      times.record(sequence(last), shardTime(now));
    }
    for (let one = 1; one < written.length; one += 7) {
      const age = now - (written[one] ?? 0);
      const reportedAge = now - times.at(sequence(one));
      expect(reportedAge).toBeGreaterThanOrEqual(age);
      expect(reportedAge).toBeLessThanOrEqual(age * 1.03 + 1);
    }
  });

  it("stay compact when a new primary's clock is behind", () => {
    const times = new WriteTimes();
    for (let last = 1; last <= 5000; last++) {
      times.record(sequence(last), shardTime(last % 2 === 0 ? 10_000 - last : last));
    }
    expect(times.at(sequence(5000))).toBe(5000);
  });
});

describe("epoch codes", () => {
  it("can run out, and are reused once no item references them", () => {
    const codes = new EpochCodes();
    const taken = Array.from({ length: noEpochCode }, (_, epoch) => {
      const code = codes.codeOf(epoch + 5);
      codes.add(code);
      return code;
    });
    expect(new Set(taken).size).toBe(noEpochCode);
    expect(taken.map((code) => codes.epochOf(code))).toEqual(taken.map((_, at) => at + 5));
    expect(codes.codeOf(1000)).toBe(noEpochCode);
    codes.add(noEpochCode);
    codes.remove(taken[7] ?? noEpochCode);
    expect(codes.codeOf(1000)).toBe(taken[7]);
    expect(codes.epochOf(codes.codeOf(5))).toBe(5);
  });
});
