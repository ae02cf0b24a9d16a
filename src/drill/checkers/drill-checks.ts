// Runs the checkers on the history of a drill, key by key. A key that the cluster had no reason to
// lose must be linearizable; the others get the checks that hold despite a loss.

import { appendTo } from "../../base/maps.js";
import { type DrillFacts, useOf } from "../history/drill-facts.js";
import { History, type Operation } from "../history/history.js";
import { LoadHistory } from "../history/load-history.js";
import { checkCounterBounds } from "./counter-bounds.js";
import { checkHistory, checkNoPhantom } from "./history-checks.js";
import { checkLoads } from "./loads.js";
import { lossesOfKey, type MissedWrite, missedWrites } from "./missed-writes.js";
import { type InvariantName, Violation } from "./violation.js";

export type Failure = { readonly by: InvariantName; readonly message: string };

export type DrillFindings = {
  readonly missed: readonly MissedWrite[];
  /** The keys for which a load returned a row that had been invalidated. */
  readonly staleLoads: number;
  /** The first violation on each key. */
  readonly failures: readonly Failure[];
};

export function checkDrill(history: History, facts: DrillFacts): DrillFindings {
  const byKey = new Map<string, Operation[]>();
  const byTag = new Map<string, Operation[]>();
  for (const operation of history.operations) {
    const { action, key, ending } = operation;
    if (action.f !== "invalidate") appendTo(byKey, key, operation);
    else if (ending === "ok") appendTo(byTag, action.tag, operation);
  }
  const missed: MissedWrite[][] = [];
  const failures: Failure[] = [];
  let staleLoads = 0;
  for (const [key, all] of byKey) {
    if (useOf(key) === "load") {
      const found = failuresOf(() => checkLoads(loadsOf(key, all)));
      staleLoads += found.length;
      failures.push(...found);
      continue;
    }
    const operations = all.filter(({ ending }) => ending !== "fail");
    const found = missedWrites(operations, byTag.get(tagOf(all)) ?? [], facts);
    missed.push(found);
    const first = found.find((one) => one.violated !== undefined);
    if (first?.violated) failures.push({ by: first.violated, message: first.message });
    else failures.push(...failuresOf(() => checkKey(key, operations, found, facts)));
  }
  return { missed: missed.flat(), staleLoads, failures };
}

function checkKey(
  key: string,
  operations: readonly Operation[],
  missed: readonly MissedWrite[],
  facts: DrillFacts,
): void {
  const use = useOf(key);
  const isInsync = facts.writeConcern === "insync" || use === "unchanged";
  const mayHaveLost =
    facts.evictions === "counted" ||
    missed.some(({ lost }) => lost.length > 0) ||
    lossesOfKey(key, facts).some(({ extent }) => extent === "total" || !isInsync);
  if (mayHaveLost) {
    if (use === "counter") checkCounterBounds(operations, undefined);
    else checkNoPhantom(operations);
    return;
  }
  // A repeated delete or invalidation looks like an eviction.
  const registerKind = use === "delete" || use === "tag" ? "small" : "register";
  const kind = use === "counter" ? use : registerKind;
  checkHistory(
    new History(operations),
    [{ name: operations[0]?.namespace ?? "", kind, insync: true }],
    { coldStarts: () => [], clockSlackMs: 0 },
  );
}

/** The values of a tagged key begin with its tag. */
function tagOf(operations: readonly Operation[]): string {
  for (const { action } of operations) {
    if (action.f === "set") return action.value.split(":")[0] ?? "";
  }
  return "";
}

function loadsOf(key: string, operations: readonly Operation[]): LoadHistory {
  const loads = new LoadHistory();
  for (const { action, answer, ending, linearizable, client, invokedAt, endedAt } of operations) {
    if (action.f === "set") {
      // The origin changes even if the delete fails.
      const change = loads.change([key], false, invokedAt);
      if (ending === "ok") change.invalidatedAt = endedAt;
    } else if (linearizable && answer?.value !== undefined) {
      const row = Number(answer.value);
      loads.reads.push({ client, key, invokedAt, endedAt, status: "HIT", row, lease: undefined });
    }
  }
  return loads;
}

function failuresOf(check: () => void): Failure[] {
  try {
    check();
    return [];
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return [{ by: error.invariant, message: error.detail }];
  }
}
