// When a node forces garbage collections. `npm run bench -- memory` checks the effect on real ones.
import { expect, it, onTestFinished } from "vitest";
import { countTraffic, watchTraffic } from "../../src/base/buffer-traffic.js";
import { containerBytesFor } from "../../src/model/memory/container.js";
import { type Collection, GarbageGuard } from "../../src/platform/garbage-guard.js";

const mib = 1024 ** 2;
const memoryBytes = 256 * mib;

/** Passes 1,000 MiB through a node. Each leaves the given MiB of dead buffers. */
function serve({ young = 0, old = 0, live = 450, isMarking = false, available = 4096 }) {
  const dead = { young: 0, old: 0 };
  const seen = { minor: 0, full: 0, peak: 0 };
  const bytes = (): number => (live + dead.young + dead.old) * mib;
  const collect = (kind: Collection): void => {
    seen[kind]++;
    dead.young = 0;
    if (kind === "full") dead.old = 0;
  };
  const heap = { bufferBytes: bytes, residentBytes: bytes, isMarking: () => isMarking, collect };
  const guard = new GarbageGuard(memoryBytes, heap, available * mib);
  watchTraffic(() => guard.onTraffic());
  onTestFinished(() => watchTraffic(undefined));
  for (let count = 0; count < 1000; count++) {
    dead.young += young;
    dead.old += old;
    seen.peak = Math.max(seen.peak, bytes() / mib);
    for (let part = 0; part < 16; part++) countTraffic(mib / 16);
  }
  return seen;
}

it("forces no collection for traffic that leaves no buffers, even near the limit", () => {
  expect(serve({ live: 630 })).toEqual({ minor: 0, full: 0, peak: 630 });
});

it("frees short-lived buffers without a full collection, even near the limit", () => {
  expect(serve({ young: 1, live: 630 })).toMatchObject({ full: 0, peak: 635 });
});

it("stays within a container that is smaller than recommended", () => {
  expect(serve({ old: 1 }).peak).toBeGreaterThan(540);
  expect(serve({ old: 1, available: 540 }).peak).toBeLessThan(540);
});

it("waits longer for incremental marking, but not indefinitely", () => {
  expect(serve({ young: 1, isMarking: true })).toMatchObject({ full: 0, peak: 475 });
});

it("collects long-lived buffers only when they approach the container's limit", () => {
  expect(serve({ old: 0.09 }).full).toBe(0);
  const { peak, full } = serve({ young: 2, old: 1 });
  expect(peak).toBeLessThan(containerBytesFor(memoryBytes) / mib);
  expect(full).toBeLessThanOrEqual(10);
});

it("limits full collections when live data alone exceeds the limit", () => {
  expect(serve({ old: 1, live: 700 }).full).toBeLessThanOrEqual(1000 / 40);
});
