// Invalidations for a client's own writes, which may arrive before the write's reply.
import { expect, it } from "vitest";
import { OwnChanges } from "../../../../src/api/resp/push/own-changes.js";
import type { Sequence, ShardId } from "../../../../src/model/ids.js";

const record = (sequence: number) => ({ shard: 3 as ShardId, sequence: sequence as Sequence });

it("suppresses an own change that precedes its reply, and preserves order", () => {
  const own = new OwnChanges();
  const received: number[] = [];
  const onRecord = (at: number) => own.onRecord(record(at), () => received.push(at));
  onRecord(1);
  const complete = own.begin();
  for (const at of [2, 3, 4]) onRecord(at);
  expect(received).toEqual([1]);
  complete(record(3));
  expect(received).toEqual([1, 2, 4]);
  onRecord(5);
  expect(received).toEqual([1, 2, 4, 5]);
});

it("waits only for writes that were in flight", () => {
  const own = new OwnChanges();
  const received: number[] = [];
  const first = own.begin();
  own.onRecord(record(1), () => received.push(1));
  own.begin();
  own.onRecord(record(2), () => received.push(2));
  // The write changed nothing.
  first(undefined);
  expect(received).toEqual([1]);
});

it("invalidates everything when its queue overflows", () => {
  const own = new OwnChanges();
  let delivered = 0;
  own.begin();
  for (let at = 1; at <= 5000; at++) own.onRecord(record(at), () => delivered++);
  expect(delivered).toBeGreaterThan(4000);
});
