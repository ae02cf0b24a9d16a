// The near cache checker rejects synthetic reads that are too stale or invalidated, and accepts
// others.
import { describe, expect, it } from "vitest";
import { checkNearHits } from "../../jepsen-like/invariants/near-reads.js";
import { type Action, History, type Result } from "../../src/drill/history/history.js";

/** A history of one key, `n/k`, in shard 0. */
function historyOf(
  ...operations: readonly (readonly [action: Action, at: number, answer: Partial<Result>])[]
): History {
  const history = new History();
  for (const [action, at, response] of operations) {
    const key = action.f === "invalidate" ? "" : "k";
    const common = { client: 1, namespace: "n", insync: true, linearizable: true };
    const operation = history.begin({ ...common, key, action, invokedAt: at - 1 });
    operation.ending = "ok";
    operation.endedAt = at;
    operation.answer = { version: 0, sequence: 0, shard: 0, epoch: 1, ...response };
  }
  return history;
}

const put = (value: string, at: number, version: number) =>
  [{ f: "set", value } as const, at, { version, stored: true }] as const;

function check(history: History, version: number, at: number): () => void {
  const response = { client: 1, namespace: "n", key: "k", value: `red:${version}`, tags: ["red"] };
  const options = { stalenessMs: 1000, shardOf: () => 0 };
  return () => checkNearHits([{ ...response, version, at }], history, options);
}

describe("a near cache read", () => {
  it("may be as old as the bound, and no older", () => {
    const history = historyOf(put("red:1", 10, 1), put("red:2", 100, 2));
    expect(check(history, 1, 1099)).not.toThrow();
    expect(check(history, 1, 1101)).toThrow(/I19.*red:1/);
    expect(check(history, 2, 5000)).not.toThrow();
  });

  it("may not return a value deleted longer ago than the bound", () => {
    const history = historyOf(put("red:1", 10, 1), [{ f: "delete" }, 100, { sequence: 5 }]);
    expect(check(history, 1, 1101)).toThrow(/I19/);
  });

  it("may not return a value after an invalidation that waited for that cache", () => {
    const invalidated = { parts: [{ shard: 0, sequence: 5 }] };
    const some = historyOf(put("red:1", 10, 1), [
      { f: "invalidate", tag: "red" },
      100,
      invalidated,
    ]);
    expect(check(some, 1, 1099)).not.toThrow();
    expect(check(some, 1, 1101)).toThrow(/I23/);
    const action = { f: "invalidate", tag: "red", everywhere: true } as const;
    const all = historyOf(put("red:1", 10, 1), [action, 100, invalidated]);
    expect(check(all, 1, 101)).toThrow(/I23/);
    expect(check(all, 9, 101)).not.toThrow();
  });
});
