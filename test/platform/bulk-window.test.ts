// The window of bulk on modelled lines: it must fill a long one, and not queue much on a slow one.
import { expect, it } from "vitest";
import { BulkWindow, receiptBytes } from "../../src/platform/bulk-window.js";

type Line = { readonly bytesPerMs: number; readonly roundTripMs: (now: number) => number };

/** Sends all that the window allows for 20 s. Returns figures of the second half. */
function flood({ bytesPerMs, roundTripMs }: Line): { share: number; queuedMsMax: number } {
  const window = new BulkWindow();
  const receiptsAt: number[] = [];
  let [freeAt, bytes, queuedMsMax] = [0, 0, 0];
  for (let now = 0; now < 20_000; now++) {
    for (; (receiptsAt[0] ?? now + 1) <= now; receiptsAt.shift()) {
      window.confirmed(receiptBytes, now);
      if (now >= 10_000) bytes += receiptBytes;
    }
    while (window.isOpen) {
      window.sent(receiptBytes, () => now);
      freeAt = Math.max(freeAt, now) + receiptBytes / bytesPerMs;
      receiptsAt.push(freeAt + roundTripMs(now));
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
])("fills a line of $bytesPerMs B/ms and $roundTripMs ms, and queues little", (line) => {
  const { share, queuedMsMax } = flood({ ...line, roundTripMs: () => line.roundTripMs });
  expect(share).toBeGreaterThan(0.9);
  expect(queuedMsMax).toBeLessThan(line.queuedMsMax);
});

it("fills a line again whose way has become longer", () => {
  const roundTripMs = (now: number): number => (now < 2000 ? 1 : 150);
  expect(flood({ bytesPerMs: 20_000, roundTripMs }).share).toBeGreaterThan(0.9);
});
