// What the database receives from a worker, byte by byte.
import { expect, it } from "vitest";
import { statusMessages } from "../../src/origin/cdc/standby-status.js";

const received = 0x16_b374_d848n;
const positionsIn = (message: Buffer | undefined) =>
  [1, 9, 17].map((at) => message?.readBigUInt64BE(at));

it("tells the end of what the worker has, and may ask for an answer", () => {
  const [message, ...others] = statusMessages({
    received,
    confirmed: undefined,
    wantsAnswer: true,
  });
  expect(others).toEqual([]);
  expect(message).toHaveLength(34);
  expect([message?.toString("latin1", 0, 1), message?.[33]]).toEqual(["r", 1]);
  const year2000 = Date.UTC(2000, 0);
  const at = year2000 + Number((message?.readBigInt64BE(25) ?? 0n) / 1000n);
  expect(Math.abs(at - Date.now())).toBeLessThan(60_000);
});

it("confirms a position, and is no standby afterwards for which commits could wait", () => {
  const messages = statusMessages({ received, confirmed: 5n, wantsAnswer: false });
  expect(messages.map(positionsIn)).toEqual([
    [received, 5n, 5n],
    [received, 0n, 0n],
  ]);
});
