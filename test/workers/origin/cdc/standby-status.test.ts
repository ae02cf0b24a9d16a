// The exact bytes of a worker's standby status updates.
import { expect, it } from "vitest";
import { statusMessages } from "../../../../src/workers/origin/cdc/standby-status.js";

const received = 0x16_b374_d848n;
const positionsIn = (message: Buffer | undefined) =>
  [1, 9, 17].map((at) => message?.readBigUInt64BE(at));

it("reports the received position and can request a reply", () => {
  const [message, ...others] = statusMessages({
    received,
    confirmed: undefined,
    wantsResponse: true,
  });
  expect(others).toEqual([]);
  expect(message).toHaveLength(34);
  expect([message?.toString("latin1", 0, 1), message?.[33]]).toEqual(["r", 1]);
  const year2000 = Date.UTC(2000, 0);
  const at = year2000 + Number((message?.readBigInt64BE(25) ?? 0n) / 1000n);
  expect(Math.abs(at - Date.now())).toBeLessThan(60_000);
});

it("confirms a position without remaining a synchronous standby candidate", () => {
  const messages = statusMessages({ received, confirmed: 5n, wantsResponse: false });
  expect(messages.map(positionsIn)).toEqual([
    [received, 5n, 5n],
    [received, 0n, 0n],
  ]);
});
