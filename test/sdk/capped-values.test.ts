// The limit on the life of a value that a failed-over client has loaded.
import fc from "fast-check";
import { expect, it } from "vitest";
import { capMs, capped, hasCappedTag } from "../../src/sdk/failover/capped-values.js";

const duration = fc.oneof(fc.integer({ min: 1, max: 2 * capMs }), fc.constant(3_600_000));
const unset = fc.constant(undefined);

it("keeps the TTL and grace within the cap, and shortens no more than that needs", () => {
  const lifetime = fc.record({
    ttlMs: fc.oneof(duration, fc.constantFrom(0, -1)),
    graceMs: fc.oneof(duration, unset),
    tags: fc.constantFrom(0, 1, 126, 127).map((length) => Array.from({ length }, String)),
  });
  const property = fc.property(lifetime, fc.oneof(duration, unset), (wanted, ttlDefaultMs) => {
    const rules = { negativeMs: 0, ...(ttlDefaultMs && { ttlDefaultMs }) };
    const { ttlMs, graceMs = Number.NaN, tags } = capped(wanted, rules);
    const uncapped =
      wanted.ttlMs < 0
        ? Number.POSITIVE_INFINITY
        : wanted.ttlMs || (ttlDefaultMs ?? Number.POSITIVE_INFINITY);
    expect(ttlMs).toBe(Math.min(uncapped, capMs));
    expect(ttlMs + graceMs).toBe(Math.min(uncapped + (wanted.graceMs ?? 0), capMs));
    expect(tags.slice(0, wanted.tags.length)).toEqual(wanted.tags);
    expect([tags.length <= 127, hasCappedTag(tags)]).toEqual([true, wanted.tags.length < 127]);
  });
  fc.assert(property, { seed: 1 });
});

it.each([
  [0, 0, 0],
  [0, 2000, 2000],
  [0, 60_000, capMs],
  [60_000, 0, capMs],
])("caps a negative entry of %i ms with ttl_negative=%i at %i", (ttlMs, negativeMs, expected) => {
  const wanted = { ttlMs, graceMs: undefined, tags: [] };
  expect(capped(wanted, { negativeMs, ttlDefaultMs: 5 }, true).ttlMs).toBe(expected);
});
