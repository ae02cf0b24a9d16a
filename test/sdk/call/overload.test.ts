// A request stream to a node that serves 200 requests per second, in virtual time.
import { expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { slot } from "../../../src/model/ids.js";
import type { FrameListener, FrameStream } from "../../../src/protocol/stream/frame-stream.js";
import { Attempt, type AttemptOwner } from "../../../src/sdk/call/attempt.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { NodeStream } from "../../../src/sdk/call/node-stream.js";
import { type Operation, writeGenerated } from "../../../src/sdk/call/operation.js";
import { RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import type { Turn } from "../../../src/sdk/call/turn.js";

const stepMs = 5;

class SlowNode {
  now = 0;
  /** The length of the client's event loop turn, and whether its timers precede its reads. */
  turnMs = stepMs;
  sweepsFirst = false;
  /** Call counts by kind and outcome. */
  ends: Record<string, number> = {};
  sawShedding = false;
  /** Whether calls behave like the requests of `getOrLoad`. */
  postpones = false;
  readonly #queue: { readonly tag: number }[] = [];
  readonly #endOfTurn: (() => void)[] = [];
  #listener: FrameListener | undefined;
  readonly #connection: Pick<FrameStream, "listen" | "write"> = {
    listen: (listener) => {
      this.#listener = listener;
    },
    write: (frame, taken) => {
      const { operations, hasShed } = cache.v1.SessionRequest.decode(frame);
      // Touches represent operations on a stalled shard.
      this.#queue.push(...operations.filter(({ touch }) => !touch));
      this.sawShedding ||= hasShed;
      this.#endOfTurn.push(taken);
    },
  };
  readonly #stream = new NodeStream("a:1", {
    pool: { requestStream: () => this.#connection as FrameStream },
    health: new NodeHealth(),
    turn: { now: () => this.now, atEnd: (then): void => void this.#endOfTurn.push(then) } as Turn,
    tryTimeoutMs: 600,
    ackedUpTo: () => 0,
    onMapVersion: () => undefined,
  });

  call(kind: Operation["kind"], count: number, timeoutMs: number): void {
    const operation: Operation = {
      kind,
      slot: slot(1),
      requestSeq: 0,
      anyReplica: false,
      write: (to, { tag }) => writeGenerated(to, { tag, [kind]: {} }),
      read: () => undefined,
    };
    for (let left = count; left > 0; left--) {
      const end = (outcome: string): void => {
        owner.isDone = true;
        this.ends[`${kind} ${outcome}`] = (this.ends[`${kind} ${outcome}`] ?? 0) + 1;
      };
      const owner: AttemptOwner & { isDone: boolean; deadline: number } = {
        deadline: this.now + timeoutMs,
        isDone: false,
        onResponse: () => end("ok"),
        onFailure: (_, { code }) => end(code),
        onDeadline: () => end("late"),
        onOverdue: () => undefined,
        isRouteStale: () => false,
        postpone: (ms) => {
          if (this.postpones) owner.deadline += ms;
          return this.postpones;
        },
      };
      const route = { address: "a:1", epoch: 1, settled: true };
      this.#stream.submit(new Attempt(owner, operation, route, this.now, this.now + 600));
    }
  }

  /** @param load reads that arrive meanwhile, as a multiple of the capacity */
  run(ms: number, load = 0): void {
    const steps = this.turnMs / stepMs;
    for (const end = this.now + ms; this.now < end; ) {
      this.call("get", load * steps, 1000);
      while (this.#endOfTurn.length > 0) this.#endOfTurn.shift()?.();
      this.now += this.turnMs;
      if (this.sweepsFirst) this.#stream.sweep(this.now);
      const results = this.#queue.splice(0, steps).map(({ tag }) => ({ tag, get: {} }));
      const frame = Buffer.from(cache.v1.SessionResponse.encode({ results }).finish());
      if (results.length > 0) this.#listener?.frame(frame);
      if (!this.sweepsFirst && this.now % 20 === 0) this.#stream.sweep(this.now);
    }
  }
}

it.each([2, 5])("uses the whole capacity at %i times the load, and sheds no delete", (load) => {
  const node = new SlowNode();
  node.run(4000, load);
  node.ends = {};
  node.call("delete", 10, 1000);
  node.call("set", 100, 5000);
  node.run(5000, load);
  expect(node.ends).toEqual({
    "get ok": 890,
    "get OVERLOADED": expect.any(Number),
    "delete ok": 10,
    "set ok": 100,
  });
  expect(node.sawShedding).toBe(true);
});

it.each([true, false])("keeps the node busy while the client lags (timers first: %s)", (first) => {
  const node = new SlowNode();
  node.run(4000, 5);
  Object.assign(node, { turnMs: 380, sweepsFirst: first, ends: {} });
  node.run(19_000, 5);
  expect(node.ends["get ok"]).toBeGreaterThan(0.6 * 200 * 19);
});

it("does not send queued requests that expired while the client was paused", () => {
  const node = new SlowNode();
  node.call("set", 512, 60_000);
  node.call("increment", 100, 1000);
  node.turnMs = 3000;
  node.run(6000);
  expect(node.ends).toEqual({ "set ok": 512, "increment DEADLINE_EXCEEDED": 100 });
});

it("sheds nothing of a burst that just meets its deadline", () => {
  const node = new SlowNode();
  node.call("set", 990, 5000);
  node.run(5000);
  expect(node.ends).toEqual({ "set ok": 990 });
});

it.each([0, 6000])("completes a long burst of loads that took %i ms to start", (blockedMs) => {
  const node = new SlowNode();
  node.postpones = true;
  node.call("set", 512, 60_000);
  node.call("get", 3000, 5000);
  node.now += blockedMs;
  node.run(20_000);
  expect(node.ends).toEqual({ "set ok": 512, "get ok": 3000 });
});

it("sheds loads as early as other reads while they keep arriving too fast", () => {
  const ends = [false, true].map((postpones) => {
    const node = Object.assign(new SlowNode(), { postpones });
    node.run(8000, 2);
    node.ends = {};
    node.run(4000, 2);
    return node.ends["get OVERLOADED"] ?? 0;
  });
  expect(ends[0]).toBeGreaterThan(700);
  expect(ends[1]).toBeGreaterThan(700);
});

it("does not let operations that the node holds fill a narrow window", () => {
  const node = new SlowNode();
  node.run(3000, 2);
  node.run(2000);
  node.call("touch", 60, 5000);
  node.call("set", 1, 1000);
  node.run(200);
  expect(node.ends["set ok"]).toBe(1);
});

it("retries one shed request for every ten that succeed", () => {
  const budget = new RetryBudget();
  while (budget.spendOnShed());
  for (let count = 0; count < 15; count++) budget.recordSuccess();
  expect([budget.spendOnShed(), budget.spendOnShed()]).toEqual([true, false]);
});
