// Reads and writes the files of `npm run chaos`: histories with their events, fault plans and HTML
// reports.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { impliedIn } from "../../src/drill/checkers/implied.js";
import type { History } from "../../src/drill/history/history.js";
import { historyText, readHistory } from "../../src/drill/history/history-file.js";
import {
  eventsPathOf,
  eventsText,
  type RunEvent,
  readEvents,
} from "../../src/drill/history/run-events.js";
import { allFaultNames } from "../scenarios/faults.js";
import type { Plan } from "../scenarios/plan.js";
import { linearizableNamespaces } from "../scenarios/workload.js";
import { UsageError } from "./options.js";

/** A run as stored in files. */
export type RecordedRun = {
  readonly history: History;
  readonly events: readonly RunEvent[];
};

/** Writes a history and, next to it, the run's events. */
export function writeRun(path: string, { history, events }: RecordedRun): void {
  writeText(path, historyText(history, impliedIn(history, events, linearizableNamespaces)));
  writeText(eventsPathOf(path), eventsText(events));
}

/**
 * Reads a history and its events, if there are any.
 * @throws {UsageError} when there is no such file
 */
export function readRun(path: string, onSkipped?: () => void): RecordedRun {
  const history = readHistory(readText(path), path, onSkipped);
  const eventsPath = eventsPathOf(path);
  const events = existsSync(eventsPath) ? readEvents(readText(eventsPath)) : [];
  return { history, events };
}

/** Writes a text file, creating its directory if necessary. */
export function writeText(path: string, text: string): void {
  makeParentDir(path);
  writeFileSync(path, text);
}

export function makeParentDir(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** Stores a plan for `--plan`; returns the path. */
export function savePlan(plan: Plan): string {
  const path = `.test-results/chaos/seed-${plan.seed}.plan.json`;
  writeText(path, `${JSON.stringify(plan, undefined, 2)}\n`);
  return path;
}

/** @throws {UsageError} when the file holds no plan */
export function readPlan(path: string): Plan {
  const text = readText(path);
  let plan: Partial<Plan>;
  try {
    plan = JSON.parse(text) as Partial<Plan>;
  } catch (error) {
    throw new UsageError(`--plan ${path}: ${error instanceof Error ? error.message : error}`);
  }
  const isPlan = typeof plan.seed === "number" && plan.knobs && plan.workload && plan.faults;
  if (!isPlan) throw new UsageError(`--plan ${path}: not a plan saved by the shrinker`);
  for (const { name } of plan.faults ?? []) {
    if (allFaultNames.includes(name)) continue;
    throw new UsageError(
      `--plan ${path}: unknown fault ${name}; use one of ${allFaultNames.join(" ")}`,
    );
  }
  return plan as Plan;
}
