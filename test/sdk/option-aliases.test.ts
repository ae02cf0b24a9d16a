// The option spellings that release 0.6.0 ignored accept every number.
import { expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { loadSettings } from "../../src/sdk/load/load-options.js";
import { resolveOptions } from "../../src/sdk/options.js";
import { FakeCache } from "../../src/sdk/testing.js";

it.each([
  [1.5, 2],
  [0, 0],
  [-1, undefined],
  [Number.NaN, undefined],
])("reads a grace period of %d as %s", async (given, expected) => {
  expect(loadSettings({ graceMs: given }).graceMs).toBe(expected);
  const items = new FakeCache().namespace("default", { codec: text });
  expect(await items.set("k", "v", { grace: given })).toMatchObject({ stored: true });
});

it.each([
  [0, 100],
  [Number.POSITIVE_INFINITY, 1_000_000],
  [3, 3],
])("reads maxAttempts %d as %d", (maxAttempts, expected) => {
  expect(resolveOptions({ maxAttempts }).attemptsMax).toBe(expected);
});
