// When an invalidation for a RESP2 subscriber may overtake a delayed confirmation.
import { afterEach, expect, it, vi } from "vitest";
import { invalidationChannel, ReplyQueue } from "../../../src/api/resp/reply-queue.js";

afterEach(() => {
  vi.useRealTimers();
});

it.each([
  ["overtakes the confirmation of another channel", "news", true, true],
  ["follows the confirmation of its own channel", invalidationChannel, true, false],
  ["follows a pending reply", "news", false, false],
])("a RESP2 invalidation %s", (_name, channel, isHold, overtakes) => {
  vi.useFakeTimers();
  const queue = new ReplyQueue(() => undefined);
  const pending = queue.open(0, isHold, 2);
  queue.push({ kind: "push", items: ["subscribe", Buffer.from(channel), 1] }, 2);
  queue.pushInvalidation(["message", invalidationChannel, null], 2);
  vi.advanceTimersByTime(100);
  expect(queue.isFirst(pending)).toBe(!overtakes);
  expect(queue.length).toBe(overtakes ? 4 : 3);
});
