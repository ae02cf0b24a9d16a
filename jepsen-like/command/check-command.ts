// `npm run chaos -- --check FILE`: runs the consistency checkers on a history file, from a
// simulated run, a run against real processes, or another tool.

import { utf8 } from "../../src/base/bytes.js";
import { slotOf } from "../../src/model/slot.js";
import type { History, Operation } from "../history.js";
import {
  type CheckedNamespace,
  checkHistory,
  type WorldFacts,
} from "../invariants/history-checks.js";
import { Violation } from "../invariants/violation.js";
import { runPage } from "../report/run-page.js";
import { coldStartsIn, type RunEvent } from "../run-events.js";
import { workloadNamespaces } from "../scenarios/workload.js";
import { readRun, writeText } from "./files.js";
import type { Options } from "./options.js";

/** The exit code is 1 if the history violates a guarantee. */
export function checkCommand({ file, json, report: page }: Options): number {
  const { history, events } = readRun(file);
  const failure = firstViolation(history, events);
  if (page !== undefined) {
    const failures = failure === undefined ? [] : [{ ...failure, by: failure.checker }];
    writeText(page, runPage({ title: file, history, events, failures }));
  }
  const operations = history.operations.length;
  if (json) {
    const replay = `npm run chaos -- --check ${file}`;
    const failures = failure === undefined ? [] : [{ ...failure, replay }];
    process.stdout.write(`${JSON.stringify({ file, operations, failures })}\n`);
  } else {
    const verdict = failure === undefined ? "nothing is wrong with it" : failure.message;
    process.stdout.write(`${file}: ${operations} operations; ${verdict}\n`);
  }
  return failure === undefined ? 0 : 1;
}

/** The first violation of a history, if any. */
function firstViolation(
  history: History,
  events: readonly RunEvent[],
): { readonly checker: string; readonly message: string } | undefined {
  try {
    checkHistory(history, namespacesOf(history), factsOf(events));
    return undefined;
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { checker: error.invariant, message: error.message };
  }
}

/** The workload's namespaces. The kind of any other namespace is inferred from its operations. */
function namespacesOf({ operations }: History): CheckedNamespace[] {
  const names = new Set(operations.map(({ namespace }) => namespace));
  return [...names].map((name) => {
    const spec = workloadNamespaces.find((namespace) => namespace.name === name);
    if (spec !== undefined) return spec;
    const matching = operations.filter(({ namespace }) => namespace === name);
    return { name, kind: kindOf(matching), insync: matching.every(({ insync }) => insync) };
  });
}

function kindOf(operations: readonly Operation[]): CheckedNamespace["kind"] {
  const uses = new Set<string>(operations.map(({ action }) => action.f));
  if (uses.has("increment")) return "counter";
  if (uses.has("invalidate") || uses.has("flush")) return "tagged";
  return operations.some(({ action }) => "ttlMs" in action) ? "mortal" : "register";
}

/** Facts that clients could not see: shards that started empty, and how long nodes paused. */
function factsOf(events: readonly RunEvent[]): WorldFacts {
  const pauses = events.filter((event) => {
    return event.kind === "fault" && /suspend|pause|stall/.test(event.name);
  });
  return {
    coldStarts: (_namespace, key) => coldStartsIn(events, slotOf(utf8(key))),
    clockSlackMs: pauses.reduce((sum, event) => {
      return sum + ("until" in event ? (event.until ?? event.at) - event.at : 0);
    }, 0),
  };
}
