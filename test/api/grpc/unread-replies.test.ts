// Forwarded gRPC reads, whose replies all arrive after every call has started.
import { EventEmitter } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Server } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { ClientMemory } from "../../../src/api/admission/client-memory.js";
import { trackSessions } from "../../../src/api/grpc/http2-workarounds.js";
import { UnreadReplies } from "../../../src/api/grpc/unread-replies.js";

const mib = 2 ** 20;
const reply = { value: new Uint8Array(mib) };

/** Sends calls on one connection, whose client reads only after all were answered. */
async function burst(count: number, method: string, request: object) {
  const [http2, session] = [new EventEmitter(), new EventEmitter()];
  trackSessions({ http2Servers: new Map([[http2, undefined]]) } as unknown as Server);
  http2.emit("connection", new EventEmitter());
  http2.emit("session", session);
  const memory = new ClientMemory({ now: () => 0 });
  const forwarded: (() => void)[] = [];
  const unread: EventEmitter[] = [];
  const totals = { runs: 0, delivered: 0, peakBytes: 0 };
  const replies = new UnreadReplies({ memory, logger: { warn: () => undefined } });
  const handle = replies.wrap((_call, send) => {
    totals.runs++;
    forwarded.push(() => send(null, reply));
  });
  for (let left = count; left > 0; left--) {
    const stream = Object.assign(new EventEmitter(), { session, writableLength: mib });
    const getPath = () => `/cache.v1.CacheService/${method}`;
    const call = { call: { stream }, cancelled: false, request, getPath };
    handle(call, () => unread.push(stream));
  }
  while (forwarded.length > 0) {
    for (const respond of forwarded.splice(0)) respond();
    totals.peakBytes = Math.max(totals.peakBytes, memory.bytes);
    totals.delivered += unread.length;
    for (const stream of unread.splice(0)) stream.emit("close");
    await nextTurn();
  }
  expect(memory.bytes).toBe(0);
  return totals;
}

it("delivers reads that together exceed the budget, and runs each at most twice", async () => {
  const { runs, delivered, peakBytes } = await burst(1000, "Get", { lease: 0 });
  expect(delivered).toBe(1000);
  expect(runs).toBeLessThan(2000);
  expect(peakBytes).toBeLessThan(48 * mib);
});

it.each([
  ["Get", { lease: 1 }],
  ["Batch", {}],
])("never repeats %s %o, which may have an effect", async (method, request) => {
  expect(await burst(100, method, request)).toMatchObject({ runs: 100, delivered: 100 });
});
