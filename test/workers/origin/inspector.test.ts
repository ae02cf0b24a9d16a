// When a cached value matches its row, however a driver has serialized it.
import { expect, it } from "vitest";
import { matchesRow } from "../../../src/workers/origin/inspector.js";

const bytes = (value: unknown) => Buffer.from(JSON.stringify(value));
const row = { id: 7, price: 12.5, at: "2026-01-02T03:04:05+00:00", tags: ["a"], name: null };
const manyTypes = {
  ...{ born: "1990-05-01", seen: "2026-01-02T03:04:05.5", worked: "08:00:00", photo: "\\x01" },
  ...{ friends: [5, 6], until: "infinity" },
};
const item = { value: bytes(row), tags: [], ttlMs: undefined };

it.each([
  ["the same", row, true],
  ["some of its fields, and others", { id: 7, note: "x" }, true],
  [
    "numbers and times as a driver writes them",
    { id: "7", price: "12.50", at: "2026-01-02T03:04:05.000Z" },
    true,
  ],
  ["another value", { id: 7, price: 13 }, false],
  ["a value where there is none", { name: "" }, false],
  ["another list", { tags: ["b"] }, false],
  ["no field of it", { note: "x" }, undefined],
  ["no object", "text", undefined],
])("compares a row with %s", (_what, value, result) => {
  expect(matchesRow(bytes(value), item)).toBe(result);
});

it("accepts driver-specific column formats", () => {
  const cached = {
    // Midnight in Berlin falls on the previous day in UTC.
    ...{ born: "1990-04-30T22:00:00.000Z", seen: "2026-01-02T02:04:05.500Z" },
    ...{ worked: { hours: 8 }, photo: { type: "Buffer", data: [1] } },
    ...{ friends: ["5", "6"], until: null },
  };
  const loaded = { ...item, value: bytes(manyTypes) };
  expect(matchesRow(bytes(cached), loaded)).toBe(true);
  for (const wrong of [
    { born: "1990-05-03T22:00:00.000Z" },
    { seen: "2026-01-02T02:04:06.500Z" },
    { friends: ["5", "7"] },
  ]) {
    expect(matchesRow(bytes({ ...cached, ...wrong }), loaded)).toBe(false);
  }
});

it("distinguishes large numbers", () => {
  const text = '{"id":1234567890123456789,"share":0.33333333333333333333,"n":1e21}';
  const loaded = { ...item, value: Buffer.from(text) };
  for (const right of [
    text,
    '{"id":"1234567890123456789"}',
    '{"share":0.3333333333333333}',
    '{"n":1000000000000000000000}',
  ]) {
    expect(matchesRow(Buffer.from(right), loaded)).toBe(true);
  }
  for (const wrong of ['{"id":1234567890123456800}', '{"share":0.33333333333333333334}']) {
    expect(matchesRow(Buffer.from(wrong), loaded)).toBe(false);
  }
});

it("reports a cached value of a deleted row as stale", () => {
  expect(matchesRow(bytes({ id: 7 }), undefined)).toBe(false);
});
