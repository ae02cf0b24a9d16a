// Sets that await replication, tracked in both the stream's and the shard's table.
import { expect, it } from "vitest";
import { HeldWrites } from "../../../../src/api/grpc/session/held-writes.js";
import { instant } from "../../../../src/base/time.js";
import { HeldReplies } from "../../../../src/driver/shard/held-replies.js";
import { MeteredRequests } from "../../../../src/service/traffic/request-meter.js";

function setUp() {
  const results: unknown[] = [];
  const meter = new MeteredRequests("session", "set", "default");
  const replies = new HeldReplies();
  const sets = new HeldWrites({
    now: () => instant(10),
    onAcknowledged: (tag, _result, version) => results.push([tag, version]),
    onFailed: (tag, { code }) => results.push([tag, code]),
  });
  const row = { shard: 3, replica: { achieved: () => 2 } } as never;
  const hold = (
    tag: number,
    requiredSequence: number,
    { since = 0, deadline = 100 } = {},
  ): void => {
    const ticket = sets.add(tag, "stored", row, meter, instant(since));
    const requirement = { needsRegions: true, minInSync: 1 };
    replies.push({
      requiredSequence,
      deadline: instant(deadline),
      requirement,
      waiter: sets,
      ticket,
    });
  };
  const acknowledge = (acked: number): void => {
    while (replies.isDue(acked)) {
      const { waiter, requiredSequence, ticket } = replies.take();
      waiter.release(requiredSequence, ticket);
    }
  };
  return { results, meter, replies, sets, hold, acknowledge };
}

it("does not complete a set on the ack of a cancelled one with the same tag", () => {
  const { results, sets, hold, acknowledge } = setUp();
  hold(0, 5);
  expect([sets.cancel(0), sets.cancel(0), sets.pendingCount]).toEqual([true, false, 0]);
  hold(0, 6);
  acknowledge(5);
  expect([results, sets.pendingCount]).toEqual([[], 1]);
  acknowledge(6);
  expect([results, sets.pendingCount, sets.cancel(0)]).toEqual([[[0, 6]], 0, false]);
});

it("times out only expired sets and keeps the others in order", () => {
  const { results, replies, hold, acknowledge } = setUp();
  for (const [tag, deadline] of [100, 20, 100].entries()) hold(tag, 5 + tag, { deadline });
  expect([replies.ticksWaited(), replies.ticksWaited()]).toEqual([0, 1]);
  replies.expire(instant(20));
  expect(replies.ticksWaited()).toBe(2);
  acknowledge(5);
  expect(replies.ticksWaited()).toBe(0);
  acknowledge(7);
  expect(results).toEqual([
    [1, "INDETERMINATE"],
    [0, 5],
    [2, 7],
  ]);
});

it("times each set from its own start, even if its caller has left", () => {
  const { results, meter, sets, hold, acknowledge } = setUp();
  for (const [tag, since] of [1, 1, 4].entries()) hold(tag, 5 + tag, { since });
  sets.abandon();
  acknowledge(7);
  expect([results, sets.pendingCount, meter.latencies.totalMs]).toEqual([[], 0, 9 + 9 + 6]);
});
