// The order in which writes cross a saturated link, and which of them are shed.

import { expect, it, vi } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { nodeId } from "../../src/model/ids.js";
import { ForwardPacer } from "../../src/service/forward-pacer.js";
import { PacedCache } from "../../src/service/paced-cache.js";

/** Namespace "far" is behind the saturated link to n2, and any other on n3. */
function setUp() {
  let now = 0;
  const [clock, onTick, due] = [{ now: () => now }, vi.fn(), [] as (() => void)[]];
  const queue = { roomBytes: 0, waitedMs: 60_000 };
  const map = { slotTable: [0, 1], shards: ["n2", "n3"].map((node) => ({ primary: { node } })) };
  const timers = { soon: (work: () => void) => due.push(work) };
  const node = { clock, timers, onTick, onStop: vi.fn(), map: () => map };
  const pacer = new ForwardPacer(node as never, {
    callQueue: (peer) => (peer === "n2" ? queue : undefined),
  });
  const log: string[] = [];
  const slots = { slotsOf: (name: string) => () => (name === "far" ? 0 : 1) };
  const execute = ({ line }: { line: string }) => log.push(line);
  const cache = new PacedCache({ execute } as never, { pacer, slots, clock } as never);
  const send = (line: string, bytes = 0, readYourWrites?: object): void => {
    const [kind, key = "", namespace = "far"] = line.split(" ");
    const request = { line, kind, namespace, key: utf8(key), value: new Uint8Array(bytes) };
    cache.execute(request as never, { deadline: 5000, readYourWrites } as never, (result) => {
      log.push(`${line}: ${result.ok || result.error.code}`);
    });
  };
  const advance = (ms: number): void => {
    now += ms;
    onTick.mock.lastCall?.[0](now);
    for (const work of due.splice(0)) work();
  };
  return { pacer, queue, log, send, advance };
}

it("refuses only the large writes for that link, and waits out a stall", () => {
  const { pacer, log, send, advance } = setUp();
  send("set a", 2000);
  send("set b near", 2000);
  for (const line of ["set c", "delete d", "step lock", "invalidate"]) send(line);
  expect(pacer.isOverloaded(nodeId("n2"))).toBe(false);
  advance(4499);
  expect(pacer.isOverloaded(nodeId("n2"))).toBe(true);
  expect(log.splice(0)).toEqual(["set b near", "set c", "delete d", "step lock", "invalidate"]);
  advance(1);
  expect([log, pacer.isPacing]).toEqual([["set a: OVERLOADED"], false]);
});

it("refuses a write at half its timeout if the link is moving, but too slowly", () => {
  const { queue, log, send, advance } = setUp();
  for (const line of ["set a", "set b"]) send(line, 2000);
  queue.roomBytes = 1;
  advance(2499);
  advance(1);
  expect(log).toEqual(["set a", "set b: OVERLOADED"]);
});

it("lets senders take turns, as far as the link has room", () => {
  const { queue, log, send, advance } = setUp();
  for (const line of ["set a", "set b", "set c"]) send(line, 2000);
  send("set other", 2000, {});
  queue.roomBytes = 5000;
  advance(1);
  expect(log).toEqual(["set a", "set other", "set b"]);
});

it("does not let a delete overtake a set of its key", () => {
  const { log, send, advance } = setUp();
  send("set a", 2000);
  send("delete a");
  advance(5000);
  expect(log).toEqual(["set a", "delete a"]);
});

it("does not starve large writes while other traffic keeps the queue full", () => {
  const { queue, log, send, advance } = setUp();
  queue.waitedMs = 100;
  for (const line of ["set a", "set b"]) send(line, 50_000);
  advance(400);
  expect(log).toEqual(["set a"]);
});

it("sheds the writes of a client that keeps opening connections", () => {
  const { pacer, advance } = setUp();
  const write = { bytes: 2000, deadline: 30_000 as never, isSheddable: true, resume: vi.fn() };
  for (let sender = 0; sender < 130; sender++) pacer.wait(nodeId("n2"), {}, write);
  advance(5000);
  expect(write.resume.mock.calls).toEqual([[true], [true]]);
});

it("paces a write again when its primary moves behind the link", () => {
  const { pacer, queue, advance } = setUp();
  const [peer, proceed] = [nodeId("n2"), vi.fn()];
  const awaitsLink = pacer.afterRerouting(undefined, {}, { bytes: 2000, isSheddable: true });
  expect(awaitsLink?.(peer, proceed)).toBe(true);
  queue.roomBytes = 1;
  advance(1);
  expect(proceed.mock.calls).toEqual([[undefined]]);
  expect(awaitsLink?.(peer, proceed)).toBe(false);
});
