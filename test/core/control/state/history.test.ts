// The cluster history: retention, and events that no command records.
import { describe, expect, it } from "vitest";
import { missingHistoryRow } from "../../../../src/core/control/commands/note-change.js";
import type { HistoryRow } from "../../../../src/core/control/state/control-state.js";
import { appendHistory } from "../../../../src/core/control/state/history.js";
import { nodeId, type Term } from "../../../../src/model/ids.js";
import { limits } from "../../../../src/model/limits.js";
import { Machine } from "../machine.js";

const rowsOf = (kind: string, count: number, from = 1): HistoryRow[] =>
  Array.from({ length: count }, (_, at) => ({
    index: from + at,
    time: 0,
    kind,
    shards: [],
    from: "",
    to: "",
    reason: "",
  }));

describe("the history", () => {
  it("retains a failover through any number of moves", () => {
    let history: readonly HistoryRow[] = rowsOf("failover", 1);
    for (let at = 0; at < 30; at++) {
      history = appendHistory(history, rowsOf("move", 100, 2 + 100 * at));
    }
    expect(history).toHaveLength(limits.historyRowsMax);
    expect(history[0]?.kind).toBe("failover");
    expect(history.at(-1)?.index).toBe(3001);
  });

  it("retains a failover through loss reports from all of its shards", () => {
    const history = appendHistory(rowsOf("failover", 1), rowsOf("loss", limits.historyRowsMax, 2));
    expect(history).toHaveLength(limits.historyRowsMax);
    expect(history[0]?.kind).toBe("failover");
  });

  it("drops the oldest row when non-routine events fill more than half of it", () => {
    const max = limits.historyRowsMax;
    const moves = rowsOf("move", 10);
    const history = appendHistory(moves, rowsOf("failover", max, 11));
    expect(history).toHaveLength(max);
    expect(history[0]?.index).toBe(11);
  });

  it("records the leader and voters once", () => {
    const machine = new Machine().bootstrap();
    const voters = ["n3", "n1", "n2"].map(nodeId);
    const leadership = { leader: nodeId("n1"), term: 4 as Term, voters };
    machine.must({ kind: "raise-version", to: 2, reason: "test" });
    for (let note = missingHistoryRow(machine.state, leadership); note !== undefined; ) {
      machine.must(note);
      note = missingHistoryRow(machine.state, leadership);
    }
    machine.must({ kind: "note-change", of: "voters", to: "n1,n2,n4", reason: "" });
    expect(machine.rows("leader")).toMatchObject([{ to: "n1", reason: "elected in term 4" }]);
    expect(machine.rows("voters")).toMatchObject([
      { from: "", to: "n1,n2,n3" },
      { from: "n1,n2,n3", to: "n1,n2,n4" },
    ]);
  });
});
