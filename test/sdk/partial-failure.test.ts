// A call of many items rejects if any has failed, and its error has the result of each.
import { inspect } from "node:util";
import { expect, it } from "vitest";
import { CacheError, json, text } from "../../src/sdk/index.js";
import { requireAllWritten } from "../../src/sdk/partial-failure.js";
import { FakeCache } from "../../src/sdk/testing.js";

const invalid = { code: "INVALID_ARGUMENT" };

it.each([0, 1, 2, 3, 4, 5, 6, 7])(
  "reports the writes of the bit set %d that fail",
  async (bits) => {
    const items = new FakeCache().namespace("default", { codec: json() });
    const fails = [1, 2, 4].map((bit) => (bits & bit) > 0);
    const writing = items.setMany(fails.map((isBad, at) => [`k${at}`, isBad ? 1n : at]));
    const results = fails.map((isBad) => (isBad ? invalid : { stored: true }));
    const outcome = bits === 7 ? "refused" : "indeterminate";
    if (bits === 0) expect(await writing).toMatchObject(results);
    else await expect(writing).rejects.toMatchObject({ ...invalid, outcome, results });
    const stored = fails.map((isBad, at) => (isBad ? undefined : at));
    expect(await items.getMany(["k0", "k1", "k2"])).toEqual(stored);
  },
);

it("resolves if only conditions have failed", async () => {
  const items = new FakeCache().namespace("default", { codec: text });
  expect(await items.setMany([["a", "1"]], { ifPresent: true })).toMatchObject([{ stored: false }]);
});

it("is retryable only if every failed write is", () => {
  const [busy, large] = [
    new CacheError("OVERLOADED", "busy"),
    new CacheError("ITEM_TOO_LARGE", "large"),
  ];
  expect(() => requireAllWritten([busy, large])).toThrow(
    expect.objectContaining({ retryable: false }),
  );
  expect(() => requireAllWritten([busy, busy])).toThrow(
    expect.objectContaining({ retryable: true }),
  );
});

it("has the values that getMany could read, and does not print them", async () => {
  const cache = new FakeCache();
  await cache.namespace("default").setMany([
    ["good", Buffer.from('"secret"')],
    ["broken", Buffer.from("{")],
  ]);
  const items = cache.namespace("default", { codec: json() });
  const more = Array.from({ length: 4096 }, (_, at) => `k${at}`);
  const error = await items.getMany(["good", "broken", ...more]).catch((reason) => reason);
  expect(error).toMatchObject(invalid);
  expect(error.results).toHaveLength(4098);
  expect(error.results.slice(0, 3)).toMatchObject(["secret", invalid, undefined]);
  // The last two keys belong to a batch that was not started.
  expect(error.results.slice(-3)).toMatchObject([undefined, invalid, invalid]);
  expect(inspect(error) + JSON.stringify(error)).not.toContain("secret");
});
