// Which states of operations, flushes, circuit breakers and nodes raise a warning.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { CircuitBreaker } from "../../../src/core/control/origin/breaker.js";
import { FlushQueue } from "../../../src/core/control/origin/flush-queue.js";
import type { KeyAddress } from "../../../src/core/control/origin/key-address.js";
import type { Warning } from "../../../src/driver/node-warnings.js";
import { sequence } from "../../../src/model/ids.js";
import { OperationWatch } from "../../../src/service/health/operation-watch.js";
import { OriginWatch } from "../../../src/service/health/origin-watch.js";
import { starvedNodes } from "../../../src/service/health/starved-nodes.js";
import { threeNodes } from "../../core/control/machine.js";

/** Checks for two minutes. A warning must come after 10 s, be there by 42 s, and stay. */
function expectWarning(isExpected: boolean, check: (second: number) => readonly Warning[]): void {
  const counts = Array.from({ length: 120 }, (_, second) => check(second).length);
  expect(new Set(counts.slice(0, 10))).toEqual(new Set([0]));
  expect(new Set(counts.slice(isExpected ? 42 : 0))).toEqual(new Set([isExpected ? 1 : 0]));
}

describe("an operation", () => {
  const to = { node: "n3", incarnation: 1 };
  const stateOf = (fields: object, joining: readonly object[] = []) => {
    const operation = { id: 7, shard: 0, node: "n1", parent: 0, phase: "moving", to, ...fields };
    const shards = [{ primary: { node: "n1" }, joining }];
    return { inProgress: new Map([[7, operation]]), shards } as never;
  };

  it.each<[string, boolean, (second: number) => object]>([
    ["is unanswered", true, () => ({ state: "probing" })],
    ["stops, while writes go on", true, (second) => ({ itemsScanned: 9, acked: second })],
    ["keeps starting over", true, (second) => ({ itemsScanned: second % 4 })],
    ["is slow", false, (second) => ({ itemsScanned: Math.floor(second / 20) })],
    ["starts over once", false, (second) => ({ itemsScanned: second % 60 })],
    ["replays the log", false, (second) => ({ state: "streaming", acked: second })],
    ["writes its journal", false, () => ({ state: "streaming", awaitsJournal: true })],
  ])("whose copy %s: %s", (_name, isExpected, transferAt) => {
    const [watch, state] = [new OperationWatch(), stateOf({ kind: "move" }, [to])];
    const base = { state: "walking", acked: 0, itemsScanned: 0, awaitsJournal: false };
    expectWarning(isExpected, (second) => [
      ...watch.checkTransfers(state, () => ({ ...base, ...transferAt(second) }) as never, 1000),
      ...watch.checkSteps(state, 1000),
    ]);
  });

  describe.each(["hand-over", "move", "drain", "rebalance", "split", "merge"])("%s", (kind) => {
    it.each([true, false])("is reported while it is stalled: %s", (isStalled) => {
      const watch = new OperationWatch();
      const phaseAt = (second: number) => (isStalled ? 0 : Math.floor(second / 20));
      expectWarning(isStalled, (at) =>
        watch.checkSteps(stateOf({ kind, phase: phaseAt(at) }), 1000),
      );
      expect(watch.checkSteps({ inProgress: new Map(), shards: [] }, 1000)).toEqual([]);
    });
  });
});

describe("the origin of a namespace", () => {
  const noFacts = { backlogs: [], flushError: () => undefined, openBreakers: [] };
  const written = { kind: "written", refused: new Map() } as const;

  it.each([
    ["fails", true, { kind: "failed" }],
    ["has the row locked", true, { ...written, delayed: new Set([0]) }],
    ["takes a key that changes all the time", false, written],
  ] as const)("%s: %s", (_name, isExpected, outcome) => {
    const [watch, queue] = [new OriginWatch(), new FlushQueue()];
    expectWarning(isExpected, (second) => {
      const [now, item] = [instant(second * 1000), { key: utf8("k"), version: sequence(second) }];
      const backlog = { namespace: "a", hasRefused: false, waitedMs: queue.waitedMs(item, now) };
      queue.begin(item.version, [item]);
      queue.end(item.version, outcome, now);
      return watch.check({ ...noFacts, backlogs: [backlog, backlog] }, 1000);
    });
  });

  it.each<[string, boolean, (second: number) => boolean | undefined]>([
    ["fails every load", true, () => false],
    ["fails briefly, and gets no more loads", false, (second) => (second < 3 ? false : undefined)],
    ["fails briefly, and recovers", false, (second) => second >= 8],
  ])("%s: %s", (_name, isExpected, worksAt) => {
    const [watch, breaker] = [new OriginWatch(), new CircuitBreaker(new Random(1))];
    expectWarning(isExpected, (second) => {
      const [now, works] = [instant(second * 1000), worksAt(second)];
      for (let key = 0; works !== undefined && key < 20; key++) {
        if (breaker.allowedLoads(1000, now) === 0) break;
        breaker.recordStart();
        if (works) breaker.recordSuccess(now);
        else breaker.recordFailure(key as KeyAddress, { pct: 50, restMs: 1000 }, now);
      }
      return watch.check({ ...noFacts, openBreakers: breaker.isRejecting(now) ? ["a"] : [] }, 1000);
    });
  });
});

it.each([true, false])("says why a node drains, if the leader decided it: %s", (resting) => {
  const machine = threeNodes(1);
  const change = { kind: "set-node-state", node: machine.member("n2"), reason: "" } as const;
  machine.must({ ...change, state: "DRAINING", resting });
  const text = expect.stringMatching(/^n2 is draining because .* CPU starvation/);
  expect(starvedNodes(machine.state)).toMatchObject(resting ? [{ text }] : []);
  machine.must({ ...change, state: "ACTIVE", resting: false });
  expect(starvedNodes(machine.state)).toEqual([]);
});
