// When the TTL of a cached item outweighs the past expiry inside its session.
import { expect, it } from "vitest";
import { originSession } from "../../src/adapters/session-expiry.js";

const minute = 60_000;

it.each([
  ["a released store has renewed it", { age: 70, ttl: 50 }, true],
  ["a released store has saved it after a long request", { age: 5, ttl: 55 }, true],
  ["this release wrote it", { age: 70, ttl: 50, isMarked: true }, false],
  ["it has the default TTL", { age: 70, ttl: 50, loadTtl: 120 }, false],
  ["it was loaded after its expiry, with another default TTL", { age: 5, ttl: 20 }, false],
  ["its TTL exceeds its lifetime", { age: 70, ttl: 90 }, false],
])("a session that expired ten minutes ago, if %s", (_, given, isValid) => {
  const { age, ttl, loadTtl, isMarked } = { loadTtl: 0, isMarked: false, ...given };
  const expires = new Date(Date.now() - 10 * minute).toISOString();
  const cookie = {
    expires,
    originalMaxAge: 60 * minute,
    storeExpires: isMarked ? expires : undefined,
  };
  const times = { ageMs: age * minute, ttlMs: ttl * minute };
  const hit = { status: "HIT", value: { cookie }, version: 1, node: "n1", ...times } as const;
  const loads = { loadTtlMinMs: 0.9 * loadTtl * minute, loadTtlMaxMs: loadTtl * minute };
  const origin = { readThrough: true, writePolicy: "write_through", ...loads };
  expect(originSession(hit, origin, "1d") !== undefined).toBe(isValid);
});
