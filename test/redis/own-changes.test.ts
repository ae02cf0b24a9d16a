// Changes that a client has made itself, and may hear of before its write is answered.
import { expect, it } from "vitest";
import { OwnChanges } from "../../src/api/resp/push/own-changes.js";
import type { Sequence, ShardId } from "../../src/model/ids.js";

const record = (sequence: number) => ({ shard: 3 as ShardId, sequence: sequence as Sequence });

it("leaves out a change that is heard before its write is answered, and keeps the order", () => {
  const own = new OwnChanges();
  const heard: number[] = [];
  const hear = (at: number) => own.hear(record(at), () => heard.push(at));
  hear(1);
  const answered = own.begin();
  for (const at of [2, 3, 4]) hear(at);
  expect(heard).toEqual([1]);
  answered(record(3));
  expect(heard).toEqual([1, 2, 4]);
  hear(5);
  expect(heard).toEqual([1, 2, 4, 5]);
});

it("waits only for writes that were on their way", () => {
  const own = new OwnChanges();
  const heard: number[] = [];
  const first = own.begin();
  own.hear(record(1), () => heard.push(1));
  own.begin();
  own.hear(record(2), () => heard.push(2));
  // It has changed nothing.
  first(undefined);
  expect(heard).toEqual([1]);
});

it("tells of everything rather than keep too much waiting", () => {
  const own = new OwnChanges();
  let heard = 0;
  own.begin();
  for (let at = 1; at <= 5000; at++) own.hear(record(at), () => heard++);
  expect(heard).toBeGreaterThan(4000);
});
