// Per-key state is shared only by callers with the same request and wait options.
import { expect, it } from "vitest";
import { type Key, slotOfKey } from "../../../src/sdk/item-fields.js";
import { hashOf, SharedByKey } from "../../../src/sdk/load/shared-by-key.js";

const defaults = { softMs: 0, hardMs: 1000, freshMs: 0, strict: false };
const request = (key: Key, settings = defaults) => ({
  key,
  hash: hashOf(key, slotOfKey(key)),
  settings,
});

it("returns a key's entry to callers with the same wait options until it is deleted", () => {
  const table = new SharedByKey<number>();
  const keys = Array.from({ length: 1000 }, (_, at) => `{all in one slot}${at}`);
  for (const [at, key] of keys.entries()) table.add(request(key), at);
  const strict = { ...defaults, strict: true };
  table.add(request("{all in one slot}7", strict), -7);
  for (const [at, key] of keys.entries())
    expect(table.find(request(key, { ...defaults }))).toBe(at);
  expect(table.find(request("{all in one slot}7", strict))).toBe(-7);
  expect(table.find(request("{all in one slot}8", strict))).toBeUndefined();
  for (let at = 0; at < 1000; at += 2) table.delete(request(keys[at] ?? ""), at);
  table.delete(request("{all in one slot}2"), 2);
  const left = keys.map((key) => table.find(request(key)));
  expect(left).toEqual(keys.map((_, at) => (at % 2 === 0 ? undefined : at)));
});

it("distinguishes a string key from its bytes", () => {
  const table = new SharedByKey<string>();
  table.add(request("key"), "text");
  table.add(request(Buffer.from("key")), "bytes");
  expect(table.find(request("key"))).toBe("text");
  expect(table.find(request(new Uint8Array(Buffer.from("key"))))).toBe("bytes");
  expect(table.find(request(Buffer.from("kez")))).toBeUndefined();
});
