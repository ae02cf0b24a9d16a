// A naive model of the Redis workload: a list, a sorted set and a stream with one consumer group,
// as plain arrays. The history of each group of keys must be linearizable against it.

import {
  checkLinearizable,
  type Model,
  type Timed,
} from "../../src/drill/checkers/linearizability.js";
import { countCheck, demand } from "../../src/drill/checkers/violation.js";

/** One command or script. Elements are numbers, each of which is written once in a run. */
export type RedisAction =
  | { readonly f: "push"; readonly elements: readonly number[] }
  | { readonly f: "pop"; readonly count: number }
  | { readonly f: "append"; readonly element: number }
  | { readonly f: "blocking-pop" | "move" | "pop-min" | "read-group" | "acknowledge" | "read-all" }
  /** A script that deletes the list and then fails, and a command that Holdfast rejects. */
  | { readonly f: "failing-script" | "rejected" };

/** A transaction. */
export type RedisOperation = {
  readonly actions: readonly RedisAction[];
  /** The numbers in each action's reply; undefined if the outcome is unknown. */
  readonly replies: readonly string[] | undefined;
};

type State = {
  readonly list: readonly number[];
  readonly sorted: readonly number[];
  readonly unread: readonly number[];
  readonly pending: number;
};

/** The COUNT of each consumer group read. */
export const groupReadCount = 2;

function apply(state: State, action: RedisAction): [next: State, reply: readonly unknown[]] {
  const { list, sorted, unread, pending } = state;
  switch (action.f) {
    case "push":
      return [
        { ...state, list: [...list, ...action.elements] },
        [list.length + action.elements.length],
      ];
    case "pop":
      return [{ ...state, list: list.slice(action.count) }, list.slice(0, action.count)];
    case "blocking-pop":
      return [{ ...state, list: list.slice(1) }, list.slice(0, 1)];
    case "move": {
      const moved = list.slice(0, 1);
      const all = [...sorted, ...moved].sort((a, b) => a - b);
      return [{ ...state, list: list.slice(1), sorted: all }, moved];
    }
    case "pop-min":
      // Its score is the element itself.
      return [
        { ...state, sorted: sorted.slice(1) },
        sorted.slice(0, 1).flatMap((one) => [one, one]),
      ];
    case "append":
      return [{ ...state, unread: [...unread, action.element] }, []];
    case "read-group": {
      const read = unread.slice(0, groupReadCount);
      return [
        { ...state, unread: unread.slice(read.length), pending: pending + read.length },
        read,
      ];
    }
    case "acknowledge":
      return [{ ...state, pending: Math.max(0, pending - 1) }, [pending]];
    case "read-all":
      return [state, [...list, ...sorted, unread.length + pending]];
    case "failing-script":
    case "rejected":
      return [state, []];
  }
}

const model: Model<State, RedisOperation> = {
  initial: { list: [], sorted: [], unread: [], pending: 0 },
  step(before, { actions, replies }) {
    // A rejected command undoes the whole transaction, so there is never a reply.
    if (actions.some(({ f }) => f === "rejected"))
      return replies === undefined ? before : undefined;
    let state = before;
    for (const [at, action] of actions.entries()) {
      const [next, reply] = apply(state, action);
      if (replies !== undefined && replies[at] !== reply.join(" ")) return undefined;
      state = next;
    }
    return state;
  },
  text: (state) => JSON.stringify(state),
  isRead: ({ actions }) => actions.every(({ f }) => f === "read-all"),
  isBlind: () => false,
  name: ({ actions }) => JSON.stringify(actions),
};

/** @throws {Violation} when no order of the transactions explains their replies */
export function checkRedisHistory(group: string, history: readonly Timed<RedisOperation>[]): void {
  const verdict = checkLinearizable(model, history);
  // The model runs each transaction as one operation, so a legal order also shows atomicity.
  if (verdict.kind === "linearizable") countCheck("I29");
  demand(verdict.kind === "linearizable", "linearizability", () => {
    if (verdict.kind !== "illegal") return `the search was given up for the Redis keys ${group}`;
    const ordered = history.toSorted((a, b) => a.invokedAt - b.invokedAt);
    const at = ordered.findIndex(({ operation }) => verdict.stuckAt.includes(operation));
    const lines = ordered.slice(Math.max(0, at - 12), at + 6).map(({ operation, ...times }) => {
      const mark = verdict.stuckAt.includes(operation) ? "stuck at " : "";
      const span = `${times.invokedAt.toFixed(2)}–${times.endedAt.toFixed(2)}`;
      return `${mark}${span} ${JSON.stringify(operation)}`;
    });
    return `no order explains the Redis keys ${group}\n${lines.join("\n")}`;
  });
}
