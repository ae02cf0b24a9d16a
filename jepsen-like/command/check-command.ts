// `npm run chaos -- --check FILE`: runs the consistency checkers on a history file, from a
// simulated run, a run against real processes, or another tool.

import { utf8 } from "../../src/base/bytes.js";
import { checkDrill } from "../../src/drill/checkers/drill-checks.js";
import {
  type CheckedNamespace,
  checkHistory,
  type WorldFacts,
} from "../../src/drill/checkers/history-checks.js";
import { takeCheckCounts, Violation } from "../../src/drill/checkers/violation.js";
import type { History, Operation } from "../../src/drill/history/history.js";
import { coldStartsIn, type RunEvent } from "../../src/drill/history/run-events.js";
import { runPage } from "../../src/drill/report/run-page.js";
import {
  counted,
  hasPassed,
  type RunOutcome,
  verdictText,
} from "../../src/drill/report/verdict.js";
import { slotOf } from "../../src/model/slot.js";
import { workloadNamespaces } from "../scenarios/workload.js";
import { readRun, writeText } from "./files.js";
import type { Options } from "./options.js";
import { finish, guaranteeLines } from "./print.js";

/** The exit code is 1 if the history violates a guarantee, and 2 if it has nothing to check. */
export function checkCommand({ file, json, verbose, report: page }: Options): number {
  let skippedLines = 0;
  const { history, events } = readRun(file, () => skippedLines++);
  takeCheckCounts();
  const failure = firstViolation(history, events);
  const found = failure === undefined ? [] : [failure];
  const operations = history.operations.length;
  // Any system could have produced a history without a successful operation.
  const isVacuous = operations > 0 && history.operations.every(({ ending }) => ending !== "ok");
  const outcome: RunOutcome = {
    operations,
    faults: events.filter(({ kind }) => kind === "fault").length,
    checks: takeCheckCounts(),
    failedBy: found.map(({ checker }) => checker),
    gaps: isVacuous ? ["no operation succeeded"] : [],
  };
  if (page !== undefined) {
    const failures = found.map(({ checker: by, message }) => ({ by, message }));
    writeText(page, runPage({ title: file, history, events, failures, outcome }));
  }
  const code = hasPassed(outcome) ? 0 : failure === undefined ? 2 : 1;
  if (!json) {
    const skipped = `; ${counted(skippedLines, "line")} skipped because "process" is not a number`;
    const lines = [
      `${file}: ${counted(operations, "operation")}${skippedLines > 0 ? skipped : ""}`,
      ...found.map(({ message }) => message),
      ...(code === 2 ? [] : [...guaranteeLines(outcome, verbose), ""]),
    ];
    process.stdout.write(`${lines.join("\n")}\n`);
  }
  // A script that only reads `failures` must not take an empty check for a pass.
  if (code === 2) found.push({ checker: "input", message: verdictText(outcome) });
  const failures = found.map((one) => ({ ...one, replay: `npm run chaos -- --check ${file}` }));
  return finish({ code, summary: { file, operations, skippedLines, failures }, outcome }, json);
}

/** The first violation of a history, if any. */
function firstViolation(
  history: History,
  events: readonly RunEvent[],
): { readonly checker: string; readonly message: string } | undefined {
  const drill = events.find((event) => event.kind === "drill");
  if (drill !== undefined) {
    const [failure] = checkDrill(history, drill.facts).failures;
    return failure && { checker: failure.by, message: failure.message };
  }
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
