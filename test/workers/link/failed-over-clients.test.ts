// Which invalidations a link worker repeats if it reads them long after they were logged.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { FailedOverClients } from "../../../src/core/changes/link/failed-over-clients.js";

function isRepeated(clients: FailedOverClients, completeAt: number, readAt: number): boolean {
  const at = instant(readAt);
  clients.onComplete(instant(completeAt));
  clients.onRead(at);
  const names = { namespace: "n", kind: "keys", soft: false, names: ["k"] } as const;
  return clients.needsRepeat({ ...names, oldest: { ticket: 1, at } }, at);
}

it("repeats what a stalled worker reads late, until it has caught up", () => {
  const clients = new FailedOverClients(1024);
  clients.onAnnouncement(instant(1000));
  expect(isRepeated(clients, 2000, 600_000)).toBe(true);
  expect(isRepeated(clients, 600_000, 600_200)).toBe(false);
  expect(isRepeated(clients, Number.NEGATIVE_INFINITY, 700_000)).toBe(false);
});

it("repeats nothing after a stall that no announcement preceded", () => {
  expect(isRepeated(new FailedOverClients(1024), Number.NEGATIVE_INFINITY, 600_000)).toBe(false);
});
