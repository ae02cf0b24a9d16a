// Buffers for large values are reused, and never by two users at once.
import { expect, it, onTestFinished } from "vitest";
import {
  releaseLargeBuffer,
  reuseLargeBuffers,
  takeLargeBuffer,
} from "../../src/base/large-buffers.js";

const mib = 1024 ** 2;

it.each([1, mib + 1, 3_000_000, 8 * mib + 70_000, 17 * mib])("has room for %i bytes", (bytes) => {
  const { byteLength } = takeLargeBuffer(bytes);
  expect(byteLength).toBeGreaterThanOrEqual(bytes);
  expect(byteLength).toBeLessThanOrEqual(1.25 * Math.max(mib, bytes) + 128 * 1024);
});

it("reuses a released buffer once, for any value of similar size", () => {
  reuseLargeBuffers({ weakRef: (buffer) => new WeakRef(buffer), onTake: () => undefined });
  onTestFinished(() => reuseLargeBuffers(undefined));
  const first = takeLargeBuffer(8 * mib + 100);
  releaseLargeBuffer(first);
  expect(takeLargeBuffer(2 * mib) === first).toBe(false);
  expect(takeLargeBuffer(8_000_000) === first).toBe(true);
  expect(takeLargeBuffer(8_000_000) === first).toBe(false);
});
