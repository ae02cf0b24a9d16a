// A storm of TLS connections leaves the event loop time for timers.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { HandshakeQueue } from "../../src/platform/handshake-queue.js";

it("starts a few handshakes in each turn, and closes connections beyond its limit", async () => {
  const queue = new HandshakeQueue();
  const counts = { started: 0, closed: 0 };
  const socket = { destroyed: false, destroy: () => counts.closed++ as never };
  for (let count = 0; count < 8200; count++) queue.add(socket, () => counts.started++);
  await nextTurn();
  expect(counts).toEqual({ started: 8, closed: 8 });
  for (let turn = 0; turn < 1024; turn++) await nextTurn();
  expect(counts.started).toBe(8192);
});
