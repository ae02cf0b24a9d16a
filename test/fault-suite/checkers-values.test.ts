// The set, counter and asynchronous write checkers reject illegal synthetic histories and accept
// legal ones.
import { describe, expect, it } from "vitest";
import { checkAsyncLosses, checkEpochs, type Loss } from "../../src/drill/checkers/async-writes.js";
import { checkCounterBounds } from "../../src/drill/checkers/counter-bounds.js";
import { checkMember } from "../../src/drill/checkers/members.js";
import { registerModel } from "../../src/drill/checkers/object-models.js";
import { Violation } from "../../src/drill/checkers/violation.js";
import {
  type Action,
  History,
  type Operation,
  type Result,
} from "../../src/drill/history/history.js";
import type { Epoch, ShardId } from "../../src/model/ids.js";

type Entry = {
  readonly action: Action;
  readonly at: readonly [begin: number, end: number];
  readonly ending?: Operation["ending"];
  readonly answer?: Partial<Result>;
  readonly attempts?: number;
};

const never = Number.POSITIVE_INFINITY;

function operations(lines: readonly Entry[]): readonly Operation[] {
  const history = new History();
  for (const { action, at, ending = "ok", answer, attempts = 1 } of lines) {
    const operation = history.begin({
      client: 1,
      namespace: "n",
      key: "k",
      action,
      insync: false,
      linearizable: true,
      invokedAt: at[0],
    });
    operation.ending = ending;
    operation.endedAt = at[1];
    operation.attempts = attempts;
    if (ending !== "ok") continue;
    operation.answer = { version: 0, sequence: 0, shard: 0, epoch: 1, ...answer };
  }
  return history.operations;
}

const add = (delta: number, at: Entry["at"], answer?: Partial<Result>): Entry =>
  answer === undefined
    ? { action: { f: "increment", delta }, at: [at[0], never], ending: "info" }
    : { action: { f: "increment", delta }, at, answer };
const get = (
  value: string | undefined,
  at: Entry["at"],
  response: Partial<Result> = {},
): Entry => ({
  action: { f: "get" },
  at,
  answer: { value, ...response },
});
const set = (value: string, at: Entry["at"], response: Partial<Result>): Entry => ({
  action: { f: "set", value },
  at,
  answer: { stored: true, ...response },
});
const loss = (toEpoch: number, keptThrough: number, shard = 0): Loss => ({
  shard: shard as ShardId,
  toEpoch: toEpoch as Epoch,
  keptThrough,
});

function violationOf(check: () => void): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof Violation) return error.invariant;
    throw error;
  }
}

describe("members that are added once", () => {
  const check = (
    lines: readonly Entry[],
    overrides: Partial<Parameters<typeof checkMember>[1]> = {},
  ) =>
    violationOf(() =>
      checkMember(operations(lines), { coldStarts: [], losses: undefined, ...overrides }),
    );
  const added = add(1, [0, 1], { value: "1", version: 7 });

  it("are present at the end unless their add was unacknowledged", () => {
    expect(check([added, get("1", [5, 6])])).toBeUndefined();
    expect(check([add(1, [0, never]), get(undefined, [5, 6])])).toBeUndefined();
    expect(check([add(1, [0, never]), get("1", [5, 6])])).toBeUndefined();
  });

  it("are lost when a read misses what was acknowledged, unless something explains it", () => {
    const lost = [added, get(undefined, [5, 6], { epoch: 9 })];
    expect(check(lost)).toBe("set");
    expect(check(lost, { coldStarts: [3] })).toBeUndefined();
    expect(check(lost, { losses: [] })).toBe("set");
    expect(check(lost, { losses: [loss(9, 6)] })).toBeUndefined();
    expect(check(lost, { losses: [loss(9, 7)] }), "kept").toBe("set");
    expect(check(lost, { losses: [loss(9, 6, 1)] }), "of another shard").toBe("set");
    expect(check(lost, { losses: [loss(10, 6)] }), "later than the read").toBe("set");
  });

  it("are duplicates when they are present twice", () => {
    expect(check([added, get("2", [5, 6])])).toBe("set");
    expect(check([add(1, [0, 1], { value: "2", version: 8 })])).toBe("set");
  });

  it("are phantoms when their add definitely failed", () => {
    const failed: Entry = { action: { f: "increment", delta: 1 }, at: [0, 1], ending: "fail" };
    expect(check([failed, get("1", [5, 6])])).toBe("set");
    expect(check([failed, get(undefined, [5, 6])])).toBeUndefined();
  });
});

describe("the bounds of a counter", () => {
  const check = (lines: readonly Entry[], coldStarts: readonly number[] | undefined = []) =>
    violationOf(() => checkCounterBounds(operations(lines), coldStarts));
  const three = add(3, [0, 1], { value: "3" });

  it("allow any subset of indeterminate increments", () => {
    for (const observed of ["3", "8"]) {
      expect(check([three, add(5, [2, never]), get(observed, [3, 4])])).toBeUndefined();
    }
  });

  it("detect a value above all attempted increments", () => {
    expect(check([three, get("6", [3, 4])])).toBe("counter");
    expect(check([three, get("8", [3, 4]), add(5, [5, never])])).toBe("counter");
  });

  it("detect a value below the acknowledged increments", () => {
    const five = add(5, [2, 3], { value: "8" });
    expect(check([three, five, get("3", [4, 5])])).toBe("counter");
    expect(check([three, five, get("3", [2.5, 5])]), "overlapping").toBeUndefined();
    expect(check([three, add(5, [2, 3], { value: "5" })])).toBe("counter");
    expect(check([three, get(undefined, [4, 5])])).toBe("counter");
  });

  it("reset on a cold start, and have no minimum where losses are allowed", () => {
    expect(check([three, get(undefined, [4, 5])], [2])).toBeUndefined();
    expect(check([three, get(undefined, [4, 5])], [6])).toBe("counter");
    expect(
      violationOf(() => checkCounterBounds(operations([three, get(undefined, [4, 5])]), undefined)),
    ).toBeUndefined();
  });
});

describe("asynchronous writes over failovers", () => {
  const check = (lines: readonly Entry[], losses: readonly Loss[]) =>
    violationOf(() => checkAsyncLosses(operations(lines), losses));
  const one = set("a", [0, 1], { version: 5, epoch: 1 });
  const two = set("b", [2, 3], { version: 6, epoch: 1 });

  it("may vanish only inside a loss record between their epoch and the read's", () => {
    const old = [one, two, get("a", [5, 6], { version: 5, epoch: 2 })];
    expect(check(old, [])).toBe("async");
    expect(check(old, [loss(2, 5)])).toBeUndefined();
    expect(check(old, [loss(2, 6)]), "kept").toBe("async");
    expect(check(old, [loss(3, 5)]), "later").toBe("async");
    expect(check([one, two, get("b", [5, 6], { version: 6, epoch: 2 })], [])).toBeUndefined();
  });

  it("may not vanish within an epoch", () => {
    expect(check([one, get(undefined, [5, 6], { epoch: 1 })], [loss(2, 0)])).toBe("async");
  });

  it("may be dropped when an overwrite of the same key was lost, or a delete may have come", () => {
    const missed = get(undefined, [7, 8], { epoch: 2 });
    expect(check([one, two, missed], [loss(2, 5)])).toBeUndefined();
    expect(check([one, missed], [loss(2, 5)])).toBe("async");
    const twice: Entry = { action: { f: "delete" }, at: [-3, -2], answer: {}, attempts: 2 };
    expect(check([twice, one, missed], [])).toBeUndefined();
    expect(check([{ ...twice, attempts: 1 }, one, missed], [])).toBe("async");
  });

  it("are linearizable within an epoch, whatever the key was before", () => {
    const epochs = (lines: readonly Entry[], losses: readonly Loss[] = []) =>
      violationOf(() => checkEpochs(operations(lines), registerModel, losses));
    const inherited = get("x", [0, 1], { epoch: 2 });
    const written = set("y", [2, 3], { epoch: 2 });
    expect(epochs([inherited, written, get("y", [4, 5], { epoch: 2 })])).toBeUndefined();
    expect(epochs([inherited, written, get("x", [4, 5], { epoch: 2 })])).toBe("async");
    expect(epochs([inherited, written, get("x", [4, 5], { epoch: 3 })])).toBeUndefined();
    const gone = [inherited, get(undefined, [4, 5], { epoch: 2 })];
    expect(epochs(gone)).toBe("async");
    expect(epochs(gone, [loss(2, 0)]), "a deposed primary reported it").toBeUndefined();
  });
});
