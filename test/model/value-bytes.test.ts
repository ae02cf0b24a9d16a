// The bytes that pending requests hold, which count towards memory limits.
import { expect, it } from "vitest";
import { type DataRequest, valueBytesOf } from "../../src/model/data-request.js";

it("counts the value of every request that carries one", () => {
  const value = new Uint8Array(1000);
  const bytes = (request: object) => valueBytesOf(request as DataRequest);
  expect(bytes({ kind: "set", value })).toBe(1000);
  expect(bytes({ kind: "fill", loaded: { kind: "value", value } })).toBe(1000);
  expect(bytes({ kind: "fill", loaded: { kind: "not-found" } })).toBe(0);
  expect(bytes({ kind: "step", call: value })).toBe(1000);
  expect(bytes({ kind: "get" })).toBe(0);
});
