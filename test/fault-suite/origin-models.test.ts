// The models of the origin scenarios must reject forged histories.
import { expect, it } from "vitest";
import { CounterModel } from "../../jepsen-like/workers/origin/counter-model.js";
import { type Outcome, RowModel } from "../../jepsen-like/workers/origin/row-model.js";

const outcomes: Record<string, Outcome> = { "+": "acknowledged", "-": "refused", "?": "unknown" };

/** @param requests such as "s+ d?": an acknowledged set, and a delete of unknown outcome */
function rowOf(isWriteBehind: boolean, requests: string): RowModel {
  const row = new RowModel(isWriteBehind);
  for (const [kind, outcome = ""] of requests.split(" ")) {
    row.begin(kind === "s" ? "set" : "delete").outcome = outcomes[outcome] ?? "unknown";
  }
  return row;
}

it.each([
  [true, "s+ s+ d+ s+", [0, 0, null, 3], undefined],
  [true, "s? s+", [1, 0], undefined],
  [true, "s+ s+", [1, 0], "overwrites the newer request 1"],
  [true, "s+ s-", [0, 1], "never accepted"],
  [true, "d+ s+", [1, null], "never accepted"],
  [false, "s+", [0, 0], "a repetition"],
])("judges write-behind %s, %s, with the commits %j", (isBehind, requests, commits, problem) => {
  const row = rowOf(isBehind, requests);
  row.commits.push(...commits);
  expect(row.unexplainedCommit()).toEqual(problem && expect.stringContaining(problem));
});

it("excuses a missing write only after a loss, and only with write-behind", () => {
  const [behind, through] = [rowOf(true, "s+ s? s+ s-"), rowOf(false, "s+ s+")];
  expect(behind.finalStates()).toEqual([1, 2]);
  for (const row of [behind, through]) row.noteLoss();
  expect([behind.finalStates(), through.finalStates()]).toEqual([[null, 0, 1, 2], [1]]);
});

it("bounds a counter by its increments, and never lets it fall", () => {
  const counter = new CounterModel();
  for (const outcome of "++-?") counter.begin()(outcomes[outcome] ?? "unknown");
  counter.commits.push(1);
  expect([counter.isComplete, counter.boundsText]).toEqual([false, "2 to 3"]);
  counter.commits.push(3, 2);
  expect(counter.unexplainedCommit()).toBe("2 overwrites 3");
  counter.commits.splice(2, 1, 4);
  expect(counter.unexplainedCommit()).toContain("exceeds");
});
