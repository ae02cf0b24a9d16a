// Blocking operations that wait for a key to change: order and cancellation.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { LoadWaiters } from "../../../src/driver/shard/load-waiters.js";
import type { ShardCall } from "../../../src/driver/shard/shard-call.js";
import { ShardWaits } from "../../../src/driver/shard/shard-waits.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import { clientId, namespaceId } from "../../../src/model/ids.js";

const key = Uint8Array.of(1);
const wait = { keys: [key], line: "list" };
const written = { kind: "set", namespace: namespaceId(1), key } as unknown as DataRecord;

/** A shard with a list, and callers that each pop one element. */
function shard(stepMs = 0) {
  const list = { length: 0 };
  const responses: string[] = [];
  const disconnected = new Set<string>();
  const tries = { count: 0 };
  const checks = { count: 0 };
  const run = (request: StepRequest, call: ShardCall): boolean => {
    tries.count++;
    if (list.length === 0 && (request.waitMs ?? 0) > 0) waits.add(request, call, wait);
    else if (list.length === 0) responses.push(`${request.identity?.clientId} nothing`);
    else {
      list.length--;
      responses.push(`${request.identity?.clientId} takes`);
    }
    return true;
  };
  const store = { hashOf: () => 7, resolve: () => ({ id: namespaceId(1) }) as never };
  const clock = { now: () => instant(tries.count * stepMs) };
  const waits = new ShardWaits({
    store,
    waiters: new LoadWaiters(),
    mayServe: () => true,
    run,
    clock,
  });
  const pop = (name: string, waitedMs = 0): void => {
    const identity = { clientId: clientId(name), requestSeq: 1, ackedUpTo: 0 };
    const rest = { isRead: false, writeConcern: undefined, call: key, waitMs: 100, waitedMs };
    const respond: ShardCall["respond"] = (executed) => {
      if (!executed.ok) responses.push(`${name} ${executed.error.code}`);
    };
    const call = {
      now: instant(10),
      deadline: instant(500),
      isAwaited: () => {
        checks.count++;
        return !disconnected.has(name);
      },
    };
    run({ kind: "step", namespace: "n", key, identity, ...rest }, { ...call, respond });
  };
  const push = (count: number): void => {
    list.length += count;
    waits.onRecords([written], instant(20));
    waits.serve();
  };
  return { waits, pop, push, responses, disconnected, tries, checks };
}

it("serves the longest waiters first, counting time waited on other nodes", () => {
  const { pop, push, responses, tries } = shard();
  pop("new");
  pop("newer");
  pop("moved", 50);
  tries.count = 0;
  push(1);
  expect(responses).toEqual(["moved takes"]);
  // Once one waiter finds nothing, the waiters behind it are not retried.
  expect(tries.count).toBe(2);
  push(5);
  expect(responses).toEqual(["moved takes", "new takes", "newer takes"]);
});

it("delivers nothing to disconnected callers", () => {
  const { waits, pop, push, responses, disconnected } = shard();
  for (const name of ["gone", "ended", "last"]) pop(name);
  disconnected.add("gone");
  waits.end({ clientId: clientId("ended"), requestSeq: 1 });
  push(1);
  expect(responses.filter((text) => text.endsWith("takes"))).toEqual(["last takes"]);
});

it("returns on timeout, and immediately when the shard moves", () => {
  const { waits, pop, responses } = shard();
  pop("a");
  waits.tick(instant(109));
  expect(responses).toEqual([]);
  waits.tick(instant(110));
  expect(responses).toEqual(["a nothing"]);
  pop("b");
  waits.demote();
  expect(responses.at(-1)).toBe("b STALE_EPOCH");
  expect(waits.hasWaiters).toBe(false);
});

it("wakes many waiters in batches, in FIFO order", () => {
  const { waits, pop, push, responses } = shard(1);
  const names = Array.from({ length: 500 }, (_, at) => `c${at}`);
  for (const name of names) pop(name);
  push(250);
  push(250);
  expect(responses).toHaveLength(25);
  // Their own timeouts have passed by then.
  waits.tick(instant(200));
  expect(responses).toHaveLength(50);
  for (let tick = 0; tick < 18; tick++) waits.tick(instant(200));
  expect(responses).toEqual(names.map((name) => `${name} takes`));
});

it.each([100, 5000])("checks equally few of %i idle waiters per tick, and all in turn", (count) => {
  const { waits, pop, responses, disconnected, checks } = shard();
  for (let at = 0; at < count; at++) pop(`c${at}`);
  waits.tick(instant(50));
  expect(checks.count).toBe(16);
  disconnected.add("c0").add(`c${count - 1}`);
  for (let checked = 0; checked < count; checked += 16) waits.tick(instant(50));
  expect(responses).toEqual([`c${count - 1} STALE_EPOCH`, "c0 STALE_EPOCH"]);
  waits.tick(instant(110));
  expect(responses).toHaveLength(count);
});
