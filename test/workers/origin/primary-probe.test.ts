// How a flush makes sure that it writes to the current primary.
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, it } from "vitest";
import { primaryFinder, shared } from "../../../src/workers/postgres/primary-probe.js";
import { ServerRole } from "../../../src/workers/postgres/server-role.js";

it("shares a probe between concurrent flushes, but not one that has already begun", async () => {
  const ends: ((error?: Error) => void)[] = [];
  const probe = shared(
    () =>
      new Promise((resolve, reject) => ends.push((error) => (error ? reject(error) : resolve()))),
  );
  const first = Promise.allSettled([probe(), probe()]);
  await new Promise(setImmediate);
  const second = Promise.all([probe(), probe()]);
  await new Promise(setImmediate);
  expect(ends).toHaveLength(1);
  ends[0]?.(new Error("unreachable"));
  expect(await first).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
  await new Promise(setImmediate);
  ends[1]?.();
  await second;
  expect(ends).toHaveLength(2);
});

it("leaves the connections to a former primary that the WAL stream still follows", () => {
  const role = new ServerRole();
  const facts = { isReplica: false, isReadOnly: false, time: 100 };
  const [former, promoted] = [
    { ...facts, server: "1" },
    { ...facts, server: "2" },
  ];
  role.admitStream(former, () => undefined, new AbortController().signal);
  const openedAt = performance.now();
  role.admit(promoted);
  expect(role.isSuperseded(former, openedAt)).toBe(false);
  role.leaveOthers(promoted.server);
  expect([former, promoted].map((one) => role.isSuperseded(one, openedAt))).toEqual([true, false]);
});

it("lets flushes pass a pooler that queues new connections, but not a closed port", async () => {
  const queued: Socket[] = [];
  const pooler = createServer((socket) => queued.push(socket.on("error", () => undefined)));
  await once(pooler.listen(0, "127.0.0.1"), "listening");
  const url = `postgres://app@127.0.0.1:${(pooler.address() as AddressInfo).port}/shop`;
  const find = primaryFinder(url, new ServerRole());
  for (let flush = 0; flush < 3; flush++) await find();
  expect(queued.length).toBeLessThanOrEqual(1);
  for (const socket of queued) socket.destroy();
  await once(pooler.close(), "close");
  await expect(primaryFinder(url, new ServerRole())()).rejects.toThrow("ECONNREFUSED");
});
