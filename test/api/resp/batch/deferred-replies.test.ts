// Deferring replies changes neither their bytes nor their order.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { DeferredReplies } from "../../../../src/api/resp/batch/deferred-replies.js";
import { Random } from "../../../../src/base/random.js";

it("delivers each connection's replies in order, by the end of the iteration", async () => {
  const random = new Random(1);
  const writes = new DeferredReplies();
  const shared = Buffer.alloc(8192);
  for (let round = 0; round < 30; round++) {
    const targets = Array.from({ length: 4 }, () => ({
      sent: "",
      received: "",
      deliver(bytes: Uint8Array, start: number, length: number) {
        this.received += Buffer.from(bytes.subarray(start, start + length));
      },
    }));
    for (let i = 0; i < 100; i++) {
      const target = random.pick(targets);
      const size = i > 0 && random.between(0, 60) === 0 ? 4097 : random.pick([5, 100, 4096]);
      const reply = `${i}`.padEnd(size, ".");
      shared.write(reply, 3);
      target.sent += reply;
      const isDeferred = writes.add(target, shared, 3, size);
      expect(isDeferred).toBe(i > 0 && size <= 4096);
      if (!isDeferred) target.deliver(shared, 3, size);
    }
    await nextTurn();
    for (const { sent, received } of targets) expect(received).toBe(sent);
  }
});
