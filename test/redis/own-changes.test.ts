// Changes that a client has made itself, and may learn of before its write is answered.
import { expect, it } from "vitest";
import { OwnChanges } from "../../src/api/resp/push/own-changes.js";
import type { Sequence, ShardId } from "../../src/model/ids.js";

const record = (sequence: number) => ({ shard: 3 as ShardId, sequence: sequence as Sequence });

it("leaves out a change that is heard before its write is answered, and keeps the order", () => {
  const own = new OwnChanges();
  const received: number[] = [];
  const onRecord = (at: number) => own.onRecord(record(at), () => received.push(at));
  onRecord(1);
  const answered = own.begin();
  for (const at of [2, 3, 4]) onRecord(at);
  expect(received).toEqual([1]);
  answered(record(3));
  expect(received).toEqual([1, 2, 4]);
  onRecord(5);
  expect(received).toEqual([1, 2, 4, 5]);
});

it("waits only for writes that were on their way", () => {
  const own = new OwnChanges();
  const received: number[] = [];
  const first = own.begin();
  own.onRecord(record(1), () => received.push(1));
  own.begin();
  own.onRecord(record(2), () => received.push(2));
  // It has changed nothing.
  first(undefined);
  expect(received).toEqual([1]);
});

it("tells of everything rather than keep too much waiting", () => {
  const own = new OwnChanges();
  let heard = 0;
  own.begin();
  for (let at = 1; at <= 5000; at++) own.onRecord(record(at), () => heard++);
  expect(heard).toBeGreaterThan(4000);
});
