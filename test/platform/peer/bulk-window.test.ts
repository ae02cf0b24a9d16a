// The bulk flow control window on modelled links: it must fill a high-latency link and queue little
// on a slow one.
import { expect, it } from "vitest";
import { BulkWindow } from "../../../src/platform/peer/bulk-window.js";

type Link = { readonly bytesPerMs: number; readonly roundTripMs: (now: number) => number };

/** Saturates the window for 20 s, and returns measurements of the last 10 s. */
function flood({ bytesPerMs, roundTripMs }: Link): { share: number; queuedMsMax: number } {
  const window = new BulkWindow();
  const receipts: { at: number; bytes: number }[] = [];
  let [freeAt, bytes, queuedMsMax] = [0, 0, 0];
  for (let now = 0; now < 20_000; now++) {
    for (let one = receipts[0]; one !== undefined && one.at <= now; one = receipts[0]) {
      window.onAck(one.bytes, now);
      if (now >= 10_000) bytes += one.bytes;
      receipts.shift();
    }
    while (window.canSend(window.stepBytes)) {
      const { stepBytes } = window;
      window.onSent(stepBytes, () => now);
      freeAt = Math.max(freeAt, now) + stepBytes / bytesPerMs;
      receipts.push({ at: freeAt + roundTripMs(now), bytes: stepBytes });
    }
    if (now >= 10_000) queuedMsMax = Math.max(queuedMsMax, freeAt - now);
  }
  return { share: bytes / 10_000 / bytesPerMs, queuedMsMax };
}

it.each([
  { bytesPerMs: 100_000, roundTripMs: 1, queuedMsMax: 100 },
  { bytesPerMs: 10_000, roundTripMs: 1, queuedMsMax: 120 },
  { bytesPerMs: 40_000, roundTripMs: 150, queuedMsMax: 200 },
  { bytesPerMs: 5000, roundTripMs: 150, queuedMsMax: 350 },
  // 10 and 2 Mbit/s: a heartbeat and its response must both pass well within a lease.
  { bytesPerMs: 1250, roundTripMs: 1, queuedMsMax: 120 },
  { bytesPerMs: 250, roundTripMs: 20, queuedMsMax: 300 },
])("fills a link of $bytesPerMs B/ms and $roundTripMs ms with little queueing", (link) => {
  const { share, queuedMsMax } = flood({ ...link, roundTripMs: () => link.roundTripMs });
  expect(share).toBeGreaterThan(0.9);
  expect(queuedMsMax).toBeLessThan(link.queuedMsMax);
});

/** Sends small frames that never fill the window. Receipts arrive as soon as they are due. */
function trickle(bytesPerMs: number): BulkWindow {
  const window = new BulkWindow();
  let due = 0;
  for (let now = 0; now < 5000; now++) {
    expect(window.canSend(bytesPerMs)).toBe(true);
    window.onSent(bytesPerMs, () => now);
    due += bytesPerMs;
    if (due < window.stepBytes) continue;
    window.onAck(due, now);
    due = 0;
  }
  return window;
}

it("does not grow while the link is underused", () => {
  const window = trickle(100);
  let burst = 0;
  for (; window.canSend(1024); burst += 1024) window.onSent(1024, () => 5000);
  expect(burst).toBeLessThanOrEqual(16 * 1024);
});

it("requests few acknowledgements for many small frames", () => {
  expect(trickle(8000).stepBytes).toBeGreaterThanOrEqual(64 * 1024);
});

it("fills a link again after its latency increases", () => {
  const roundTripMs = (now: number): number => (now < 2000 ? 1 : 150);
  expect(flood({ bytesPerMs: 20_000, roundTripMs }).share).toBeGreaterThan(0.9);
});

it("reports lost bandwidth before the acknowledgement, and then shrinks at once", () => {
  const window = trickle(8000);
  const { stepBytes } = window;
  window.onSent(stepBytes, () => 5000);
  expect([window.overdueMs(() => 5100), window.overdueMs(() => 5400)]).toEqual([0, 400]);
  window.onAck(stepBytes, 5400);
  expect(window.size).toBe(stepBytes);
});
