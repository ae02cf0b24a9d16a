// The order in which writes cross a saturated link, and which of them are shed.

import { afterEach, expect, it, vi } from "vitest";
import { deleteRequest, setRequest } from "../../src/api/grpc/request-translation.js";
import { utf8 } from "../../src/base/bytes.js";
import { Random } from "../../src/base/random.js";
import { instant } from "../../src/base/time.js";
import { cache } from "../../src/gen/messages.js";
import type { DataRequest } from "../../src/model/data-request.js";
import { nodeId } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import { slotOf } from "../../src/model/slot.js";
import { CacheService } from "../../src/service/cache-service.js";
import { forwardRequest } from "../../src/service/forward.js";
import { ForwardBatches } from "../../src/service/forward-batches.js";
import type { ExecuteOptions } from "../../src/service/request-context.js";

const ignore = (): undefined => undefined;

afterEach(() => void vi.restoreAllMocks());

/** @param line the kind and the key */
function requestOf(line: string, bytes: number): DataRequest {
  const [kind, name = ""] = line.split(" ");
  const fields = { namespace: "n", key: utf8(name), value: new Uint8Array(bytes) };
  if (kind === "set") return setRequest(new cache.v1.SetRequest(fields) as never);
  if (kind === "delete") return deleteRequest(new cache.v1.DeleteRequest(fields) as never);
  const step = { kind, call: fields.value, isRead: false, waitMs: 0, waitedMs: 0 };
  return { ...step, ...fields } as never;
}

/** This node is n1. Key "near" is on n3, and any other behind the saturated link to n2. */
function setUp() {
  let now = 0;
  const ticks: ((now: number) => void)[] = [];
  const [due, onProgress, onStop] = [[], [], []] as [
    (() => void)[],
    (() => void)[],
    (() => void)[],
  ];
  const queue = { roomBytes: 0, waitedMs: 60_000 };
  const slotTable = new Uint16Array(16_384).fill(1, slotOf(utf8("near")), slotOf(utf8("near")) + 1);
  const mapWith = (primary: string | undefined) => ({
    slotTable,
    nodes: new Map(),
    shards: [primary, "n3"].map((node, id) => ({ id, epoch: 1, primary: node && { node } })),
  });
  let map = mapWith("n2");
  const log: string[] = [];
  const sizes: number[] = [];
  const record = (request: DataRequest): boolean => {
    log.push(`${request.kind} ${Buffer.from((request as { key: Uint8Array }).key)}`);
    return sizes.push(request.kind === "set" ? request.value.length : 0) > 0;
  };
  const call = ({ payload }: { payload: Uint8Array }) =>
    record(forwardRequest.decode(payload).request);
  vi.spyOn(ForwardBatches.prototype, "add").mockImplementation((_to, _epoch, request) => {
    record(request);
  });
  const node = {
    self: "n1",
    bootId: "1".repeat(32),
    clock: { now: () => now },
    timers: { soon: (work: () => void) => due.push(work) },
    calls: { serve: ignore, call },
    background: { recordRequest: ignore },
    metrics: { count: ignore },
    availability: { isUnavailable: ignore, recordFailure: ignore },
    state: { namespaces: new Map(), settings: { leaseMs: 1000 } },
    map: () => map,
    shard: () => ({ execute: record, mayServe: () => true }),
    isCutOff: ignore,
    isCutOffFrom: ignore,
    onTick: (listener: (now: number) => void) => ticks.push(listener),
    onProgress: (listener: () => void) => onProgress.push(listener),
    onStop: (listener: () => void) => onStop.push(listener),
  };
  const callQueue = (peer: string) => (peer === "n2" ? queue : undefined);
  const service = new CacheService(node as never, { read: ignore }, { callQueue });
  const sender = {};
  const send = (line: string, bytes = 0, overrides: Partial<ExecuteOptions> = {}): void => {
    const deadline = instant(now + 5000);
    const options = { deadline, mayForward: true, epoch: 0, sender, ...overrides };
    service.execute(requestOf(line, bytes), options, (result) => {
      log.push(`${line}: ${result.ok || result.error.code}`);
    });
  };
  const advance = (ms: number): void => {
    now += ms;
    for (const tick of ticks) tick(now);
    for (const work of due.splice(0)) work();
  };
  const move = (primary: string | undefined): void => {
    map = mapWith(primary);
  };
  const run = (listeners: (() => void)[]) => () => {
    for (const listener of listeners) listener();
  };
  const [progress, stop] = [run(onProgress), run(onStop)];
  return { pacer: service.pacer, queue, log, sizes, send, advance, move, progress, stop };
}

/** The options of a Redis connection. */
function redis(sender: object = {}): Partial<ExecuteOptions> {
  const linkDeadline = instant(limits.longDeadlineMs);
  return { sender: Object.assign(sender, { onSaturated: ignore }), linkDeadline };
}

it("refuses only the large writes for that link, and waits out a stall", () => {
  const { pacer, log, send, advance } = setUp();
  send("set a", 2000);
  send("set near", 2000);
  for (const line of ["set c", "delete d", "step lock"]) send(line);
  expect(pacer.isOverloaded(nodeId("n2"))).toBe(false);
  advance(4499);
  expect(pacer.isOverloaded(nodeId("n2"))).toBe(true);
  expect(log.splice(0)).toEqual(["set near", "set c", "delete d", "step lock"]);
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
  send("set other", 2000, { sender: {} });
  queue.roomBytes = 5000;
  advance(1);
  expect(log).toEqual(["set a", "set other", "set b"]);
});

it.each(["n2", "n1", "n3", undefined])(
  "does not let a delete overtake a set of its key when the primary is now %s",
  (primary) => {
    const { log, send, advance, move } = setUp();
    send("set a", 2000);
    move(primary);
    send("delete a");
    move(primary ?? "n2");
    advance(100);
    expect(log).toEqual(["set a", "delete a"]);
  },
);

it("keeps the order of a sender's writes of one key, wherever the primary moves", () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new Random(seed);
    const { queue, sizes, send, advance, move, progress } = setUp();
    const sent: number[] = [];
    for (let at = 1; at <= 30; at++) {
      const action = random.u32() % 8;
      if (action === 0) move(["n1", "n2", "n2", "n3"][random.u32() % 4]);
      else if (action === 1) progress();
      else if (action === 2) advance(1);
      else if (action === 3) queue.roomBytes = random.u32() % 3000;
      else {
        sent.push(action === 4 ? at : 2000 + at);
        send("set a", sent.at(-1));
      }
    }
    queue.roomBytes = 1e6;
    advance(1);
    expect(sizes, `seed ${seed}`).toEqual(sent);
  }
});

it("does not starve large writes while other traffic keeps the queue full", () => {
  const { queue, log, send, advance } = setUp();
  queue.waitedMs = 100;
  for (const line of ["set a", "set b"]) send(line, 50_000);
  advance(400);
  expect(log).toEqual(["set a"]);
});

it("sheds the writes of a client that keeps opening connections", () => {
  const { log, send, advance } = setUp();
  for (let sender = 0; sender < 130; sender++) send("set a", 2000, redis());
  advance(5000);
  expect(log).toEqual(["set a: OVERLOADED", "set a: OVERLOADED"]);
});

it("starts a Redis command's timeout after its wait, and then sheds only sets", () => {
  const { log, send, advance } = setUp();
  send("set a", 2000, redis());
  send("step b", 2000, redis());
  send("step c", 2000, { ...redis(), isSheddable: true });
  send("step d", 2000, redis({ isAborted: true }));
  advance(limits.longDeadlineMs - 1);
  expect(log).toEqual([]);
  advance(1);
  expect(log).toEqual([
    "set a: OVERLOADED",
    "step b",
    "step c: OVERLOADED",
    "step d: DEADLINE_EXCEEDED",
  ]);
});

it("bounds the waiting writes of senders that cannot be slowed", () => {
  const { log, send } = setUp();
  const bytes = 2 ** 20;
  for (let at = 0; at < limits.peerQueueBytesMax / bytes; at++) send("set a", bytes);
  send("set b", bytes, redis());
  send("set c", bytes);
  expect(log).toEqual(["set c: OVERLOADED"]);
});

it("paces a write when its primary moves behind the link, and not after it has moved away", () => {
  const { log, send, advance, move, progress } = setUp();
  move(undefined);
  send("set a", 2000);
  move("n2");
  progress();
  advance(100);
  expect(log).toEqual([]);
  move("n3");
  progress();
  expect(log).toEqual(["set a"]);
});

it("refuses waiting writes when the node stops", () => {
  const { log, send, stop } = setUp();
  send("set a", 2000);
  stop();
  expect(log).toEqual(["set a: SHUTTING_DOWN"]);
});
