// The load lease checker accepts legal synthetic histories and rejects illegal ones.
import { expect, it } from "vitest";
import { checkLoads } from "../../src/drill/checkers/loads.js";
import { LoadHistory, type LoadRead } from "../../src/drill/history/load-history.js";

/** A history in which the row of `k` went from 1 to 2, which was invalidated from 10 to 20. */
function historyWithChange(): LoadHistory {
  const history = new LoadHistory();
  history.change(["k"], false, 10).invalidatedAt = 20;
  return history;
}

function read(at: number, overrides: Partial<LoadRead> = {}): LoadRead {
  const times = { invokedAt: at, endedAt: at + 1 };
  return {
    client: 1,
    key: "k",
    status: "HIT",
    row: undefined,
    lease: undefined,
    ...times,
    ...overrides,
  };
}

const fill = { client: 1, key: "k", row: 1, status: "STORED" } as const;

it("allows either row during an invalidation, and only the new one afterwards", () => {
  const history = historyWithChange();
  history.reads.push(read(5, { row: 1 }), read(15, { row: 1 }), read(15, { row: 2 }));
  history.reads.push(read(21, { row: 2 }), read(25, { key: "other", row: 1 }));
  checkLoads(history);
  history.reads.push(read(21, { row: 1, status: "STALE" }));
  expect(() => checkLoads(history)).toThrow(/I23: stale read: c1 21.00–22.00 k got STALE row 1/);
});

it("rejects a row read before it exists, and a miss for an existing row", () => {
  const early = historyWithChange();
  early.reads.push(read(5, { row: 2 }));
  expect(() => checkLoads(early)).toThrow(/I23/);
  const negative = historyWithChange();
  negative.reads.push(read(30, { status: "NEGATIVE" }));
  expect(() => checkLoads(negative)).toThrow(/I23/);
  // The fourth version of the row is a deletion.
  negative.change(["k"], false, 21);
  negative.change(["k"], false, 22);
  checkLoads(negative);
});

it("treats a lease as void only once the next one is granted", () => {
  const history = new LoadHistory();
  history.reads.push(read(0, { status: "MISS", lease: 5 }), read(10, { status: "MISS", lease: 9 }));
  history.fills.push({ ...fill, lease: 5, invokedAt: 9 }, { ...fill, lease: 9, invokedAt: 20 });
  history.fills.push({ ...fill, lease: 5, invokedAt: 20, status: "SUPERSEDED" });
  checkLoads(history);
  history.fills.push({ ...fill, lease: 5, invokedAt: 20 });
  expect(() => checkLoads(history)).toThrow(/load: the fill of k by lease 5 was stored after c1/);
});
