// The checkers reject illegal synthetic histories and accept legal ones.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { RecordLedger } from "../../jepsen-like/invariants/record-ledger.js";
import { utf8 } from "../../src/base/bytes.js";
import type { LossRecord } from "../../src/core/control/state/control-state.js";
import { checkHistory } from "../../src/drill/checkers/history-checks.js";
import { checkLinearizable, type Timed } from "../../src/drill/checkers/linearizability.js";
import {
  counterModel,
  type KeyEvent,
  registerModel,
  timedEvents,
} from "../../src/drill/checkers/object-models.js";
import { checkVersionOrder } from "../../src/drill/checkers/version-order.js";
import {
  type Action,
  History,
  type Operation,
  type Result,
} from "../../src/drill/history/history.js";
import type { DataRecord } from "../../src/model/data-record.js";
import { clientId, epoch, namespaceId, sequence, shardId } from "../../src/model/ids.js";
import { firstSequence } from "../../src/model/sequence.js";

type Entry = {
  readonly action: Action;
  readonly at: readonly [begin: number, end: number];
  readonly ending?: Operation["ending"];
  readonly answer?: Partial<Result>;
  readonly key?: string;
  readonly attempts?: number;
};

const get = (value: string | undefined, at: Entry["at"], version = 0): Entry => ({
  action: { f: "get" },
  at,
  answer: { value, version },
});
const set = (value: string, at: Entry["at"], version = 0): Entry => ({
  action: { f: "set", value },
  at,
  answer: { stored: true, version },
});
const indeterminate = (action: Action, begin: number): Entry => ({
  action,
  at: [begin, Number.POSITIVE_INFINITY],
  ending: "info",
});

function historyOf(lines: readonly Entry[], namespace = "strict"): History {
  const history = new History();
  for (const { action, at, ending = "ok", answer, key = "k", attempts = 1 } of lines) {
    const operation = history.begin({
      client: 1,
      namespace,
      key,
      action,
      insync: true,
      linearizable: true,
      invokedAt: at[0],
    });
    operation.ending = ending;
    operation.endedAt = at[1];
    operation.attempts = attempts;
    const fence = { version: 0, sequence: 0, shard: 0, epoch: 1 };
    if (answer !== undefined) operation.answer = { ...fence, ...answer };
  }
  return history;
}

function register(lines: readonly Entry[], coldStarts: readonly number[] = []): string {
  const events = timedEvents(historyOf(lines).operations, coldStarts);
  return checkLinearizable(registerModel, events).kind;
}

describe("the register linearizability checker", () => {
  it("accepts sequential operations", () => {
    const lines = [get(undefined, [0, 1]), set("a", [2, 3]), get("a", [4, 5])];
    expect(register(lines)).toBe("linearizable");
  });

  it("rejects a read of what was overwritten before it began", () => {
    const lines = [set("a", [0, 1]), set("b", [2, 3]), get("a", [4, 5])];
    expect(register(lines)).toBe("illegal");
  });

  it("rejects two reads that see two overlapping writes in two orders", () => {
    const lines = [set("a", [0, 10]), set("b", [0, 10]), get("a", [11, 12]), get("b", [13, 14])];
    expect(register(lines)).toBe("illegal");
  });

  it("accepts a read that overlaps a write with either value", () => {
    expect(register([set("a", [0, 1]), set("b", [2, 9]), get("a", [3, 4])])).toBe("linearizable");
    expect(register([set("a", [0, 1]), set("b", [2, 9]), get("b", [3, 4])])).toBe("linearizable");
  });

  it("rejects a read that is older than an earlier read during the same write", () => {
    const lines = [set("a", [0, 1]), set("b", [2, 20]), get("b", [3, 4]), get("a", [5, 6])];
    expect(register(lines)).toBe("illegal");
  });

  it("lets an indeterminate write take effect late, once, or never", () => {
    const write = indeterminate({ f: "set", value: "b" }, 2);
    const base = [set("a", [0, 1]), write];
    expect(register([...base, get("a", [3, 4])])).toBe("linearizable");
    expect(register([...base, get("a", [3, 4]), get("b", [5, 6])])).toBe("linearizable");
    const back = [get("b", [5, 6]), set("c", [7, 8]), get("b", [9, 10])];
    expect(register([...base, ...back])).toBe("illegal");
  });

  it("rejects a miss that nothing explains, and accepts it after a cold start", () => {
    const lines = [set("a", [0, 1]), get(undefined, [5, 6])];
    expect(register(lines)).toBe("illegal");
    expect(register(lines, [3])).toBe("linearizable");
    expect(register(lines, [7])).toBe("illegal");
  });

  it("lets a retry repeat what a cold start undid", () => {
    const add = (attempts: number): Entry => ({
      action: { f: "increment", delta: 3 },
      at: [0, 9],
      answer: { value: "3" },
      attempts,
    });
    const check = (attempts: number, cold: readonly number[]) => {
      const lines = [add(attempts), get("3", [1, 2]), get(undefined, [6, 7])];
      const events = timedEvents(historyOf(lines).operations, cold);
      return checkLinearizable(counterModel, events).kind;
    };
    expect(check(2, [5])).toBe("linearizable");
    expect(check(2, [])).toBe("illegal");
  });

  it("lets a delete that was sent twice take effect again, but not one that was sent once", () => {
    const deleted = (attempts: number): Entry => ({
      action: { f: "delete" },
      at: [2, 3],
      answer: {},
      attempts,
    });
    const lines = (attempts: number) => [
      set("a", [0, 1]),
      deleted(attempts),
      set("b", [4, 5]),
      get(undefined, [6, 7]),
    ];
    expect(register(lines(1))).toBe("illegal");
    expect(register(lines(2))).toBe("linearizable");
  });

  it("checks conditional writes against their results", () => {
    const add = (stored: boolean): Entry => ({
      action: { f: "add", value: "b" },
      at: [2, 3],
      answer: { stored },
    });
    expect(register([set("a", [0, 1]), add(false), get("a", [4, 5])])).toBe("linearizable");
    expect(register([set("a", [0, 1]), add(true)])).toBe("illegal");
    const cas: Entry = { action: { f: "cas", from: "a", value: "c" }, at: [4, 5] };
    const stored = { ...cas, answer: { stored: true } };
    expect(register([set("a", [0, 1]), stored, get("c", [6, 7])])).toBe("linearizable");
    expect(register([set("z", [0, 1]), stored])).toBe("illegal");
  });

  it("checks compare-and-set by version, not by a recurring value", () => {
    const failedCas = (version: number): Entry => ({
      action: { f: "cas", from: "a", fromVersion: 7, value: "c" },
      at: [4, 5],
      answer: { stored: false, version },
    });
    expect(register([set("a", [0, 1]), failedCas(9), get("a", [6, 7])])).toBe("linearizable");
    expect(register([set("a", [0, 1]), failedCas(7)])).toBe("illegal");
    expect(register([set("a", [0, 1]), failedCas(9), get("c", [6, 7])])).toBe("illegal");
  });

  it("lets an attempt that may still be in flight repeat a write lost with its shard", () => {
    const add = (delta: number, value: string, at: Entry["at"], attempts = 1): Entry => ({
      action: { f: "increment", delta },
      at,
      attempts,
      answer: { value },
    });
    // The first attempt was held by a process that was paused until after the cold start at 20,000.
    const before = [add(2, "2", [0, 1500], 2), add(3, "5", [2000, 2001])];
    const lines = [...before, add(4, "6", [30_000, 30_001])];
    const check = (pausedMs: number) => {
      const events = timedEvents(historyOf(lines).operations, [20_000], pausedMs);
      return checkLinearizable(counterModel, events).kind;
    };
    expect(check(0)).toBe("illegal");
    expect(check(30_000)).toBe("linearizable");
  });

  it("checks a counter by its sums", () => {
    const add = (delta: number, sum: string, at: Entry["at"]): Entry => ({
      action: { f: "increment", delta },
      at,
      answer: { value: sum },
    });
    const check = (lines: readonly Entry[]) =>
      checkLinearizable(counterModel, timedEvents(historyOf(lines).operations)).kind;
    expect(check([add(2, "2", [0, 1]), add(3, "5", [2, 3]), get("5", [4, 5])])).toBe(
      "linearizable",
    );
    expect(check([add(2, "2", [0, 1]), add(3, "8", [2, 3])])).toBe("illegal");
    expect(check([add(2, "2", [0, 1]), add(3, "3", [2, 3])])).toBe("illegal");
  });

  it("reports an inconclusive result when the search is too long", () => {
    const lines = Array.from({ length: 12 }, (_, i) => set(`v${i}`, [0, 100]));
    const events = timedEvents(historyOf([...lines, get("never", [101, 102])]).operations);
    expect(checkLinearizable(registerModel, events, 50).kind).toBe("unknown");
  });

  it("agrees with brute force", () => {
    const operation = fc.record({
      begin: fc.integer({ min: 0, max: 12 }),
      length: fc.integer({ min: 0, max: 6 }),
      write: fc.boolean(),
      value: fc.constantFrom("a", "b"),
      hasEnded: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(operation, { maxLength: 6 }), (drawn) => {
        const lines = drawn.map(({ begin, length, write, value, hasEnded }): Entry => {
          if (write && !hasEnded) return indeterminate({ f: "set", value }, begin);
          const at = [begin, begin + length + 0.5] as const;
          return write ? set(value, at) : get(value, at);
        });
        const events = timedEvents(historyOf(lines).operations);
        const expected = bruteForce(events) ? "linearizable" : "illegal";
        expect(checkLinearizable(registerModel, events).kind).toBe(expected);
      }),
      { numRuns: 400, seed: 42 },
    );
  });
});

/** Whether any order of all completed and some indeterminate operations is legal. */
function bruteForce(events: readonly Timed<KeyEvent>[]): boolean {
  const linearize = (state: string, left: readonly Timed<KeyEvent>[]): boolean => {
    if (left.every(({ endedAt }) => !Number.isFinite(endedAt))) return true;
    return left.some((event) => {
      if (left.some(({ endedAt }) => endedAt < event.invokedAt)) return false;
      const next = registerModel.step(state, event.operation);
      if (next === undefined) return false;
      return linearize(
        next,
        left.filter((other) => other !== event),
      );
    });
  };
  return linearize(registerModel.initial, events);
}

describe("the order of versions", () => {
  it("rejects a read of an older version than a completed operation returned", () => {
    const history = historyOf([set("a", [0, 1], 5), set("b", [2, 3], 9), get("a", [4, 5], 5)]);
    expect(checkVersionOrder(history.operations, () => "")).toBeDefined();
  });

  it("accepts concurrent responses in any order, and independent groups", () => {
    const overlapping = historyOf([set("a", [0, 9], 9), get("b", [1, 2], 5)]);
    expect(checkVersionOrder(overlapping.operations, () => "")).toBeUndefined();
    const independent = historyOf([set("a", [0, 1], 9), get("b", [2, 3], 5)]);
    expect(checkVersionOrder(independent.operations, ({ id }) => String(id))).toBeUndefined();
  });
});

describe("the history checks", () => {
  const facts = { coldStarts: () => [], clockSlackMs: 0 };
  const strict = [{ name: "strict", kind: "register", insync: true }] as const;
  const counter = [{ name: "strict", kind: "counter", insync: false }] as const;
  const tagged = [{ name: "strict", kind: "tagged", insync: true }] as const;

  it("detects a value that was never written", () => {
    const history = historyOf([set("a", [0, 1], 1), get("ghost", [2, 3], 2)]);
    expect(() => checkHistory(history, strict, facts)).toThrow(/phantom/);
  });

  it("finds a counter that shows an increment twice", () => {
    const once = indeterminate({ f: "increment", delta: 3 }, 0);
    expect(() => checkHistory(historyOf([once, get("6", [5, 6], 2)]), counter, facts)).toThrow(
      /counter/,
    );
    expect(() =>
      checkHistory(historyOf([once, get("3", [5, 6], 2)]), counter, facts),
    ).not.toThrow();
  });

  it("finds an item that outlived the invalidation of its tag", () => {
    const kill: Entry = {
      action: { f: "invalidate", tag: "red" },
      at: [4, 5],
      key: "",
      answer: { parts: [{ shard: 0, sequence: 7 }] },
    };
    const lines = (version: number, endedAt = 5) => [
      set("red:1", [0, endedAt], version),
      kill,
      get("red:1", [6, 7], version),
    ];
    expect(() => checkHistory(historyOf(lines(3)), tagged, facts)).toThrow(/I23/);
    expect(() => checkHistory(historyOf(lines(8)), tagged, facts)).not.toThrow();
    expect(() => checkHistory(historyOf(lines(8, 1)), tagged, facts)).toThrow(/I23/);
  });

  it("finds an item that outlived a flush", () => {
    const flush: Entry = { action: { f: "flush" }, at: [4, 5], key: "", answer: {} };
    const lines = (written: Entry["at"], read = 3) => [
      set("red:1", written, 3),
      flush,
      get("red:1", [6, 7], read),
    ];
    expect(() => checkHistory(historyOf(lines([0, 1])), tagged, facts)).toThrow(/I23/);
    expect(() => checkHistory(historyOf(lines([0, 4.5])), tagged, facts)).not.toThrow();
    // The write is applied again, because a late attempt arrived after a cold start.
    expect(() => checkHistory(historyOf(lines([0, 1], 8)), tagged, facts)).not.toThrow();
  });
});

describe("the expiry check", () => {
  const facts = { coldStarts: () => [], clockSlackMs: 0 };
  const expiring = [{ name: "strict", kind: "mortal", insync: true }] as const;
  const setWithTtl = (value: string, ttlMs: number, at: Entry["at"], version: number): Entry => ({
    action: { f: "set", value, ttlMs },
    at,
    answer: { stored: true, version },
  });
  const check = (lines: readonly Entry[], cold: readonly number[] = []) => {
    checkHistory(historyOf(lines), expiring, { ...facts, coldStarts: () => cold });
  };

  it("finds an item returned long after it expired", () => {
    const set = setWithTtl("a", 1000, [0, 1], 1);
    expect(() => check([set, get("a", [9000, 9001], 1)])).toThrow(/expiry/);
    expect(() => check([set, get("a", [900, 901], 1)])).not.toThrow();
  });

  it("finds a miss on a live item, unless its shard had a cold start", () => {
    const set = setWithTtl("a", 1000, [0, 1], 1);
    const miss = get(undefined, [500, 501]);
    expect(() => check([set, miss])).toThrow(/expiry/);
    expect(() => check([set, miss], [300])).not.toThrow();
    expect(() => check([set, get(undefined, [1200, 1201])])).not.toThrow();
    const shorter = setWithTtl("b", 100, [2, 3], 2);
    expect(() => check([set, shorter, miss])).not.toThrow();
  });
});

describe("the record ledger", () => {
  const at = (ordinal: number, counter: number): number => firstSequence(ordinal) + counter;
  const record = (key: string, requestSeq?: number): DataRecord => ({
    kind: "set",
    namespace: namespaceId(1),
    key: utf8(key),
    value: utf8("v"),
    expiresAt: 0 as never,
    stamp: sequence(0),
    tags: [],
    graceMs: 0,
    sourceVersion: 0,
    insync: true,
    dedupe:
      requestSeq === undefined
        ? undefined
        : {
            clientId: clientId("c"),
            requestSeq,
            ackedUpTo: 0,
            outcome: { status: "STORED", value: 0, expiresAt: 0 as never },
          },
  });
  const epochStart = (ordinal: number, inherited: number, beginning: "kept" | "cold" = "kept") => ({
    shard: 0,
    epoch: ordinal * 10,
    ordinal,
    beginning,
    coldAt: beginning === "cold" ? ordinal * 10 : 0,
    inherited,
    parent: ordinal * 10 - 10,
  });
  const loss = (keptThrough: number): LossRecord => ({
    shard: shardId(0),
    fromEpoch: epoch(10),
    toEpoch: epoch(20),
    from: undefined,
    clean: false,
    keptThrough,
    lostCount: "unknown",
  });

  function withTwoRecords(): RecordLedger {
    const ledger = new RecordLedger();
    ledger.epochBegan(epochStart(1, 0));
    ledger.applied(0, at(1, 1), record("a", 1), 11);
    ledger.applied(0, at(1, 2), record("b", 2), 12);
    return ledger;
  }

  it("finds two records under one sequence", () => {
    const ledger = withTwoRecords();
    ledger.applied(0, at(1, 2), record("b", 2), 12);
    expect(() => ledger.applied(0, at(1, 2), record("c"), 13)).toThrow(/I9/);
  });

  it("finds an epoch that began without an in-sync acked record", () => {
    const ledger = withTwoRecords();
    ledger.acked({ shard: 0, sequence: at(1, 2), insync: true });
    expect(() => ledger.epochBegan(epochStart(2, at(1, 1)))).toThrow(/I10/);
    expect(() => withTwoRecords().epochBegan(epochStart(2, at(1, 1)))).not.toThrow();
  });

  it("finds an in-sync ack of a record that a later epoch had discarded", () => {
    const ledger = withTwoRecords();
    ledger.epochBegan(epochStart(2, at(1, 1)));
    expect(() => ledger.acked({ shard: 0, sequence: at(1, 2), insync: true })).toThrow(/I10/);
  });

  it("permits losses in a cold start", () => {
    const ledger = withTwoRecords();
    ledger.acked({ shard: 0, sequence: at(1, 2), insync: true });
    expect(() => ledger.epochBegan(epochStart(2, 0, "cold"))).not.toThrow();
  });

  it("permits losses in a cold start whose primary died before starting its epoch", () => {
    const ledger = withTwoRecords();
    ledger.acked({ shard: 0, sequence: at(1, 2), insync: true });
    const startEpoch = (coldAt: number) => () => ledger.epochBegan({ ...epochStart(3, 0), coldAt });
    expect(startEpoch(20)).not.toThrow();
    const older = withTwoRecords();
    older.acked({ shard: 0, sequence: at(1, 2), insync: true });
    expect(() => older.epochBegan({ ...epochStart(3, 0), coldAt: 5 })).toThrow(/I10/);
  });

  it("finds a mutation that took effect twice, unless its first effect was lost", () => {
    const twice = withTwoRecords();
    twice.epochBegan(epochStart(2, at(1, 2)));
    expect(() => twice.applied(0, at(2, 1), record("b", 2), 21)).toThrow(/I16/);
    const retried = withTwoRecords();
    retried.epochBegan(epochStart(2, at(1, 1)));
    expect(() => retried.applied(0, at(2, 1), record("b", 2), 21)).not.toThrow();
  });

  it("finds a silent loss, and a loss record that claims too much was kept", () => {
    const ledger = withTwoRecords();
    ledger.acked({ shard: 0, sequence: at(1, 2), insync: false });
    ledger.epochBegan(epochStart(2, at(1, 1)));
    expect(() => ledger.checkLosses([])).toThrow(/I20/);
    expect(() => ledger.checkLosses([loss(at(1, 2))])).toThrow(/I20/);
    expect(() => ledger.checkLosses([loss(at(1, 1))])).not.toThrow();
  });

  it("lets a record survive that only an unreplicated epoch had discarded", () => {
    const ledger = withTwoRecords();
    ledger.epochBegan(epochStart(2, at(1, 1)));
    ledger.epochBegan({ ...epochStart(3, at(1, 2)), parent: 10 });
    expect(() => ledger.acked({ shard: 0, sequence: at(1, 2), insync: true })).not.toThrow();
    expect(() => ledger.applied(0, at(3, 1), record("b", 2), 31)).toThrow(/I16/);
    expect(() => ledger.epochBegan({ ...epochStart(4, at(1, 1)), parent: 10 })).toThrow(/I10/);
  });

  it("tracks the history of a replica whose primary started too late to serve", () => {
    const ledgerWith = (inherited: number) => {
      const ledger = withTwoRecords();
      ledger.acked({ shard: 0, sequence: at(1, 2), insync: true });
      ledger.epochBegan({ ...epochStart(3, at(1, 2)), parent: 10 });
      ledger.epochBegan(epochStart(2, inherited));
      return ledger;
    };
    const next = { ...epochStart(4, at(2, 1)), parent: 20 };
    expect(() => ledgerWith(at(1, 2)).epochBegan(next)).not.toThrow();
    expect(() => ledgerWith(at(1, 1)).epochBegan(next)).toThrow(/I10/);
  });

  it("treats a deposed primary's further records as lost immediately", () => {
    const ledger = withTwoRecords();
    ledger.epochBegan(epochStart(2, at(1, 2)));
    ledger.applied(0, at(1, 3), record("z", 3), 13);
    expect(ledger.record(0, at(1, 3))?.lostAt).toBe(20);
  });
});
